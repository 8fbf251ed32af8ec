/** Finds the tool that applies an original. That tool would undo a change by kubectl. */

import { type JsonObject, objectsAt, stringAt } from '#engine/values';

/**
 * Says where to change an object, such as "the source of Flux's Kustomization flux-system/policies". `undefined` if no
 * tool has marked it.
 */
export function whereToChange(object: JsonObject): string | undefined {
  const label = (key: string): string => stringAt(object, 'metadata', 'labels', key);
  const annotation = (key: string): string => stringAt(object, 'metadata', 'annotations', key);
  const qualified = (namespace: string, name: string): string => (namespace ? `${namespace}/${name}` : name);
  const ofFlux = (group: string): string =>
    label(`${group}/name`) && qualified(label(`${group}/namespace`), label(`${group}/name`));

  // Flux and Argo CD come before Helm, because a chart that they install has Helm's marks too.
  const helmRelease = ofFlux('helm.toolkit.fluxcd.io');
  if (helmRelease) return `the chart or the values of Flux's HelmRelease ${helmRelease}`;

  const kustomization = ofFlux('kustomize.toolkit.fluxcd.io');
  if (kustomization) return `the source of Flux's Kustomization ${kustomization}`;

  // Before version 3, Argo CD tracks by a label that charts set too. So that label counts only if Argo CD wrote the
  // object.
  const managers = objectsAt(object, 'metadata', 'managedFields').map((entry) => stringAt(entry, 'manager'));
  const application =
    annotation('argocd.argoproj.io/tracking-id').split(':')[0] ||
    label('argocd.argoproj.io/instance') ||
    (managers.some((manager) => manager.startsWith('argocd')) && label('app.kubernetes.io/instance'));
  if (application) return `the source of Argo CD's Application ${application}`;

  const release = annotation('meta.helm.sh/release-name');
  if (release)
    return `the chart or the values of the Helm release ${qualified(annotation('meta.helm.sh/release-namespace'), release)}`;

  const [owner] = objectsAt(object, 'metadata', 'ownerReferences');
  if (owner) return `its owner, the ${stringAt(owner, 'kind')} ${stringAt(owner, 'name')}`;

  return label('app.kubernetes.io/managed-by') === 'Helm' ? 'the Helm chart that renders it' : undefined;
}
