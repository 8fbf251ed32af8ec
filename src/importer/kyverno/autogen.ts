/**
 * Translates Kyverno's *autogen*: a rule for Pods also applies to the Pod templates of workloads (Kyverno pkg/autogen
 * and pkg/cel/autogen).
 *
 * Kyverno generates a copy of the rule for workloads. Here one policy matches both, and reads the Pod through
 * `podTemplateExpr`: a rule's `spec.hostNetwork` becomes `variables.pod.spec.hostNetwork`.
 */

import { findTemplateKind, guessTemplatePath, parseApiVersion, WORKLOAD_KINDS } from '#engine/kubernetes';
import {
  authoredAnnotations,
  authoredChecks,
  authoredConditions,
  authoredList,
  type Rewrite,
  replaceInCode,
} from '../authored.ts';
import { type Input, type NoteDifference, refuse } from '../input.ts';
import { call, identifier, listOf, literal, named, same, select, typed } from '../ir/expr.ts';
import { buildComparison, choose } from '../ir/logic.ts';
import { filtered, mapped } from '../ir/loops.ts';
import { freeName, printCel } from '../ir/print.ts';
import { DYN, type IrExpr } from '../ir/types.ts';
import { alwaysPresent, optionalFieldOf, valueOrElse } from '../ir/value.ts';
import { type Matched, resourcesFor } from '../kinds.ts';
import type { KnownDifference, Logic, NamedCondition } from '../native.ts';
import { kindIsOneOf, type MatchedRequest } from '../request.ts';
import { builtinType } from '../schemas.ts';
import { filtersOf, type MatchFilter } from './match.ts';

function groupOf(kind: string): string {
  return parseApiVersion(findTemplateKind(kind)?.apiVersion ?? '')?.group ?? '';
}

/** The order shows in imported policies, which `sync` compares as text: by group, with CronJob after Job. */
function sortKey(kind: string): string {
  return `${groupOf(kind)} ${guessTemplatePath(kind).length} ${kind}`;
}

export const WORKLOADS: readonly string[] = WORKLOAD_KINDS.map(({ kind }) => kind).sort((first, second) =>
  sortKey(first) < sortKey(second) ? -1 : 1,
);

export const AUTOGEN_ANNOTATION = 'pod-policies.kyverno.io/autogen-controllers';

function hasPod({ kinds }: MatchFilter): boolean {
  return kinds.strings().some((kind) => /(^|\/)Pod$/.test(kind));
}

/**
 * Returns the kinds of workloads that a rule also applies to, or none if it gets no autogen. Any rule of the policy can
 * turn autogen off for all, and the annotation can limit its kinds.
 */
export function autogenKindsOf(policy: Input, rule: Input, note: NoteDifference): readonly string[] {
  if (!getsAutogen(policy, rule)) return [];

  const match = filtersOf(rule.at('match')).filters;
  const wanted = policy.at('metadata', 'annotations', AUTOGEN_ANNOTATION);
  const workloads = WORKLOADS.filter(
    (kind) => !wanted.isGiven || wanted.value === 'all' || wanted.string().split(',').includes(kind),
  );
  if (workloads.length === 0 || match.every((filter) => filter.kinds.isEmpty || hasPod(filter))) return workloads;

  note('it applies to the Pods of workloads, but not to their templates: for that, give Pods a rule of their own');
  return [];
}

/** Names the custom controllers in the annotation, such as `Rollout`, if autogen applies the rule to them. */
export function customControllersOf(policy: Input, rule: Input): readonly KnownDifference[] {
  const wanted = policy.at('metadata', 'annotations', AUTOGEN_ANNOTATION);
  if (!wanted.isGiven || !getsAutogen(policy, rule)) return [];

  const named = wanted
    .string()
    .split(',')
    .map((kind) => kind.trim());
  return differencesForControllers(named.filter((kind) => !['', 'all', 'none', 'Pod', ...WORKLOADS].includes(kind)));
}

/** The imported policy does not match custom controllers, so the original must stay for them. */
export function differencesForControllers(controllers: readonly string[]): readonly KnownDifference[] {
  const text = `Kyverno's autogen may also apply it to ${controllers.join(', ')}, and postern only to their Pods`;
  return controllers.length > 0 ? [{ text }] : [];
}

/** Whether the rule is for Pods, and no rule of its policy turns autogen off. */
function getsAutogen(policy: Input, rule: Input): boolean {
  const match = filtersOf(rule.at('match')).filters;
  const exclude = filtersOf(rule.at('exclude')).filters;
  const excludesOthers = exclude.some(({ kinds }) => !kinds.isEmpty) && !exclude.some(hasPod);
  const rules = policy.at('spec', 'rules').items();
  if (!match.some(hasPod) || excludesOthers || rules.some(preventsAutogen)) return false;

  const kinds = rules
    .flatMap((other) => filtersOf(other.at('match')).filters)
    .flatMap((filter) => filter.kinds.strings());
  return kinds.some((kind) => kind === 'Pod' || WORKLOADS.includes(kind));
}

/**
 * Whether a rule turns autogen off for its whole policy: it generates, has a JSON Patch, filters by name, label or
 * annotation, or lists Pod among other kinds.
 */
