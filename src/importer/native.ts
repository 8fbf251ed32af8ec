/**
 * Writes a *draft* as native manifests. A draft is what a front end makes of a rule or a constraint: a policy whose
 * expressions are still in the IR (ir/expr.ts).
 *
 * Each expression is simplified and printed as CEL, and its `named` parts become the policy's variables. Match
 * conditions cannot read variables, so there such parts are written in place.
 */

import { exceptionOfCondition, exceptionVariableName, FURTHER_EXCEPTIONS, withScopeComment } from '#compiler/compile';
import { NAMESPACE_NAME, POLICY_GROUP } from '#engine/kubernetes';
import { isList, type Json, type JsonObject, stringAt, stringsAt } from '#engine/values';
import { withLookUpsByValue } from './ir/by-value.ts';
import { exceedsCostLimit } from './ir/cost.ts';
import { EMPTY_LIST, identifier, literal, mapOf, named, node, typed } from './ir/expr.ts';
import { and, choose, implies, not } from './ir/logic.ts';
import { freeName, hoistVariables, printCel } from './ir/print.ts';
import { simplify } from './ir/simplify.ts';
import { BOOL, DYN, type IrExpr } from './ir/types.ts';
import { NAMESPACE_OBJECT } from './request.ts';
import { type Ending, timedException } from './timed-exceptions.ts';

/** Fields of a manifest. Absent, null and empty lists are not written. */
export type ManifestFields = Readonly<Record<string, Json | undefined>>;

/** A named expression: a match condition, or a variable. */
export interface NamedCondition {
  readonly name: string;
  readonly expression: IrExpr;
  /** Set if it stands for an exception that ends. It then becomes an Exception, and no match condition. */
  readonly ending?: Ending | undefined;
  /** Set if it stands for a PolicyException: what that exempts, in its own words. */
  readonly scope?: readonly string[];
}

export interface DraftValidation {
  /** The name by which an exception refers to it. */
  readonly name?: string;
  readonly expression: IrExpr;
  readonly messageExpression?: IrExpr | undefined;
  /** Further fields of the validation, which is only `message` so far. */
  readonly fields?: ManifestFields;
}

export interface DraftMutation {
  readonly patchType: 'JSONPatch' | 'ApplyConfiguration';
  readonly expression: IrExpr;
}

/**
 * A comment for the policy's YAML. It stands above its variable. If the policy has no such variable, it stands above
 * its validation, or else at the top of `spec`.
 */
export interface Comment {
  readonly text: string;
  readonly variable?: string;
  /** The index of the validation. */
  readonly validation?: number;
}

/** What a policy does with the requests that it matches. */
export interface Logic {
  readonly conditions?: readonly NamedCondition[];
  /** Those that the author's CEL refers to. Others come from `named` expressions. */
  readonly variables?: readonly NamedCondition[];
  readonly validations?: readonly DraftValidation[];
  readonly auditAnnotations?: readonly JsonObject[];
  readonly mutations?: readonly DraftMutation[];
  readonly comments?: readonly Comment[];
  readonly differences?: readonly KnownDifference[];
  /** The `scope` of each `named` expression that stands for a PolicyException, by its name. */
  readonly scopes?: ReadonlyMap<string, readonly string[]>;
}

/** A way in which a policy can answer otherwise than its original, which must therefore stay. */
export interface KnownDifference {
  /** What differs, and how to end that. */
  readonly text: string;
  /** Whether it shows only while a param is missing, and so ends when the project has that param. */
  readonly isAboutParams?: boolean;
  /** The `paramRef` of the ConfigMap without which a binding that denies or mutates is skipped. */
  readonly skippedWithout?: JsonObject | undefined;
}

export interface PolicyDraft extends Logic {
  readonly name: string;
  readonly annotations?: JsonObject;
  /** The fields without expressions. */
  readonly spec: ManifestFields;
  /** The `spec` of each binding, without `policyName`. */
  readonly bindings: readonly ManifestFields[];
  readonly attestors?: readonly JsonObject[];
}

/** Whether the `spec` of a binding has this among its `validationActions`. */
export function hasAction(binding: ManifestFields, action: 'Deny' | 'Warn'): boolean {
  return stringsAt(withoutEmptyFields(binding), 'validationActions').includes(action);
}

export interface NativePolicy {
  readonly name: string;
  readonly policy: JsonObject;
  readonly bindings: readonly JsonObject[];
  /** The documents of kind `Attestor` that it names. */
  readonly attestors: readonly JsonObject[];
  /** The documents of kind `Exception` that name it. */
  readonly exceptions?: readonly JsonObject[];
  /** The params that its bindings name, if they were copied. */
  readonly params?: readonly JsonObject[];
  /** The comments to write into the YAML of `policy`. */
  readonly comments?: readonly Comment[];
}

export function policyDocumentsOf({
  policy,
  bindings,
  attestors,
  exceptions = [],
  params = [],
}: NativePolicy): readonly JsonObject[] {
  return [policy, ...bindings, ...attestors, ...exceptions, ...params];
}

