/** A cluster in memory: it stores objects, enforces RBAC for the function, and calls its webhooks as an API server does. */
import fastJsonPatch from 'fast-json-patch';
import { ClusterError, referenceOf, referenceText } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { labelsOf, parseSelectorText, selectorMatches } from '#engine/kubernetes';
import { admit, loadPolicies, NO_FACTS } from '#engine/policy';
import { order, unbounded } from '#engine/values';
import { compile, namespace, policy, requestOf, resourceOf } from '../../support/fixtures/manifests.ts';

/** `fetch` is how its API server reaches the function. */
export function fakeCluster(name, fetch, kubernetes = '1.36') {
  const objects = new Map();
  let version = 0;
  const watchers = new Set();
  const keyOf = (object) => referenceText(referenceOf(object));
  const put = (...some) => {
    for (const object of some) {
      const metadata = { ...object.metadata, resourceVersion: String(++version) };
      objects.set(keyOf(object), structuredClone({ ...object, metadata }));
    }
    for (const onChange of watchers) onChange();
  };
  const find = ({ resource, namespace, name, selector }) =>
    [...objects.values()].filter(
      (one) =>
        resource.split(',').some((text) => text.split('.')[0] === resourceOf(one)) &&
        (namespace === undefined || one.metadata.namespace === namespace) &&
        (name === undefined || one.metadata.name === name) &&
        (!selector || selectorMatches(parseSelectorText(selector), labelsOf(one))),
    );
  const reachable =
    (method) =>
    async (...args) => {
      if (cluster.isDown) throw new InputError('connection refused');
      return method(...args);
    };

  /** A dry run of a CREATE. */
  const create = (sent) => review(sent, ['mutating', 'validating']);

  async function review(sent, phases) {
    const result = { allowed: true, object: sent, warnings: [], message: '' };
    for (const resource of phases.map((phase) => `${phase}webhookconfigurations`)) {
      const configurations = find({ resource }).sort((a, b) => order(a.metadata.name, b.metadata.name));
      for (const webhook of configurations.flatMap(({ webhooks = [] }) => webhooks)) {
        const request = requestOf(result.object);
        const { allowed: isSkipped, status: match } = matchOf(
          webhook,
          request,
          objects.get(`Namespace ${request.namespace}`),
        );
        if (isSkipped) continue;
        if (!match.message.endsWith('failed expression: false'))
          return { ...result, allowed: false, message: `failed calling webhook "${webhook.name}": ${match.message}` };
        const body = JSON.stringify({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', request });
        const { url, service } = webhook.clientConfig;
        const reply =
          cluster.isCutOff && !service
            ? { status: 0, text: 'no route to host' }
            : await (service ? cluster.callService(service, body) : fetch(url, { body })).catch(({ message }) => ({
                text: message,
              }));
        if (reply.status !== 200 && webhook.failurePolicy === 'Ignore') continue;
        if (reply.status !== 200)
          return { ...result, allowed: false, message: `failed calling webhook "${webhook.name}": ${reply.text}` };
        const { allowed, status, patch, warnings = [] } = JSON.parse(reply.text).response;
        // k8s: the API server sends equal warnings once (apiserver: pkg/endpoints/filters/warning.go).
        result.warnings = [...new Set([...result.warnings, ...warnings])];
        if (!allowed) return { ...result, allowed, message: status.message };
        if (patch)
          result.object = fastJsonPatch.applyPatch(structuredClone(result.object), JSON.parse(atob(patch))).newDocument;
      }
    }
    return result;
  }

  /** What the function's service account gets for a GET. */
  async function callApi({ path }) {
    if (cluster.isPrivate) throw new Error('no route to host');
    const [, namespace, resource, name] = /^\/api\/v1(?:\/namespaces\/([^/]+)(?=\/))?\/(\w+)\/(.+)$/.exec(path);
    const rules = ['ClusterRole postern-facts', `Role ${namespace}/postern-facts`].flatMap(
      (key) => objects.get(key)?.rules ?? [],
    );
    if (
      !rules.some(
        (rule) =>
          rule.resources.includes(resource) &&
          rule.verbs.includes('get') &&
          (rule.resourceNames ?? [name]).includes(name),
      )
    )
      return { status: 403, text: '{}' };
    const [found] = find({ resource, namespace, name });
    return { status: found ? 200 : 404, text: JSON.stringify(found ?? { reason: 'NotFound' }) };
  }

  const server = `https://${name}.test`;
  const client = {
    info: reachable(() => ({
      server,
      version: `v${cluster.kubernetes}.0`,
      kubernetes: cluster.kubernetes,
      provider: 'self-managed',
    })),
    list: reachable((query) => query.resource.split(',').flatMap((resource) => find({ ...query, resource }))),
    get: reachable((references) => references.flatMap((one) => objects.get(referenceText(one)) ?? [])),
    resources: reachable(() => {
      const served = [...objects.values()].map((one) => {
        const [version, group = ''] = one.apiVersion.split('/').reverse();
        return [
          resourceOf(one),
          { resource: resourceOf(one), group, version, namespaced: 'namespace' in one.metadata },
        ];
      });
      return { served: [...new Map(served).values()], unavailable: [] };
    }),
    page: reachable(({ served, limit, token = '0' }) => {
      const [all, end] = [find(served), Number(token) + limit];
      const some = all.slice(Number(token), end);
      return { objects: some, size: JSON.stringify(some).length, ...(end < all.length && { token: String(end) }) };
    }),
    endpoint: async () => ({ server }),
    credentials: reachable(async () => ({ ...(await client.endpoint()), token: 'of-the-account' })),
    async apply(some) {
      for (const object of some) {
        await reachable(cluster.beforeWrite)(`apply ${keyOf(object)}`);
        const [wanted, actual] = [object, objects.get(keyOf(object))].map((one) => one?.metadata.resourceVersion);
        if (wanted && actual && wanted !== actual) throw new InputError('the object has been modified');
        put(object);
      }
    },
    checkRights: reachable(() => undefined),
    async delete(references) {
      for (const key of references.map(referenceText))
        await reachable(cluster.beforeWrite)(`delete ${key}`).then(() => objects.delete(key));
    },
    async dryRun(object) {
      if (cluster.isDown) return { isAdmitted: false, text: 'connection refused' };
      const { allowed, warnings, message } = await create(object);
      return { isAdmitted: allowed, text: [...warnings, message].join('\n') };
    },
    watch(_, onChange, signal) {
      watchers.add(onChange);
      return new Promise((resolve) => signal.addEventListener('abort', resolve));
    },
  };
  const cluster = {
    client,
    server,
    objects,
    put,
    create,
    review,
    callApi,
    kubernetes,
    /** The command cannot reach it; it cannot reach the function; the function cannot reach it. */
    isDown: false,
    isCutOff: false,
    isPrivate: false,
    callService: (_service, _body) => Promise.reject(new Error('no endpoints available')),
    beforeWrite: (_what) => undefined,
  };
  put(namespace('default'), { ...namespace('kube-system'), metadata: { name: 'kube-system', uid: name } });
  return cluster;
}

const matchers = new Map();
const matcherOfEntry = new WeakMap();

/** An entry selects requests as a policy does: it is tried as a policy that denies what it matches. An error in a condition skips the entry under `Ignore`, and refuses under `Fail`. */
function matchOf(webhook, request, namespace) {
  if (!matcherOfEntry.has(webhook)) {
    const { rules: resourceRules, namespaceSelector, objectSelector, matchConditions, failurePolicy } = webhook;
    const spec = {
      matchConstraints: { resourceRules, namespaceSelector, objectSelector },
      matchConditions,
      failurePolicy,
    };
    const key = JSON.stringify(spec);
    if (!matchers.has(key))
      matchers.set(key, loadPolicies(compile(policy('entry', 'false', { spec }), { validate: false })));
    matcherOfEntry.set(webhook, matchers.get(key));
  }
  const facts = { ...NO_FACTS, namespaces: new Map([[request.namespace, { kind: 'found', value: namespace }]]) };
  const matchWith = (access) =>
    admit(matcherOfEntry.get(webhook), 'validate', request, { ...facts, access }, unbounded());

  // Its users pass no access check, so the webhooks also judge their requests for postern's own objects.
  const first = matchWith(facts.access);
  if (first.kind !== 'needs') return first.verdict;
  const refusal = { kind: 'found', value: { decision: 'NoOpinion' } };
  return matchWith(new Map(first.access.map(({ key }) => [key, refusal]))).verdict;
}

const refuse = () => Promise.reject(new ClusterError('other', 'no such context'));

/** The client of a machine without a kubeconfig. */
export const NO_ACCESS = {
  info: refuse,
  list: refuse,
  get: refuse,
  dryRun: async () => ({ isAdmitted: false, text: 'no such context' }),
};

/** Gives a cluster the mark by which postern recognizes OpenShift, and one of its namespaces. */
export function markAsOpenShift({ objects, put }) {
  const system = objects.get('Namespace kube-system');
  const annotations = { 'openshift.io/sa.scc.uid-range': '1000000000/10000' };
  put({ ...system, metadata: { ...system.metadata, annotations } }, namespace('openshift-etcd'));
}
