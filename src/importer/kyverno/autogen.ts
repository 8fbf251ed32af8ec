/** Autogen: a rule for Pods also applies to the Pod templates of workloads (Kyverno pkg/autogen and pkg/cel/autogen). */

import {
  authoredAnnotations,
  authoredChecks,
  authoredConditions,
  authoredList,
  type Rewrite,
  replaceInCode,
} from '../authored.ts';
import { type Input, type Note, refuse } from '../input.ts';
import { call, identifier, listOf, literal, named, same, select, typed } from '../ir/expr.ts';
import { choose, compare } from '../ir/logic.ts';
import { filtered, mapped } from '../ir/loops.ts';
import { freeName, printCel } from '../ir/print.ts';
import { DYN, type Expr } from '../ir/types.ts';
import { fieldOf, known, orElse } from '../ir/value.ts';
import { type Matched, resourcesFor } from '../kinds.ts';
import type { Condition, Logic } from '../native.ts';
import { kindIsOneOf, type MatchedRequest } from '../request.ts';
import { builtinType } from '../schemas.ts';
import { type Filter, filtersOf } from './match.ts';

const GROUPS: Readonly<Record<string, string>> = {
  ReplicationController: '',
  DaemonSet: 'apps',
  Deployment: 'apps',
  ReplicaSet: 'apps',
  StatefulSet: 'apps',
  Job: 'batch',
  CronJob: 'batch',
};

export const WORKLOADS: readonly string[] = Object.keys(GROUPS);

export const AUTOGEN_ANNOTATION = 'pod-policies.kyverno.io/autogen-controllers';

function hasPod({ kinds }: Filter): boolean {
  return kinds.strings().some((kind) => /(^|\/)Pod$/.test(kind));
}

/** The kinds of workloads that a rule also applies to. Any rule of the policy can turn autogen off for all. */
export function workloadsOf(policy: Input, rule: Input, note: Note): readonly string[] {
  const [match, exclude] = [filtersOf(rule.at('match')).filters, filtersOf(rule.at('exclude')).filters];
  const excludesOthers = exclude.some(({ kinds }) => !kinds.isEmpty) && !exclude.some(hasPod);
  const rules = policy.at('spec', 'rules').items();
  if (!match.some(hasPod) || excludesOthers || rules.some(preventsAutogen)) return [];
  const kinds = rules.flatMap((one) => filtersOf(one.at('match')).filters).flatMap((filter) => filter.kinds.strings());
  if (!kinds.some((kind) => kind === 'Pod' || WORKLOADS.includes(kind))) return [];
  const wanted = policy.at('metadata', 'annotations', AUTOGEN_ANNOTATION);
  const workloads = WORKLOADS.filter(
    (kind) => !wanted.isGiven || wanted.value === 'all' || wanted.string().split(',').includes(kind),
  );
  if (workloads.length === 0 || match.every((filter) => filter.kinds.isEmpty || hasPod(filter))) return workloads;
  note('it applies to the Pods of workloads, but not to their templates: for that, give Pods a rule of their own');
  return [];
}

export function preventsAutogen(rule: Input): boolean {
  const patches = [rule.at('mutate'), ...rule.at('mutate', 'foreach').items()];
  const filters = ['match', 'exclude'].flatMap((side) => filtersOf(rule.at(side)).filters);
  return (
    !rule.at('generate').isEmpty ||
    patches.some((one) => !one.at('patchesJson6902').isEmpty) ||
    filters.some(
      (one) =>
        !one.name.isEmpty ||
        !one.names.isEmpty ||
        one.selector.isGiven ||
        one.annotations.isGiven ||
        (hasPod(one) && one.kinds.items().length > 1),
    )
  );
}

export function workloadResources(kinds: readonly string[], operations: readonly string[]): readonly Matched[] {
  return kinds
    .flatMap((kind) => resourcesFor({ group: GROUPS[kind] ?? '', version: '*', kind, subresource: '' }, []))
    .map((one) => ({ ...one, operations }));
}

