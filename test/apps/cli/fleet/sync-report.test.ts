/** The plan of a sync, as people read it. */
import { expect, it } from 'vitest';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { createWorld } from '../../../fleet/operations/world.ts';
import { testIo } from '../../../support/fake-io.ts';
import { inEnv, NOT_BAD, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { random } from '../../../support/random.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const WARNS = policy('maps', NOT_BAD, { binding: { validationActions: ['Warn'] } });

async function planOf(change) {
  const world = await createWorld(Object.fromEntries(NAMES.map((name) => [name, {}])));
  await world.sync([WARNS]);
  const result = await world.sync(change(world.project.clusters), { isDryRun: true });
  return syncReport(result, 'text', true, testIo()).replace(/sha256-\w+…?/, '<digest>');
}

it('leads with a summary, shows Warn to Deny as one change, and prints once what clusters share', async () => {
  const plan = await planOf((clusters) => {
    clusters.g.timeoutSeconds = 10;
    return [policy('maps')];
  });
  expect(plan).toBe(`plan for 7 clusters: 7 to change, 0 failed; more Deny bindings in a, b, c and 4 more clusters
changes in stable:
  ~ ValidatingAdmissionPolicyBinding maps
stable would be at revision 2: <digest>
in all 7 clusters:
  apply ValidatingWebhookConfiguration postern
  switches binding maps from Warn to Deny
  an outage refuses violators of maps; admits the rest
6 clusters  to change
  (a, b, c, d, e, f)
g           to change
  timeout: 5 s to 10 s
7 clusters: 7 to change, 0 failed; dry run: nothing was changed
`);
});

it('cuts nothing off, and does not hide another change of a binding behind its new action', async () => {
  const many = Array.from({ length: 50 }, (_, index) => `team-${index}`);
  const plan = await planOf((clusters) => {
    clusters.a.excludedNamespaces = many;
    return [policy('maps', NOT_BAD, { binding: { matchResources: { objectSelector: { matchLabels: { a: 'b' } } } } })];
  });
  expect(plan.match(/exclude the namespace team-/g)).toHaveLength(50);
  expect(plan).toContain('updates ValidatingAdmissionPolicyBinding maps');
});

const manyPolicies = (validationActions) =>
  NAMES.flatMap((name) => {
    const { spec, binding } = withParam({ name, namespace: 'default' });
    return [policy(name, NOT_BAD, { spec, binding: { ...binding, validationActions } }), object('ConfigMap', name)];
  });

it('has one line for each new policy, and one for what the clusters gain', async () => {
  const plan = await planOf(() => [WARNS, ...manyPolicies(['Deny'])]);

  expect(plan.match(/^ {2}\+ .*/gm)).toEqual(
    NAMES.map((name) => `  + ValidatingAdmissionPolicy ${name}: + Deny binding ${name}, + ConfigMap default/${name}`),
  );
  expect(plan.match(/gains .*/g)).toEqual(['gains Deny binding a, Deny binding b, Deny binding c and 11 more objects']);
});

it('names each denial that a cluster loses, and the narrowest flag for a deletion', async () => {
  const world = await createWorld({ prod: {} });
  await world.sync([WARNS, ...manyPolicies(['Deny'])]);
  const plan = async (manifests, allowDeletion) =>
    syncReport(
      await world.sync(manifests, { isDryRun: true, allowAnyLoss: false, allowDeletion }),
      'text',
      true,
      testIo(),
    );

  await expect(plan([WARNS], false)).rejects.toThrow('If you mean that, add `--allow-deletion`');
  expect((await plan([WARNS], true)).match(/loses Deny binding/g)).toHaveLength(7);
  expect((await plan([WARNS, ...manyPolicies(['Warn'])])).match(/from Deny to Warn/g)).toHaveLength(7);
});

it('prints a warning once for all policies that have it', async () => {
  const plan = await planOf(() => [WARNS, ...NAMES.map((name) => policy(name, NOT_BAD, { clusters: 'env=none' }))]);

  expect(plan.match(/warning: .*/g)).toEqual([
    'warning: binding a: `env=none` selects no cluster (7 such warnings: a, b, c and 4 more policies)',
  ]);
});

const [MAPS, BINDING] = policy('maps');
const teamBinding = (name, spec) => ({ ...BINDING, metadata: { name }, spec: { ...BINDING.spec, ...spec } });
const TEAMS = Array.from({ length: 20 }, (_, index) => `team-${index}-x`);
const EDITS = {
  kept: (name) => teamBinding(name),
  narrowed: (name) => teamBinding(name, inEnv('test').binding),
  lowered: (name) => teamBinding(name, { validationActions: ['Warn'] }),
  removed: () => [],
};

it.each([1, 2, 3, 4, 5, 6])('seed %i: names each changed Deny binding, but not for each cluster', async (seed) => {
  const { pick } = random(seed);
  const edits = TEAMS.map((name) => [name, pick(Object.keys(EDITS).slice(0, 2 + (seed % 3)))]);
  const world = await createWorld({ a: {}, b: {}, c: {} });
  await world.sync([MAPS, ...TEAMS.map(EDITS.kept)]);

  const result = await world.sync([MAPS, ...edits.map(([name, edit]) => EDITS[edit](name))], { isDryRun: true });
  const plan = syncReport(result, pick(['text', 'markdown']), true, testIo());
  const [ofChannel, ofClusters] = plan.split('would be at revision');
  for (const [name, edit] of edits) {
    expect(ofChannel.split(name).length - 1, `${name} is ${edit}`).toBe(edit === 'kept' ? 0 : 1);
    expect(ofClusters.split(name).length - 1).toBeLessThanOrEqual(1);
  }
});

it('names the Deny bindings that change because clusters move to another channel', async () => {
  const world = await createWorld({ a: {}, b: {} });
  await world.sync([MAPS, ...TEAMS.map(EDITS.kept)]);
  await world.publish([MAPS, ...TEAMS.map(EDITS.narrowed)], { channel: 'next' });
  world.project.clusters = { a: { channel: 'next' }, b: { channel: 'next' } };

  const result = await world.sync([MAPS, ...TEAMS.map(EDITS.kept)], { isDryRun: true });
  const [changes, outage] = syncReport(result, 'text', true, testIo()).split('an outage');
  expect(changes.match(/team-\d+-x/g)).toEqual(TEAMS.toSorted());
  expect(outage.match(/team-\d+-x/g)).toHaveLength(3);
});