/**
 * Writes a draft as a policy with its bindings and exceptions. It is a mutating policy if the draft has `mutations`.
 * Throws `Unsupported`.
 */
export function nativePolicy(draft: PolicyDraft): NativePolicy {
  const name = slug(draft.name, 240);
  const kind = draft.mutations ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy';
  const apiVersion = `${POLICY_GROUP}/v1`;
  const annotations = Object.keys(draft.annotations ?? {}).length > 0 ? draft.annotations : undefined;

  return {
    name,
    attestors: draft.attestors ?? [],
    exceptions: exceptionsOf(draft, name),
    comments: draft.comments ?? [],
    policy: {
      apiVersion,
      kind,
      metadata: withoutEmptyFields({ name, annotations }),
      spec: withoutEmptyFields({ ...draft.spec, ...logicFields(draft) }),
    },
    bindings: draft.bindings.map((binding, index) => ({
      apiVersion,
      kind: `${kind}Binding`,
      metadata: { name: index === 0 ? name : `${name}-${index + 1}` },
      spec: withoutEmptyFields({ policyName: name, ...binding }),
    })),
  };
}

/**
 * Builds an Exception for each condition with an `ending` that can apply. Its name has the namespace and the phase too:
 * a validating and a mutating policy can have one name, and so can PolicyExceptions of two namespaces.
 */
function exceptionsOf({ conditions = [], mutations }: PolicyDraft, name: string): readonly JsonObject[] {
  const policy = { name, isMutating: mutations !== undefined };
  return conditions.flatMap(({ expression, ending }) => {
    if (!ending || simplify(expression).value === true) return [];
    const { manifest } = ending.source;
    const words = [manifest.namespace, manifest.name, name, policy.isMutating && 'mutation'].filter(Boolean);
    return [timedException(slug(words.join('.'), 253), policy, expression, ending)];
  });
}

/**
 * Kyverno denies with 400 and Gatekeeper with 403, whatever reason an author's CEL names. The native default, 422
 * Invalid, would make `kubectl apply --force` and Flux's `force` delete the object.
 */
const DENIAL_REASON = 'Forbidden';

/**
 * Writes the fields of `spec` that have CEL.
 *
 * A condition that is always true is dropped. One that reads `namespaceObject` cannot be a match condition, because the
 * API server gives those none. Such *late* conditions become the variable `applies`, which guards each validation,
 * mutation and audit annotation instead.
 */
function logicFields(logic: Logic): ManifestFields {
  const variables = new Map(logic.variables?.map(({ name, expression }) => [name, expression]));
  const scopes = new Map(logic.scopes);
  for (const { name, scope } of logic.variables ?? []) if (scope) scopes.set(name, scope);
  const cel = (expr: IrExpr): string => printCel(hoistVariables(withLookUpsByValue(simplify(expr)), variables));

  const conditions = (logic.conditions ?? [])
    .filter(({ ending }) => !ending)
    .map((condition) => ({ ...condition, expression: simplify(condition.expression) }))
    .filter(({ expression }) => expression.value !== true);
  const late = conditions.filter(({ expression }) => needsNamespace(expression));
  const applies = named('applies', and(...late.map((condition) => markedIfException(condition, variables, scopes))));

  // `!applies || …` would hide an error of an author's condition behind a validation that passes, so that needs `? :`.
  // Its `true` is an identifier, because `choose` would turn a choice with a literal into `||` again.
  const ifApplies = late.some(({ expression }) => isAuthored(expression))
    ? (expression: IrExpr): IrExpr => choose(applies, typed(expression, BOOL), identifier('true', BOOL))
    : (expression: IrExpr): IrExpr => implies(applies, expression);

  /** Writes `applies ? expression : idle`. An author's CEL must get the type of `idle` there, and not `dyn`. */
  const orElse = (expression: IrExpr, idle: IrExpr): string => {
    const needsType = expression.type.kind === 'dyn' && late.length > 0;
    return cel(choose(applies, needsType ? typed(expression, idle.type) : expression, idle));
  };
  const validations = logic.validations?.map(({ name, expression, messageExpression, fields }) =>
    withoutEmptyFields({
      expression: (name ? `// check: ${name}\n` : '') + cel(ifApplies(expression)),
      messageExpression: messageExpression && cel(messageExpression),
      ...fields,
      reason: DENIAL_REASON,
    }),
  );
  const mutations = logic.mutations?.map(
    ({ patchType, expression }): JsonObject =>
      patchType === 'JSONPatch'
        ? { patchType, jsonPatch: { expression: orElse(expression, EMPTY_LIST) } }
        : { patchType, applyConfiguration: { expression: orElse(expression, mapOf([], 'Object')) } },
  );
  // k8s: an empty value gives no annotation.
  const auditAnnotations = logic.auditAnnotations?.map((annotation) => {
    const value = node('source', stringAt(annotation, 'valueExpression').trim(), [], DYN);
    return late.length === 0 ? annotation : { ...annotation, valueExpression: orElse(value, literal('')) };
  });

  // Each call of `cel` above can add to `variables`, so they are written last.
  return {
    matchConditions: matchConditions(conditions.filter((condition) => !late.includes(condition))),
    variables: [...variables].map(([name, value]) => ({
      name,
      expression: withScopeComment(printCel(value), scopes.get(name)),
    })),
    validations,
    auditAnnotations,
    mutations,
  };
}

