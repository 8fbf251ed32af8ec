/** The store of a fleet whose clusters differ in exceptions, params and versions. Each thirtieth has 5,000 to 10,000 namespaces. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import {
  channelKey,
  createSigningKey,
  encodeBundle,
  factsKey,
  publish,
  readSigningKey,
  signedStore,
  withHead,
} from '#runtime/bundle';
import { scopeOf } from '#runtime/facts';
import { memoryStore } from '#runtime/store/memory.ts';
import { compile, exception, namespace, object, policy, requestOf, withParam } from '../support/fixtures/manifests.ts';
import { putCluster, putDocument, review, TOKEN } from '../support/fixtures/served.ts';
import { shippedForPods } from '../support/fixtures/shipped.ts';
import { compliantTemplate, shippedDenying } from '../support/fixtures/workloads.ts';
import { random } from '../support/random.ts';
import { sendSnapshots } from './sent-snapshots.ts';
import { sampled, sized } from './size.ts';

const VERSIONS = ['1.33', '1.34', '1.35', '1.36'];
const EXCEPTIONS_PER_CLUSTER = 20;
const ROUTING = '0'.repeat(24);
const RBAC = 'rbac.authorization.k8s.io';
const FOR_PODS = { resources: ['pods'] };

const POLICIES = [
  ...shippedDenying(sampled(shippedForPods((text) => text.includes('kind: ValidatingAdmissionPolicy')))),
  policy('frozen', "!('frozen' in namespaceObject.metadata.labels)", FOR_PODS),
  policy('quota', 'params.data.team == namespaceObject.metadata.labels.team', {
    ...FOR_PODS,
    ...withParam({ name: 'quota' }),
  }),
  policy('editor', "authorizer.requestResource.check('use').allowed()", FOR_PODS),
  policy('owners', '!(object.metadata.name in params.data)', {
    ...FOR_PODS,
    ...withParam({ name: 'owners', namespace: 'postern' }),
  }),
];

const UNIQUE_HOSTS = ['policy.yaml', 'deny.yaml.off'].map((name) =>
  parse(readFileSync(`policies/unique-ingress-hosts/${name}`, 'utf8')),
);
/** With one Ingress in each, that is a snapshot of 1.9 MB. */
const NAMESPACES_WITH_INGRESSES = 14_000;

interface FleetOptions {
  /** Before each heartbeat, a label of one namespace changes. */
  readonly hasChanges?: boolean;
  /** All clusters are large, and the only policy looks up Ingresses across namespaces. */
  readonly hasLookups?: boolean;
}

const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

