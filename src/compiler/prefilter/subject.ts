/**
 * Collects all that the filter of a binding depends on into a `BindingSubject`, whose digest identifies the filter.
 * ../webhook/subjects.ts builds the subjects, and binding-filter.ts compiles them.
 *
 * The digest is the cache key of compiled filters. Stored routings also list it, to say which bindings their webhooks
 * were made for. So a new input of the filter must go into `digestOf`, or a stale filter would be used.
 */

import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import type { ExactVersion } from '#engine/kubernetes';
import {
  type CompiledBinding,
  type CompiledPolicies,
  type CompiledPolicy,
  callsFunction,
  expressionsOf,
  scopePattern,
} from '#engine/policy';
import { bundledParams, exposedParam } from '#engine/policy/matching/params.ts';
import { encodeUtf8, type Json, type JsonObject, memo, memoFor, stringifyJson } from '#engine/values';
import { entryChecksOf, type Rule } from '#engine/webhook';
import { areOnlyForKinds, FOR_ADDED_KINDS, listAddedKinds } from './added-kinds.ts';
import { type Node, unknown } from './tree/node.ts';

/** The requests of a rule for which some CEL holds. That CEL never fails. */
export interface RequestSelector {
  readonly rule: Rule;
  readonly condition: string;
  /** Further such CEL that follows from `rule` alone, so the digest does not need it. */
  readonly ruleCondition?: string;
}

export interface BindingSubject {
  /** Equal for bindings that object to the same requests. Names, actions and messages are not in it. */
  readonly digest: string;
  readonly policy: CompiledPolicy;
  readonly binding: CompiledBinding;
  readonly selectors: readonly RequestSelector[];
  /** The version whose checker compiled the policy. */
  readonly kubernetes: ExactVersion;
  /** The patterns of `images.inScope`, by the name of the attestor; without a name, for all. */
  readonly scopes: Readonly<Record<string, string>>;
  /**
   * The policy runs once for each of these. `undefined` stands for a param that the filter does not know, or for a
   * policy without params. `null` is for a binding without `paramRef`. The list is empty if looking the params up can
   * fail.
   */
  readonly params: readonly (JsonObject | null | undefined)[];
  /** What keeps the binding from being filtered, apart from its expressions. */
  readonly obstacle: Node | undefined;
  /** Whether the binding can deny whatever its actions are. k8s: errors of params and of audit annotations do so. */
  readonly mayFail: boolean;
}

/** Completes "it is not filtered, because …". INVARIANT: stored routings have this text in the digests of bindings. */
export const TOO_MANY_SELECTORS = 'too many different `namespaceSelector`s are in use';

/** Each cluster with its own exceptions or params has its own view, but most bindings are the same in all views. */
const subjects = memoFor<BindingSubject>();

/**
 * Builds the subject of a binding. The result is cached under the list `selectors`, so that list must belong to this
 * policy and binding alone.
 */
export function bindingSubject(
  compiled: CompiledPolicies,
  policy: CompiledPolicy,
  binding: CompiledBinding,
  selectors: readonly RequestSelector[],
): BindingSubject {
  const { kubernetes } = compiled;
  const params = paramsInBundle(compiled, policy, binding);
  const scopes = scopesOf(compiled, policy);

  const key = stringifyJson([kubernetes, scopes, params.map(paramJson)]);
  return subjects(selectors, key, () => newSubject({ policy, binding, selectors, kubernetes, params, scopes }));
}

type SubjectInputs = Omit<BindingSubject, 'digest' | 'obstacle' | 'mayFail'>;

function newSubject(inputs: SubjectInputs): BindingSubject {
  const { policy, params } = inputs;
  const obstacle = bindingObstacle(inputs);
  const mayFail = params.length === 0 || ('auditAnnotations' in policy && policy.auditAnnotations.length > 0);

  const subject = { ...inputs, obstacle, mayFail };
  return { ...subject, digest: digestOf(subject) };
}

