/** When a review reads the snapshot again, and how long it waits for a newer one. */
import { describe, expect, it, vi } from 'vitest';
import {
  channelKey,
  encodeBundle,
  encodeChannel,
  publish,
  readChannel,
  StoreError,
  storeBundle,
  toBytes,
} from '#runtime/bundle';
import { build, mutation, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { putCluster, putDocument, TOKEN } from '../../support/fixtures/served.ts';
import { changingCluster } from './changing-cluster.ts';

const HAS_TIER = "'tier' in namespaceObject.metadata.labels";
const TIER = policy('tier', HAS_TIER);
const LABELLED = { labels: { shop: { tier: 'gold' } } };
const WITH_MAP = { maps: [object('ConfigMap', 'team', 'shop')] };
const GRANTED = {
  roles: {
    clusterroles: [{ metadata: { name: 'all' }, rules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }] }],
    clusterrolebindings: [
      { metadata: {}, roleRef: { kind: 'ClusterRole', name: 'all' }, subjects: [{ kind: 'User', name: 'admin' }] },
    ],
  },
};
const IN_NEW_NAMESPACE = object('ConfigMap', 'web', 'new');
const failing = (prefix) => (key) => key.startsWith(prefix) && Promise.reject(new StoreError('unavailable', 'down'));

describe.each([
  ['a label', TIER, LABELLED],
  ['a param', policy('team', 'true', withParam({ name: 'team' })), WITH_MAP],
  ['a look-up', policy('maps', "size(resource.List('v1', 'configmaps', 'shop').items) > 0"), WITH_MAP],
  ['a right', policy('may', "authorizer.requestResource.check('use').allowed()"), GRANTED],
])('a policy that needs %s', (_, needing, snapshotWithIt) => {
  it('admits a request once the next snapshot brings it', async () => {
    const cluster = await changingCluster([needing]);
    cluster.sendAfter(1_100, snapshotWithIt);
    expect(await cluster.ask()).toMatchObject({ allowed: true, waitedMs: 1_125 });
  });

  it("denies after the sender's delay when no snapshot comes", async () => {
    const cluster = await changingCluster([needing]);
    expect(await cluster.ask()).toMatchObject({ allowed: false, waitedMs: 1_500 });
  });

  it('reads the store at most once a second while it admits, and denies a second after the fact has gone', async () => {
    const cluster = await changingCluster([needing], snapshotWithIt);
    await cluster.send();

    await cluster.pass(999);
    expect({ ...(await cluster.ask()), reads: cluster.reads }).toMatchObject({ allowed: true, waitedMs: 0, reads: 0 });

    await cluster.pass(1);
    expect(await cluster.ask()).toMatchObject({ allowed: false });
  });

  it('does not delay the denial of another policy that reads no fact', async () => {
    const cluster = await changingCluster([needing, policy('plain', 'false')]);
    await cluster.pass(2_000);
    expect({ ...(await cluster.ask()), reads: cluster.reads }).toMatchObject({ allowed: false, waitedMs: 0, reads: 0 });
  });
});

it('a denial by a label waits also when another policy makes a look-up', async () => {
  const cluster = await changingCluster([
    TIER,
    policy('maps', "size(resource.List('v1', 'configmaps', '').items) == 0"),
  ]);
  cluster.sendAfter(500, LABELLED);
  expect(await cluster.ask()).toMatchObject({ allowed: true });
});

it('a mutation uses a changed label after a second', async () => {
  const cluster = await changingCluster([mutation('tier', 'namespaceObject.metadata.labels.tier')], LABELLED);
  await cluster.send({ labels: { shop: { tier: 'silver' } } });
  await cluster.pass(1_000);
  expect(atob((await cluster.ask(undefined, { phase: 'mutate' })).patch)).toContain('silver');
});

it('a review whose policies read no fact does not ask the store', async () => {
  const cluster = await changingCluster([policy('plain'), policy('pods', HAS_TIER, { resources: ['pods'] })]);
  await cluster.pass(2_000);
  expect({ ...(await cluster.ask()), reads: cluster.reads }).toMatchObject({ allowed: true, reads: 0 });
});

it.each([
  ['the sender does not say its delay', { note: {} }, '5s', 2_250],
  ['the sender is slow', { note: { delayMs: 9_000 } }, '5s', 2_250],
  ['the timeout is a second', {}, '1s', 250],
  ['the timeout is 30 seconds', { note: {} }, '30s', 4_000],
  ['the snapshot is newer than the review', { ageMs: 0 }, '5s', 0],
  ['the snapshot was withdrawn', { note: { failure: 'Unauthorized' } }, '5s', 0],
])('the wait of a denial is bounded when %s', async (_, snapshot, timeout, waitedMs) => {
  const cluster = await changingCluster([TIER], snapshot);
  expect(await cluster.ask(undefined, { timeout })).toMatchObject({ allowed: false, waitedMs });
});

