/**
 * The ordinary mishaps of running clusters. After each, the violator is still refused, or `status` fails and names the cause. The other
 * clusters notice nothing. After the fix that it names, the cluster enforces again. A new mishap is a new row.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import fastJsonPatch from 'fast-json-patch';
import { describe, expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { diagnose, fleetStatus, readCluster, reminders } from '#fleet/operations';
import { readReport } from '#fleet/operations/documents/reports.ts';
import { auditKey, factsKey, gzip, inventoryKey, MAX_BUNDLE_BYTES, probeKey, toBytes } from '#runtime/bundle';
import { senderReportText } from '#runtime/report-schemas';
import { exportedFleet } from '../fleet/operations/exported-fleet.ts';
import { object, policy } from '../support/fixtures/manifests.ts';
import { putDocument } from '../support/fixtures/served.ts';
import { RUNS_ALL } from '../support/runs-all.ts';

const FREE_NAME =
  "!resource.List('v1', 'serviceaccounts', 'default').items.exists(one, one.metadata.name == object.metadata.name || one.?data.?name.orValue('') == 'x')";
const POLICIES = [policy('taken', FREE_NAME, { clusters: 'env=prod' })];
const STRICTER = [policy('taken', `${FREE_NAME} && object.metadata.name != 'late'`, { clusters: 'env=prod' })];
const account = (name, more) => object('ServiceAccount', name, 'default', more);

/** `prod` has joined and enforces. ConfigMaps may not have the name of one of its ServiceAccounts, of which `taken` is one. */
async function start({ declaresUid = true, isSyncedAgain = true } = {}) {
  const fleet = await exportedFleet({ other: {} });
  fleet.prod.put(account('taken'));
  await fleet.join();
  // It fails open, so that a mishap can admit a violator, and only `status` shows it.
  fleet.declare({ inventory: true, labels: { env: 'prod' }, failClosed: false, prefilter: false });
  if (!declaresUid) delete fleet.world.project.clusters.prod.uid;
  const sync = async (policies = POLICIES) => {
    const result = await fleet.sync(policies, {}, {}, 'prod');
    await fleet.apply();
    return result;
  };
  await sync();
  const own = await fleet.sender();
  await own.run();
  if (isSyncedAgain) await sync();
  const stored = () =>
    Promise.all([factsKey, probeKey, auditKey, inventoryKey].map((keyOf) => fleet.world.bucket.get(keyOf('prod'))));
  /** A second cluster with all objects of `prod`, but without the violator's name. */
  const restoreInto = (context) => {
    const kept = [...fleet.prod.objects.values()].filter(
      ({ metadata }) => !/^(kube-system|taken)$/.test(metadata.name),
    );
    fleet.world.cluster(context).put(...kept);
    return fleet.sender({ context });
  };
  return {
    ...fleet,
    own,
    sync,
    syncFiles: fleet.sync,
    stored,
    restoreInto,
    syncOther: () => fleet.sync(POLICIES, {}, {}, 'other'),
  };
}

/** What becomes of a ConfigMap with this name. */
async function outcome({ prod }, name) {
  const { allowed, warnings } = await prod.create(object('ConfigMap', name));
  if (!allowed) return 'denied';
  return warnings.length > 0 ? 'warned' : 'admitted';
}

async function statusOfProd({ world, ci }) {
  world.tick();
  return (await fleetStatus(ci(), true)).clusters.find(({ name }) => name === 'prod');
}

async function drill(fleet) {
  const [copy, before] = [await fleet.restoreInto('drill'), await fleet.stored()];
  const refusal = expect.stringMatching(/has the Secrets of `prod`, but is another one: its uid is drill, not prod/);
  expect(await copy.run()).toEqual([refusal, refusal, refusal]);
  expect(await fleet.stored()).toEqual(before);
}

