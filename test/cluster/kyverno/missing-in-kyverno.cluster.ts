/**
 * `npm run compare:kyverno`: records what the running Kyverno and Gatekeeper answer for each row of
 * test/importer/errors/table.ts, with each policy as the API server has stored it.
 */
import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { describeAnswer, podsFor, recordingOf, rowsOf, storedObjects } from '../../importer/errors/table.ts';
import { CONTROLLERS_VERSION } from '../harness/controllers.ts';
import { startVersion } from '../harness/releases.ts';
import { senderFor } from './sender.ts';
import { startKyverno } from './start.ts';
import { startGatekeeper } from './start-scans.ts';

const PATIENT = { timeout: 300_000, interval: 3_000 };
/** Kyverno rewrites all its webhooks for each new policy, so it gets only so many at a time. */
const BATCH = 80;

const SYNC_CONFIG_MAPS = {
  apiVersion: 'config.gatekeeper.sh/v1alpha1',
  kind: 'Config',
  metadata: { name: 'config', namespace: 'gatekeeper-system' },
  spec: { sync: { syncOnly: [{ group: '', version: 'v1', kind: 'ConfigMap' }] } },
};

const START = {
  async Kyverno(cluster) {
    await startKyverno(cluster);
    const webhooks = 'validatingwebhookconfiguration/kyverno-resource-validating-webhook-cfg';
    await vi.waitFor(() => cluster.kubectl(['get', webhooks]), PATIENT);
  },
  async Gatekeeper(cluster, send) {
    await startGatekeeper(cluster, {
      apiGroups: [''],
      apiVersions: ['v1'],
      operations: ['CREATE'],
      resources: ['pods'],
    });
    await create(send, SYNC_CONFIG_MAPS);
  },
};

function collectionOf({ apiVersion, kind, metadata: { namespace } }) {
  const name = kind.toLowerCase();
  const resource = /^row|metadata$/.test(name) ? name : `${name.replace(/y$/, 'ie').replace(/s$/, 'se')}s`;
  const root = apiVersion === 'v1' ? 'api' : 'apis';
  return [root, apiVersion, ...(namespace ? ['namespaces', namespace] : []), resource].join('/');
}

const remove = (send, object) => send('DELETE', `${collectionOf(object)}/${object.metadata.name}`);

/** Resolves to the stored object, or to `{ refusal }`. It waits for a kind that is not served yet. */
function create(send, object) {
  const attempt = async () => {
    const { status, text } = await send('POST', collectionOf(object), object);
    if (status === 404 || status >= 500) throw new Error(text);

    const answer = JSON.parse(text);
    if (status !== 201) return { refusal: answer.message };
    return { ...answer, metadata: { ...answer.metadata, managedFields: undefined } };
  };
  return vi.waitFor(attempt, { ...PATIENT, interval: 300 });
}

async function ask(send, pod) {
  const { status, text, warning } = await send('POST', `${collectionOf(pod)}?dryRun=All`, pod);
  if (text.includes('failed calling webhook')) throw new Error(text);
  return describeAnswer({ isAllowed: status === 201, isWarned: warning !== undefined, object: JSON.parse(text) });
}

/** Asks until two rounds agree, because an engine learns of policies and objects with a delay. */
async function settledAnswers(send, rows, isPresent) {
  for (const object of storedObjects(true)) await remove(send, object);
  for (const object of storedObjects(isPresent)) await create(send, object);

  let previous = [];
  return vi.waitFor(async () => {
    const answers = [];
    for (const { name } of rows) answers.push(await Promise.all(podsFor(name, isPresent).map((pod) => ask(send, pod))));

    const before = previous;
    previous = answers;
    expect(answers).toEqual(before);
    return answers;
  }, PATIENT);
}

async function record(send, rows) {
  const stored = [];
  for (const { name, documents } of rows) {
    await create(send, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
    stored.push(await Promise.all(documents.map((document) => create(send, document))));
  }

  const present = await settledAnswers(send, rows, true);
  const absent = await settledAnswers(send, rows, false);
  for (const document of rows.flatMap(({ documents }) => documents)) await remove(send, document);

  return rows.map(({ title }, index) => ({
    title,
    stored: stored[index],
    present: present[index],
    absent: absent[index],
  }));
}

it.runIf(process.env['POSTERN_COMPARE_KYVERNO']).each(Object.keys(START))(
  '%s answers each row (only by `npm run compare:kyverno`, which builds it)',
  async (engine) => {
    const cluster = await startVersion(CONTROLLERS_VERSION, { 'disable-admission-plugins': 'ServiceAccount' });
    onTestFinished(() => cluster.stop());
    const send = senderFor(cluster);
    await START[engine](cluster, send);

    const rows = rowsOf(engine);
    const recorded = [];
    for (let first = 0; first < rows.length; first += BATCH) {
      recorded.push(...(await record(send, rows.slice(first, first + BATCH))));
      await writeFile(recordingOf(engine), gzipSync(JSON.stringify(recorded)));
    }

    expect(recorded.flatMap(({ stored }) => stored).filter(({ refusal }) => refusal)).toEqual([]);
  },
);