it('a denial stays when the decision by a newer snapshot is shed', async () => {
  const cluster = await changingCluster([TIER]);
  const { decide } = cluster.app.decider;
  vi.spyOn(cluster.app.decider, 'decide')
    .mockImplementationOnce(decide)
    .mockResolvedValue({ kind: 'error', rejection: { code: 429 } });
  cluster.sendAfter(100, LABELLED);
  expect(await cluster.ask()).toMatchObject({ allowed: false });
});

it('a clock that is set back by an hour does not multiply the reads of a wait', async () => {
  const cluster = await changingCluster([TIER]);
  await cluster.pass(2_000);
  cluster.beforeRead = vi.fn().mockImplementationOnce(() => cluster.pass(-3_600_000));

  expect(await cluster.ask()).toMatchObject({ allowed: false });
  expect(cluster.reads).toBeLessThanOrEqual(21);
});

it('a denial stays while the store hangs', async () => {
  const cluster = await changingCluster([TIER], {}, { sharesReads: true });
  cluster.beforeRead = () => new Promise(() => undefined);
  expect(await cluster.ask(undefined, { timeout: '1s' })).toMatchObject({ allowed: false });
});

describe('in a namespace that no snapshot brings', () => {
  it.each([
    ['reads its labels', TIER, 'validate'],
    [
      'reads its param',
      policy('team', 'true', withParam({ name: 'team', parameterNotFoundAction: 'Allow' })),
      'validate',
    ],
    ['copies its labels', mutation('tier', 'namespaceObject.metadata.name'), 'mutate'],
  ])('a policy that %s denies after half of the time, and says why', async (_, reading, phase) => {
    const cluster = await changingCluster([reading]);
    expect(await cluster.ask(IN_NEW_NAMESPACE, { phase })).toMatchObject({
      allowed: false,
      waitedMs: 2_250,
      message: expect.stringContaining("needs the namespace `new`, which is not in the cluster's facts yet"),
    });
  });

  it('the denial has the warnings of the other policies', async () => {
    const cluster = await changingCluster([
      TIER,
      policy('owner', 'false', { binding: { validationActions: ['Warn'] } }),
    ]);
    expect(await cluster.ask(IN_NEW_NAMESPACE)).toMatchObject({
      allowed: false,
      warnings: [expect.stringContaining("'owner'")],
    });
  });

  it('a failed read of the store does not turn the denial into an outage', async () => {
    const cluster = await changingCluster([TIER]);
    cluster.beforeRead = failing('facts/');
    expect([await cluster.ask(IN_NEW_NAMESPACE), await cluster.ask(IN_NEW_NAMESPACE)]).toMatchObject([
      { allowed: false },
      { allowed: false },
    ]);
  });

  it.each([
    ['the policy ignores failures', policy('tier', HAS_TIER, { spec: { failurePolicy: 'Ignore' } }), {}],
    [
      'the binding only warns',
      policy('tier', HAS_TIER, {
        binding: { validationActions: ['Warn'] },
        spec: { auditAnnotations: [{ key: 'k', valueExpression: "'v'" }] },
      }),
      {},
    ],
    ['the sender has stopped', TIER, { ageMs: 301_000 }],
    ['the sender has failed for five minutes', TIER, { ageMs: 301_000, note: { failure: 'Unauthorized' } }],
  ])('the fail mode decides when %s', async (_, reading, snapshot) => {
    const cluster = await changingCluster([reading], snapshot);
    const warnings = [expect.stringContaining('was not decided')];
    expect(await cluster.ask(IN_NEW_NAMESPACE)).toMatchObject({ allowed: true, warnings });
  });

  it('denies while the sender has only just withdrawn its snapshot', async () => {
    const cluster = await changingCluster([TIER], { note: { failure: 'Unauthorized' } });
    expect(await cluster.ask(IN_NEW_NAMESPACE)).toMatchObject({ allowed: false });
  });

  it('denies also in an instance whose first review was a mutation', async () => {
    const cluster = await changingCluster([TIER, mutation('mark')]);
    await cluster.ask(undefined, { phase: 'mutate', entry: '' });

    expect(await cluster.ask(IN_NEW_NAMESPACE, { entry: '' })).toMatchObject({
      message: expect.stringContaining('facts yet'),
    });
  });

  it('the creation of that namespace finds no params in it, and does not wait', async () => {
    const optional = withParam({ name: 'team', parameterNotFoundAction: 'Allow' });
    const cluster = await changingCluster([policy('team', 'false', { ...optional, resources: ['namespaces'] })]);
    expect(await cluster.ask(object('Namespace', 'new', 'new'))).toMatchObject({
      allowed: true,
      warnings: [],
      waitedMs: 0,
    });
  });
});

