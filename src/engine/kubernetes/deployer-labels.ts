/**
 * The labels that Flux, Argo CD and Helm add to what they apply. Any other label on a ClusterRole could be one by which
 * another role, such as `view`, aggregates its rules.
 */
export const DEPLOYER_LABELS: readonly string[] = [
  'kustomize.toolkit.fluxcd.io/name',
  'kustomize.toolkit.fluxcd.io/namespace',
  'argocd.argoproj.io/instance',
  'app.kubernetes.io/instance',
  'app.kubernetes.io/managed-by',
];