/** Finds `BindingSubject.obstacle`. Its text goes into the digest, so it must not be reworded. */
function bindingObstacle({ policy, binding, params, selectors }: SubjectInputs): Node | undefined {
  if (params.length === 0) return unknown('its params are not in the bundle', { path: ['spec', 'paramKind'] });

  const addedKinds = listAddedKinds(policy.matchConditions.map(({ name }) => name));
  const rules = selectors.map(({ rule }) => rule);
  if (areOnlyForKinds(rules, addedKinds)) return unknown(FOR_ADDED_KINDS, { path: ['spec', 'matchConstraints'] });

  // The caller has removed the namespace selectors that the webhook matches. A condition cannot test those left.
  const needsNamespaceLabels = entryChecksOf(policy, binding).namespace.length > 0;
  return needsNamespaceLabels ? unknown(TOO_MANY_SELECTORS, { path: ['spec', 'matchConstraints'] }) : undefined;
}

const readsScopes = memoFor<boolean>();

/**
 * Returns the image patterns for `images.inScope`. It is empty for a policy that does not call that, so that its digest
 * does not depend on the attestors.
 */
function scopesOf(compiled: CompiledPolicies, policy: CompiledPolicy): BindingSubject['scopes'] {
  if (!readsScopes(policy, '', () => callsFunction(expressionsOf(policy), 'inScope'))) return {};

  const attestors = ['', ...(compiled.attestors ?? []).map(({ name }) => name)];
  return Object.fromEntries(attestors.map((name) => [name, scopePattern(compiled, name || undefined)]));
}

/** Finds a binding's params in the bundle. `BindingSubject.params` says what `undefined` and an empty list mean. */
function paramsInBundle(
  compiled: CompiledPolicies,
  policy: CompiledPolicy,
  { paramRef }: CompiledBinding,
): BindingSubject['params'] {
  const { paramKind } = policy;
  if (!paramKind) return [undefined];
  if (!paramKind.resource) return [];
  if (!paramRef) return [null];
  if (paramKind.resource.namespaced !== Boolean(paramRef.namespace)) return [];

  const ofKind = compiled.params.filter(
    ({ apiVersion, kind }) => apiVersion === paramKind.apiVersion && kind === paramKind.kind,
  );
  const found = bundledParams(paramKind, paramRef, ofKind);
  if (found.length === 0) return paramRef.parameterNotFoundAction === 'Deny' ? [] : [undefined];
  // Whoever reads webhook configurations must not learn a Secret.
  return paramKind.kind === 'Secret'
    ? [undefined]
    : found.map((param) => exposedParam(param, paramKind, 'mutations' in policy ? 'mutate' : 'validate'));
}

/**
 * Converts a param for a key or a digest. An unknown one becomes `''`, which differs from `null` and from any object.
 */
function paramJson(param: BindingSubject['params'][number]): Json {
  return param === undefined ? '' : param;
}

/** Most bindings are the same in all revisions. */
const digests = memo<string>(1_000);

/**
 * Hashes the inputs of a filter into 24 hexadecimal digits.
 *
 * Keep the hashed text stable. If a binding's digest changes, no installed prefilter covers the binding any more
 * (../webhook/covers.ts), and its clusters need a sync.
 */
function digestOf({ policy, scopes, selectors, kubernetes, params, obstacle }: Omit<BindingSubject, 'digest'>): string {
  const { matchConstraints, matchConditions, variables } = policy;
  const { validations = [], auditAnnotations = [] } = 'validations' in policy ? policy : {};
  const text = stringifyJson([
    [
      kubernetes,
      'mutations' in policy,
      scopes,
      selectors.map(({ rule, condition }) => ({ rule, condition })),
      matchConstraints?.resourceRules ?? [],
      obstacle?.name ?? '',
      params.map(paramJson),
    ],
    variables.map(({ name }) => name),
    ...[matchConditions, variables, validations].map((list) => list.map(({ expression }) => expression.source)),
    auditAnnotations.map(({ valueExpression }) => valueExpression.source),
  ]);
  return digests(text, () => bytesToHex(sha256(encodeUtf8(text))).slice(0, 24));
}
