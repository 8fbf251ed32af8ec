/**
 * Predicts what a cluster admits and refuses in an *outage*, that is, while the function does not answer. It also
 * builds the warnings about bindings and exceptions that the prefilter cannot express exactly.
 *
 * The API server then refuses each request that it sends to a *closed* webhook (`failurePolicy: Fail`), and admits the
 * others. A routing records what its closed webhooks were made for (`Prefilter` in routing-entry.ts). This file
 * compares that record with the present policies, by the digests of their bindings, and evaluates no CEL.
 */
import { type BindingSubject, NO_ROOM, TOO_MANY_SELECTORS } from '#compiler/prefilter';
import type { Diagnostic } from '#engine/diagnostics';
import {
  type CompiledMutatingPolicy,
  type CompiledPolicies,
  declaresNeedsPatch,
  exceptionsInPhase,
  namesPolicy,
  type Phase,
} from '#engine/policy';
import { orNew } from '#engine/values';
import { digestOfChecks } from '#engine/webhook';
import { MOST_CHECKED, MOST_DENY_SELECTORS } from './entries.ts';
import { exceptionDigests } from './prefilter.ts';
import { reachesWebhooks } from './reaches-webhooks.ts';
import type { Exactness, RoutingEntry } from './routing-entry.ts';
import { failModeOf, isEnforcing, subjectsOf } from './subjects.ts';
import { includesTerm } from './term-inclusion.ts';
import { bindingTerms, type MatchTerm } from './terms.ts';

interface OutageRouting {
  readonly entries: readonly RoutingEntry[];
  readonly excluded: readonly string[];
}

/** A mutation that the API server runs too. */
export interface CopiedMutation {
  readonly policy: CompiledMutatingPolicy;
  /** Whether an object that the copies have patched is known to need no call for this policy, in any of their orders. */
  readonly savesCall: boolean;
}

/** What trials have shown of the mutations. */
export interface KnownMutations {
  readonly copies?: readonly CopiedMutation[];
  /** Whether a policy's filter is false for an object that needs no patch. */
  readonly saysWhenNeeded?: (policy: CompiledMutatingPolicy) => boolean;
}

/**
 * The names of the bindings that deny or patch, by what an outage does to their requests.
 *
 * Warnings and audit annotations are always lost. The API server's own writes pass, as does postern's namespace.
 * An object that complies only through a patch of postern counts as a violator.
 */
export interface Outage {
  /**
   * What they would deny is refused, and compliant requests are admitted. A filter of store format 3 also
   * refuses in doubt.
   */
  readonly refusesViolators: readonly string[];
  /** Bindings of mutations. An object that needs their patch is refused, and any other admitted. Absent if there is none. */
  readonly refusesUnpatched?: readonly string[];
  /** Compliant requests can be refused too. */
  readonly refusesAll: readonly string[];
  /** Requests are admitted without them. */
  readonly skips: readonly string[];
  /** A native copy makes their patch. Absent if there is none. */
  readonly patches?: readonly string[];
  /**
   * Set if the webhooks were made for other policies or exceptions than those that decide now. The next sync ends that.
   */
  readonly outdated?: OutdatedPrefilter;
  /**
   * Set if more passes than the exceptions say: the other `containers` and values of excepted workloads, their whole
   * `namespaces`, or all violators of their `policies`.
   */
  readonly widened?: Exactness['widened'];
  /** The exceptions that the prefilter cannot hold: their workloads are refused. Absent if there is none. */
  readonly leftOut?: readonly string[];
}

export interface OutdatedPrefilter {
  /** Bindings whose violators are still refused, though they no longer deny them. */
  readonly stillRefused: readonly string[];
  /**
   * Bindings that deny or patch now, and whose violators are still admitted: a promoted shadow, or a change from `Warn`
   * to `Deny`.
   */
  readonly notYetRefused: readonly string[];
  /** Exceptions that the webhooks lack: their workloads are refused. */
  readonly newExceptions: readonly string[];
  /** Exceptions that have ended or changed: what they covered is still admitted. */
  readonly endedExceptions: readonly string[];
}

