/** Predicts whether policies deny a write of one of postern's own objects. */

import { clusterKindsFor, decideThroughPhases, impersonate, RequestError, submit } from '#authoring/simulate';
import { referenceOf } from '#cluster-client';
import { apiGroupOf, type NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, memoFor } from '#engine/values';
import { commonRule, isExcluded } from '#engine/webhook';
import { type Engine, loadEngine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import { resourceOf } from '../facts/rights.ts';

/** The creation of an object, or with `oldObject` its update. */
export interface ObjectWrite {
  readonly object: JsonObject;
  readonly oldObject: JsonObject | undefined;
}

/** Policies as a cluster runs them. `excluded` has the names and patterns of the namespaces that they skip. */
export interface EnforcedPolicies {
  readonly view: CompiledPolicies;
  readonly excluded: readonly string[];
}

export interface OwnDenial {
  readonly kind: 'denied';
  readonly policies: readonly string[];
  /** The object as validations see it: with its defaults, and after the mutations. */
  readonly validated: JsonObject;
}

/** `unknown` if the verdict depends on the writer, or on facts of the cluster. */
export type PredictedVerdict = OwnDenial | { readonly kind: 'admitted' | 'unknown'; readonly validated?: JsonObject };

/** The accounts of Flux and Argo CD in their default installations. */
const DEPLOYERS: readonly JsonObject[] = [
  impersonate('system:serviceaccount:flux-system:kustomize-controller'),
  impersonate('system:serviceaccount:argocd:argocd-application-controller'),
];

const engines = memoFor<Engine>();

/** Decides a write by Flux and by Argo CD, without any facts of the cluster. */
export async function predictVerdict(
  write: ObjectWrite,
  { view, excluded }: EnforcedPolicies,
): Promise<PredictedVerdict> {
  const rules = view.validating.flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? []);
  return canMatchWrite(write, rules, excluded) ? decideForDeployers(write, view) : { kind: 'admitted' };
}

/** Runs the policies for both deployers. The verdict is `unknown` if theirs differ. */
export async function decideForDeployers(
  write: ObjectWrite,
  view: CompiledPolicies,
  source?: FactSource,
): Promise<PredictedVerdict> {
  const [first, ...others] = await Promise.all(DEPLOYERS.map((user) => decideWrite(write, view, user, source)));
  return first && others.every(({ kind }) => kind === first.kind) ? first : { kind: 'unknown' };
}

/** Whether one of the rules names the write's resource and operation, and its namespace is not excluded. */
export function canMatchWrite(
  { object, oldObject }: ObjectWrite,
  rules: readonly NamedRule[],
  excluded: readonly string[],
): boolean {
  const { apiVersion, kind, namespace } = referenceOf(object);
  if (namespace !== undefined && isExcluded(excluded, namespace)) return false;

  const request: NamedRule = {
    apiGroups: [apiGroupOf(apiVersion)],
    apiVersions: ['*'],
    operations: [oldObject ? 'UPDATE' : 'CREATE'],
    resources: [resourceOf(kind)],
  };
  return rules.some((rule) => commonRule(rule, request));
}

async function decideWrite(
  { object, oldObject }: ObjectWrite,
  view: CompiledPolicies,
  user: JsonObject,
  source: FactSource | undefined,
): Promise<PredictedVerdict> {
  const engine = engines(view, '', () => loadEngine(view));

  try {
    const { request, ...options } = submit({ object, user, ...(oldObject && { oldObject }) }, clusterKindsFor(view));
    const result = await decideThroughPhases(engine, request, source, options);
    if (result.kind !== 'admission' || !result.validated) return { kind: 'unknown' };
    if (result.allowed) return { kind: 'admitted', validated: result.validated };

    const denials = result.outcome.decisions.filter(
      ({ action, ignored }) => ['Deny', 'Error'].includes(action) && !ignored,
    );
    return { kind: 'denied', policies: [...new Set(denials.map(({ policy }) => policy))], validated: result.validated };
  } catch (error) {
    // `pod` in postern.yaml can give postern's Pods a field that the bundle's Kubernetes version does not know.
    if (error instanceof RequestError) return { kind: 'unknown' };
    throw error;
  }
}
