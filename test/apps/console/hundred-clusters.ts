/** 100 clusters with 52 shipped policies and their audits, without a store: for tests and pictures of the console. */
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { selected, standingOf, standingRows } from '#fleet/report';
import { ADD_ON_POLICIES } from '../../policies/native.ts';

const POLICIES = SHIPPED_NAMES.filter((name) => !ADD_ON_POLICIES.includes(name)).slice(0, 52);
const named = (prefix, length) => Array.from({ length }, (_, at) => `${prefix}-${at + 1}`);
const NAMES = [
  ...named('dev', 10),
  ...named('prod-eu-central', 15),
  ...named('prod-us-east', 15),
  ...named('store', 60),
];

const COMMIT = '4f2c9a1'.padEnd(40, '0');
const hoursAgo = (hours) => new Date(Date.now() - hours * 3_600_000).toISOString();

const STATUS = {
  'store-1': {
    state: 'failing',
    revision: undefined,
    reason: 'the cluster has no validating webhook of postern: run `postern sync`',
  },
  'store-2': {
    state: 'failing',
    revision: undefined,
    suspended: true,
    reason: 'it admits everything since `postern suspend`: run `postern sync --no-publish`',
  },
  'store-3': {
    state: 'pending',
    revision: 41,
    commit: '9b1e07d'.padEnd(40, '0'),
    reason: 'revision 42 needs new webhooks: run `postern sync --no-publish`',
  },
  'store-4': {
    state: 'not verified',
    revision: undefined,
    reason:
      'its sender has been silent for 20 min; `kubectl -n postern logs deployment/postern-facts` in the cluster says why',
    sender: { isSilent: true, time: hoursAgo(1 / 3) },
  },
};
const AUDITS = {
  'store-4': { state: 'old', problem: 'its audit is 9 h old' },
  'store-5': { state: 'missing', problem: 'it has no audit yet', audit: undefined },
  'store-6': { state: 'partial', problem: 'its audit lacks objects' },
};
const WORKLOADS = [
  [
    'shop',
    'web',
    'latest-tag',
    'container app: image nginx has no version, write a tag other than latest',
    /^(dev|prod)/,
  ],
  ['shop', 'cart', 'probes', 'container app: it has no readiness probe', /^prod/],
  ['billing', 'invoices', 'host-namespaces', 'hostNetwork is true, remove it', /^store-[1-9]$/],
  ['billing', 'export', 'bare-pods', 'it has no owner, so nothing replaces it', /^dev/],
];

const actionOf = (name, policy) => (name.startsWith('dev') || POLICIES.indexOf(policy) % 4 === 1 ? 'warn' : 'deny');

function rowOf(name) {
  const cells = POLICIES.filter((_, at) => !name.startsWith('store') || at % 9 !== 8).map((policy, at) => ({
    policy,
    action: actionOf(name, policy),
    ...(name === 'store-3' && at % 10 === 0 && { pending: 'deny' }),
    native: at === 20,
    exceptions: name === 'prod-us-east-3' && at === 7 ? [{ name: 'old-shop', owner: 'shop', expires: '2099' }] : [],
  }));
  const kubernetes = /[05]$/.test(name) && name.startsWith('store') ? '1.33' : '1.35';
  // The recommended fail mode, in each cluster that has working webhooks.
  const failClosed = STATUS[name]?.state !== 'failing';
  return {
    name,
    channel: 'stable',
    state: 'enforcing',
    revision: 42,
    tokens: 1,
    kubernetes,
    failClosed,
    ...(failClosed && { outage: { refusesViolators: ['host-namespaces'], refusesAll: [], skips: [], summary: '' } }),
    cells,
    ...(!STATUS[name] && { commit: COMMIT }),
    ...STATUS[name],
  };
}

function auditOf(cluster, fault) {
  const findings = WORKLOADS.filter((row) => row[4].test(cluster)).map(([namespace, name, policy, message]) => {
    const result = actionOf(cluster, policy) === 'deny' ? 'denied' : 'warned';
    return { apiVersion: 'apps/v1', kind: 'Deployment', namespace, name, policy, check: '', result, message };
  });
  const owners = [
    ['shop', 'checkout'],
    ['billing', 'finance'],
  ];
  const audit = { time: new Date().toISOString(), gaps: [], findings, owners, history: { namespaces: [], days: [] } };
  return selected({ cluster, state: 'current', audit, ...fault }, { namespaces: [], owners: [] });
}

/** With a `count`, only the first so many of the clusters. Without `hasAuditFaults`, all audits are current. */
export function hundredClustersApi(count = NAMES.length, hasAuditFaults = true) {
  const names = NAMES.slice(0, count);
  const [clusters, audits] = [names.map(rowOf), names.map((name) => auditOf(name, hasAuditFaults && AUDITS[name]))];
  const channels = { stable: { revision: 42, commit: COMMIT, createdAt: hoursAgo(3) } };
  const healthy = clusters.every(({ state }) => state === 'enforcing');
  return {
    fleet: async () => ({ channels, reminders: [], clusters, healthy }),
    audits: async () => ({ ...standingOf(audits, new Map(), ''), findings: standingRows(audits) }),
    workload: async ({ cluster, name }) => ({
      origin: `${cluster} has revision 1 of the channel stable.`,
      auditedAt: '2027-01-08T12:00:00Z',
      audited: ['why'],
      results: [],
      trace: '',
      draft: `<b>draft for ${name} in ${cluster}</b>`,
    }),
  };
}
