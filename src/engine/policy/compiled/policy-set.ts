/** Policies in the form in which they are evaluated: with parsed selectors, an index of their rules, and programs. */

import { linkNative, type NativeSchema, type VersionRules } from '#engine/kubernetes';
import { link } from '#engine/merge';
import { groupBy, interned, type JsonObject, once } from '#engine/values';
import { type Expression, expressionLoader, type LoadExpression, type Planner } from '../evaluation/expression.ts';
import type { Variable } from '../evaluation/variables.ts';
import { type Equivalents, equivalents, type ServedResource } from '../matching/equivalents.ts';
import { exceptionsInPhase } from '../matching/exception-phases.ts';
import { type Matcher, matcherOf } from '../matching/match-request.ts';
import type { Param } from '../matching/params.ts';
import { type Patchers, patchers } from '../mutating/find-patcher.ts';
import { expressionsOf, readsName } from './expressions.ts';
import type {
  CompiledBinding,
  CompiledException,
  CompiledMutatingPolicy,
  CompiledPolicies,
  CompiledPolicy,
  CompiledValidatingBinding,
  CompiledValidatingPolicy,
  CompiledVariable,
} from './format.ts';
import { type RuleIndex, ruleIndex } from './rule-index.ts';

export interface LoadedBinding<Binding extends CompiledBinding = CompiledBinding> {
  readonly binding: Binding;
  /** Absent when the binding applies to everything that the policy matches. */
  readonly matcher: Matcher | undefined;
}

interface LoadedPolicyBase<Policy, Binding extends CompiledBinding> {
  readonly policy: Policy;
  /** Absent when the policy has no matchConstraints, which is a configuration error. */
  readonly matcher: Matcher | undefined;
  readonly bindings: readonly LoadedBinding<Binding>[];
  readonly conditions: readonly Expression[];
  readonly variables: ReadonlyMap<string, Variable>;
  /** Whether an expression can read `namespaceObject`. */
  readonly readsNamespace: boolean;
  /** Whether an expression can read `request`. */
  readonly readsRequest: boolean;
  /** Whether an expression can read `authorizer`. */
  readonly readsAccess: boolean;
}

export interface LoadedValidatingPolicy extends LoadedPolicyBase<CompiledValidatingPolicy, CompiledValidatingBinding> {
  readonly validations: readonly Expression[];
  readonly messages: readonly (Expression | undefined)[];
  readonly auditAnnotations: readonly Expression[];
}

export interface LoadedMutatingPolicy extends LoadedPolicyBase<CompiledMutatingPolicy, CompiledBinding> {
  /** `undefined` where a mutation does not have the field that belongs to its `patchType`. */
  readonly mutations: readonly (Expression | undefined)[];
}

export interface PolicySet {
  readonly compiled: CompiledPolicies;
  /** The rules of the version that decides. */
  readonly rules: VersionRules;
  readonly validating: RuleIndex<LoadedValidatingPolicy>;
  /** Whether the validating phase ends with the first policy that denies. */
  readonly stopsAtDenial: boolean;
  readonly mutating: RuleIndex<LoadedMutatingPolicy>;
  readonly equivalents: Equivalents;
  readonly patchers: Patchers;
  /** The Go types of the built-in kinds that can be mutated. */
  readonly goTypes: () => NativeSchema;
  /** The param objects that were compiled along with the policies, by `apiVersion/kind`. */
  readonly params: ReadonlyMap<string, readonly JsonObject[]>;
  /** The params of a binding as expressions see them, once they were found to be the same for all requests. */
  readonly fixedParams: Map<LoadedBinding, readonly Param[]>;
  /** Whether an exception that holds has match conditions. */
  readonly hasConditionalExceptions: boolean;
  /** The exceptions from mutations that hold, as `exceptionsInPhase` gives them. */
  readonly mutationExceptions: readonly CompiledException[];
  conditionsOf(exception: CompiledException): readonly Expression[];
  /** Runs evaluations that the trace does not show. `observe` does not get them either, because an explanation pairs the two. */
  unobserved<T>(run: () => T): T;
  /**
   * Makes everything that no request has needed yet. Throws what `plan` throws, and a `RangeError` for a schema that refers to nodes
   * that it does not have.
   */
  loadAll(): void;
}

/** As in `LoadOptions`. */
interface SetOptions extends Pick<PolicySet, 'unobserved'> {
  readonly declared: readonly (readonly ServedResource[])[];
  readonly isWholeCluster: boolean;
  /** The minor version of the cluster's Kubernetes. */
  readonly minor: number;
  readonly stopsAtDenial: boolean;
}

