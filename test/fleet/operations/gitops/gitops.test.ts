/** A fleet whose commands reach no cluster: files go through Git, and senders report back through the store. */

import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { syncReport } from '#apps/cli/fleet/sync-report.ts';
import { parseSelectorText } from '#engine/kubernetes';
import {
  connectCluster,
  diagnose,
  disconnectCluster,
  fleetStatus,
  readCluster,
  refuseReportedWebhooks,
  sendFacts,
  syncFleet,
  syncRoles,
  uninstallCluster,
} from '#fleet/operations';
import { createSigningKey, probeKey, readSigningKey, signedStore } from '#runtime/bundle';
import { sendProbe, watchProbes } from '#sender';
import { testIo } from '../../../support/fake-io.ts';
import {
  build,
  compile,
  mutation,
  NATIVE,
  NOT_BAD,
  object,
  policy,
  withParam,
} from '../../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { suspendExports } from '../exported-fleet.ts';
import { NO_ACCESS } from '../fake-cluster.ts';
import { createWorld } from '../world.ts';

let world: Awaited<ReturnType<typeof createWorld>>;
let prod: ReturnType<typeof world.cluster>;
let out = '';
beforeEach(async () => {
  world = await createWorld({ prod: { kubernetes: '1.36', sender: true, failClosed: false, prefilter: false } });
  prod = world.cluster('prod');
  Object.assign(world.project, {
    folder: temporaryFolder('gitops'),
    store: 's3://bundles',
    image: 'postern:1',
    // `doctor` resolves this name and calls it.
    url: 'http://127.0.0.1',
  });
  out = join(world.project.folder, 'clusters');
});

const MAPS = policy('maps');
const SECRETS = policy('secrets', NOT_BAD, { resources: ['secrets'] });
const WITH_FACTS = policy('frozen', 'namespaceObject != null');
const VALIDATING = 'ValidatingWebhookConfiguration postern';

const ci = () => world.fleet({ cluster: () => NO_ACCESS });
const declare = (settings) => Object.assign(world.project.clusters.prod, settings);
const syncAll = async (manifests, more) =>
  syncFleet(ci(), { ...(await build(manifests)), allowAnyLoss: true, out, ...more });
const sync = async (manifests, more) => (await syncAll(manifests, more)).clusters[0];
const status = async () => (await fleetStatus(ci(), true)).clusters[0];
const textOf = (file) => readFile(join(out, 'prod', file), 'utf8');
const objectsIn = (text) => parseAllDocuments(text).flatMap((one) => one.toJS() ?? []);
const secrets = async () => objectsIn(await textOf('../../.postern/clusters/prod.yaml'));
const token = async () => (await secrets())[0].stringData.POSTERN_TOKEN;
const verdicts = () => Promise.all(['good', 'bad'].map((name) => world.verdict('prod', 'ConfigMap', name)));

/** As Flux does, with pruning. */
async function apply() {
  const text = (await Promise.all(['facts', 'webhooks', 'native'].map((file) => textOf(`${file}.yaml`)))).join('---\n');
  for (const [key, { kind }] of prod.objects) if (kind !== 'Namespace') prod.objects.delete(key);
  prod.put(...objectsIn(text.replace(/\$\{POSTERN_TOKEN\}/g, await token())));
  world.tick();
}

/** The sender has only its own key, and no signing key. */
async function sender(pem) {
  const signer = await readSigningKey(pem ?? atob((await secrets())[1].data['signing-key.pem']));
  return world.fleet({ signer, store: signedStore(world.bucket, { trusted: world.project.publicKeys, signer }) });
}
const report = async (pem) => sendProbe(await sender(pem), 'prod');
const deliver = () => apply().then(() => report());

it.each([
  ['the same name', MAPS, MAPS, 'ValidatingAdmissionPolicy maps'],
  ['the same name for other expressions', policy('maps', 'true'), MAPS, undefined],
  ['the same expressions', policy('older'), MAPS, 'ValidatingAdmissionPolicy older'],
  ['a mutation', mutation('mark'), mutation('mark'), 'MutatingAdmissionPolicy mark'],
  ['another policy', policy('older', 'true'), MAPS, undefined],
])("sync and doctor name an overruling native policy from the sender's report: %s", async (_, native, own, named) => {
  await sync([own]);
  await apply();
  prod.put(...native);
  await report();

  const { diagnostics } = await sync([own]);
  const { findings } = (await diagnose(ci(), 'prod')).clusters[0];

  const namesIn = (all) => all.flatMap(({ message }) => /the native (\w+ \w+), /.exec(message)?.[1] ?? []);
  const failed = findings.filter(({ result }) => result === 'failed');
  expect([namesIn(diagnostics), namesIn(failed)]).toEqual(named ? [[named], [named]] : [[], []]);
});