/**
 * Predicts what a routing does while the function does not answer. `compiled` is the view that decides in the cluster
 * now, with its exceptions. `native` names the validations that the API server runs too. By default, only a mutation with
 * `NEEDS_PATCH` says when it is needed.
 */
export function outageOf(
  { entries, excluded }: OutageRouting,
  compiled: CompiledPolicies,
  native: readonly string[],
  { copies = [], saysWhenNeeded = declaresNeedsPatch }: KnownMutations = {},
): Outage {
  const lists: Record<OutageEffect, string[]> = {
    refusesViolators: [],
    refusesUnpatched: [],
    refusesAll: [],
    skips: [],
    patches: [],
  };

  const outdated: OutdatedPrefilter[] = [];
  for (const entry of entries) {
    const subjects = subjectsOf(entry, compiled, excluded);
    const enforcing = subjects.filter(({ binding }) => isEnforcing(binding));
    for (const subject of [...enforcing, ...closedByThemselves(entry, subjects, excluded)]) {
      const isPatched = isPatchedByCopy(entry, subject, copies, excluded);
      const effect = isPatched ? 'patches' : outageEffect(entry, subject, { native, excluded, saysWhenNeeded });
      if (effect) lists[effect].push(subject.binding.name);
    }
    outdated.push(outdatedIn(entry, enforcing, compiled, excluded));
  }

  // Merge the findings of all entries. A name can occur in several.
  const namesUnder = (key: keyof OutdatedPrefilter): string[] =>
    [...new Set(outdated.flatMap((webhooks) => webhooks[key]))].sort();
  const joined = {
    stillRefused: namesUnder('stillRefused'),
    notYetRefused: namesUnder('notYetRefused'),
    newExceptions: namesUnder('newExceptions'),
    endedExceptions: namesUnder('endedExceptions'),
  };

  const widened = widestLevel(entries);
  const active = new Set(compiled.activeExceptions?.map(({ name }) => name));
  const leftOut = exceptionsLeftOut({ entries }).filter((name) => active.has(name));
  return {
    refusesViolators: [...new Set(lists.refusesViolators)],
    ...(lists.refusesUnpatched.length > 0 && { refusesUnpatched: [...new Set(lists.refusesUnpatched)] }),
    refusesAll: [...new Set(lists.refusesAll)],
    skips: [...new Set(lists.skips)],
    ...(lists.patches.length > 0 && { patches: [...new Set(lists.patches)] }),
    ...(Object.values(joined).some((names) => names.length > 0) && { outdated: joined }),
    ...(widened && { widened }),
    ...(leftOut.length > 0 && { leftOut }),
  };
}

/**
 * Lists the bindings that only warn or audit, and whose requests go to a closed webhook although no other binding needs
 * that. It happens if the webhooks were made for other policies. A prefilter with `exact` sends no such request.
 */
function closedByThemselves(
  entry: RoutingEntry,
  subjects: readonly BindingSubject[],
  excluded: readonly string[],
): readonly BindingSubject[] {
  if (entry.prefilter?.exact) return [];

  const termsOf = ({ policy, binding }: BindingSubject): readonly MatchTerm[] =>
    bindingTerms(policy, binding, excluded);
  const enforced = subjects.filter(({ binding }) => isEnforcing(binding)).flatMap(termsOf);
  return subjects.filter(
    (subject) => !isEnforcing(subject.binding) && !termsOf(subject).every((term) => includesTerm(enforced, term)),
  );
}

type OutageEffect = 'refusesViolators' | 'refusesUnpatched' | 'refusesAll' | 'skips' | 'patches';

