/**
 * The cluster of the simulation. Each source has one object with a version that only grows, and a mutation copies that
 * version into a request. So a stored snapshot and an answer both show how new their facts are.
 */
import { ClusterError } from '#cluster-client';
import { exportedFleet } from '../../fleet/operations/exported-fleet.ts';
import { account, only, role, roleBinding } from '../../snapshots/joined-cluster.ts';
import { mutation, namespace, object, policy, withParam } from '../../support/fixtures/manifests.ts';

export const SECRET_VALUE = 'must-stay-sealed';
export const RESOURCES = ['namespaces', 'configmaps', 'secrets', 'serviceaccounts', 'roles.rbac.authorization.k8s.io'];

const PARAM = withParam({ name: 'rules', namespace: 'settings' });
const ACCOUNTS = "resource.List('v1', 'serviceaccounts', request.namespace).items";
const ROLE_BINDINGS = { apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['rolebindings'] };

const POLICIES = [
  mutation('label', 'namespaceObject.metadata.labels.version', only('label')),
  mutation('param', 'params.data.version', only('param', PARAM)),
  mutation(
    'secret',
    'params.metadata.labels.version',
    only('secret', withParam({ name: 'word', namespace: 'default' }, 'Secret')),
  ),
  mutation('lookup', `${ACCOUNTS}[0].data.version`, only('lookup')),
  policy('right', "authorizer.requestResource.check('use').allowed()", only('right')),
  policy(
    'warns',
    'has(params.data)',
    only('warns', { ...PARAM, binding: { ...PARAM.binding, validationActions: ['Warn'] } }),
  ),
  policy('bindings', 'has(params.data)', {
    ...PARAM,
    spec: { ...PARAM.spec, matchConstraints: { resourceRules: [ROLE_BINDINGS] } },
  }),
];

const HOLDERS = {
  label: (version) => namespace('shop', { version }),
  param: (version) => object('ConfigMap', 'rules', 'settings', { data: { version } }),
  secret: (version) => object('Secret', 'word', 'default', { labels: { version }, data: { word: btoa(SECRET_VALUE) } }),
  lookup: (version) => account('one', 'shop', { version }),
  right: (version) => role('user', 'shop', { resourceNames: [version] }),
};
export const SOURCES = Object.keys(HOLDERS);

/** The sources whose version an answer shows. */
export const ANSWERED = ['label', 'param', 'secret', 'lookup'];
export const REQUESTS = {
  ...Object.fromEntries(
    [...ANSWERED, 'warns'].map((name) => [name, object('ConfigMap', name, 'shop', { labels: { reads: name } })]),
  ),
  repair: {
    ...roleBinding('postern-facts', 'settings'),
    subjects: [{ kind: 'ServiceAccount', namespace: 'postern', name: 'postern-facts' }],
  },
};

export async function startCluster(atEnd) {
  // Only a cluster that fails open shows what the function decides with old facts.
  const fleet = await exportedFleet({ prod: { secretParams: true, failClosed: false, prefilter: false } }, atEnd);
  const { prod } = fleet;
  const policies = [...POLICIES];

  const cluster = {
    ...fleet,
    versions: Object.fromEntries(SOURCES.map((source) => [source, 0])),
    /** The versions of the param that stand for its absence. */
    absences: [],
    /** The resources whose list requests fail. */
    failing: new Set(),
    /** Whether senders have their Role in the namespace of the param. */
    hasRole: true,

    change(source) {
      if (source === 'param') prod.put(namespace('settings'));
      prod.put(HOLDERS[source](String(++cluster.versions[source])));
    },

    deleteNamespace() {
      prod.objects.delete('ConfigMap settings/rules');
      prod.objects.delete('Namespace settings');
      cluster.absences.push(++cluster.versions.param);
      cluster.hasRole = false;
    },

    /** A large snapshot has a base. */
    setLarge: (isLarge) => prod.put(account('ballast', 'default', { version: 'x'.repeat(isLarge ? 530_000 : 1) })),

    /** It reads one more annotation of params and namespaces, so a sender starts new mirrors for them. */
    async addPolicy() {
      const name = `more-${policies.length}`;
      const expression = `params.metadata.annotations['${name}'] == namespaceObject.metadata.annotations['${name}']`;
      policies.push(
        policy(name, expression, only(name, withParam({ name: 'other', namespace: 'default' }, 'Service'))),
      );
      await fleet.sync(policies);
    },

    async list(query, isSender) {
      if (cluster.failing.has(query.resource)) throw new ClusterError('other', 'conversion webhook failed');
      if (isSender && query.namespace === 'settings' && !cluster.hasRole)
        throw new ClusterError('forbidden', 'forbidden');
      return prod.client.list(query);
    },
  };

  for (const source of SOURCES) cluster.change(source);
  await fleet.join();
  for (let stage = 0; stage < 3; stage++) {
    await fleet.sync(policies);
    await fleet.deliver();
  }
  return Object.assign(cluster, { webhooks: await webhooksOf(fleet) });
}

/** The URL that the API server calls for each of the `REQUESTS`. */
async function webhooksOf({ world, prod }) {
  const { app } = world;
  const urls = {};
  for (const [name, sent] of Object.entries(REQUESTS)) {
    world.app = {
      fetch(request) {
        urls[name] = request.url;
        return app.fetch(request);
      },
    };
    await prod.review(sent, [ANSWERED.includes(name) ? 'mutating' : 'validating']);
  }
  world.app = app;
  return urls;
}
