/**
 * Translates PolicyExceptions to conditions of the policies that they name (Kyverno pkg/engine/utils/exceptions.go). An
 * exception for the namespace `a` gives a match condition that the request is not in `a`.
 *
 * Those of `kyverno.io` have filters like a rule, and those of `policies.kyverno.io` have CEL. One that has ended, or
 * that Kyverno ignores, is left out. One that will end gets an `ending`, which ../../native.ts turns into an Exception. `check` and reports find
 * an imported exception by the name of its condition or variable, so those names must come from `#compiler/compile`.
 */

import { exceptionConditionName, exceptionVariableName } from '#compiler/compile';
import { objectAt, objectsAt, stringAt, stringifyJson, stringsAt } from '#engine/values';
import { authored, authoredList, replaceInCode } from '../../authored.ts';
import { documentsOf, type ImportInventory, readSpec } from '../../entry.ts';
import { failingAsFalse, knownNamesOf } from '../../errors/guards.ts';
import { attempt, Input, type NoteDifference } from '../../input.ts';
import { identifier, literal, TRUE } from '../../ir/expr.ts';
import { and, choose, not } from '../../ir/logic.ts';
import { freeName, printCel } from '../../ir/print.ts';
import { globMatches } from '../../ir/strings.ts';
import { BOOL, type IrExpr } from '../../ir/types.ts';
import type { NamedCondition } from '../../native.ts';
import { kindIsOneOf } from '../../request.ts';
import type { Ending } from '../../timed-exceptions.ts';
import type { RuleView } from '../autogen.ts';
import { translateConditions } from '../conditions.ts';
import { filtersMatch, filtersOf } from '../match.ts';
import { namespacesOf } from '../policy-metadata.ts';
import { allHold, type KyvernoRule, ruleScopeOf } from '../rule.ts';
import { endOf, hasEnded } from './exception-ends.ts';
import { reachesOtherNamespaces, standingOf } from './exception-flags.ts';
import { statedScope } from './stated-scope.ts';

export interface Exception {
  readonly document: Input;
  /** Whether it names the rule itself, its autogen rule for workloads, and that for CronJobs. */
  readonly names: readonly boolean[];
}

/** Finds the exceptions of `kyverno.io` that name a rule, or a rule that autogen makes of it, and are in force. */
export function exceptionsFor({ policy, fields, inventory }: KyvernoRule): readonly Exception[] {
  const rule = fields.name.string();
  const policyName = [...namespacesOf(policy), policy.manifest.name].join('/');
  // Kyverno cuts the names of autogen's rules to 63 characters.
  const rules = [rule, `autogen-${rule}`.slice(0, 63), `autogen-cronjob-${rule}`.slice(0, 63)];

  return documentsOf(inventory, 'kyverno.io/PolicyException').flatMap((document) => {
    if (!exceptedPolicies(document).includes(policyName) || !isInForce(document, inventory)) return [];

    const entries = document
      .at('spec', 'exceptions')
      .items()
      .map((item) => item.fields(['policyName', 'ruleNames']));

    const globs = entries
      .filter((entry) => entry.policyName.value === policyName)
      .flatMap(({ ruleNames }) => ruleNames.strings());
    const names = rules.map((name) => globs.some((glob) => globMatches(glob, name)));
    return names.includes(true) ? [{ document, names }] : [];
  });
}

function isInForce(exception: Input, { now, exceptionFlags }: ImportInventory): boolean {
  return standingOf(exception.manifest, exceptionFlags).kind !== 'ignored' && !hasEnded(exception, now);
}

/** Whether an exception is imported although Kyverno may ignore it, and would then let one team exempt another's objects. */
export function isDoubtful(exception: Input, { now, exceptionFlags }: ImportInventory): boolean {
  const { manifest } = exception;
  const isUnknown = standingOf(manifest, exceptionFlags).kind === 'unknown' && reachesOtherNamespaces(manifest);
  return (
    isUnknown &&
    !attempt(
      () => hasEnded(exception, now),
      () => true,
    )
  );
}

/** Lists the exceptions of a policy of Kyverno for which `isDoubtful` holds, each as `<namespace>/<name>`. */
export function doubtfulExceptions({ manifest }: Input, inventory: ImportInventory): readonly string[] {
  const [group] = manifest.apiVersion.split('/');
  const names = [manifest.name, `${manifest.namespace}/${manifest.name}`];
  return documentsOf(inventory, `${group}/PolicyException`)
    .filter((exception) => exceptedPolicies(exception).some((name) => names.includes(name)))
    .filter((exception) => isDoubtful(exception, inventory))
    .map(({ manifest: { namespace, name } }) => (namespace ? `${namespace}/${name}` : name));
}

function endingOf(source: Input, { now }: ImportInventory): Ending | undefined {
  const expires = endOf(source, now);
  return expires === undefined ? undefined : { source, expires };
}

