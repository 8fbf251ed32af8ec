/** Malformed facts in a test file are bad input, and the error says in which test they are. */
import { describe, expect, it } from 'vitest';
import { simulate } from '#authoring/simulate';
import { readTestCase, readTestFile } from '#authoring/testing/test-file.ts';
import { InputError } from '#engine/diagnostics';

const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'limits', namespace: 'shop' } };
const TEST = { name: 'a limit', object: CONFIG_MAP, expect: { allowed: true } };

const MALFORMED = [
  ['a param outside a list', { params: CONFIG_MAP }, '`params["apiVersion"]` is not a list'],
  ['a List from kubectl', { params: { apiVersion: 'v1', kind: 'List', items: [CONFIG_MAP] } }, 'is not a list'],
  ['a param without metadata', { params: { 'v1/ConfigMap': [{ data: {} }] } }, 'is not an object with metadata'],
  ['a Namespace without metadata', { namespaces: [{ name: 'shop' }] }, '`namespaces[0]` is not an object with'],
  ['a wrong section of access', { access: { rules: 'all' } }, 'access'],
];

describe.each([
  ['a test', (facts) => ({ tests: [{ ...TEST, ...facts }] })],
  ['the top of the file', (facts) => ({ ...facts, tests: [TEST] })],
])('in %s', (_, fileWith) => {
  it.each(MALFORMED)('%s is bad input', (_, facts, fault) => {
    const read = () => readTestCase(readTestFile('tests.yaml', fileWith(facts)), 0, simulate({}, []));

    expect(read).toThrow(InputError);
    expect(read).toThrow(
      /^`tests\.yaml`, test `a limit`: invalid facts: .*docs\/guides\/testing\.md lists the fields$/,
    );
    expect(read).toThrow(fault);
  });
});