export function preventsAutogen(rule: Input): boolean {
  const patches = [rule.at('mutate'), ...rule.at('mutate', 'foreach').items()];
  const filters = ['match', 'exclude'].flatMap((side) => filtersOf(rule.at(side)).filters);
  return (
    !rule.at('generate').isEmpty ||
    patches.some((patch) => !patch.at('patchesJson6902').isEmpty) ||
    filters.some(
      (filter) =>
        !filter.name.isEmpty ||
        !filter.names.isEmpty ||
        filter.selector.isGiven ||
        filter.annotations.isGiven ||
        (hasPod(filter) && filter.kinds.items().length > 1),
    )
  );
}

export function workloadResources(kinds: readonly string[], operations: readonly string[]): readonly Matched[] {
  return kinds
    .flatMap((kind) => resourcesFor({ group: groupOf(kind), version: '*', kind, subresource: '' }, []))
    .map((resource) => ({ ...resource, operations }));
}

/**
 * Builds the Pod template of a CronJob or of another workload, or the object itself if it has none. The result has the
 * type of a Pod.
 */
export function podTemplateExpr(object: IrExpr): IrExpr {
  const spec = alwaysPresent(select(call('dyn', DYN, object), 'spec'));
  const template = valueOrElse(
    optionalFieldOf(spec, 'jobTemplate', 'spec', 'template'),
    valueOrElse(optionalFieldOf(spec, 'template'), typed(object, DYN)),
  );
  return typed(template, builtinType('v1', 'Pod'));
}

/**
 * Builds the list of the request's objects that are not null: the new one first, then the old one. With `asPods` it has
 * their Pod templates.
 */
export function newAndOld(asPods: boolean): IrExpr {
  const objects = named(
    'newAndOld',
    filtered(listOf([identifier('object'), identifier('oldObject')]), (object) => buildComparison(object, '!=', null)),
  );
  return asPods ? named('pods', mapped(objects, podTemplateExpr)) : objects;
}

/** Builds the JSON pointer of the Pod template in the request's object, which is empty for a Pod. */
export function podPointer(subject: MatchedRequest): IrExpr {
  const pointer = (kind: string): IrExpr => literal(`/${guessTemplatePath(kind).join('/')}`);
  const ofWorkload = choose(kindIsOneOf(subject, ['CronJob']), pointer('CronJob'), pointer('Job'));
  return named('podPath', choose(kindIsOneOf(subject, ['Pod']), literal(''), ofWorkload));
}

/**
 * Returns the Pod of a request for `images` and `podSecurity`, which find it in a workload with or without autogen.
 * Refuses a rule for other kinds.
 */
export function podIn({ resources, pod, object }: RuleView): IrExpr {
  if (!resources.every(({ kind }) => kind === 'Pod' || WORKLOADS.includes(kind)))
    refuse('expected a rule for Pods or workloads only');
  return !same(pod, object) || resources.every(({ kind }) => kind === 'Pod')
    ? pod
    : named('pod', podTemplateExpr(object));
}

/**
 * Matches `object` or `oldObject` before `.spec` or `.metadata`. `metadata.namespace` is left alone, because a Pod
 * template has none.
 */
const POD_FIELD = /(?<![\w.])(object|oldObject)(?=\.(?:spec|metadata(?!\.namespace\b))\b)/g;

/** The expressions of a validating rule in CEL. */
export interface CelRule {
  readonly conditions: Input;
  readonly variables: Input;
  readonly validations: Input;
  readonly auditAnnotations: Input;
  /** The message for the validations that have none. */
  readonly message?: string;
  /** Further variables, from the rule's exceptions. Autogen does not rewrite those. */
  readonly lists?: readonly NamedCondition[];
}

/**
 * Carries over the CEL of a validating rule. With autogen, `object.spec` becomes `variables.pod.spec`, and that
 * variable is added. Match conditions cannot read variables, so they get its definition in place.
 */
export function celLogic(rule: CelRule, isAutogen: boolean): Logic {
  const taken = authoredList(rule.variables).map(({ name }) => name);
  const added = new Map<string, IrExpr>();
  const redirect = (object: string): string => {
    const name = freeName(object === 'object' ? 'pod' : 'oldPod', (proposal) => !taken.includes(proposal));
    added.set(name, podTemplateExpr(identifier(object)));
    return `variables.${name}`;
  };

  const rewrite: Rewrite = (cel) => (isAutogen ? replaceInCode(cel, POD_FIELD, redirect) : cel);
  const inPlace: Rewrite = (cel) =>
    isAutogen ? replaceInCode(cel, POD_FIELD, (object) => printCel(podTemplateExpr(identifier(object)))) : cel;
  const { lists = [] } = rule;
  const variables = [...lists, ...authoredList(rule.variables, rewrite)];

  return {
    conditions: authoredConditions(rule.conditions, [...lists, ...authoredList(rule.variables, inPlace)], inPlace),
    validations: authoredChecks(rule.validations, rewrite, rule.message),
    auditAnnotations: authoredAnnotations(rule.auditAnnotations, rewrite),
    // This must come last: the rewrites above fill `added`.
    variables: [...[...added].map(([name, expression]) => ({ name, expression })), ...variables],
  };
}

/** A request as a rule sees it. Code that reads the Pod uses `pod`, and so works with and without autogen. */
export interface RuleView extends MatchedRequest {
  /** The Pod template if autogen applies, else the object. */
  readonly pod: IrExpr;
  readonly oldObject: IrExpr;
  readonly oldPod: IrExpr;
}
