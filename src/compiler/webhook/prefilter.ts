/**
 * Gives the entries of a routing their *prefilters*: match conditions, compiled from the policies, with which the API
 * server calls the function only for requests that need it.
 *
 * routing.ts calls this after the entries have their plain webhooks. Each entry gets a *closed* webhook
 * (`failurePolicy: Fail`) for what an outage must refuse, and an *open* one for the rest. src/compiler/prefilter
 * compiles the CEL, room.ts fits it into the configuration, and parts.ts builds the webhooks.
 */
import { closedEffects, type EntryFilter, type EntryMember, readsObject } from '#compiler/prefilter';
import {
  type CompiledException,
  type CompiledPolicies,
  canDeny,
  exceptionsInPhase,
  scopeOfException,
} from '#engine/policy';
import { goJson, order } from '#engine/values';
import { fingerprintOf, hashOf, type Pair, policiesOfEntry } from '#engine/webhook';
import type { Dependency } from './order/inversions.ts';
import { filteredParts } from './parts.ts';
import { type AddressLimits, fittedFilters, isClosing } from './room.ts';
import type { EntryShard, Prefilter, RoutingEntry } from './routing-entry.ts';
import { failModeOf, filterIn, subjectsOf } from './subjects.ts';

export interface PrefilterInput extends AddressLimits {
  /** The view that decides in the cluster, with the exceptions that hold there now. Only its denials fail closed. */
  readonly main: CompiledPolicies;
  /**
   * The previous revision, a canary or a shadow. The function must see their requests too, but no outage refuses them.
   */
  readonly others: readonly CompiledPolicies[];
  /** The names of the exceptions of `main` that one of the others lacks. */
  readonly newExceptions: readonly string[];
  readonly excluded: readonly string[];
  readonly kubernetes: string | undefined;
  /** The pairs of mutations whose order the routing keeps. */
  readonly dependencies: readonly Dependency[];
}

/**
 * Compiles the prefilters for the entries of one phase, and gives each entry the webhooks (`parts`) that replace its
 * plain one. An entry without room for any filter stays as it is.
 */
export function withPrefilters(entries: readonly RoutingEntry[], input: PrefilterInput): readonly RoutingEntry[] {
  const inPhase = exceptionsInPhase(input.main.activeExceptions ?? [], entries[0]?.phase ?? 'validate');
  const exceptions = { all: inPhase, added: input.newExceptions };
  const wanted = entries.map((entry) => ({ entry, members: entryMembers(entry, input), exceptions }));
  const filters = fittedFilters(wanted, input);

  // The late webhooks (`lateMembers`) are in a configuration of their own, so they are fitted separately.
  const wantedLate = [...filters]
    .filter(([{ webhook }]) => webhook.reinvocationPolicy === 'IfNeeded')
    .map(([entry, { members }]) => ({ entry, members: lateMembers(entry, members, input), exceptions }));
  const lateFilters = fittedFilters(wantedLate, input);

  return entries.map((entry) => {
    const filter = filters.get(entry);
    if (!filter) return entry;

    const late = lateFilters.get(entry);
    const prefilter = recordOf(filter, late, inPhase);
    const isExact = prefilter.closing.every((digest) => !(digest in prefilter.unfiltered));
    const pair = prefilter.exact?.leftOut ? undefined : webhookPair(entry, filter, input.main);
    const parts = filteredParts(entry, filter, isExact, input.excluded).map((part) => ({
      ...part,
      ...(pair && { pair }),
    }));

    const lateParts = late
      ? filteredParts(entry, late, false, input.excluded).map((part): EntryShard => ({ ...part, isLate: true }))
      : [];
    return { ...entry, parts: [...parts, ...lateParts], prefilter };
  });
}

/**
 * Lists the bindings of an entry in all views, with their filters. A binding of another view is added only if its
 * digest is new, and it never fails closed.
 */
function entryMembers(
  entry: RoutingEntry,
  { main, others, excluded, kubernetes }: PrefilterInput,
): readonly EntryMember[] {
  const members = subjectsOf(entry, main, excluded).map(
    (subject): EntryMember => ({
      subject,
      filter: filterIn(entry, subject, main, kubernetes),
      ...failModeOf(subject, entry),
    }),
  );

  const known = new Set(members.map(({ subject }) => subject.digest));
  for (const view of others) {
    for (const subject of subjectsOf(entry, view, excluded)) {
      if (known.has(subject.digest)) continue;
      known.add(subject.digest);
      members.push({ subject, filter: filterIn(entry, subject, view, kubernetes), closes: [], closesIfFiltered: [] });
    }
  }

  const sortKey = ({ subject }: EntryMember): string => subject.binding.name + subject.digest;
  return members.sort((a, b) => order(sortKey(a), sortKey(b)));
}