/** The Pod template of a workload, or the Pod itself. */
export function podTemplate(object: Expr): Expr {
  const spec = known(select(call('dyn', DYN, object), 'spec'));
  const template = orElse(
    fieldOf(spec, 'jobTemplate', 'spec', 'template'),
    orElse(fieldOf(spec, 'template'), typed(object, DYN)),
  );
  return typed(template, builtinType('v1', 'Pod'));
}

/** A list of the object of the request and, on UPDATE, the old object. */
export function newAndOld(asPods: boolean): Expr {
  const objects = named(
    'newAndOld',
    filtered(listOf([identifier('object'), identifier('oldObject')]), (one) => compare(one, '!=', null)),
  );
  return asPods ? named('pods', mapped(objects, podTemplate)) : objects;
}

export function templatePath(kind: string): readonly string[] {
  return kind === 'CronJob' ? ['spec', 'jobTemplate', 'spec', 'template'] : ['spec', 'template'];
}

/** The JSON pointer of the Pod template. */
export function podPointer(subject: MatchedRequest): Expr {
  const pointer = (kind: string): Expr => literal(`/${templatePath(kind).join('/')}`);
  const ofWorkload = choose(kindIsOneOf(subject, ['CronJob']), pointer('CronJob'), pointer('Job'));
  return named('podPath', choose(kindIsOneOf(subject, ['Pod']), literal(''), ofWorkload));
}

/** For `images` and `podSecurity`, which find the Pod in a workload with or without autogen. */
export function podIn({ resources, pod, object }: View): Expr {
  if (!resources.every(({ kind }) => kind === 'Pod' || WORKLOADS.includes(kind)))
    refuse('expected a rule for Pods or workloads only');
  return !same(pod, object) || resources.every(({ kind }) => kind === 'Pod') ? pod : named('pod', podTemplate(object));
}

/** A Pod template has no namespace. */
const POD_FIELD = /(?<![\w.])(object|oldObject)(?=\.(?:spec|metadata(?!\.namespace\b))\b)/g;

/** The expressions of a validating rule in CEL. */
export interface CelRule {
  readonly conditions: Input;
  readonly variables: Input;
  readonly validations: Input;
  readonly auditAnnotations: Input;
  readonly message?: string;
  /** Further variables, from the rule's exceptions. Autogen does not rewrite those. */
  readonly lists?: readonly Condition[];
}

/** With autogen, `object.spec` and `object.metadata` are read from a variable that has the Pod template. */
export function celLogic(rule: CelRule, isAutogen: boolean): Logic {
  const taken = authoredList(rule.variables).map(({ name }) => name);
  const added = new Map<string, Expr>();
  const redirect = (object: string): string => {
    const name = freeName(object === 'object' ? 'pod' : 'oldPod', (one) => !taken.includes(one));
    added.set(name, podTemplate(identifier(object)));
    return `variables.${name}`;
  };
  const rewrite: Rewrite = (cel) => (isAutogen ? replaceInCode(cel, POD_FIELD, redirect) : cel);
  const inPlace: Rewrite = (cel) =>
    isAutogen ? replaceInCode(cel, POD_FIELD, (object) => printCel(podTemplate(identifier(object)))) : cel;
  const { lists = [] } = rule;
  const variables = [...lists, ...authoredList(rule.variables, rewrite)];
  return {
    conditions: authoredConditions(rule.conditions, [...lists, ...authoredList(rule.variables, inPlace)], inPlace),
    validations: authoredChecks(rule.validations, rewrite, rule.message),
    auditAnnotations: authoredAnnotations(rule.auditAnnotations, rewrite),
    variables: [...[...added].map(([name, expression]) => ({ name, expression })), ...variables],
  };
}

/** A request as a rule sees it. */
export interface View extends MatchedRequest {
  /** The Pod template if autogen applies, else the object. */
  readonly pod: Expr;
  readonly oldObject: Expr;
  readonly oldPod: Expr;
}