/** Whether a native copy makes the binding's patch, and the patched object then needs no closed webhook. */
function isPatchedByCopy(
  entry: RoutingEntry,
  subject: BindingSubject,
  copies: readonly CopiedMutation[],
  excluded: readonly string[],
): boolean {
  const copy = copies.find(({ policy }) => policy.name === subject.policy.name);
  if (entry.phase !== 'mutate' || !copy) return false;

  const isFiltered = entry.prefilter !== undefined && !(subject.digest in entry.prefilter.unfiltered);
  return !isClosed(entry, subject, excluded) || (isFiltered && copy.savesCall);
}

interface EffectInput extends Required<Pick<KnownMutations, 'saysWhenNeeded'>> {
  readonly native: readonly string[];
  readonly excluded: readonly string[];
}

/** Chooses the list of `Outage` for a binding. There is none if nothing calls it, or if it fails open and only warns. */
function outageEffect(
  entry: RoutingEntry,
  subject: BindingSubject,
  { native, excluded, saysWhenNeeded }: EffectInput,
): OutageEffect | undefined {
  const isNative = entry.phase === 'validate' && native.includes(subject.policy.name);
  if (!isCalled(subject)) return isNative && isEnforcing(subject.binding) ? 'refusesViolators' : undefined;

  if (isClosed(entry, subject, excluded)) return refusalOf(entry, subject, saysWhenNeeded);
  if (!isEnforcing(subject.binding)) return undefined;
  return isNative ? 'refusesViolators' : 'skips';
}

/** Whether a webhook can get any request of the binding. */
function isCalled({ selectors }: BindingSubject): boolean {
  return selectors.some(({ rule: { apiGroups, resources } }) =>
    apiGroups.some((group) => resources.some((resource) => reachesWebhooks(group, resource))),
  );
}

/** Like `outageOf`, for one phase. A mutating and a validating binding can have the same name. */
export function outageInPhase(
  phase: Phase,
  { entries, excluded }: OutageRouting,
  compiled: CompiledPolicies,
  native: readonly string[],
  mutations?: KnownMutations,
): Outage {
  return outageOf({ entries: entries.filter((entry) => entry.phase === phase), excluded }, compiled, native, mutations);
}

export interface DenyCount {
  /** The `Deny` bindings that a webhook or a native copy can run for some request. */
  readonly total: number;
  /** Those whose violators an outage refuses. */
  readonly holding: number;
}

/** Counts the `Deny` bindings, and those of them that hold in an outage. The arguments are those of `outageOf`. */
export function denyBindingsIn(
  routing: OutageRouting,
  compiled: CompiledPolicies,
  native: readonly string[],
): DenyCount {
  const { activeExceptions = [] } = compiled;
  const holds = (entry: RoutingEntry, subject: BindingSubject): boolean => {
    const opensForAll =
      entry.prefilter?.exact?.widened === 'policies' &&
      activeExceptions.some((exception) => namesPolicy(exception, subject.policy));
    return native.includes(subject.policy.name) || (isClosed(entry, subject, routing.excluded) && !opensForAll);
  };

  const results = routing.entries
    .filter(({ phase }) => phase === 'validate')
    .flatMap((entry) =>
      subjectsOf(entry, compiled, routing.excluded)
        .filter(
          (subject) => isEnforcing(subject.binding) && (isCalled(subject) || native.includes(subject.policy.name)),
        )
        .map((subject) => holds(entry, subject)),
    );
  return { total: results.length, holding: results.filter(Boolean).length };
}

const WIDEST_FIRST = ['policies', 'namespaces', 'containers'] as const;

/** Returns the furthest that any entry has widened its exceptions, or `undefined` if all are exact. */
function widestLevel(entries: readonly RoutingEntry[]): Exactness['widened'] {
  return WIDEST_FIRST.find((level) => entries.some(({ prefilter }) => prefilter?.exact?.widened === level));
}

