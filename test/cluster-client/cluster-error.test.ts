import { expect, it } from 'vitest';
import { errorOfKubectl } from '#cluster-client/cluster-error.ts';

it.each([
  [
    'a login plugin',
    'Token has expired and refresh failed\nE0101 12:00:00.000000   7 memcache.go:265] "Unhandled Error"\nToken has expired and refresh failed\nUnable to connect to the server: getting credentials: exec: executable aws failed with exit code 255\n',
    'other',
    'Token has expired and refresh failed Unable to connect to the server: getting credentials: exec: executable aws failed with exit code 255',
  ],
  [
    'an invalid object',
    'Warning: old\nThe Role "a" is invalid:\n* rules[0].verbs: Required value\n',
    'other',
    'The Role "a" is invalid: * rules[0].verbs: Required value',
  ],
  [
    'a conflict',
    'error: Apply failed\nPlease review the fields above--they\nare managed',
    'other',
    'error: Apply failed',
  ],
  ['a missing right', 'Error from server (Forbidden): roles is forbidden', 'forbidden'],
  ['a denial', "roles \"a\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no", 'denied'],
  ['a missing resource', 'error: the server doesn\'t have a resource type "widgets"', 'not-served'],
  ['a missing kind', 'error: no matches for kind "Widget" in version "example.com/v1"', 'not-served'],
  [
    'a missing kind that the cache of the discovery still has',
    'Error from server (NotFound): Unable to list "example.com/v1, Resource=widgets": the server could not find the requested resource',
    'not-served',
  ],
  ['a timeout', '', 'other', 'it did not answer in time'],
])('%s keeps its cause', (_, stderr, code, cause = stderr) => {
  expect(errorOfKubectl(stderr, 'prod')).toMatchObject({
    code,
    message: expect.stringContaining(` the context \`prod\`: ${cause}`),
  });
});

it.each([
  ['error: context "prod" does not exist', 'cannot use'],
  ['Error from server (InternalError): conversion webhook failed', 'failed in'],
  ['The Role "a" is invalid: rules[0].verbs: Required value', 'failed in'],
  ['error: the server doesn\'t have a resource type "widgets"', 'failed in'],
])('the context is blamed only if the API server has not answered: %s', (stderr, words) => {
  expect(errorOfKubectl(stderr, 'prod').message).toBe(`kubectl ${words} the context \`prod\`: ${stderr}`);
});