/** A report as a sender of store format 5 makes it, after a change. */
async function storeOlderReport({ world, own }, change) {
  const { proof, sender } = await readReport(world.store, 'prod', await readCluster(world.store, 'prod'));
  const time = new Date(world.now()).toISOString();
  const report = { proof: { ...proof, time }, sender: { time, format: 5, key: sender.key, failures: {} } };
  change(report);
  await putDocument(own.signedBucket, probeKey('prod'), gzip(toBytes(senderReportText(report))));
}

/** The sender's lists fail from now on, while somebody takes the name `late`. */
const failingLists = (error) => async (fleet) => {
  const { client } = fleet.prod;
  const { list } = client;
  fleet.restoreAccess = () => Object.assign(client, { list });
  client.list = (query) => (query.resource === 'serviceaccounts' ? Promise.reject(error) : list(query));
  fleet.prod.put(account('late'));
  for (const _ of [1, 2, 3]) await fleet.own.run();
};

async function restoreBucket({ world, sync, own, start: startFunction }) {
  const keys = [...(await world.bucket.list('channels/')), ...(await world.bucket.list('clusters/')), 'head.json'];
  const backup = await Promise.all(keys.map(async (key) => [key, (await world.bucket.get(key)).bytes]));
  await sync(STRICTER);
  await own.run();
  for (const [key, bytes] of backup) await putDocument(world.bucket, key, bytes);
  world.app = startFunction();
  await own.run();
}

/** The sender starts again too, so nobody remembers the lost revision. */
async function restoreBeforeWebhooks({ world, sync, sender, start: startFunction }) {
  const { bucket } = world;
  const keys = [...(await bucket.list('channels/')), ...(await bucket.list('clusters/')), 'head.json'];
  const backup = await Promise.all(keys.map(async (key) => [key, (await bucket.get(key)).bytes]));
  const routings = await bucket.list('routings/');
  await sync([...POLICIES, policy('more', 'true', { clusters: 'env=prod', resources: ['secrets'] })]);
  for (const [key, bytes] of backup) await putDocument(bucket, key, bytes);
  const lost = (await bucket.list('routings/')).filter((key) => !routings.includes(key));
  const { get } = bucket;
  bucket.get = async (key, options) => (lost.includes(key) ? { kind: 'missing' } : get(key, options));
  world.app = startFunction();
  await (await sender()).run();
}

const revertRotation = (hasEnded) => async (fleet) => {
  const { credentials } = fleet.world.project.clusters.prod;
  const deliver = async () => {
    await fleet.sync();
    // A real sender reads its new key from the Secret. With the old one, a later mishap could not be reported.
    fleet.own = await fleet.sender();
    await fleet.own.run();
  };

  await fleet.join({ rotates: true });
  await deliver();
  if (hasEnded) await deliver();
  fleet.declare({ credentials });
  const { diagnostics } = await fleet.syncFiles(POLICIES, { isDryRun: true }, {}, 'prod');
  expect(diagnostics.map(({ message }) => message).join()).toMatch(/undo a rotation.*join prod --rotate/);
  await deliver();
};

/** A sync without consent to losses, after the file of `prod` was deleted, or has got the name `renamed`. */
const undeclare = (renamed) => async (fleet) => {
  const { project } = fleet.world;
  const { prod, other } = project.clusters;
  fleet.declareAgain = () => Object.assign(project, { clusters: { other, prod } });
  project.clusters = { other, ...(renamed && { [renamed]: prod }) };
  for (const isDryRun of [true, false]) {
    const request = { allowAnyLoss: false, allowDeletion: true, isDryRun };
    const { failure, diagnostics } = await fleet.syncFiles(POLICIES, request, {}, 'prod');
    expect([failure, diagnostics[0].message]).toEqual([
      undefined,
      expect.stringMatching(/folder stays.*--allow-any-loss/),
    ]);
  }
  expect((await fleet.world.store.get(`clusters/${renamed}.json`)).bytes).toBeUndefined();
  await fleet.apply();
};