it('a param in the files cannot be compared through a sender, so the original must stay', async () => {
  const limits = object('ConfigMap', 'limits', 'shop', { data: { bad: 'a' } });
  const limited = [...policy('maps', 'true', withParam({ name: 'limits', namespace: 'shop' })), limits];
  await sync(limited);
  await apply();
  prod.put(...limited);
  await report();

  const { diagnostics } = await sync(limited);

  expect(diagnostics.filter(({ code }) => code === 'native-twin')).toMatchObject([
    { message: expect.stringMatching(/^keep the native .* postern cannot compare/) },
  ]);
});

it('doctor says that native policies were not checked if the sender could not list them', async () => {
  await sync([mutation('mark')]);
  await apply();
  const own = await sender();
  const client = own.cluster('prod');
  const list = (query) =>
    query.resource.startsWith('mutatingadmission') ? Promise.reject(new Error('slow')) : client.list(query);
  await sendProbe({ ...own, cluster: () => ({ ...client, list }) }, 'prod');

  const { findings } = (await diagnose(ci(), 'prod')).clusters[0];

  expect(findings.filter(({ check }) => ['probe', 'native policy'].includes(check))).toMatchObject([
    { result: 'ok' },
    { result: 'skipped', message: expect.stringContaining('not checked whether a native mutating policy') },
  ]);
});

describe('the prefilter', () => {
  it('is written without a probe, and refuses only violators in an outage', async () => {
    declare({ prefilter: true, sender: false });
    expect((await sync([MAPS])).failure).toBeUndefined();
    await apply();
    world.app = undefined;
    expect(await verdicts()).toEqual(['admitted', 'refused']);
  });

  it('that still refuses a reverted rule is pending, and its fix is the apply', async () => {
    declare({ prefilter: true });
    await sync([MAPS]);
    await sync([policy('maps', 'false')]);
    await deliver();
    await sync([MAPS]);
    world.tick();
    await report();
    expect(await status()).toMatchObject({
      state: 'pending',
      reason: expect.stringMatching(/outage: commit its newest/),
    });
    await deliver();
    expect((await status()).state).toBe('enforcing');
  });

  it.each([false, true])('is no proof for failClosed; the store was lost: %s', async (isLost) => {
    declare({ prefilter: true });
    await sync([MAPS]);
    if (isLost) Object.assign(world.bucket, (await createWorld()).bucket);
    world.app = world.startFunction();
    declare({ failClosed: true });
    expect((await sync([MAPS])).waiting).toContain('fails open until a probe');
    expect((await readCluster(world.store, 'prod')).connection.prefilter).toBe(true);
  });
});

