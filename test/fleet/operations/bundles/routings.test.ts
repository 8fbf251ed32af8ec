/** Which exceptions count as new, and so are the last that a full prefilter leaves out. */
import { expect, it } from 'vitest';
import { addedExceptions } from '#fleet/operations/bundles/routings.ts';
import { compile, exception, policy } from '../../../support/fixtures/manifests.ts';

const withException = (name, spec) =>
  compile([
    policy('maps'),
    exception(name, { policies: ['maps'], namespaces: ['shop'], expires: '2099-01-01', ...spec }),
  ]);

it.each([
  ['another name', withException('b'), ['b']],
  ['another namespace', withException('a', { namespaces: ['shop', 'blog'] }), ['a']],
  ['only a later date', withException('a', { expires: '2099-02-01' }), []],
])('whether an exception with %s is new', (_, after, expected) => {
  expect(addedExceptions(withException('a'), after)).toEqual(expected);
});