/**
 * Returns the expression of a condition that cannot be a match condition. That of a PolicyException moves into a new
 * entry of `variables`, whose name lets `check` and reports find the exception.
 */
function markedIfException(
  { name, expression, scope }: NamedCondition,
  variables: Map<string, IrExpr>,
  scopes: Map<string, readonly string[]>,
): IrExpr {
  const exception = exceptionOfCondition(name);
  if (exception === undefined || !scope) return expression;

  const isExempt = hoistVariables(withLookUpsByValue(simplify(not(expression))), variables);
  const marker = freeName(exceptionVariableName(exception), (proposal) => !variables.has(proposal));
  variables.set(marker, isExempt);
  scopes.set(marker, scope);
  return not(identifier(`variables.${marker}`, BOOL));
}

/** Whether a validation can exceed CEL's cost limit for an ordinary large object. */
export function isCostly({ variables = [], validations = [] }: Logic): boolean {
  const values = new Map(variables.map(({ name, expression }) => [name, expression]));
  return validations.some(({ expression }) => exceedsCostLimit(withLookUpsByValue(simplify(expression)), values));
}

export function needsNamespace({ kind, name, args }: IrExpr): boolean {
  return ((kind === 'name' || kind === 'source') && name.includes(NAMESPACE_OBJECT.name)) || args.some(needsNamespace);
}

export function isAuthored({ kind, args }: IrExpr): boolean {
  return kind === 'source' || args.some(isAuthored);
}

/** k8s: the most match conditions that a policy can have. */
const MAX_CONDITIONS = 64;

/**
 * Joins the conditions that exceed Kubernetes' limit into one. PolicyExceptions are the first to be joined, so that the
 * name of the joined condition can say that it has only exceptions.
 */
function withinLimit(conditions: readonly NamedCondition[]): readonly NamedCondition[] {
  if (conditions.length <= MAX_CONDITIONS) return conditions;

  const isException = ({ scope }: NamedCondition): boolean => scope !== undefined;
  const ordered = [...conditions.filter((condition) => !isException(condition)), ...conditions.filter(isException)];
  const surplus = ordered.slice(MAX_CONDITIONS - 1);

  const expression = and(...surplus.map((condition) => condition.expression));
  const alternatives = surplus.map(({ scope = [] }) => `(${scope.join('; ')})`);
  const joined = surplus.every(isException)
    ? { name: FURTHER_EXCEPTIONS, expression, scope: [alternatives.join(' or ')] }
    : { name: 'others', expression };
  return [...ordered.slice(0, MAX_CONDITIONS - 1), joined];
}

/** Writes match conditions, with names that are valid and distinct. */
function matchConditions(conditions: readonly NamedCondition[]): readonly JsonObject[] {
  const names = new Set<string>();
  return withinLimit(conditions).map((condition) => {
    // Reports would take an author's `except-system` for the PolicyException of an earlier import.
    const isMistakable = !condition.scope && exceptionOfCondition(slug(condition.name, 60)) !== undefined;
    const wanted = isMistakable ? `all-${condition.name}` : condition.name;

    const name = freeName(slug(wanted, 60) || 'condition', (proposal) => !names.has(proposal));
    names.add(name);
    return { name, expression: withScopeComment(printCel(condition.expression), condition.scope) };
  });
}

/** Turns a text into a name for Kubernetes of at most this length: `K8sRepos-My_rule` becomes `k8srepos-my-rule`. */
export function slug(text: string, length: number): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9.-]+/g, '-')
    .slice(0, length)
    .replace(/^[.-]+|[.-]+$/g, '');
}

/** Drops the fields that are undefined, null or an empty list. It does not look into nested maps. */
export function withoutEmptyFields(fields: ManifestFields): JsonObject {
  return Object.fromEntries(
    Object.entries(fields).flatMap(([name, value = null]) =>
      value === null || (isList(value) && value.length === 0) ? [] : [[name, value]],
    ),
  );
}

/** A requirement of a `namespaceSelector` on the names of namespaces. */
export function namespaceRequirement(operator: 'In' | 'NotIn', values: readonly string[]): JsonObject {
  return { key: NAMESPACE_NAME, operator, values };
}

/**
 * Puts a message on one line, because the API server refuses line breaks in it. Returns `undefined` for a blank one.
 */
export function messageOnOneLine(message: string): string | undefined {
  return message.trim().replace(/\s*[\r\n]\s*/g, ' ') || undefined;
}

export function isMutatingPolicy({ policy }: NativePolicy): boolean {
  return stringAt(policy, 'kind') === 'MutatingAdmissionPolicy';
}