/** Records what a filter was made for. covers.ts and outage.ts compare that with the policies of a later time. */
function recordOf(
  filter: EntryFilter<EntryMember>,
  late: EntryFilter<EntryMember> | undefined,
  wanted: readonly CompiledException[],
): Prefilter {
  const { members, exceptions, widened } = filter;
  const digestsOf = (subset: readonly EntryMember[]): string[] =>
    [...new Set(subset.map(({ subject }) => subject.digest))].sort();
  const reasons = members.flatMap(({ subject, filter }) =>
    filter.obstacle ? [[subject.digest, filter.obstacle.name]] : [],
  );

  const closing = members.filter(isClosing).map(({ subject }) => subject);
  const policies = new Set(closing.map(({ policy }) => policy.name));
  const lacking = [filter, ...(late ? [late] : [])].flatMap((one) => lackingExceptions(one, wanted));
  const leftOut = [...exceptionDigests(lacking, policies).keys()].sort();
  return {
    bindings: digestsOf(members),
    closing: digestsOf(members.filter(isClosing)),
    unfiltered: Object.fromEntries(reasons.sort()),
    exact: {
      names: Object.fromEntries(closing.map(({ digest, binding }) => [digest, binding.name]).sort()),
      exceptions: [...exceptionDigests(exceptions, policies).keys()].sort(),
      ...(widened && { widened }),
      ...(leftOut.length > 0 && { leftOut }),
    },
  };
}

/** Lists those of the `wanted` exceptions whose workloads a filter sends to the closed webhook. */
function lackingExceptions(
  { exceptions, untranslated }: EntryFilter<EntryMember>,
  wanted: readonly CompiledException[],
): readonly CompiledException[] {
  const kept = new Set(exceptions);
  return wanted.filter((exception) => !kept.has(exception) || untranslated.has(exception.name));
}

/**
 * Returns the exceptions that name one of `policies`, each under the key `<name>/<digest>`. The digest covers what the
 * exception lets pass in those policies, but not its date or its reason.
 *
 * Stored routings have these keys, and outage.ts computes them again to compare. If the format changes, it reports each
 * exception as both new and ended until the next sync.
 */
export function exceptionDigests(
  exceptions: readonly CompiledException[],
  policies: ReadonlySet<string>,
): ReadonlyMap<string, CompiledException> {
  const byKey = new Map<string, CompiledException>();
  for (const exception of exceptions) {
    const namedPolicies = exception.policies.filter((name) => policies.has(name));
    if (namedPolicies.length === 0) continue;

    const digest = hashOf(goJson([namedPolicies, ...scopeOfException(exception)]));
    byKey.set(`${exception.name}/${digest}`, exception);
  }
  return byKey;
}

/**
 * Builds the `Pair` for the URLs of a validating entry that has both a closed and an open webhook. With it, the
 * function counts each decision once although both webhooks send the request.
 *
 * There is none with widened exceptions. The function then denies requests that the closed webhook never sees, so each
 * call must count everything. The caller makes none either if exceptions are left out.
 */
function webhookPair(entry: RoutingEntry, filter: EntryFilter<EntryMember>, main: CompiledPolicies): Pair | undefined {
  const hasBothWebhooks = filter.closed.length > 0 && filter.open.length > 0;
  if (entry.phase !== 'validate' || !hasBothWebhooks || filter.widened) return undefined;

  const view = policiesOfEntry(main, entry.phase, entry.name);
  const closed = new Set(
    filter.members.filter((member) => closedEffects(member).length > 0).map(({ subject }) => subject.binding.name),
  );

  // The bindings that can deny, but whose denials only the open webhook sends.
  const open = view.validating.flatMap((policy) =>
    policy.bindings
      .filter((binding) => canDeny(policy, binding) && !closed.has(binding.name))
      .map(({ name }) => hashOf(name)),
  );
  return { fingerprint: fingerprintOf(view), open: open.sort() };
}

/**
 * Chooses the bindings for the *late* configuration, which runs after all other mutating webhooks.
 *
 * The API server does not reinvoke a webhook that it has skipped. So if a Pod needs no patch, and a later webhook adds
 * a sidecar or a label that does, only a second configuration can see that.
 *
 * A binding is late if its selectors or its filter read the object. The others are called the first time or never, and
 * the API server reinvokes them itself. A binding that must follow one with `IfNeeded` is late too, since that one may
 * be late and would have the last word. Only entries with `reinvocationPolicy: IfNeeded` have late bindings.
 */
function lateMembers(
  { webhook }: RoutingEntry,
  members: readonly EntryMember[],
  { dependencies }: PrefilterInput,
): readonly EntryMember[] {
  const followers = dependencies
    .filter(({ first }) => first.reinvocationPolicy === 'IfNeeded')
    .map(({ second }) => second.binding.name);

  return members.filter(
    ({ subject, filter }) =>
      webhook.objectSelector !== undefined || readsObject(filter) || followers.includes(subject.binding.name),
  );
}
