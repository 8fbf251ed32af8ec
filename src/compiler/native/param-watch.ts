/**
 * Builds param watches: policies that match nothing, and exist only to keep the API server watching a kind of params.
 *
 * k8s: when the last bound policy with a built-in `paramKind` is deleted, the API server stops its watch of that kind
 * until it restarts (seen in 1.34 and 1.36). Later policies then find no params, and deny everything.
 */
import type { JsonObject } from '#engine/values';

const PREFIX = 'postern-param-watch.';
const API_VERSION = 'admissionregistration.k8s.io/v1';
const NO_REQUEST = { apiGroups: ['postern.dev'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['nothing'] };
/** The annotations that keep Flux, Argo CD and Helm from deleting an object. */
const NOT_PRUNED = {
  'kustomize.toolkit.fluxcd.io/prune': 'disabled',
  'argocd.argoproj.io/sync-options': 'Prune=false',
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'helm.sh/resource-policy': 'keep',
};

/** Returns a policy and its binding for each distinct kind. They must never be pruned. */
export function paramWatches(
  kinds: readonly { readonly apiVersion: string; readonly kind: string }[],
): readonly JsonObject[] {
  const kindsByName = new Map(
    kinds.map((paramKind) => [
      `${PREFIX}${paramKind.kind.toLowerCase()}.${paramKind.apiVersion.replace('/', '.')}`,
      paramKind,
    ]),
  );
  return [...kindsByName].flatMap(([name, { apiVersion, kind }]): readonly JsonObject[] => {
    const commonFields = { apiVersion: API_VERSION, metadata: { name, annotations: NOT_PRUNED } };
    const spec = {
      paramKind: { apiVersion, kind },
      failurePolicy: 'Ignore',
      matchConstraints: { matchPolicy: 'Exact', resourceRules: [NO_REQUEST] },
      validations: [{ expression: 'true' }],
    };
    return [
      { ...commonFields, kind: 'ValidatingAdmissionPolicy', spec },
      {
        ...commonFields,
        kind: 'ValidatingAdmissionPolicyBinding',
        spec: { policyName: name, validationActions: ['Audit'] },
      },
    ];
  });
}

export function isParamWatch({ name }: { readonly name: string }): boolean {
  return name.startsWith(PREFIX);
}