const WITH_NEW_FACTS = [
  ...POLICIES,
  policy('listed', "resource.List('v1', 'configmaps', 'default').items.size() < 9", {
    clusters: 'env=prod',
    resources: ['secrets'],
  }),
];
const emptyBranch = ({ out }) => rm(out, { recursive: true });
const reportAgain = ({ own }) => own.run();
const wait = (seconds) => (fleet) => fleet.world.tick(seconds);
const COPY = /another cluster, with the uid drill, has a copy of its Secrets/;
const REBUILT = /If prod was rebuilt, declare `uid: drill` for it/;

const VALIDATING = 'ValidatingWebhookConfiguration postern';
const applyFiles = ({ apply }) => apply();
const restoreAccess = (fleet) => fleet.restoreAccess();
const declareAgain = (fleet) => fleet.declareAgain();
const syncWith =
  (policies) =>
  ({ sync }) =>
    sync(policies);
const deleteWebhooks = ({ prod }) => prod.objects.delete(VALIDATING);

const editWebhooks =
  (edit) =>
  ({ prod }) => {
    const configuration = prod.objects.get(VALIDATING);
    if (!configuration) return;
    edit(configuration.webhooks);
    prod.put(configuration);
  };
const addSelector = editWebhooks(([first]) => Object.assign(first, { objectSelector: { matchLabels: { a: 'b' } } }));

/** Runs the `kubectl patch` of the message. */
function runPatch({ prod }, reason) {
  const [, target, patch] = /`kubectl patch (.+) --type=json -p '(.+)'`/.exec(reason);
  prod.put(fastJsonPatch.applyPatch(prod.objects.get(target), JSON.parse(patch), true).newDocument);
}

function refuseProbe(fleet) {
  const { client } = fleet.prod;
  const { dryRun } = client;
  const text = "ValidatingAdmissionPolicy 'classes' with binding 'classes' denied request";
  client.dryRun = async () => ({ isAdmitted: false, text });
  fleet.exemptProbe = () => Object.assign(client, { dryRun });
}
const exemptProbe = (fleet) => fleet.exemptProbe();

function deleteNamespace({ prod: { objects } }) {
  for (const [key, { metadata }] of objects) if (metadata.namespace === 'postern') objects.delete(key);
}

