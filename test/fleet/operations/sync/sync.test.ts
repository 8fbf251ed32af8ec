/** `postern sync`, by what the store and the clusters have afterwards. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { parseSelectorText } from '#engine/kubernetes';
import { disconnectCluster, readCluster, sendFacts, syncFleet, undeclaredClusters } from '#fleet/operations';
import { requireClientCertificate } from '#runtime/serve/node/client-certificate.ts';
import { testIo } from '../../../support/fake-io.ts';
import {
  build,
  exception,
  mutation,
  NATIVE,
  NOT_BAD,
  object,
  policy,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { createWorld, fileOf } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
const start = async () => {
  world = await createWorld({ dev: { labels: { env: 'dev' } }, prod: { labels: { env: 'prod' }, failClosed: true } });
};
beforeEach(start);

const MAPS = policy('maps');
const EVERYTHING = [policy('maps', NOT_BAD, NATIVE), mutation('m'), policy('frozen', 'namespaceObject != null')];
const verdicts = (name = 'bad') =>
  Promise.all(['dev', 'prod'].map((cluster) => world.verdict(cluster, 'ConfigMap', name)));
const outcomes = ({ clusters }) => clusters.map(({ enforcing, failure }) => failure ?? enforcing);
const kindsIn = (name) =>
  [...world.cluster(name).objects.values()].map(({ kind }) => kind).filter((kind) => kind !== 'Namespace');

it('one run enforces the policies everywhere, and a second run changes nothing', async () => {
  world.project.clusters.dev.facts = 'snapshot';
  expect(outcomes(await world.sync(EVERYTHING))).toEqual([1, 1]);
  expect(await verdicts()).toEqual(['denied', 'denied']);
  world.writes.length = 0;
  expect(outcomes(await world.sync(EVERYTHING))).toEqual([1, 1]);
  expect(world.writes).toEqual([]);
});

it('a dry run needs no key and writes nothing; a real one says which key it lacks', async () => {
  const [fleet, built] = [world.fleet({ signer: undefined }), await build(EVERYTHING)];
  const plan = await syncFleet(fleet, { ...built, isDryRun: true });
  expect(syncReport(plan, 'markdown', true, testIo())).toMatch(
    /^\| dev, prod \| in each \| connect, with a prefilter.*apply [^<]*ValidatingAdmissionPolicy maps.*^\| prod \| to change \|/ms,
  );
  await expect(syncFleet(fleet, built)).rejects.toThrow('POSTERN_SIGNING_KEY');
  expect(world.writes).toEqual([]);
});

it('a run that is killed at any write leaves the cluster protected, and the next one finishes it', {
  timeout: 180_000,
}, async () => {
  const [first, second] = [
    await build([policy('old', NOT_BAD, NATIVE)]),
    { ...(await build(EVERYTHING)), allowAnyLoss: true },
  ];
  const ends = new Set();
  for (let [limit, isKilled] = [0, true]; isKilled; limit++) {
    world = await createWorld({ prod: { failClosed: true } });
    await syncFleet(world.fleet(), first);
    let left = limit;
    world.beforeWrite = () => (left-- > 0 ? undefined : Promise.reject(new Error('killed')));
    isKilled = await syncFleet(world.fleet(), { ...second, rotates: true }).then(
      () => false,
      ({ message }) => message === 'killed',
    );
    world.beforeWrite = () => undefined;
    world.tick();
    expect([await world.verdict('prod', 'ConfigMap', 'bad'), await world.verdict('prod', 'ConfigMap', 'good')]).toEqual(
      ['denied', 'admitted'],
    );
    expect(outcomes(await syncFleet(world.fleet(), second))).toEqual([2]);
    expect((await readCluster(world.store, 'prod')).tokens).toHaveLength(1);
    ends.add(String([...world.cluster('prod').objects.keys()].sort()));
    if (!isKilled) expect(limit).toBeGreaterThan(15);
  }
  expect(ends.size).toBe(1);
});

it('prunes what it made, and does not touch what others made', async () => {
  world.cluster('dev').put(policy('maps')[0]);
  expect(outcomes(await world.sync(EVERYTHING))).toEqual([expect.stringContaining('postern did not make it'), 1]);
  await world.sync([MAPS], { forgets: true });
  await world.sync([MAPS], { forgets: true });
  expect(kindsIn('prod')).toEqual(['ValidatingWebhookConfiguration']);
  expect(kindsIn('dev')).toContain('ValidatingAdmissionPolicy');
});

it('a renamed cluster keeps its objects when the old name is disconnected', async () => {
  await world.sync(EVERYTHING);
  world.cluster('dev').put(...fileOf(await world.connect('test', { context: 'dev' })));
  expect(await disconnectCluster(world.fleet(), 'dev', undefined, false)).toMatchObject({ isDone: true, left: [] });
});

it('goes on when a cluster cannot be reached', async () => {
  world.cluster('dev').isDown = true;
  expect(outcomes(await world.sync([MAPS]))).toEqual(['connection refused', 1]);
});

it('does not fail closed before the API server has reached the function', async () => {
  world.cluster('prod').isCutOff = true;
  expect(outcomes(await world.sync([MAPS]))).toEqual([1, expect.stringContaining('no route to host')]);
  expect(kindsIn('prod')).toEqual([]);
});

it.each([
  ['another cluster than before', { prod: { context: 'elsewhere' } }, 'another cluster than before'],
  ['a cluster that has another name', { copy: { context: 'dev' } }, 'connected as `dev`'],
  ['the same cluster as another one', { a: { context: 'new' }, b: { context: 'new' } }, /same cluster|connected as/],
])('refuses a context that points to %s', async (_, clusters, message) => {
  await world.sync([MAPS]);
  world.project.clusters = clusters;
  expect(outcomes(await world.sync([MAPS])).filter((one) => one !== 1)).toEqual([expect.stringMatching(message)]);
});

it('notices a new version of Kubernetes, and installs the native copies that it can run', async () => {
  world.cluster('prod').kubernetes = '1.29';
  await world.sync(EVERYTHING);
  expect(kindsIn('prod')).not.toContain('ValidatingAdmissionPolicy');
  world.cluster('prod').kubernetes = '1.30';
  expect((await world.sync(EVERYTHING)).clusters[1].actions).toContain('Kubernetes: 1.29 to 1.30');
  expect(kindsIn('prod')).toContain('ValidatingAdmissionPolicy');
});

it('does not publish what a rollback took back, not with another change either; a fix it does', async () => {
  const [broken, other] = [policy('maps', 'false'), policy('other', 'true')];
  for (const one of [MAPS, broken]) await world.sync([one]);
  await world.move({ kind: 'rollback' });
  for (const manifests of [[broken], [broken, other]])
    expect((await world.sync(manifests)).withheld).toContain('Policy maps');
  expect(await verdicts('good')).toEqual(['admitted', 'admitted']);
  expect(outcomes(await world.sync([policy('maps', '1 > 0'), other]))).toEqual([4, 4]);
});

it('with a selector changes only those clusters', async () => {
  const only = (text, expression) => world.sync([policy('maps', expression)], { selector: parseSelectorText(text) });
  await world.sync([MAPS]);
  await only('env=dev', 'true');
  expect(await verdicts()).toEqual(['admitted', 'denied']);
  await expect(only('env=prod', 'false')).rejects.toThrow('dev would lose the canary');
  await expect(only('env=none', 'true')).rejects.toThrow('no cluster');
  await world.sync([policy('maps', 'true')]);
  expect(await verdicts()).toEqual(['admitted', 'admitted']);
});

it('takes over clusters that were connected by hand, and only adds the prefilter', async () => {
  world.project.clusters = {};
  await world.publish([MAPS]);
  await world.connect('prod', { failClosed: true, excludedNamespaces: ['a'] });
  await expect(world.sync([MAPS])).rejects.toThrow('--adopt');
  world.project.clusters = await undeclaredClusters(world.fleet());
  expect((await world.sync([MAPS])).clusters).toMatchObject([
    {
      enforcing: 1,
      actions: [
        'prefilter: off to on',
        'apply ValidatingWebhookConfiguration postern',
        'delete MutatingWebhookConfiguration 0-postern',
      ],
    },
  ]);
});

describe('groups', () => {
  const limited = policy('maps', 'object.metadata.name != params.data.bad', withParam({ name: 'p', namespace: 'a' }));
  const param = (bad, selector) =>
    object('ConfigMap', 'p', 'a', { data: { bad }, annotations: { 'postern/clusters': selector } });

  it('have their own params in one bundle, and two for one cluster are an error that names both', async () => {
    await world.sync([limited, param('bad', 'env=dev'), param('worse', 'env=prod')]);
    expect([await verdicts(), await verdicts('worse')]).toEqual([
      ['denied', 'admitted'],
      ['admitted', 'denied'],
    ]);
    await expect(world.publish([limited, param('a', 'env'), param('b', 'env=prod')])).rejects.toThrow(
      /`env`.*`env=prod` both apply to the cluster `prod`/,
    );
  });

  it('refuse a selector that takes the last cluster from a binding', async () => {
    await world.sync([MAPS]);
    const mistyped = [policy('maps', NOT_BAD, { clusters: 'env=prd' })];
    await expect(world.sync(mistyped, { allowAnyLoss: false })).rejects.toThrow('would apply to no cluster');
    expect(await verdicts()).toEqual(['denied', 'denied']);
    expect((await world.sync(mistyped)).warnings).toEqual([
      'binding maps: `env=prd` selects no cluster',
      'dev: no binding applies to it, with the labels env=dev',
      'prod: no binding applies to it, with the labels env=prod',
    ]);
  });

  it('warn of a cluster without its param, and of an exception for an unknown cluster', async () => {
    const lost = exception('e', { policies: ['maps'], clusters: ['dev', 'prd'], expires: '2099-01-01' });
    expect((await world.sync([limited, param('bad', 'env=dev'), lost], { isDryRun: true })).warnings).toEqual([
      'exception e: there is no cluster `prd`',
      expect.stringContaining('prod: its labels select no param `p`'),
      expect.stringMatching(/^in prod, binding \S+ would refuse every request/),
    ]);
  });

  it('leave no gap when one commit limits a binding to a label and gives the cluster that label', async () => {
    await world.sync([MAPS]);
    world.project.clusters.prod.labels = { pci: 'true' };
    world.cluster('prod').isDown = true;
    await world.sync([policy('maps', NOT_BAD, { clusters: 'pci' })]);
    expect(await verdicts()).toEqual(['admitted', 'denied']);
  });
});

it('an exception holds in its cluster, and ends on time without any command', async () => {
  await world.sync([MAPS, exception('legacy', { policies: ['maps'], clusters: ['prod'], expires: '2027-01-01' })]);
  world.tick(86_300);
  expect(await verdicts()).toEqual(['denied', 'admitted']);
  world.tick(100);
  expect(await verdicts()).toEqual(['denied', 'denied']);
});

describe('--out', () => {
  let out = '';
  beforeEach(async () => {
    world.project.folder = temporaryFolder('out');
    out = join(world.project.folder, 'clusters');
  });
  const textOf = (...path) => readFile(join(...path), 'utf8');
  const tokenOf = async (name) =>
    /POSTERN_TOKEN: "?(\w+)/.exec(await textOf(out, `../.postern/clusters/${name}.yaml`))[1];
  const apply = async (name) => {
    const text = (await textOf(out, name, 'webhooks.yaml')).replace(/\$\{POSTERN_TOKEN\}/g, await tokenOf(name));
    world.cluster(name).put(...parseAllDocuments(text).map((one) => one.toJS()));
  };

  it('needs no cluster, writes no secret, and writes the same again', async () => {
    world.cluster('dev').isDown = true;
    await world.sync([MAPS], { out });
    for (const file of (await readdir(out, { recursive: true })).filter((name) => name.endsWith('.yaml')))
      expect(await textOf(out, file)).not.toContain(await tokenOf('dev'));
    world.writes.length = 0;
    world.tick();
    expect((await world.sync([MAPS], { out })).clusters.flatMap(({ actions }) => actions)).toEqual([]);
    expect(world.writes).toEqual([]);
    await apply('dev');
    expect(await world.verdict('dev', 'ConfigMap', 'bad')).toBe('denied');
  });

  it('fails closed only after a probe has passed', async () => {
    world.project.prefilter = false;
    for (const _ of [1, 2])
      expect(outcomes(await world.sync([MAPS], { out }))[1]).toContain('fails open until a probe');
    expect(await textOf(out, 'prod/webhooks.yaml')).not.toContain('postern/not-by-the-api-server');
    await apply('prod');
    await world.sync([MAPS], { out });
    world.cluster('prod').isDown = true;
    expect(outcomes(await world.sync([MAPS], { out }))[1]).toBeUndefined();
    expect(await textOf(out, 'prod/webhooks.yaml')).toContain('postern/not-by-the-api-server');
  });

  it('writes no file in a dry run, nor while the function is down', async () => {
    expect(String((await world.sync([MAPS], { out, isDryRun: true })).clusters[0].actions)).toContain('webhooks.yaml');
    expect(world.writes).toEqual([]);
    world.app = undefined;
    expect(outcomes(await world.sync([MAPS], { out }))[0]).toContain('no file was written');
    expect(await readdir(world.project.folder)).toEqual([]);
  });

  it('ends the old token only when it sees the new one in the cluster', async () => {
    const tokensAfter = async (more) => {
      await world.sync([MAPS], { out, ...more });
      return (await readCluster(world.store, 'dev')).tokens.length;
    };
    await tokensAfter();
    await apply('dev');
    expect(await tokensAfter({ rotates: true })).toBe(2);
    await apply('dev');
    world.cluster('dev').isDown = true;
    expect(await tokensAfter()).toBe(2);
    world.cluster('dev').isDown = false;
    expect(await tokensAfter()).toBe(1);
    expect(await world.verdict('dev', 'ConfigMap', 'bad')).toBe('denied');
  });

  it('warns that it cannot probe a function that requires a client certificate', async () => {
    const fetch = requireClientCertificate(world.app.fetch);
    world.app = { fetch: (request) => fetch(request, { incoming: { socket: {} } }) };
    const [dev] = (await world.sync([MAPS], { out })).clusters;
    expect([dev.failure, dev.diagnostics]).toMatchObject([
      undefined,
      [{ code: 'waits-for-probe' }, { code: 'not-probed' }],
    ]);
  });

  it('keeps Flux from substituting variables in native policies', async () => {
    world.project.clusters.dev.kubernetes = '1.36';
    await world.sync([policy('maps', NOT_BAD, NATIVE)], { out });
    expect((await textOf(out, 'dev/native.yaml')).match(/substitute: disabled/g)).toHaveLength(2);
  });

  it('keeps the old webhooks until the facts of the new ones are there', async () => {
    await world.sync([MAPS], { out });
    const before = await textOf(out, 'dev/webhooks.yaml');
    expect((await world.sync(EVERYTHING, { out })).clusters[0].waiting).toContain('lacks facts');
    expect(await textOf(out, 'dev/webhooks.yaml')).toBe(before);
    await sendFacts(world.fleet(), 'dev');
    await world.sync(EVERYTHING, { out });
    expect(await textOf(out, 'dev/webhooks.yaml')).not.toBe(before);
  });
});