describe('a sender', () => {
  it.each([
    ['no facts', [MAPS]],
    ['snapshots', [MAPS, WITH_FACTS]],
  ])('proves what a cluster with %s enforces, and gives no token away', async (_, manifests) => {
    await sync(manifests);
    expect(await status()).not.toMatchObject({ state: 'enforcing' });
    await apply();
    expect([...prod.objects.keys()]).toEqual(
      expect.arrayContaining([
        'Deployment postern/postern-facts',
        'ServiceAccount postern/postern-facts',
        'ClusterRole postern-probe',
      ]),
    );
    await sendFacts(await sender(), 'prod');
    world.tick();
    await report();
    expect(await status()).toMatchObject({ state: 'enforcing', revision: 1, sender: { isSilent: false } });
    const { findings } = (await diagnose(ci())).clusters[0];
    expect(findings.map(({ check, result }) => `${check} ${result}`)).toEqual(['cluster ok', 'probe ok', 'sender ok']);
    expect(
      String(
        gunzipSync((await world.store.get(probeKey('prod'), { trusted: [(await sender()).signer.publicKey] })).bytes),
      ),
    ).not.toContain(await token());
  });

  it.each([
    ['silent', () => world.tick(301), 'silent for 5 min'],
    [
      'ahead of time',
      async () => sendProbe({ ...(await sender()), now: () => world.now() + 3_600_000 }, 'prod'),
      'in the future',
    ],
    ['of another key', async () => report(await createSigningKey()), 'no signature of a trusted key'],
    ['lost', () => world.lost.add(probeKey('prod')), 'has not reported yet'],
  ])('that is %s proves nothing', async (_, change, reason) => {
    await sync([MAPS]);
    await deliver();
    await change();
    expect(await fleetStatus(ci(), true)).toMatchObject({
      healthy: false,
      clusters: [{ state: 'not verified', reason: expect.stringContaining(reason) }],
    });
    declare({ failClosed: true });
    expect((await sync([MAPS])).waiting).toContain('fails open until a probe');
  });

  it.each([
    ['an API server that is cut off', () => Object.assign(prod, { isCutOff: true }), 'failing', 'no route to host'],
    [
      'edited webhooks',
      () => prod.objects.get(VALIDATING).webhooks[0].rules.pop(),
      'failing',
      'was changed or deleted',
    ],
    [
      'a deleted native binding',
      () => prod.objects.delete('ValidatingAdmissionPolicyBinding maps'),
      'pending',
      'out of date',
    ],
    ['files that are not applied yet', () => sync([MAPS, SECRETS]), 'pending', 'let Flux or Argo CD apply them'],
  ])('shows %s', async (_, change, state, reason) => {
    await sync([policy('maps', NOT_BAD, NATIVE)]);
    await deliver();
    expect((await status()).state).toBe('enforcing');
    await change();
    await report();
    expect(await status()).toMatchObject({ state, reason: expect.stringContaining(reason) });
  });

  it('does not vouch for a revision that it has not seen, nor for a function that has stopped since', async () => {
    await sync([MAPS]);
    await deliver();
    await sync([policy('maps', 'true')]);
    expect(await status()).toMatchObject({ state: 'pending', revision: 1 });
    world.tick();
    await report();
    expect(await status()).toMatchObject({ state: 'enforcing', revision: 2 });
    world.app = undefined;
    expect((await status()).state).toBe('failing');
  });

  it('lets a cluster fail closed once its probe has passed, and tells its version', async () => {
    world.project.clusters.prod = { failClosed: true, sender: true };
    await sync([MAPS]);
    prod.isCutOff = true;
    await deliver();
    expect((await sync([MAPS])).waiting).toContain('fails open until a probe');
    prod.isCutOff = false;
    await report();
    expect((await sync([MAPS])).waiting).toBeUndefined();
    await deliver();
    expect(await status()).toMatchObject({ state: 'enforcing', failClosed: true, kubernetes: '1.36' });
  });

  it('ends a rotation, and until then a sync reports no change', async () => {
    await sync([MAPS]);
    await deliver();
    expect((await sync([MAPS], { rotates: true })).actions).toContain('rotate the token');
    await report();
    expect(await sync([MAPS])).toMatchObject({ actions: [], diagnostics: [{ code: 'old-token' }] });
    expect(await verdicts()).toEqual(['admitted', 'denied']);
    await deliver();
    expect((await sync([MAPS])).actions).toContain('end the old token');
    expect((await readCluster(world.store, 'prod')).tokens).toHaveLength(1);
    world.tick();
    expect(await verdicts()).toEqual(['admitted', 'denied']);
  });

  it('probes again soon after a change, and otherwise once a minute', async () => {
    await sync([MAPS]);
    await apply();
    const [stop, started, times] = [new AbortController(), world.now(), []];
    const onResult = () => times.push((world.now() - started) / 1000) === 4 && stop.abort();
    await watchProbes(await sender(), 'prod', { context: undefined, everyMs: 60_000, signal: stop.signal, onResult });
    expect(times).toEqual([0, 2, 60, 120]);
  });

  it('reports a watch that keeps failing, until it works again', async () => {
    await sync([MAPS]);
    await apply();
    const [stop, reports] = [new AbortController(), []];
    const { watch } = prod.client;
    prod.client.watch = async (query, onChange, signal) => {
      await new Promise(setImmediate);
      onChange();
      if (!reports.some(Boolean)) throw new Error('etcd is too old');
      return watch(query, onChange, signal);
    };
    const onResult = ({ sender }) => {
      reports.push(sender.failures.probe);
      if (reports.length === 30 || (reports.some(Boolean) && !reports.at(-1))) stop.abort();
    };
    await watchProbes(await sender(), 'prod', { context: undefined, everyMs: 60_000, signal: stop.signal, onResult });
    expect([reports[0], reports.find(Boolean), reports.at(-1)]).toEqual([
      undefined,
      expect.stringContaining('keeps failing: etcd is too old'),
      undefined,
    ]);
  });

  it('is deployed and pruned by a plain sync too, whose role holds its rights', async () => {
    await world.sync([MAPS]);
    expect(prod.objects.has('Secret postern/postern-facts-key')).toBe(true);
    expect((await world.sync([MAPS], { isDryRun: true })).clusters[0].actions).toEqual([]);
    const [{ rules }] = await syncRoles(world.fleet(), compile([MAPS]), world.project.clusters, []);
    expect(rules).toEqual(expect.arrayContaining(prod.objects.get('ClusterRole postern-probe').rules));
    declare({ sender: false });
    await world.sync([MAPS]);
    expect(prod.objects.has('Deployment postern/postern-facts')).toBe(false);
  });
});

