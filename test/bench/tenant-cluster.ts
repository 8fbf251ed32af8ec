/** A stand-in for an API server whose namespaces each have three RoleBindings, a param and a NetworkPolicy. It lists and watches. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';

const RBAC = 'rbac.authorization.k8s.io';
const KINDS = {
  v1: { namespaces: 'Namespace', configmaps: 'ConfigMap' },
  'networking.k8s.io/v1': { networkpolicies: 'NetworkPolicy' },
  [`${RBAC}/v1`]: {
    roles: 'Role',
    rolebindings: 'RoleBinding',
    clusterroles: 'ClusterRole',
    clusterrolebindings: 'ClusterRoleBinding',
  },
};
const GROUPS = Object.keys(KINDS)
  .slice(1)
  .map((apiVersion) => ({ name: apiVersion.split('/')[0], versions: [{ version: 'v1' }] }));

export async function startTenantCluster(namespaces: number, tls) {
  const lists = new Map(Object.values(KINDS).flatMap((kinds) => Object.values(kinds).map((kind) => [kind, new Map()])));
  const [events, watches] = [[], new Map()];

  function put(apiVersion, kind, { labels, ...place }, fields = {}) {
    const managed = {
      manager: 'kubectl',
      operation: 'Update',
      apiVersion,
      fieldsType: 'FieldsV1',
      fieldsV1: { 'f:data': { '.': {}, 'f:limit': {} } },
    };
    const generated = {
      uid: randomUUID(),
      resourceVersion: String(events.length + 1),
      creationTimestamp: new Date().toISOString(),
    };
    const object = {
      apiVersion,
      kind,
      metadata: { ...place, ...generated, labels, managedFields: [managed] },
      ...fields,
    };

    lists.get(kind).set(`${place.namespace}/${place.name}`, object);
    events.push(object);
    for (const [response, watched] of watches) if (watched === kind) response.write(eventOf(object));
  }

  function label(name, more = {}) {
    const labels = { 'kubernetes.io/metadata.name': name, team: `team-${name}`, ...more };
    put('v1', 'Namespace', { name, labels }, { spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } });
  }

  function addTenant(namespace) {
    label(namespace);
    for (const name of ['admin', 'edit', 'view']) {
      const subjects = [
        { kind: 'Group', apiGroup: RBAC, name: `${namespace}-${name}` },
        { kind: 'User', apiGroup: RBAC, name: 'jane' },
      ];
      put(
        `${RBAC}/v1`,
        'RoleBinding',
        { name, namespace },
        { subjects, roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name } },
      );
    }
    put('v1', 'ConfigMap', { name: 'limits', namespace }, { data: { limit: '3' } });
    put(
      'networking.k8s.io/v1',
      'NetworkPolicy',
      { name: 'deny', namespace },
      { spec: { podSelector: {}, policyTypes: ['Ingress'] } },
    );
  }

  function watch(kind, parameters, response) {
    response.flushHeaders();
    for (const object of events.slice(Number(parameters.get('resourceVersion'))))
      if (object.kind === kind) response.write(eventOf(object));

    watches.set(response, kind);
    response.on('close', () => watches.delete(response));
    setTimeout(() => watches.delete(response) && response.end(), parameters.get('timeoutSeconds') * 1000).unref();
  }

  function page(apiVersion, kind, parameters) {
    const name = parameters.get('fieldSelector')?.split('=')[1];
    const all = [...lists.get(kind).values()].filter(({ metadata }) => (name ?? metadata.name) === metadata.name);
    const start = Number(parameters.get('continue'));
    const end = start + Number(parameters.get('limit'));

    const metadata = { resourceVersion: String(events.length), ...(end < all.length && { continue: String(end) }) };
    return { apiVersion, kind: `${kind}List`, metadata, items: all.slice(start, end) };
  }

  const server = createServer(tls, (request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'https://127.0.0.1');
    const [, apiVersion, resource] = /^\/apis?\/((?:[^/]+\/)?v1)(?:\/(\w+))?$/.exec(pathname) ?? [];
    const kind = KINDS[apiVersion]?.[resource];
    if (kind && searchParams.has('watch')) return watch(kind, searchParams, response);

    const resources = Object.keys(KINDS[apiVersion] ?? {}).map((name) => ({ name, verbs: ['list'] }));
    const discovery = apiVersion ? { kind: 'APIResourceList', resources } : { kind: 'APIGroupList', groups: GROUPS };
    response.end(JSON.stringify(kind ? page(apiVersion, kind, searchParams) : discovery));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');

  put(`${RBAC}/v1`, 'ClusterRole', { name: 'edit' }, { rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] });
  for (let index = 0; index < namespaces; index++) addTenant(`n${index}`);
  return { port: server.address().port, addTenant, label, close: () => server.close().closeAllConnections() };
}

function eventOf(object) {
  return `${JSON.stringify({ type: 'MODIFIED', object })}\n`;
}