/** `compiled` must be checked data (`decodePolicies`). Policies without bindings have no effect, and are left out. */
export function policySet(
  compiled: CompiledPolicies,
  rules: VersionRules,
  { declared, isWholeCluster, minor, stopsAtDenial, unobserved }: SetOptions,
  plan: Planner,
): PolicySet {
  const bound = compiled.validating.filter(isBound);
  if (stopsAtDenial) bound.sort((a, b) => Number(hasDenyBinding(b)) - Number(hasDenyBinding(a)));
  const validating = ruleIndex(bound, (policy) => loadValidating(policy, expressionLoader(policy.name, plan)));
  const mutating = ruleIndex(compiled.mutating.filter(isBound), (policy) =>
    loadMutating(policy, expressionLoader(policy.name, plan)),
  );
  const goTypes = once(() => linkNative(compiled.nativeTypes, rules));
  const patchersOfSet = once(() =>
    patchers(link(compiled.mergeSchema), goTypes(), compiled.customResources, isWholeCluster),
  );
  const conditionsOf = ({ name, matchConditions = [] }: CompiledException): readonly Expression[] => {
    const load = expressionLoader(name, plan);
    return matchConditions.map(({ expression }, index) =>
      load(expression, `spec.matchConditions[${index}].expression`),
    );
  };
  const { exceptions = [], activeExceptions = [] } = compiled;
  return {
    rules,
    goTypes,
    validating,
    stopsAtDenial,
    mutating,
    equivalents: equivalents(declared, compiled.customResources, isWholeCluster, minor),
    patchers: (kind, work) => patchersOfSet()(kind, work),
    ...dataOf(compiled),
    conditionsOf,
    unobserved,
    loadAll: () => {
      for (const exception of [...exceptions, ...activeExceptions]) conditionsOf(exception);
      validating.loadAll();
      mutating.loadAll();
      patchersOfSet();
    },
  };
}

/** A set for a view that differs from that of `set` only in its params and exceptions. Both share their loaded policies. */
export function withDataOf(set: PolicySet, view: CompiledPolicies): PolicySet {
  return { ...set, ...dataOf(view) };
}

function dataOf(
  compiled: CompiledPolicies,
): Pick<PolicySet, 'compiled' | 'params' | 'fixedParams' | 'hasConditionalExceptions' | 'mutationExceptions'> {
  const { params, activeExceptions = [] } = compiled;
  return {
    compiled,
    params: groupBy(params, ({ apiVersion, kind }) => `${apiVersion}/${kind}`),
    fixedParams: new Map(),
    hasConditionalExceptions: activeExceptions.some(({ matchConditions }) => matchConditions),
    mutationExceptions: exceptionsInPhase(activeExceptions, 'mutate'),
  };
}

function hasDenyBinding({ bindings }: CompiledValidatingPolicy): boolean {
  return bindings.some(({ validationActions }) => validationActions.includes('Deny'));
}

function isBound(policy: { readonly bindings: readonly unknown[] }): boolean {
  return policy.bindings.length > 0;
}

function loadValidating(policy: CompiledValidatingPolicy, load: LoadExpression): LoadedValidatingPolicy {
  const messages = policy.validations.map(
    ({ messageExpression }, index) =>
      messageExpression && load(messageExpression, `spec.validations[${index}].messageExpression`),
  );
  const validations = policy.validations.map(({ expression }, index) =>
    load(expression, `spec.validations[${index}].expression`),
  );
  const auditAnnotations = policy.auditAnnotations.map(({ valueExpression }, index) =>
    load(valueExpression, `spec.auditAnnotations[${index}].valueExpression`),
  );
  return {
    validations,
    messages,
    auditAnnotations,
    ...loadBase(policy, load),
  };
}

function loadMutating(policy: CompiledMutatingPolicy, load: LoadExpression): LoadedMutatingPolicy {
  const mutations = policy.mutations.map(({ patchType, expression }, index) => {
    const block = patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration';
    return expression && load(expression, `spec.mutations[${index}].${block}.expression`);
  });
  return { mutations, ...loadBase(policy, load) };
}

function loadBase<Policy extends CompiledPolicy>(
  policy: Policy,
  load: LoadExpression,
): LoadedPolicyBase<Policy, Policy['bindings'][number]> {
  const variables = loadVariables(policy.variables, load);
  const conditions = policy.matchConditions.map(({ expression }, index) =>
    load(expression, `spec.matchConditions[${index}].expression`),
  );
  // This only saves work. A read of the namespace must be real, because it asks for a fact.
  const mayRead = (name: string): boolean => expressionsOf(policy).some(({ source }) => source.includes(name));
  return {
    policy,
    matcher: policy.matchConstraints && matcherOf(policy.matchConstraints),
    bindings: policy.bindings.map((binding) => ({
      binding,
      matcher: binding.matchResources && matcherOf(binding.matchResources, true),
    })),
    conditions,
    variables,
    readsNamespace: readsName(expressionsOf({ ...policy, matchConditions: [] }), 'namespaceObject'),
    readsRequest: mayRead('request'),
    readsAccess: mayRead('authorizer'),
  };
}

/** The variables by name. Of several variables with one name, all expressions use the last. */
function loadVariables(variables: readonly CompiledVariable[], load: LoadExpression): ReadonlyMap<string, Variable> {
  return new Map(
    variables.map(({ name, expression }, index) => [
      interned(name),
      { name, ...load(expression, `spec.variables[${index}].expression`) },
    ]),
  );
}
