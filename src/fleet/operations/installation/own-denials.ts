/** Predicts whether policies deny a write of one of postern's own objects, and drafts the exception that admits it. */
import { admission, kindsOf, RequestError, submit } from '#authoring/simulate';
import { referenceOf } from '#cluster-client';
import { literalText, READABLE, singleQuoted } from '#compiler/cel-text';
import { DEPLOYER_LABELS, type NamedRule } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, memoFor, objectAt, stringAt } from '#engine/values';
import { commonRule, isExcluded } from '#engine/webhook';
import { type Engine, loadEngine } from '#runtime/review';
import { groupOf, resourceOf } from '../facts/rights.ts';
import { DIGEST } from '../objects/objects.ts';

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
export type PredictedVerdict = OwnDenial | { readonly kind: 'admitted' | 'unknown' };

/** The accounts of Flux and Argo CD in their default installations. */
const DEPLOYERS: readonly JsonObject[] = [
  ['flux-system', 'kustomize-controller'],
  ['argocd', 'argocd-application-controller'],
].map(([namespace, name]) => ({
  username: `system:serviceaccount:${namespace}:${name}`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
}));

/** An exception is needed only until its object is stored. This leaves time for a review, and for a paused cluster. */
const EXCEPTION_MS = 30 * 86_400_000;

/** Writes CEL literals that need no escapes inside a JSON string. */
const IN_JSON = { ...READABLE, string: singleQuoted };

const engines = memoFor<Engine>();

/** Decides a write by Flux and by Argo CD, without any facts of the cluster. */
export async function predictVerdict(
  write: ObjectWrite,
  { view, excluded }: EnforcedPolicies,
): Promise<PredictedVerdict> {
  const rules = view.validating.flatMap(({ matchConstraints }) => matchConstraints?.resourceRules ?? []);
  if (!canMatchWrite(write, rules, excluded)) return { kind: 'admitted' };

  const [first, ...others] = await Promise.all(DEPLOYERS.map((user) => decideWrite(write, view, user)));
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
    apiGroups: [groupOf(apiVersion)],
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
): Promise<PredictedVerdict> {
  const engine = engines(view, '', () => loadEngine(view));

  try {
    const { request, ...options } = submit({ object, user, ...(oldObject && { oldObject }) }, kindsOf(view));
    const result = await admission(engine, request, undefined, options);
    if (result.kind !== 'admission' || !result.validated) return { kind: 'unknown' };
    if (result.allowed) return { kind: 'admitted' };

    const denials = result.outcome.decisions.filter(
      ({ action, ignored }) => ['Deny', 'Error'].includes(action) && !ignored,
    );
    return { kind: 'denied', policies: [...new Set(denials.map(({ policy }) => policy))], validated: result.validated };
  } catch (error) {
    // The setting `pod` can have a field that is newer than the bundle's Kubernetes.
    if (error instanceof RequestError) return { kind: 'unknown' };
    throw error;
  }
}

/**
 * Drafts the Exception that admits just this content of the object. By its name alone, an exception would also admit
 * what a team writes under that name. `now` is in milliseconds since the epoch.
 */
export function draftOwnException({ policies, validated }: OwnDenial, now: number): JsonObject {
  const { kind, name, namespace } = referenceOf(validated);
  const digest = stringAt(validated, 'metadata', 'annotations', DIGEST).slice(0, 8);

  return {
    apiVersion: 'postern.dev/v1',
    kind: 'Exception',
    metadata: { name: `${name}-${digest}` },
    spec: {
      policies,
      objects: [{ kind, name }],
      ...(namespace !== undefined && { namespaces: [namespace] }),
      matchConditions: [{ name: 'same-content', expression: writeContentCondition(validated) }],
      reason: 'postern needs this object.',
      owner: 'postern',
      expires: new Date(now + EXCEPTION_MS).toISOString().slice(0, 10),
    },
  };
}

/** Writes the CEL that is true for an object with the same content, and no other labels than those of a deployer. */
export function writeContentCondition(object: JsonObject): string {
  const { apiVersion: _apiVersion, kind: _kind, metadata: _metadata, status: _status, ...content } = object;
  const labels = [...Object.keys(objectAt(object, 'metadata', 'labels') ?? {}), ...DEPLOYER_LABELS];

  return [
    'object != null',
    ...Object.entries(content).map(
      ([field, value]) => `has(object.${field}) && object.${field} == ${literalText(value, IN_JSON)}`,
    ),
    ...(object['kind'] === 'ClusterRole' ? ['!has(object.aggregationRule)'] : []),
    `object.metadata.?labels.orValue({}).all(key, key in ${literalText(labels, IN_JSON)})`,
  ].join(' && ');
}