/** Whether the routing, as it is, sends the binding's requests to a webhook that fails closed. */
function isClosed(
  { prefilter, webhook, closedTerms }: RoutingEntry,
  { digest, policy, binding }: BindingSubject,
  excluded: readonly string[],
): boolean {
  if (prefilter) return prefilter.closing.includes(digest);
  if (!closedTerms) return webhook.failurePolicy === 'Fail';
  return bindingTerms(policy, binding, excluded).every((term) => includesTerm(closedTerms, term));
}

/** Whether the next sync sends the binding's requests to the webhook that fails closed. */
function shouldClose(entry: RoutingEntry, subject: BindingSubject): boolean {
  const { closes, closesIfFiltered } = failModeOf(subject, entry);
  const isUnfiltered = subject.digest in (entry.prefilter?.unfiltered ?? {});
  return (isUnfiltered ? closes : closesIfFiltered).includes('actions');
}

/** Says what a closed webhook gets of a binding. A mutation that does not say when it is needed gets all that it matches. */
function refusalOf(
  { prefilter }: RoutingEntry,
  { digest, policy }: BindingSubject,
  saysWhenNeeded: EffectInput['saysWhenNeeded'],
): OutageEffect {
  if (!prefilter || digest in prefilter.unfiltered) return 'refusesAll';
  if (!('mutations' in policy)) return 'refusesViolators';
  return saysWhenNeeded(policy) ? 'refusesUnpatched' : 'refusesAll';
}

/**
 * Compares what an entry's closed webhook was made for with what decides now. `enforcing` has the entry's bindings that
 * deny or patch now.
 */
function outdatedIn(
  entry: RoutingEntry,
  enforcing: readonly BindingSubject[],
  compiled: CompiledPolicies,
  excluded: readonly string[],
): OutdatedPrefilter {
  const exact = entry.prefilter?.exact;
  const isOpen = (member: BindingSubject): boolean => !isClosed(entry, member, excluded);
  if (!exact) {
    const closing = entry.closedTerms ? enforcing.filter((member) => shouldClose(entry, member)) : [];
    const notYetRefused = closing.filter(isOpen).map(({ binding }) => binding.name);
    return { stillRefused: [], notYetRefused, newExceptions: [], endedExceptions: [] };
  }

  // A policy that has changed to `failurePolicy: Ignore` keeps its filter. But that filter is also true where the
  // policy has an error, which no longer denies.
  const stillClosed = enforcing.filter((member) => !isOpen(member) && member.policy.failurePolicy !== 'Ignore');

  // An exception's digest names those of its policies that failed closed at the last sync, even if they have changed
  // since. Bindings that do the same share a digest, and `names` has only one of them.
  const unchanged = enforcing.filter(({ digest }) => digest in exact.names).map(({ binding }) => binding.name);
  const closedBindings = [...Object.values(exact.names), ...unchanged];
  const closedPolicies = (entry.phase === 'validate' ? compiled.validating : compiled.mutating).filter(({ bindings }) =>
    bindings.some(({ name }) => closedBindings.includes(name)),
  );
  const policies = new Set(closedPolicies.map(({ name }) => name));
  const currentExceptions = exceptionDigests(exceptionsInPhase(compiled.activeExceptions ?? [], entry.phase), policies);
  const knownExceptions = new Set([...exact.exceptions, ...(exact.leftOut ?? [])]);

  const stillRefused = Object.entries(exact.names).flatMap(([digest, name]) =>
    stillClosed.some((member) => member.digest === digest) ? [] : name,
  );
  return {
    stillRefused,
    notYetRefused: enforcing
      .filter((member) => shouldClose(entry, member) && isOpen(member))
      .map(({ binding }) => binding.name),
    newExceptions: [...currentExceptions.keys()].filter((digest) => !knownExceptions.has(digest)).map(nameOf),
    endedExceptions: exact.exceptions.filter((digest) => !currentExceptions.has(digest)).map(nameOf),
  };
}

/** Returns the name in a key of `exceptionDigests`. */
function nameOf(key: string): string {
  return key.slice(0, key.indexOf('/'));
}

