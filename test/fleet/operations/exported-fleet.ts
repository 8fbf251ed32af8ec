/** A fleet with one cluster, `prod`, whose commands reach no cluster. Files go through Git, and the sender reports through the function. */

import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { memo } from '#engine/values';
import { DISK, fleetStatus, joinCluster, readCluster, sendFacts, suspendClusters, syncFleet } from '#fleet/operations';
import { readReport } from '#fleet/operations/documents/reports.ts';
import { secretField } from '#fleet/operations/objects/token-secret.ts';
import { withDefaultSettings } from '#fleet/project';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { DOCUMENT_FORMAT, gzip, probeKey, readSigningKey, signedStore, toBytes } from '#runtime/bundle';
import { senderReportText } from '#runtime/report-schemas';
import { functionStore } from '#runtime/store/function.ts';
import { createAuditor, createProber, sendProbe, snapshotSender } from '#sender';
import { cachedStore } from '#sender/cached-store.ts';
import { build } from '../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { NO_ACCESS } from './fake-cluster.ts';
import { createWorld } from './world.ts';

/** Most documents are applied many times, and YAML is slow to parse. */
const parsed = memo(200);

function objectsIn(text) {
  const parse = (part) => parseAllDocuments(part).flatMap((document) => document.toJS() ?? []);
  return text.split(/^---\n/m).flatMap((part) => structuredClone(parsed(part, () => parse(part))));
}

/** As `postern suspend --out` does. */
export const suspendExports = (names, folder) =>
  suspendClusters(DISK, { kind: 'export', folder }, new Map(names.map((name) => [name, name])));

export async function exportedFleet(declared = {}, atEnd = onTestFinished) {
  const world = await createWorld(declared);
  const folder = temporaryFolder('exported');
  atEnd(() => rm(folder, { recursive: true }));
  const { project } = world;
  const out = join(folder, 'out');
  Object.assign(project, { folder, out, store: 's3://bundles', image: 'postern:1' });
  const start = () => world.startFunction({ store: signedStore(world.bucket, { trusted: project.publicKeys }) });
  world.app = start();
  const prod = world.cluster('prod');
  const ci = (changes) => world.fleet({ cluster: () => NO_ACCESS, ...changes });
  const textOf = (file) => readFile(join(out, 'prod', file), 'utf8').catch(() => undefined);
  const secret = (name) =>
    [...prod.objects.values()].find((one) => one.kind === 'Secret' && one.metadata.name === name);
  let applied = [];

  const fleet = {
    world,
    prod,
    out,
    ci,
    start,
    textOf,
    secret,
    document: () => readCluster(world.store, 'prod'),
    status: async () => (await fleetStatus(ci(), true)).clusters[0],
    verdicts: () => Promise.all(['good', 'bad'].map((name) => world.verdict('prod', 'ConfigMap', name))),
    declare: (settings) => Object.assign(project.clusters.prod, settings),
    /** Also merges what it writes. */
    async join(more = {}, name = 'prod') {
      const request = { name, context: 'prod', certify: (hosts) => selfSigned(hosts, world.now()), ...more };
      const joined = await joinCluster(project, prod.client, request);
      Object.assign(project.clusters, withDefaultSettings({ [name]: { ...project.clusters[name], ...joined.fields } }));
      return joined;
    },
    async sync(manifests, more, changes, name) {
      const { clusters } = await syncFleet(ci(changes), {
        ...(await build(manifests)),
        allowAnyLoss: true,
        out,
        ...more,
      });
      return name ? clusters.find((one) => one.name === name) : clusters[0];
    },
    /** What a user of derived credentials delivers by hand. */
    async deliverSecrets() {
      const [{ stringData, ...ofToken }, ...others] = objectsIn(await textOf('../../.postern/clusters/prod.yaml'));
      prod.put({ ...ofToken, data: { POSTERN_TOKEN: btoa(stringData.POSTERN_TOKEN) } }, ...others);
    },
    /** As Flux does, with pruning. */
    async apply() {
      const texts = await Promise.all(['facts', 'webhooks', 'native'].map((file) => textOf(`${file}.yaml`)));
      const tokenOf = (_, variable) => secretField(secret('postern-token'), variable);
      for (const key of applied) prod.objects.delete(key);
      const others = new Set(prod.objects.keys());
      prod.put(...objectsIn(texts.join('---\n').replace(/\$\{(POSTERN_TOKEN\w*)\}/g, tokenOf)));
      applied = [...prod.objects.keys()].filter((key) => !others.has(key));
      world.tick();
    },
    /** The sender, with the key in this field of its Secret, and the store that its ConfigMap names. */
    async senderFleet(field = 'signing-key.pem') {
      const signer = await readSigningKey(secretField(secret('postern-facts-key'), field));
      const { store: address } = JSON.parse(prod.objects.get('ConfigMap postern/postern-facts').data['postern.yaml']);
      const fetch = (url, init) => world.app.fetch(new Request(url, init));
      const options = { url: address, cluster: 'prod', signers: async () => [signer], fetch, now: world.now };
      const raw = address === project.url ? cachedStore(functionStore(options), 'prod', world.now) : world.bucket;
      return world.fleet({ signer, store: signedStore(raw, { trusted: project.publicKeys, signer }) });
    },
    async report(field) {
      const own = await fleet.senderFleet(field);
      await sendFacts(own, 'prod');
      world.tick();
      await sendProbe(own, 'prod');
      world.tick();
    },
    /** Stores a report as Pods of another release would. `server` is the format of what has answered the probe. */
    async reportFormats({ sender = DOCUMENT_FORMAT, server = DOCUMENT_FORMAT }) {
      await fleet.deliver();
      const document = await fleet.document();
      const report = await readReport(world.store, 'prod', document);
      const { routing, revision, digest } = document.routings.at(-1);
      report.sender.format = sender;
      report.proof.probed = {
        kind: 'answered',
        report: { cluster: 'prod', routing, revision, digest, ...(server !== 'unstated' && { format: server }) },
      };

      const { etag } = await world.bucket.get(probeKey('prod'));
      await world.store.putIfMatch(probeKey('prod'), gzip(toBytes(senderReportText(report))), etag);
    },
    /** A sender that keeps running in a context, with the newest key that the function accepts. `run` is one turn of its jobs, and gives their errors. */
    async sender({ context = 'prod' } = {}) {
      const newest = await fleet.senderFleet();
      const isAccepted = (await fleet.document()).keys.includes(newest.signer.publicKey);
      const own = isAccepted ? newest : await fleet.senderFleet('previous-key.pem');
      let failures = {};
      const sendSnapshot = snapshotSender(own, 'prod', { context });
      const { send } = createProber(own, 'prod', { context, everyMs: 0, failures: () => failures });
      const run = async () => {
        const sent = await sendSnapshot().catch((error) => error);
        const snapshot = sent.message ?? sent.failures[0];
        failures = snapshot ? { snapshot } : {};
        const errors = [snapshot];
        for (const job of [send, createAuditor(own, 'prod', { context })]) {
          world.tick();
          await job().catch(({ message }) => errors.push(message));
        }
        return errors.filter(Boolean);
      };
      const signedBucket = signedStore(world.bucket, { trusted: [own.signer.publicKey], signer: own.signer });
      return { fleet: own, run, signedBucket };
    },
    deliver: () => fleet.apply().then(() => fleet.report()),
    /** As the workflow does. A new cluster fails closed only after its sender has reported. */
    async deliverInStages(manifests) {
      for (const _ of [1, 2]) {
        await fleet.sync(manifests);
        await fleet.deliver();
      }
    },
  };
  return fleet;
}
