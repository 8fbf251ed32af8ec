/** Plays a story against one API server, and notes what became of each request. */
import { setTimeout as sleep } from 'node:timers/promises';
import { GROUP, VERB } from './policies.ts';

const APPLY = { 'content-type': 'application/apply-patch+yaml' };
const STRATEGIC = { 'content-type': 'application/strategic-merge-patch+json' };
const RBAC = 'rbac.authorization.k8s.io';

const paramOf = (apiVersion, kind) => (name, limit) => ({
  apiVersion,
  kind,
  metadata: { name, labels: { param: name } },
  data: { limit },
});

/** The object that holds each fact, except the labels. */
const HOLDERS = {
  named: paramOf('v1', 'ConfigMap'),
  selected: paramOf('v1', 'ConfigMap'),
  shared: paramOf('v1', 'ConfigMap'),
  lookup: paramOf('v1', 'ConfigMap'),
  custom: paramOf(`${GROUP}/v1`, 'Limit'),
  late: paramOf(`${GROUP}/v1`, 'Late'),
  right: (name, user) => ({
    apiVersion: `${RBAC}/v1`,
    kind: 'RoleBinding',
    metadata: { name },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: VERB },
    subjects: [{ kind: 'User', name: user }],
  }),
};

/** Creates or changes a fact, or without a value deletes it. The first change of a label creates the namespace. */
export async function changeFact(api, namespace, { change: fact, value }) {
  const isLabel = ['label', 'selector', 'only'].includes(fact);
  const object = isLabel
    ? { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels: { [fact]: value } } }
    : HOLDERS[fact](fact, value);
  const path = isLabel ? `api/v1/namespaces/${namespace}` : `${collectionOf(object, namespace)}/${fact}`;

  const { status, text } =
    isLabel || value !== undefined
      ? await api.send('PATCH', `${path}?fieldManager=${fact}`, object, APPLY)
      : await api.send('DELETE', path);

  const mayBeAbsent = value === undefined || fact === 'late';
  if (status >= 300 && !(status === 404 && mayBeAbsent)) throw new Error(`${path}: ${text}`);
}

function collectionOf({ apiVersion, kind }, namespace) {
  return `${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${kind.toLowerCase()}s`;
}

const podSpec = (image) => ({ containers: [{ name: 'web', image }] });

function workload(kind, name, image = 'web:1') {
  if (kind === 'Pod') return { apiVersion: 'v1', kind, metadata: { name }, spec: podSpec(image) };

  const labels = { app: 'web' };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec(image) } };
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec };
}

/** The calls that kubectl makes. Each but `create` goes to an object of the `kind` that the story has made for it. */
const CALLS = {
  create: ({ name, image }) => ({ kind: 'ReplicaSet', method: 'POST', body: workload('ReplicaSet', name, image) }),
  update: ({ name, image }) => ({ method: 'PUT', body: workload('Deployment', name, image) }),
  scale: () => ({ subresource: '/scale', body: { spec: { replicas: 2 } } }),
  'set image': ({ image }) => ({ body: { spec: { template: { spec: podSpec(image) } } } }),
  debug: ({ image }) => ({
    kind: 'Pod',
    subresource: '/ephemeralcontainers',
    body: { spec: { ephemeralContainers: [{ name: 'debugger', image }] } },
  }),
  delete: () => ({ method: 'DELETE' }),
};

const auditIdOf = ({ namespace, request }) => `${namespace}/${request.name}`;

async function sendRequest(api, namespace, request) {
  const { kind = 'Deployment', method = 'PATCH', subresource = '', body } = CALLS[request.action](request);
  const target = workload(kind, request.name);
  const collection = collectionOf(target, namespace);
  if (method !== 'POST') await api.create(collection, target);

  const path = method === 'POST' ? collection : `${collection}/${request.name}${subresource}`;
  const headers = {
    'impersonate-user': request.user,
    'audit-id': auditIdOf({ namespace, request }),
    ...(method === 'PATCH' && STRATEGIC),
  };
  const sentAt = Date.now();
  const { status, text, warnings } = await api.send(method, path, body, headers);

  // The response to a write is the stored object.
  const { message, metadata: { labels, annotations } = {}, spec } = JSON.parse(text);
  const outcome = status < 300 ? { stored: { labels, annotations, spec } } : { denial: message };
  return { request, namespace, sentAt, tookMs: Date.now() - sentAt, warnings, ...outcome };
}

/**
 * Resolves to a result for each request. Its `changes` are all that came before it, each with its time `at`.
 * The story waits `settleMs` after each change, and `pauseMs` for a pause. `faults` brings about its fault, by name.
 */
export async function play(api, story, namespace, { settleMs, pauseMs = 0, faults = {} }) {
  const changes = [];
  const results = [];
  const change = async (step) => {
    await changeFact(api, namespace, step);
    changes.push({ ...step, at: Date.now() });
  };

  for (const fact of story.facts) await change(fact);
  await sleep(settleMs);

  let endFault = async () => undefined;
  for (const [index, step] of story.steps.entries()) {
    if (step.pause) await sleep(pauseMs);
    if (faults[step.fault]) endFault = await faults[step.fault]();

    if (step.change) {
      await change(step);
      await sleep(settleMs);
    }

    const sending = (step.requests ?? []).map((request, place) =>
      sendRequest(api, namespace, { name: `step${index}-${place}-level${request.level}`, ...request }),
    );
    for (const result of await Promise.all(sending)) results.push({ ...result, changes: [...changes] });
  }

  await endFault();
  return Promise.all(results.map(async (result) => ({ ...result, ...(await api.auditOf(auditIdOf(result))) })));
}
