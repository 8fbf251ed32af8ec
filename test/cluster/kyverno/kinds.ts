/** Kyverno's kinds in a cluster in which no Kyverno runs. */
import { document } from '../../importer/documents.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const KINDS = [
  ['kyverno.io', 'v1', 'ClusterPolicy', 'clusterpolicies', 'Cluster'],
  ['wgpolicyk8s.io', 'v1alpha2', 'PolicyReport', 'policyreports', 'Namespaced'],
];

export async function installKyvernoKinds(cluster) {
  const definitions = KINDS.map(([group, version, kind, plural, scope]) => {
    const spec = `group: ${group}, scope: ${scope}, names: {kind: ${kind}, plural: ${plural}},
      versions: [{name: ${version}, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]`;
    return document('apiextensions.k8s.io/v1', 'CustomResourceDefinition', spec, `${plural}.${group}`);
  });
  await cluster.kubectl(['apply', '--validate=false', '-f', '-'], listOf(definitions));
  await soon(() => cluster.kubectl(['get', definitions.map(({ metadata }) => metadata.name).join()]));
}

const GATEKEEPER_GROUPS = ['config', 'constraints', 'expansion', 'externaldata', 'mutations', 'templates'].map(
  (name) => `${name}.gatekeeper.sh`,
);

/** Gives `sync` and `doctor` what they need to look at the originals. postern's own roles do not have that. */
export async function allowReadingOriginals(cluster) {
  const [apiVersion, metadata] = ['rbac.authorization.k8s.io/v1', { name: 'read-originals' }];
  const rules = [
    { apiGroups: ['kyverno.io', 'policies.kyverno.io', ...GATEKEEPER_GROUPS], resources: ['*'], verbs: ['list'] },
    {
      apiGroups: ['apiextensions.k8s.io', ''],
      resources: ['customresourcedefinitions', 'configmaps', 'namespaces'],
      verbs: ['list'],
    },
  ];
  const subjects = ['postern-plan', 'postern-sync'].map((name) => ({ kind: 'Group', name }));
  await cluster.kubectl(
    ['apply', '--validate=false', '-f', '-'],
    listOf([
      { apiVersion, kind: 'ClusterRole', metadata, rules },
      {
        apiVersion,
        kind: 'ClusterRoleBinding',
        metadata,
        subjects,
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', ...metadata },
      },
    ]),
  );
}
