/** Makes the same requests to a real API server twice for each set of policies: without a prefilter, and with one. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { configurationsOf, planRouting } from '#compiler/webhook';
import { compile } from '../../compiler/prefilter/judge.ts';
import { connect } from '../../compiler/webhook/api-client.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { comparable } from '../admission/compare-native.ts';
import { startPostern } from '../harness/postern-server.ts';
import { startVersion } from '../harness/releases.ts';
import { callsOf } from './replay.ts';

const REGISTRATION = 'apis/admissionregistration.k8s.io/v1';
/** No policy is enforced in this namespace. */
export const MARKERS = 'markers';

/** An API server that logs audit annotations, and patches outside the namespace `large`. */
export async function startJudge(version) {
  const folder = temporaryFolder('audit');
  const [rules, log] = ['policy.json', 'audit.log'].map((name) => join(folder, name));
  const policy = {
    omitStages: ['RequestReceived'],
    rules: [
      { level: 'Metadata', users: ['admin'], namespaces: ['large'] },
      // This level has the patches.
      { level: 'Request', users: ['admin'], verbs: ['create', 'update', 'delete'] },
    ],
  };
  await writeFile(rules, JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', ...policy }));
  const cluster = await startVersion(version, {
    'audit-policy-file': rules,
    'audit-log-path': log,
    'audit-log-maxsize': '2000',
  });
  const client = connect({ url: cluster.url, token: 'admin' });
  await client.create('api/v1/namespaces', { metadata: { name: MARKERS } });
  await client.create(`${REGISTRATION}/mutatingwebhookconfigurations`, { metadata: { name: 'zzz-postern' } });
  for (const kind of ['mutating', 'validating'])
    await client.create(`${REGISTRATION}/${kind}webhookconfigurations`, { metadata: { name: 'postern' } });
  const stop = async () => {
    client.close();
    await cluster.stop();
    await rm(folder, { recursive: true });
  };
  return { version, cluster, client, log, stop };
}

let serial = 0;

/**
 * A case is `{ id, objects, requests, namespaces }`: manifests, admission requests and Namespaces. Resolves to a row for each call that
 * was made, with the results `plain` and `filtered`, and to the API server's count of match conditions that failed.
 */
export async function compareFiltered({ version, cluster, client, log }, cases) {
  const usable = cases.flatMap((one, index) => {
    const compiled = compile(one.objects);
    return compiled ? [{ ...one, compiled, name: `c${index}` }] : [];
  });
  // The API server can have closed idle connections while this thread compiled.
  client.close();
  const calls = await callsOf(client, usable);
  const server = await startPostern(new Map(usable.map(({ name, compiled }) => [name, compiled])), cluster);
  const address = (name) => ({ url: server.urlOf(name), caBundle: server.certificate });
  const before = await failedConditions(client);
  const rows = [];
  // The late configuration is written only to fill or to empty it, because each write waits for the API server.
  let hasLate = false;
  const installRouting = async (routing, name, id) => {
    const documents = configurationsOf(routing, address(name), undefined, hasLate);
    hasLate = documents[2]?.object.webhooks.length > 0;
    await install(
      client,
      documents.map(({ object }) => ({ object, name: object.metadata.name })),
      id,
    );
  };
  try {
    for (const [index, one] of usable.entries()) {
      const own = calls.get(one).map((call) => ({ id: one.id, call }));
      if (own.length === 0) continue;
      for (const prefilter of [false, true]) {
        const { routing } = planRouting([one.compiled], {
          ...{ prefilter, kubernetes: version, failClosed: one.failClosed ?? index % 2 === 1 },
          ...{ excludedNamespaces: [MARKERS], timeoutSeconds: 30, splitsVersions: true },
        });
        await installRouting(routing, one.name, one.id);
        for (const row of own) {
          const { method, path, body, headers } = row.call;
          const [auditId, logged] = [`call-${serial++}`, server.log.length];
          const answer = await client.send(method, path, body, { ...headers, 'audit-id': auditId });
          const reviews = server.log.slice(logged).filter(({ event }) => event === 'review');
          row[prefilter ? 'filtered' : 'plain'] = { auditId, reviews, result: resultOf(answer, reviews) };
          row.isFiltered = routing.entries.every((entry) => isDeepStrictEqual(entry.prefilter?.unfiltered, {}));
        }
      }
      rows.push(...own);
    }
  } finally {
    await installRouting({ entries: [] }, 'none', 'no policies');
    await server.stop();
  }
  const runs = rows.flatMap(({ plain, filtered }) => [plain, filtered]);
  await until(() => addAnnotations(runs, log), 500);
  return { rows, failed: (await failedConditions(client)) - before };
}

/**
 * Resolves when the API server uses the configurations. Each gets a webhook whose condition fails with a text of its own. A document goes
 * into the configuration `postern`, unless it has another `name`.
 */
export async function install(client, documents, id) {
  for (const { object, name = 'postern' } of documents) {
    const [marker, kind] = [`m${serial++}m`, object.kind.toLowerCase()];
    const webhook = {
      name: 'marker.postern.test',
      clientConfig: { url: 'https://127.0.0.1/never-called' },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
      objectSelector: { matchLabels: { [kind]: name } },
      matchConditions: [{ name: 'marker', expression: `object.${marker} == 1` }],
      ...{ sideEffects: 'None', admissionReviewVersions: ['v1'] },
    };
    const { status, text } = await client.send('PATCH', `${REGISTRATION}/${kind}s/${name}`, {
      webhooks: [webhook, ...object.webhooks],
    });
    if (status !== 200) throw new Error(`${id}: the API server refuses the configuration: ${text.slice(-2_000)}`);
    const metadata = { name: 'marker', labels: { [kind]: name } };
    const isUsed = async () =>
      (await client.send('POST', `api/v1/namespaces/${MARKERS}/configmaps?dryRun=All`, { metadata })).text.includes(
        marker,
      );
    await until(isUsed, 5);
  }
}

async function until(isDone, interval) {
  for (const started = performance.now(); !(await isDone()); await sleep(interval))
    if (performance.now() - started > 120_000) throw new Error(`not within two minutes: ${isDone}`);
}

/** Throws unless the metric counts the failures of the marker. */
async function failedConditions(client) {
  await install(client, configurationsOf({ entries: [] }, { url: 'https://postern.test' }), 'no policies');
  const { text } = await client.send('GET', 'metrics');
  const lines = text.match(/^apiserver_admission_match_condition_evaluation_errors_total\{.*/gm) ?? [];
  const others = lines.filter((line) => !line.includes('marker.postern.test'));
  if (others.length === lines.length) throw new Error('the API server does not count conditions that fail');
  return others.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

function resultOf({ status, text, warnings }, reviews) {
  const isDenied = text.includes('denied the request');
  // Validating webhooks are called together, and the first denial to arrive is the answer. The two of one entry give the same.
  const denying = new Set(reviews.filter(({ result }) => result === 'denied').map(({ entry }) => entry));
  if (denying.size > 1) return { isDenied };
  const body = comparable(text, {});
  // The API server lists its own findings in any order, and their texts have addresses of its memory.
  const causes = !isDenied && body.details?.causes?.map(({ reason, field }) => `${reason} ${field}`).sort();
  return { status, isDenied, warnings: warnings.toSorted(), body: causes || body };
}

/** Resolves to whether the log has all runs yet. The API server puts the name of the webhook before each key. */
async function addAnnotations(runs, log) {
  const lines = (await readFile(log, 'utf8'))
    .split('\n')
    .slice(0, -1)
    .filter((line) => line.includes('"auditID":"call-'));
  const events = new Map(lines.map((line) => JSON.parse(line)).map((event) => [event.auditID, event]));
  if (!runs.every(({ auditId }) => events.has(auditId))) return false;
  for (const { auditId, result } of runs) {
    const all = Object.entries(events.get(auditId).annotations ?? {}).sort();
    result.patches = all
      .filter(([key]) => key.startsWith('patch.webhook.'))
      .map(([, value]) => JSON.parse(value).patch);
    // A request that goes to both webhooks of an entry has its annotations under both names.
    const annotations = all
      .filter(([key]) => /policy\.admission\.k8s\.io\/|^failed-open/.test(key))
      .map(([key, value]) => `${key.replace(/^.*policy\.admission\.k8s\.io\//, '')}: ${value}`);
    result.annotations = [...new Set(annotations)].sort();
  }
  return true;
}