/**
 * Refuses a part of an exception that ends, unless that part is empty. It is for the parts that are written into the
 * policy, where nothing can end them.
 */
export function requireNoEnd(part: Input, { now }: ImportInventory): void {
  const expires = endOf(new Input(part.manifest), now);
  if (expires !== undefined && !part.isEmpty)
    part.refuse(`it ends at ${expires}, and only an exception from a whole rule can keep that: write an Exception`);
}

/** Returns the names of the policies that an exception of either API group is for. */
export function exceptedPolicies({ value }: Input): readonly string[] {
  const spec = objectAt(value, 'spec');
  return [
    ...objectsAt(spec, 'exceptions').map((reference) => stringAt(reference, 'policyName')),
    ...objectsAt(spec, 'policyRefs').map((reference) => stringAt(reference, 'name')),
  ];
}

/**
 * Builds the condition that an exception covers the request. With autogen, it covers only the kinds whose rule it
 * names. Throws `Unsupported`.
 */
export function exceptionApplies(
  { document, names: [direct, workloads, cronJobs] }: Exception,
  rule: KyvernoRule,
  view: RuleView,
): IrExpr {
  const { match, conditions } = readSpec(document).fields(
    ['match', 'conditions', 'exceptions', 'podSecurity'],
    ['background', 'expiresAt'],
  );

  const kinds = [
    ...(direct ? ['Pod'] : []),
    ...rule.workloads.filter((kind) => (kind === 'CronJob' ? cronJobs : workloads)),
  ];

  const filters = filtersOf(match);
  if (filters.filters.some(({ operations }) => !operations.isEmpty))
    rule.note(
      `the exception ${document.manifest.name} only counts for its \`operations\` now; Kyverno ignores that field`,
    );

  // Autogen does not rewrite exceptions.
  const test = translateConditions(
    conditions,
    ruleScopeOf(rule, { ...view, pod: view.object, oldPod: view.oldObject }),
  );
  if (match.at('any').isEmpty && match.at('all').isEmpty) match.refuse('expected `any` or `all`');

  return and(
    rule.workloads.length > 0 ? kindIsOneOf(view, kinds) : literal(direct === true),
    filtersMatch(filters, view, { workloads: [] }),
    test.holds,
    // Preconditions run first, so their errors are not excepted.
    rule.failurePolicy === 'Fail'
      ? translateConditions(rule.fields.preconditions, ruleScopeOf(rule, view)).valid
      : TRUE,
  );
}

/**
 * Builds a condition for each exception of a rule, which is false where the exception applies. Exceptions for single
 * controls are a part of `podSecurity` instead (../validate/pod-security.ts).
 */
export function exceptionConditions(rule: KyvernoRule, view: RuleView): readonly NamedCondition[] {
  const hasControls = rule.fields.validate.at('podSecurity').isGiven;
  return exceptionsFor(rule)
    .filter(({ document }) => !hasControls || document.at('spec', 'podSecurity').isEmpty)
    .map((exception) => ({
      name: exceptionConditionName(distinctName(exception.document, rule.inventory)),
      expression: not(exception.document.within(() => exceptionApplies(exception, rule, view))),
      ending: endingOf(exception.document, rule.inventory),
      scope: statedScope(exception.document),
    }));
}

/** Returns the scope of each exception of a rule, by the name that its variable gets in `podSecurity`. */
export function exceptionScopes(rule: KyvernoRule): ReadonlyMap<string, readonly string[]> {
  return new Map(
    exceptionsFor(rule).map(({ document }) => [
      exceptionVariableName(distinctName(document, rule.inventory)),
      statedScope(document),
    ]),
  );
}

/** By the name under `exceptions` in a policy's CEL: the field of a PolicyException that fills it. */
const LISTS = { allowedImages: 'images', allowedValues: 'allowedValues' } as const;
const LIST_READ = /(?<![\w.])exceptions\.(allowedImages|allowedValues)\b/g;

interface CelException {
  /** As `distinctName` gives it. */
  readonly name: string;
  readonly spec: Input;
  readonly matches: IrExpr;
  readonly ending: Ending | undefined;
  readonly scope: readonly string[];
}

/** Reads the exceptions of `policies.kyverno.io` that name a policy with its kind, and are in force. */
function celExceptionsOf(policy: Input, inventory: ImportInventory): readonly CelException[] {
  const { manifest } = policy;
  // What these lists do for an ImageValidatingPolicy is not translated.
  const lists = manifest.kind.includes('Image') ? [] : Object.values(LISTS);
  return documentsOf(inventory, 'policies.kyverno.io/PolicyException').flatMap((document) => {
    if (!exceptedPolicies(document).includes(manifest.name) || !isInForce(document, inventory)) return [];
    const spec = readSpec(document);
    const references = spec
      .at('policyRefs')
      .items()
      .map((item) => item.fields(['name', 'kind']));
    if (!references.some(({ name, kind }) => name.value === manifest.name && kind.value === manifest.kind)) return [];

    const { matchConditions, evaluationMode } = spec.fields(
      ['policyRefs', 'matchConditions', 'evaluationMode', 'expiresAt', ...lists],
      ['reportResult', 'properties'],
    );
    evaluationMode.choice(['Kubernetes'], 'Kubernetes');
    for (const field of lists) requireNoEnd(spec.at(field), inventory);
    const ending = endingOf(document, inventory);
    const matches = allHold(authoredList(matchConditions, (cel) => guardCondition(cel, policy, matchConditions)));
    return [{ name: distinctName(document, inventory), spec, matches, ending, scope: statedScope(document) }];
  });
}

