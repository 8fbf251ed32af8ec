/** `operations` in the `applyTo` of Gatekeeper's mutators. */
import { expect, it } from 'vitest';
import { deployment, document } from '../documents.ts';
import { engineFor } from '../imported-engine.ts';

const assignFor = (ofDaemonSets, ofDeployments) =>
  document(
    'mutations.gatekeeper.sh/v1',
    'Assign',
    `location: spec.minReadySeconds, parameters: {assign: {value: 3}}, applyTo: [
      {groups: [apps], versions: [v1], kinds: [DaemonSet], operations: ${ofDaemonSets}},
      {groups: [apps], versions: [v1], kinds: [Deployment], operations: ${ofDeployments}}]`,
  );

it.each([
  ['[CREATE]', '[CREATE]', ['CREATE DaemonSet', 'CREATE Deployment']],
  ['[CREATE]', '[UPDATE]', ['CREATE DaemonSet', 'UPDATE Deployment']],
  ['["*"]', '[DELETE]', ['CREATE DaemonSet', 'UPDATE DaemonSet']],
  ['[]', '[UPDATE]', ['CREATE DaemonSet', 'UPDATE DaemonSet', 'UPDATE Deployment']],
])('with %s for DaemonSets and %s for Deployments, it patches %j', (ofDaemonSets, ofDeployments, expected) => {
  const engine = engineFor([assignFor(ofDaemonSets, ofDeployments)]);

  const patched = ['DaemonSet', 'Deployment'].flatMap((kind) => {
    const object = { ...deployment('app: a'), kind };
    return Object.entries({ CREATE: { object }, UPDATE: { object, oldObject: object } })
      .filter(([, situation]) => engine('mutate', situation).patch.length > 0)
      .map(([operation]) => `${operation} ${kind}`);
  });
  expect(patched).toEqual(expected);
});

it('an unknown operation is refused', () => {
  expect(() => engineFor([assignFor('[PATCH]', '[]')])).toThrow(/CREATE/);
});