describe('where an instance takes one request at a time', () => {
  const start = () => changingCluster([TIER], {}, { takesOneRequest: true });

  it.each([
    ['admits after a newer snapshot', LABELLED, true],
    ['denies without one', {}, false],
  ])('the API server does the waiting, and another instance then %s', async (_, snapshot, allowed) => {
    const cluster = await start();
    const first = await cluster.ask();
    expect(first).toMatchObject({ allowed: undefined, waitedMs: 0 });
    expect(first.retryAfter).toBeGreaterThan(0);

    await cluster.send(snapshot);
    await cluster.pass(1_000 * first.retryAfter);
    cluster.app = cluster.startInstance();
    const second = await cluster.ask();

    expect(second.allowed).toBe(allowed);
    expect(1_000 * first.retryAfter + second.waitedMs).toBeLessThanOrEqual(2_250);
    expect(cluster.logs.filter(({ event }) => event === 'review')).toHaveLength(1);
  });

  it.each([
    ['5s', [1, 2]],
    ['3s', [1]],
    ['2s', [0]],
  ])('with a timeout of %s, the calls of a burst come again after %j seconds', async (timeout, expected) => {
    const cluster = await start();
    const seconds = new Set();
    for (const name of 'abcdefghij')
      seconds.add((await cluster.ask(object('ConfigMap', name, 'shop'), { timeout })).retryAfter);
    expect([...seconds].sort()).toEqual(expected);
  });

  it('a review waits in its instance if the policies can ask a registry', async () => {
    const cluster = await start();
    const { compiled } = await build([TIER]);
    await publish(cluster.bucket, 'stable', await encodeBundle({ compiled: { ...compiled, attestors: [] } }), '');
    await cluster.pass(60_000);
    expect(await cluster.ask()).toMatchObject({ allowed: false, waitedMs: 1_500 });
  });

  it('a review is denied at once when the store cannot say whether it is a repetition', async () => {
    const cluster = await start();
    cluster.beforeRead = failing('probes/');
    expect(await cluster.ask()).toMatchObject({ allowed: false, waitedMs: 0 });
  });

  it("a review waits in its instance while another one has its marker's key, and takes that over later", async () => {
    const cluster = await start();
    await cluster.ask();
    const [key] = await cluster.bucket.list('probes/');
    await putDocument(cluster.bucket, key, toBytes(`another ${Date.parse('2027-01-01T00:00:00Z')}`));
    await cluster.pass(1_000);
    expect(await cluster.ask()).toMatchObject({ allowed: false, waitedMs: 1_500 });

    await cluster.pass(30_000);
    expect((await cluster.ask()).retryAfter).toBeGreaterThan(0);
  });
});

it('a shadow decides by the snapshot that the verdict has used', async () => {
  const cluster = await changingCluster([TIER]);
  const { bundle } = await build([TIER, policy('plain')]);
  const { channel } = await readChannel(cluster.bucket, 'stable');
  const candidate = { digest: bundle.digest, shadow: true };
  await storeBundle(cluster.bucket, bundle);
  await putDocument(cluster.bucket, channelKey('stable'), encodeChannel({ ...channel, candidate }));
  cluster.app = cluster.startInstance();
  await cluster.app.warm();
  const decide = vi.spyOn(cluster.app.decider, 'decide');

  cluster.sendAfter(1_100, LABELLED);
  expect(await cluster.ask()).toMatchObject({ allowed: true });

  expect(decide).toHaveBeenLastCalledWith(expect.objectContaining({ digest: bundle.digest }));
  expect(cluster.logs.filter(({ event }) => event === 'shadow')).toEqual([]);
});

it('a suspended policy decides by the snapshot that the verdict has used', async () => {
  const notGold = policy('not-gold', "namespaceObject.metadata.labels[?'tier'].orValue('') != 'gold'");
  const cluster = await changingCluster([TIER, notGold]);
  const suspension = { policy: 'not-gold', since: '2027-01-01T00:00:00Z', until: '2027-01-02T00:00:00Z' };
  const facts = { source: 'snapshot', maxAgeSeconds: 300 };
  await putCluster(cluster.bucket, 'prod', [TOKEN], { cluster: 5, facts, connection: { suspensions: [suspension] } });
  cluster.app = cluster.startInstance();
  await cluster.app.warm();

  // Only the second snapshot has the label to which the suspended policy objects.
  cluster.sendAfter(1_100, LABELLED);
  expect(await cluster.ask()).toMatchObject({
    allowed: true,
    warnings: [expect.stringMatching(/'not-gold'.*suspended until/)],
  });
});
