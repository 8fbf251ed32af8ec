/** Recognises documents that are not meant for an API server. It needs no Node, so the playground uses it too. */
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';

export const NO_OBJECT = 'not a Kubernetes object';

/** The API groups of tools whose settings look like Kubernetes objects. */
const SETTINGS_GROUPS: readonly string[] = [
  'backstage.io',
  'scaffolder.backstage.io',
  'chainsaw.kyverno.io',
  'cli.kyverno.io',
  'ctlptl.dev',
  'deploy.cloud.google.com',
  'eksctl.io',
  'k3d.io',
  'kind.x-k8s.io',
  'kpt.dev',
  'kustomize.config.k8s.io',
  'kuttl.dev',
  'score.dev',
  'scorecard.operatorframework.io',
  'skaffold',
];

/** Whether a document only looks like a Kubernetes object, and is a tool's settings or part of an operator's bundle. */
export function isToolSettings(document: JsonObject): boolean {
  const [group = ''] = stringAt(document, 'apiVersion').split('/');
  // The Operator Framework's bundles have this word in place of a namespace.
  const isOfBundle = group === 'operators.coreos.com' && stringAt(document, 'metadata', 'namespace') === 'placeholder';
  return SETTINGS_GROUPS.includes(group) || isOfBundle;
}

/** The configuration files of many tools have a kind too, so that alone does not count. */
export function isMeantForApi(document: JsonObject): boolean {
  const has = (field: string): boolean => Object.hasOwn(document, field);
  const hasMetadataAndMore = has('metadata') && ['apiVersion', 'kind', 'spec'].some(has);
  return (
    hasMetadataAndMore ||
    (stringAt(document, 'apiVersion') !== '' && has('spec')) ||
    isBuiltin(stringAt(document, 'kind'))
  );
}

export function isBuiltin(kind: string | undefined): boolean {
  return BUILTIN_RESOURCES.some((resource) => resource.kind === kind);
}