async function declareNewUid({ prod, declare, sync }) {
  prod.put({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kube-system', uid: 'drill' } });
  declare({ uid: 'drill' });
  await sync();
}

/**
 * `violator` is the name that is tried, and `says` what `status` prints. It fails unless the row has `isWell`. `fix` are
 * the steps that its message names; the sender then starts again.
 */
const MISHAPS = [
  { mishap: 'nothing has happened', steps: [], gets: 'denied', isWell: true },
  ...[
    ['a joined cluster', {}],
    ['one that Terraform or 0.4.0 has joined', { declaresUid: false }],
  ].map(([which, options]) => ({
    mishap: `a backup of ${which} is restored into a second cluster`,
    options,
    steps: [drill, ({ sync }) => sync(), drill, reportAgain],
    gets: 'denied',
    says: COPY,
    isWell: true,
  })),
  {
    mishap: 'a backup is restored before any sync has seen the uid',
    options: { declaresUid: false, isSyncedAgain: false },
    steps: [drill, ({ sync }) => sync(), reportAgain],
    gets: 'denied',
    says: COPY,
    isWell: true,
  },
  {
    mishap: 'a cluster is rebuilt from its backup',
    steps: [drill],
    gets: 'denied',
    says: REBUILT,
    fix: [declareNewUid],
  },
  {
    mishap: 'the same, ten minutes later',
    steps: [drill, wait(600), drill],
    gets: 'denied',
    says: REBUILT,
    fix: [declareNewUid],
  },
  {
    mishap: 'users grow the snapshot beyond its limit',
    steps: [
      ({ prod }) => prod.put(account('big', { data: { name: randomBytes(4_300_000).toString('base64') } })),
      ({ prod }) => prod.put(account('late')),
      reportAgain,
    ],
    violator: 'late',
    gets: 'denied',
    says: /serviceaccounts \(v1\)" \(read by taken\) is too large.* in default \(`default\/big`\)/,
    fix: [({ prod }) => prod.objects.delete('ServiceAccount default/big')],
  },
  {
    mishap: 'a sender stores a signed report with a missing field',
    steps: [(fleet) => storeOlderReport(fleet, ({ proof }) => delete proof.objects[0].webhooks[0].clientConfig)],
    gets: 'denied',
    says: /report of its sender cannot be used .*clientConfig` is missing/,
    fix: [],
  },
  ...[
    ['taken', 'denied'],
    ['late', 'warned'],
  ].map(([violator, gets]) => ({
    mishap: `the sender's token is refused, and the name is ${violator}`,
    steps: [failingLists(new ClusterError('other', 'Unauthorized'))],
    violator,
    gets,
    says: /serviceaccounts \(v1\)" \(read by taken\) is \d+ s old, because it cannot be listed: Unauthorized/,
    fix: [restoreAccess],
  })),
  {
    mishap: 'a right of the sender is withdrawn',
    steps: [failingLists(new ClusterError('forbidden', 'serviceaccounts is forbidden'))],
    violator: 'late',
    gets: 'warned',
    says: /"look-up of serviceaccounts.*read by taken.*serviceaccounts is forbidden/,
    fix: [restoreAccess],
  },
  {
    mishap: 'the bucket is restored to yesterday',
    steps: [restoreBucket],
    violator: 'late',
    gets: 'admitted',
    says: /the store has lost revision 2/,
    fix: [syncWith(STRICTER)],
  },
  {
    mishap: 'the bucket is restored to before the present webhooks',
    steps: [restoreBeforeWebhooks],
    gets: 'admitted',
    says: /the store does not know its webhooks, as after a restore/,
    fix: [syncWith(POLICIES)],
  },
  { mishap: "a cluster's file is deleted", steps: [undeclare()], gets: 'denied', isWell: true },
  {
    mishap: "a cluster's file is renamed",
    steps: [undeclare('shop')],
    gets: 'denied',
    says: /disconnect prod/,
    fix: [declareAgain],
  },
  {
    mishap: "a cluster's file is renamed while its sender is silent",
    steps: [wait(600), undeclare('shop'), reportAgain],
    gets: 'denied',
    says: /disconnect prod/,
    fix: [declareAgain],
  },
  {
    mishap: 'Flux or Argo CD no longer applies the files',
    steps: [
      ({ syncFiles }) => syncFiles([...POLICIES, policy('more', 'false', { resources: ['secrets'] })]),
      reportAgain,
    ],
    gets: 'denied',
    says: /needs its newest files.*Flux or Argo CD/,
    fix: [applyFiles],
  },
  {
    mishap: 'the same, in a change that takes two stages',
    steps: [({ syncFiles }) => syncFiles(WITH_NEW_FACTS), reportAgain],
    gets: 'denied',
    says: /Flux or Argo CD/,
    fix: [applyFiles, reportAgain, syncWith(WITH_NEW_FACTS)],
  },
  {
    mishap: 'the branch is emptied',
    steps: [emptyBranch, ({ sync }) => sync(), reportAgain],
    gets: 'denied',
    isWell: true,
  },
  {
    mishap: 'the branch is emptied before a change in two stages',
    steps: [emptyBranch, ({ sync }) => sync(WITH_NEW_FACTS), reportAgain],
    gets: 'denied',
    isWell: true,
  },
  {
    mishap: 'the webhooks are deleted',
    steps: [deleteWebhooks, reportAgain],
    gets: 'admitted',
    says: /no validating webhook.*let Flux or Argo CD apply/,
    fix: [applyFiles],
  },
  {
    mishap: 'a webhook loses its rules',
    steps: [editWebhooks(([first]) => Object.assign(first.rules[0], { resources: ['pods'] })), reportAgain],
    gets: 'admitted',
    says: /\(webhooks\[0\]\.rules\): let Flux or Argo CD apply/,
    fix: [applyFiles],
  },
  {
    mishap: 'a webhook gets an objectSelector',
    steps: [addSelector, reportAgain],
    gets: 'admitted',
    says: /\(webhooks\[0\]\.objectSelector\)/,
    fix: [runPatch],
  },
  {
    mishap: 'all webhooks, also that of the probe, get two further conditions',
    steps: [
      editWebhooks((webhooks) => {
        const added = ['a', 'b'].map((name) => ({ name, expression: 'false' }));
        for (const webhook of webhooks) webhook.matchConditions = [...added, ...(webhook.matchConditions ?? [])];
      }),
      reportAgain,
    ],
    gets: 'admitted',
    says: /webhooks\[0\]\.matchConditions/,
    fix: [runPatch],
  },
  {
    mishap: 'another policy refuses the probe, and the webhooks are deleted',
    steps: [refuseProbe, deleteWebhooks, reportAgain],
    gets: 'admitted',
    says: /no validating webhook/,
    fix: [applyFiles, exemptProbe],
  },
  {
    mishap: 'another policy refuses the probe, and a webhook is edited',
    steps: [refuseProbe, addSelector, reportAgain],
    gets: 'admitted',
    says: /objectSelector/,
    fix: [runPatch, exemptProbe],
  },
  {
    mishap: 'the namespace postern is deleted',
    steps: [deleteNamespace, wait(600)],
    gets: 'denied',
    says: /namespace was deleted, run `postern join prod`, and sync/,
    fix: [({ join }) => join(), syncWith(POLICIES)],
  },
  { mishap: 'a rotation is reverted', steps: [revertRotation(false)], gets: 'denied', isWell: true },
  { mishap: 'a rotation is reverted after its end', steps: [revertRotation(true)], gets: 'denied', isWell: true },
];