it('without a sender a cluster is not verified, and fails closed only by a setting', async () => {
  declare({ sender: false, failClosed: undefined, failClosedWithoutProof: true });
  expect((await sync([MAPS])).failure).toBeUndefined();
  await apply();
  expect(await fleetStatus(ci(), true)).toMatchObject({
    healthy: true,
    clusters: [{ state: 'not verified', failClosed: true }],
  });
  world.app = undefined;
  expect(await verdicts()).toEqual(['refused', 'refused']);
});

it.each([
  ['exported', () => sync([MAPS, WITH_FACTS])],
  ['only published', () => world.publish([MAPS, WITH_FACTS])],
])('a policy that was %s and never got its facts can be taken out again', async (_, add) => {
  declare({ sender: false });
  await sync([MAPS]);
  await add();
  expect((await sync([MAPS])).failure).toBeUndefined();
  expect([(await status()).state, (await readCluster(world.store, 'prod')).facts]).toEqual(['not verified', undefined]);
});

it('the facts of files that were written stay, for one rollback and for a cluster that lags', async () => {
  await sync([MAPS, WITH_FACTS]);
  await apply();
  await sendFacts(await sender(), 'prod');
  world.tick();
  await sync([MAPS]);
  await apply();
  expect(await world.move({ kind: 'rollback' })).toMatchObject({ pending: [] });
});

it('hints name the folder of the export, and keep a candidate one', async () => {
  await sync([MAPS]);
  await deliver();
  const command = `\`postern sync --out ${relative('.', out)} --no-publish\``;
  expect((await world.publish([MAPS, SECRETS], { candidate: { clusters: ['prod'] } })).sync).toBe(command);
  expect((await status()).reason).toBe(`revision 2 needs new webhooks: run ${command}, and commit its files`);
});

it('suspend --out opens a cluster without function, store or key, and a sync closes it again', async () => {
  declare({ failClosed: true, failClosedWithoutProof: true });
  const manifests = [policy('maps', NOT_BAD, NATIVE)];
  await sync(manifests);
  const { app } = world;
  world.app = undefined;
  expect(await suspendExports(['prod', 'prd'], out)).toMatchObject([
    { name: 'prod' },
    { failure: expect.stringContaining('missing') },
  ]);
  await deliver();
  expect([await verdicts(), prod.objects.has('ValidatingAdmissionPolicyBinding maps')]).toEqual([
    ['admitted', 'admitted'],
    false,
  ]);
  expect((await status()).suspended).toBe(true);
  world.app = app;
  expect((await sync(manifests)).actions).toContain('end the suspension');
  await deliver();
  expect([await verdicts(), (await status()).state]).toEqual([['admitted', 'denied'], 'enforcing']);
});

it('in an outage, status does not claim that a cluster has applied its suspended files', async () => {
  declare({ failClosed: true, failClosedWithoutProof: true });
  await sync([MAPS]);
  await deliver();
  world.app = undefined;
  await suspendExports(['prod'], out);

  expect(await status()).toMatchObject({
    failClosed: true,
    reason: expect.stringContaining('cannot report whether the cluster has applied them'),
  });
});

it.each([
  [VALIDATING, ['postern', 'kustomize-controller'], 'postern'],
  ['ValidatingAdmissionPolicy maps', ['kustomize-controller', 'postern'], 'postern'],
  [VALIDATING, ['argocd-controller', 'kubectl-postern'], 'kubectl-postern'],
  // Flux has not applied yet, so the repair would remove all webhooks.
  [VALIDATING, ['postern'], undefined],
  [VALIDATING, ['kustomize-controller'], undefined],
  [VALIDATING, ['kubectl-postern', 'Terraform'], undefined],
])("the sender's report shows a leftover manager of %s among %j", async (key, managers, leftover) => {
  await sync([policy('maps', NOT_BAD, NATIVE)]);
  await apply();
  const managedFields = managers.map((manager) => ({ manager, operation: 'Apply', fieldsV1: {} }));
  Object.assign(prod.objects.get(key).metadata, { managedFields, resourceVersion: '7' });
  await report();

  const { state, reason = '' } = await status();
  const { findings } = (await diagnose(ci(), 'prod')).clusters[0];

  const repair = /"resourceVersion":"7"\}\}' \| kubectl apply --server-side --field-manager=(\S+) -f -/;
  expect([state, repair.exec(reason)?.[1]]).toEqual([leftover ? 'failing' : 'enforcing', leftover]);
  expect(findings.some(({ message }) => repair.test(message))).toBe(leftover !== undefined);
});