/** `heartbeats` is the most that a cluster will send. */
export async function largeFleet(size: number, heartbeats: number, { hasChanges, hasLookups }: FleetOptions = {}) {
  const { int } = random(1);
  const signer = await readSigningKey(await createSigningKey());
  const bucket = memoryStore();
  const store = signedStore(withHead(bucket, Date.now), { trusted: [signer.publicKey], signer });
  const clusters = times(size, (index) => {
    const isLarge = index % 30 === 0;
    const namespaces = isLarge ? 5_000 + (((index / 30 + 5) * 500) % 5_500) : 200;
    return {
      name: `c${index}`,
      isLarge,
      namespaces: sized(hasLookups ? NAMESPACES_WITH_INGRESSES : namespaces, 3),
      kubernetes: hasLookups ? '1.36' : VERSIONS[index % VERSIONS.length],
    };
  });

  const compiled = compile(hasLookups ? UNIQUE_HOSTS : [...POLICIES, ...clusters.flatMap(ownDocumentsOf)]);
  const bundle = await encodeBundle({ compiled });
  const next = await encodeBundle({ compiled, source: 'next' });
  for (const published of [next, bundle]) await publish(store, 'stable', published, new Date().toISOString());

  const versions = new Map();
  for (const { name, namespaces, kubernetes } of clusters) {
    const routings = [{ routing: ROUTING, revision: 2, digest: bundle.digest, labels: { site: name } }];
    await putCluster(store, name, [TOKEN], { cluster: 2, kubernetes, routings, facts: { source: 'snapshot' } });

    const objects = hasLookups
      ? { ingresses: times(namespaces, (index) => ingressOf(`team-${index}`)) }
      : objectsOf(namespaces, int);
    const changedNamespace = hasChanges && ((heartbeat) => namespace('preview', { build: String(heartbeat) }));
    const sending = { scope: scopeOf(compiled), objects, heartbeats, changedNamespace };
    versions.set(name, await sendSnapshots({ store, bucket }, name, sending));
  }

  return {
    bucket,
    clusters,
    publicKey: signer.publicKey,

    /** Stores a cluster's snapshot as it is after some heartbeats. */
    async putSnapshot(target, { name }, version) {
      const bytes = versions.get(name)[version];
      if (bytes) await putDocument(target, factsKey(name), bytes);
    },

    /** Takes the `clusters` of a canary, or `shadow`. Without either, nothing is tried. */
    async setCandidate(candidate) {
      const channel = JSON.parse(Buffer.from((await store.get(channelKey('stable'))).bytes));
      const changed = { ...channel, candidate: candidate && { digest: next.digest, ...candidate } };
      await putDocument(store, channelKey('stable'), new Uint8Array(Buffer.from(JSON.stringify(changed))));
    },

    /** A compliant Pod in a random namespace, or an Ingress with a free host. */
    requestFor({ name, namespaces }) {
      const path = `/v1/clusters/${name}/${TOKEN}/validate?timeout=30s`;
      if (hasLookups) return { path, body: review(requestOf(ingressOf(`new-${int(namespaces)}`))) };

      const { metadata, spec } = compliantTemplate('web');
      const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'u', controller: true }];
      const pod = { ...object('Pod', 'web', `team-${int(namespaces)}`, { ...metadata, ownerReferences }), spec };
      return { path, body: review(requestOf(pod)) };
    },
  };
}

function ingressOf(place: string) {
  const spec = { rules: [{ host: `web.${place}.apps.internal.example.com` }] };
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'web', namespace: place }, spec };
}

function ownDocumentsOf({ name }) {
  const data = Object.fromEntries(times(30, (index) => [`${name}-application-${index}`, `team-${index}`]));
  const exceptions = times(EXCEPTIONS_PER_CLUSTER, (index) =>
    exception(`${name}-legacy-${index}`, {
      policies: ['frozen'],
      clusters: [name],
      namespaces: [`team-${index}`],
      objects: [{ kind: 'Deployment', name: `legacy-${index}` }],
      expires: '2099-01-01',
    }),
  );
  return [
    object('ConfigMap', 'owners', 'postern', { data, annotations: { 'postern/clusters': `site=${name}` } }),
    ...exceptions,
  ];
}

/** Each namespace has a param and two RoleBindings, and takes about 1,100 bytes. */
function objectsOf(count, int) {
  const names = times(count, (index) => `team-${index}`).sort();
  const creationTimestamp = '2026-01-01T00:00:00Z';
  const stored = (sent) => {
    const uid = times(4, () => int(2 ** 32).toString(16)).join('-');
    return { ...sent, metadata: { ...sent.metadata, uid, creationTimestamp } };
  };
  const bindingOf = (place, name) => ({
    metadata: { name, namespace: place },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
    subjects: [{ apiGroup: RBAC, kind: 'User', name: name === 'edit' ? 'admin' : place }],
  });

  return {
    namespaces: names.map((team) =>
      stored(namespace(team, { team, env: 'prod', 'example.com/cost-center': String(int(900)) })),
    ),
    configmaps: names.map((team) => stored(object('ConfigMap', 'quota', team, { data: { team } }))),
    clusterroles: [{ metadata: { name: 'edit' }, rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] }],
    rolebindings: names.flatMap((place) => [bindingOf(place, 'edit'), bindingOf(place, 'view')]),
  };
}
