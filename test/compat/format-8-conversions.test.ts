/** Format 8: the words of an entry's name that keep policies with other conversions apart. */
import { expect, it } from 'vitest';
import { policiesOfEntry } from '#engine/webhook';
import { compile, mutation } from '../support/fixtures/manifests.ts';

function forEvents(name, group) {
  const resourceRules = [{ apiGroups: [group], apiVersions: ['v1'], operations: ['CREATE'], resources: ['events'] }];
  return mutation(name, "'x'", { spec: { matchConstraints: { resourceRules } } });
}

it.each([
  ['events-6b883c39', 'core'],
  ['rules-0a431c48', 'new'],
])('an installed URL with %s still selects the policy %s', (entry, name) => {
  const compiled = compile([forEvents('core', ''), forEvents('new', 'events.k8s.io')]);

  expect(policiesOfEntry(compiled, 'mutate', entry).mutating).toMatchObject([{ name }]);
});