it('the folder of a removed cluster is removed, but not its token, nor a file of somebody else', async () => {
  world.project.clusters.dev = { labels: { env: 'dev' } };
  await sync([MAPS]);
  await deliver();
  await writeFile(join(out, 'dev/notes.txt'), 'mine');
  world.project.clusters = { test: { labels: { env: 'test' } } };
  for (const more of [{ isDryRun: true }, { selector: parseSelectorText('env=test') }]) await sync([MAPS], more);
  expect(existsSync(join(out, 'prod/Chart.yaml'))).toBe(true);
  expect(syncReport(await syncAll([MAPS]), 'text', false, testIo())).toMatch(
    /prod was removed from the project.*postern disconnect prod --force.*2 removed/s,
  );
  expect(['prod', 'dev/Chart.yaml', 'dev/notes.txt'].map((path) => existsSync(join(out, path)))).toEqual([
    false,
    false,
    true,
  ]);
  await expect(disconnectCluster(ci(), 'prod', undefined, false)).rejects.toThrow('still had its webhooks');
  expect(await verdicts()).toEqual(['admitted', 'denied']);
});

it('status and disconnect name the context for a cluster that has neither access nor a sender', async () => {
  world.project.clusters.prod = { kubernetes: '1.36', sender: false };
  await sync([MAPS]);

  expect((await status()).reason).toContain('its `context`');
  await expect(disconnectCluster(ci(), 'prod', undefined, false)).rejects.toThrow(/--context.*--force/);
  await expect(uninstallCluster(ci(), 'prod')).rejects.toThrow('--context');
});

it('the workflow cannot disconnect a cluster while a current report shows its webhooks', async () => {
  await sync([MAPS]);
  await expect(refuseReportedWebhooks(ci(), 'prod')).resolves.toBeUndefined();

  await deliver();
  await expect(refuseReportedWebhooks(ci(), 'prod')).rejects.toThrow(/still had its webhooks.*--force/);

  world.tick(301);
  await expect(refuseReportedWebhooks(ci(), 'prod')).resolves.toBeUndefined();
});

it('disconnect removes the folder of the last cluster', async () => {
  await sync([MAPS]);
  world.project.clusters = {};
  await disconnectCluster(ci(), 'prod', undefined, true);
  expect(existsSync(join(out, 'prod'))).toBe(false);
});

it('an export replaces no file that it did not write', async () => {
  await mkdir(join(out, 'prod'), { recursive: true });
  await writeFile(join(out, 'prod/kustomization.yaml'), 'resources: [apps.yaml]');
  expect((await sync([MAPS])).failure).toContain('postern did not write it');
  expect(await textOf('kustomization.yaml')).toBe('resources: [apps.yaml]');
});

describe('a folder without the files of a cluster', () => {
  const warningsOf = async (more) =>
    (await sync([MAPS], more)).diagnostics.filter(({ code }) => code === 'new-folder').map(({ message }) => message);

  it('gets a warning that names the earlier folder, also in a plan', async () => {
    const [typo, earlier] = [`${out}x`, relative('.', out)];
    expect(await warningsOf({})).toEqual([]);
    const plan = syncReport(await syncAll([MAPS], { out: typo, isDryRun: true }), 'text', true, testIo());
    const message = `the folder \`${typo}\` is new: the last sync wrote to \`${earlier}\``;
    expect(plan).toContain(`warning: prod: ${message}; if Flux or Argo CD applies`);
    expect(plan).toContain(`postern sync --out ${earlier}\``);
    expect(await warningsOf({ out: typo })).toEqual([message]);
    expect(await warningsOf({})).toEqual([]);
  });

  it('gets a warning that names the folder of postern.yaml', async () => {
    world.project.out = 'deploy';
    expect(await warningsOf({})).toEqual([`the folder \`${out}\` is new: postern.yaml has \`deploy\``]);
  });

  it('gets a warning when the earlier place is not known', async () => {
    await world.publish([MAPS]);
    await connectCluster(world.fleet(), 'prod', {});
    expect(await warningsOf({})).toEqual([expect.stringContaining('earlier manifests went to another place')]);
  });

  it('gets none when it is the earlier folder', async () => {
    await sync([MAPS]);
    await rm(out, { recursive: true });
    expect(await warningsOf({})).toEqual([]);
  });
});