it.each(MISHAPS.map((row) => [row.mishap, row]))('%s', async (_, row) => {
  const { options, steps, violator = 'taken', gets, says, isWell = false } = row;
  const fleet = await start(options);
  const otherIn = ({ clusters }) => clusters.find(({ name }) => name === 'other');
  for (const step of steps) await step(fleet);
  fleet.world.tick();
  const status = await fleetStatus(fleet.ci(), true);
  const { reason = '' } = status.clusters.find(({ name }) => name === 'prod');
  expect([await outcome(fleet, violator), status.healthy], reason).toEqual([gets, isWell]);
  expect(gets === 'denied' || !isWell).toBe(true);
  expect(otherIn(status).state).toBe('not verified');
  if (says) expect(isWell ? reminders(status, fleet.world.project, 0).join() : reason).toMatch(says);
  if (isWell) return;
  // Without TLS, the checks of the function open no connection.
  const project = { ...fleet.world.project, url: 'http://127.0.0.1' };
  const [{ findings }] = (await diagnose(fleet.ci({ project }), 'prod')).clusters;
  expect(findings.map(({ message }) => message).join()).toMatch(says);
  expect(await fleet.syncOther()).not.toHaveProperty('failure');
});

it.each(MISHAPS.filter(({ isWell }) => !isWell))('the named fix works: $mishap', async (row) => {
  const { options, steps, violator = 'taken', fix } = row;
  const fleet = await start(options);
  for (const step of steps) await step(fleet);

  const { reason } = await statusOfProd(fleet);
  for (const step of fix) await step(fleet, reason);
  await (await fleet.sender()).run();

  const after = await statusOfProd(fleet);
  expect([after.state, await outcome(fleet, violator)], after.reason).toEqual(['enforcing', 'denied']);
});