/** Names the exceptions that a routing's prefilter could not hold. */
export function exceptionsLeftOut({ entries }: Pick<OutageRouting, 'entries'>): readonly string[] {
  const keys = entries.flatMap(({ prefilter }) => prefilter?.exact?.leftOut ?? []);
  return [...new Set(keys.map(nameOf))].sort();
}

/** What makes room for an exception that is left out. */
export const LEFT_OUT_FIX = 'give them `objects`, simplify their `matchConditions`, or join or delete other exceptions';

/** Warns of the exceptions that the prefilter could not hold. */
export function leftOutWarnings(routing: OutageRouting): readonly Diagnostic[] {
  const names = exceptionsLeftOut(routing);
  if (names.length === 0) return [];
  return [
    {
      severity: 'warning',
      code: 'exceptions-left-out',
      message: `the prefilter cannot hold these exceptions, so an outage refuses their workloads: ${names.join(', ')}`,
      lists: [names],
      help: `they still hold while the function answers; ${LEFT_OUT_FIX}`,
    },
  ];
}

/**
 * Warns if exceptions were widened: they did not fit, or a policy reads the containers in a way that the prefilter
 * cannot narrow.
 */
export function widenedWarnings({ entries }: OutageRouting): readonly Diagnostic[] {
  const level = widestLevel(entries);
  if (!level) return [];
  return [
    {
      severity: 'warning',
      code: 'exceptions-widened',
      message: `the prefilter cannot hold all exceptions exactly, so ${WIDENED[level]}`,
      help: 'while the function answers, each exception still holds exactly; fewer and shorter ones, or patterns, fit better',
    },
  ];
}

/** The effect of each level of widening in an outage. The text completes a message that ends in "…, so". */
export const WIDENED: Readonly<Record<NonNullable<Exactness['widened']>, string>> = {
  containers: 'an outage also admits the other containers and values of excepted workloads',
  namespaces: 'an outage also admits the neighbours of excepted workloads in their namespaces',
  policies: 'an outage admits all violators of the checks that have exceptions',
};

/** Warns of the bindings whose compliant requests call the function despite the prefilter, once for each reason. */
export function unfilteredWarnings(
  { entries, excluded }: OutageRouting,
  compiled: CompiledPolicies,
): readonly Diagnostic[] {
  const namesByReason = new Map<string, Set<string>>();
  for (const entry of entries) {
    for (const { digest, binding } of subjectsOf(entry, compiled, excluded)) {
      const reason = entry.prefilter ? entry.prefilter.unfiltered[digest] : NO_ROOM;
      if (reason !== undefined) orNew(namesByReason, reason, () => new Set()).add(binding.name);
    }
  }

  return [...namesByReason].map(([reason, names]) => ({
    severity: 'warning',
    code: 'not-filtered',
    message: `not filtered, because ${reason}: ${[...names].join(', ')}`,
    lists: [[...names]],
    help: reason === TOO_MANY_SELECTORS ? `${UNFILTERED_EFFECT}. ${selectorLimitText(entries)}` : UNFILTERED_EFFECT,
  }));
}

/** What it means that a binding is not filtered. */
export const UNFILTERED_EFFECT =
  'a request that needs this part of the policy calls the function, even if it complies, and an outage refuses that request if it fails closed';

/** Writes the help for `TOO_MANY_SELECTORS`. */
function selectorLimitText(entries: readonly RoutingEntry[]): string {
  const unshared = entries.filter(({ share }) => !share);
  const selectors = new Set(unshared.flatMap(({ checks }) => digestOfChecks(checks) || []));
  return `The limit is up to ${MOST_DENY_SELECTORS} selectors for \`Deny\` bindings, and others count only while there are fewer than ${MOST_CHECKED}; these webhooks have ${selectors.size}. Let bindings share selectors (docs/reference/limits.md#the-prefilter)`;
}