/**
 * Guards a condition of an exception from a validation with `failurePolicy: Ignore`. If it fails, Kyverno takes the
 * exception as not matching, while a native match condition would skip the policy. Refuses one that cannot be guarded.
 */
function guardCondition(cel: string, policy: Input, place: Input): string {
  const spec = policy.at('spec');
  if (spec.at('failurePolicy').value !== 'Ignore' || policy.manifest.kind.endsWith('MutatingPolicy')) return cel;

  // Autogen does not rewrite exceptions, so one for Pods gets workloads too.
  const rules = objectsAt(spec.value, 'matchConstraints', 'resourceRules');
  const ofWorkloads = rules
    .filter((rule) => stringsAt(rule, 'resources').includes('pods'))
    .map((rule) => ({ ...rule, apiGroups: ['apps'], resources: ['deployments'] }));
  const names = knownNamesOf({ spec: { matchConstraints: { resourceRules: [...rules, ...ofWorkloads] } } });
  return (
    failingAsFalse(cel, names) ??
    place.refuse('an error in it would skip the whole policy, which has `failurePolicy: Ignore`: write an Exception')
  );
}

/**
 * Like `exceptionConditions`, for a policy of `policies.kyverno.io`. An exception with images or values skips no
 * policy: it only fills the lists of `exceptionLists`.
 */
export function celExceptionConditions(policy: Input, inventory: ImportInventory): readonly NamedCondition[] {
  return celExceptionsOf(policy, inventory)
    .filter(({ spec }) => Object.values(LISTS).every((field) => spec.at(field).isEmpty))
    .map(({ name, matches, ending, scope }) => ({
      name: exceptionConditionName(name),
      expression: not(matches),
      ending,
      scope,
    }));
}

const variableOf = (list: string): string => `${list}OfExceptions`;

/**
 * Rewrites CEL so that it reads `exceptions.allowedImages` and `exceptions.allowedValues` from the variables of
 * `exceptionLists`. That function expects a policy which has been rewritten.
 */
export function withExceptionLists(cel: string): string {
  return replaceInCode(cel, LIST_READ, (_, list) => `variables.${variableOf(list)}`);
}

/**
 * Returns a variable for each list that the policy reads, with the items of all exceptions that match the request.
 * Before them comes a variable for each of those exceptions, which says whether it matches.
 */
export function exceptionLists(
  policy: Input,
  inventory: ImportInventory,
  note: NoteDifference,
): readonly NamedCondition[] {
  const exceptions = celExceptionsOf(policy, inventory);
  const markers = new Map<CelException, string>();

  /** The files can have two versions of one PolicyException, so the second gets a number. */
  const markerOf = (exception: CelException): IrExpr => {
    const isFree = (name: string): boolean => ![...markers.values()].includes(name);
    const marker = markers.get(exception) ?? freeName(exceptionVariableName(exception.name), isFree);
    markers.set(exception, marker);
    return identifier(`variables.${marker}`, BOOL);
  };

  const lists = Object.entries(LISTS).flatMap(([list, field]) => {
    const filling = exceptions.filter(({ spec }) => !spec.at(field).isEmpty);
    if (!stringifyJson(policy.value).includes(`variables.${variableOf(list)}`)) {
      for (const { name } of filling)
        note(
          `the \`${field}\` of the exception ${name} have no effect, as in Kyverno: it does not read \`exceptions.${list}\``,
        );
      return [];
    }

    const parts = filling.map((exception) =>
      choose(markerOf(exception), literal(exception.spec.at(field).strings()), literal([])),
    );
    return {
      name: variableOf(list),
      expression: authored(parts.map((part) => `(${printCel(part)})`).join(' +\n') || '[]'),
    };
  });

  return [...[...markers].map(([{ matches, scope }, name]) => ({ name, expression: matches, scope })), ...lists];
}

/**
 * Returns the name under which reports show a PolicyException. It is `<namespace>.<name>` if another namespace has one
 * of that name too. A number at its end could be taken for the name of a third.
 */
export function distinctName(exception: Input, { documents }: ImportInventory): string {
  const { kind, name, namespace } = exception.manifest;
  const isShared = documents.some(
    ({ manifest }) => manifest.kind === kind && manifest.name === name && manifest.namespace !== namespace,
  );
  return isShared && namespace !== '' ? `${namespace}.${name}` : name;
}