/** Each is a mishap of any kind, and then one in the cluster that needs nothing of a sound fleet. */
const PAIRS = fc.sample(
  fc.tuple(
    fc.constantFrom(...MISHAPS),
    fc.constantFrom(
      ...MISHAPS.filter(({ fix = [] }) => [runPatch, exemptProbe, restoreAccess].some((step) => fix.includes(step))),
    ),
  ),
  { seed: Number(process.env.POSTERN_TEST_SEED ?? 1), numRuns: RUNS_ALL ? 60 : 4 },
);

it.each(PAIRS.map((pair) => [pair[0].mishap, pair[1].mishap, pair]))(
  '%s, and then %s: no violator passes unnoticed',
  async (_, __, pair) => {
    const fleet = await start(pair[0].options);
    for (const step of pair.flatMap(({ steps }) => steps)) await step(fleet);
    fleet.world.tick();

    const { healthy, clusters } = await fleetStatus(fleet.ci(), true);
    // A cluster whose file was deleted has left the fleet, and `status` says so.
    const isNoticed = !healthy || clusters.some(({ removed }) => removed);
    for (const { violator = 'taken' } of pair) if (!isNoticed) expect(await outcome(fleet, violator)).toBe('denied');
  },
);

describe('a rebuilt cluster gets back', () => {
  const rebuild = async (fleet) => {
    await drill(fleet);
    fleet.prod.put({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kube-system', uid: 'drill' } });
  };
  const withNewKey = async (fleet) => {
    await fleet.join({ rotates: true });
    delete fleet.world.project.clusters.prod.uid;
  };

  it.each([
    ['with its declared uid', {}, (fleet) => fleet.declare({ uid: 'drill' })],
    ['with a uid, although it had declared none', { declaresUid: false }, (fleet) => fleet.declare({ uid: 'drill' })],
    ['with `join --rotate`', {}, (fleet) => fleet.join({ rotates: true })],
    ['with a new key from Terraform', { declaresUid: false }, withNewKey],
  ])('%s', async (_, options, step) => {
    const fleet = await start(options);
    await rebuild(fleet);
    await step(fleet);
    await fleet.sync();
    expect(await (await fleet.sender()).run()).toEqual([]);
    await fleet.sync();
    const { healthy, clusters } = await fleetStatus(fleet.ci(), true);
    expect([healthy, clusters[1].state, clusters[1].copy]).toEqual([true, 'enforcing', undefined]);
    expect((await fleet.document()).connection.record.uid).toBe('drill');
  });

  it('not by a `join` with the wrong context, and a plan says what is wrong and what changes', async () => {
    const fleet = await start();
    await rebuild(fleet);
    await expect(fleet.join()).rejects.toThrow('if the cluster was rebuilt, add --rotate');
    fleet.declare({ uid: 'drill' });
    const { actions, diagnostics } = await fleet.sync();
    expect(actions).toContain('the cluster with the uid drill takes the place of prod');
    expect(diagnostics).toContainEqual(expect.objectContaining({ message: expect.stringMatching(COPY) }));
  });
});

it('a cluster that no longer gets its files cannot send its first facts, and `status` names the controller', async () => {
  const fleet = await exportedFleet();
  await fleet.join();
  await fleet.sync([policy('maps')]);
  await fleet.deliver();
  await fleet.sync([policy('maps'), policy('taken', FREE_NAME)]);
  expect((await fleet.status()).reason).toMatch(/facts are missing.*Flux or Argo CD/);
});

it('the folder of an undeclared cluster goes once its sender is silent', async () => {
  const fleet = await start();
  await undeclare()(fleet);
  fleet.world.tick(600);
  expect(await fleet.syncFiles(POLICIES, { allowAnyLoss: false }, {}, 'prod')).toBeUndefined();
  expect(await fleet.textOf('webhooks.yaml')).toBeUndefined();
});

it('an undeclared cluster keeps its folder while its report cannot be read', async () => {
  const fleet = await start();
  await putDocument(fleet.own.signedBucket, probeKey('prod'), toBytes('no gzip'));
  fleet.world.tick(600);

  await undeclare()(fleet);

  expect(await fleet.textOf('webhooks.yaml')).toContain('ValidatingWebhookConfiguration');
});

it('a restored copy that may not read its uid yet stores nothing', async () => {
  const fleet = await start();
  const [copy, before] = [await fleet.restoreInto('drill'), await fleet.stored()];
  const { client } = fleet.world.cluster('drill');
  const { list } = client;
  client.list = (query) =>
    query.name === 'kube-system' ? Promise.reject(new ClusterError('forbidden', 'no role')) : list(query);

  await copy.run();

  expect(await fleet.stored()).toEqual(before);
});

it('a small report that unpacks to more than the limit is not read', async () => {
  const fleet = await start();
  await putDocument(fleet.own.signedBucket, probeKey('prod'), gzipSync(Buffer.alloc(MAX_BUNDLE_BYTES + 1, ' ')));

  expect((await statusOfProd(fleet)).reason).toContain(`is not gzip of at most ${MAX_BUNDLE_BYTES} bytes`);
});

it.each([-1, 1.5, 1e308])('a report of the revision %d is not read, and `status` goes on', async (revision) => {
  const fleet = await start();
  await storeOlderReport(fleet, ({ proof }) => Object.assign(proof.probed.report, { revision }));

  expect((await statusOfProd(fleet)).reason).toContain('probed.report.revision');
});

/** These need a real API server, a kubelet or another tool. */
const ELSEWHERE = [
  ['fleet/operations/state/owner.test.ts', "a sync leaves the team's cluster alone"],
  ['fleet/scaffold/platforms/aws-setup.long.test.ts', 'a second project is set up in the same repository'],
  ['fleet/scaffold/platforms/aws-setup.long.test.ts', "a cluster's Flux has a deploy key that may write"],
  ['fleet/scaffold/init.long.test.ts', 'the default branch is `master`'],
  ['cluster/production/production.cluster.ts', 'the default branch is renamed'],
  ['cluster/production/production.cluster.ts', 'an old run of the workflow is run again'],
  ['cluster/gitops/gitops.cluster.ts', "the ApplicationSet is deleted, or a cluster's label is lost"],
  ['cluster/gitops/gitops.cluster.ts', '`postern suspend` under Argo CD'],
  ['fleet/operations/gitops/chart-token.long.test.ts', 'a suspension through Git during a rotation'],
  ['fleet/operations/join/join.test.ts', 'the Kustomization is deleted'],
  ['cluster/facts/pod-client.cluster.ts', 'etcd is restored while the sender runs'],
  ['cluster/facts/pod-client.cluster.ts', 'a watch stalls in silence'],
  ['cluster/facts/pod-client.cluster.ts', 'a right is withdrawn'],
  ['cluster/facts/pod-client.cluster.ts', 'a definition is removed and installed again'],
  ['cluster/facts/pod-client.cluster.ts', 'the token of the service account is rotated'],
  ['cluster/node/kubelet.cluster.ts', 'a workload with priority 1000 needs the node'],
  ['cluster/node/kubelet.cluster.ts', 'the local copies restart while the function is down'],
  ['cluster/node/kubelet.cluster.ts', 'a cluster changes to a local copy'],
  ['cluster/node/kubelet.cluster.ts', 'a node reboots'],
  ['cluster/node/kubelet.cluster.ts', 'a cluster reaches out only through a proxy'],
  ['cluster/node/kubelet.cluster.ts', 'a sender that hangs is restarted'],
];

it.each(ELSEWHERE)('%s has the mishap: %s', (file, mishap) => {
  expect(readFileSync(`test/${file}`, 'utf8')).toContain(mishap);
});
