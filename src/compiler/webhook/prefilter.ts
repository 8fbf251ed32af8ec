/** Gives the entries of a routing their prefilters. */
import {
  closedEffects,
  type EntryFilter,
  entryFilter,
  jsonBytes,
  type Member,
  type Room,
  readsObject,
} from '#compiler/prefilter';
import { type CompiledException, type CompiledPolicies, canDeny, scopeOfException } from '#engine/policy';
import { goJson, order } from '#engine/values';
import { fingerprintOf, hashOf, type Pair, policiesOfEntry } from '#engine/webhook';
import { type Conditions, filteredParts } from './parts.ts';
import type { Part, Prefilter, RoutingEntry } from './routing-entry.ts';
import { failModeOf, filterIn, subjectsOf } from './subjects.ts';

export interface PrefilterInput {
  /** The view that decides in the cluster, with the exceptions that hold there now. Only its denials fail closed. */
  readonly main: CompiledPolicies;
  /** The previous revision, a canary or a shadow. The function must see their requests too, but no outage refuses them. */
  readonly others: readonly CompiledPolicies[];
  readonly excluded: readonly string[];
  readonly kubernetes: string | undefined;
}

/** `kubectl apply` keeps a whole configuration in an annotation of 256 KiB. The rest is for the probe entry and the metadata. */
const CONFIGURATION_BYTES = 240_000;
/** For the URL and the certificates of one webhook. */
const ADDRESS_BYTES = 4_000;

/**
 * The entries of one phase with their filters. An entry without room for any stays as it is. The entries with the fewest bindings go
 * first, each with at most half of the room, so that the largest one gets all that they leave.
 */
export function withPrefilters(entries: readonly RoutingEntry[], input: PrefilterInput): readonly RoutingEntry[] {
  const fixed = entries.map((entry) => {
    const text = JSON.stringify(entry.webhook) + (entry.carried ?? []).join();
    return 2 * copiesOf(entry) * (jsonBytes(text) + ADDRESS_BYTES);
  });
  let bytes = fixed.reduce((rest, one) => rest - one, CONFIGURATION_BYTES);
  let lateBytes = bytes;
  const waiting = entries
    .map((entry) => ({ entry, members: membersOf(entry, input) }))
    .sort((a, b) => a.members.length - b.members.length);
  const filtered = new Map<RoutingEntry, RoutingEntry>();
  for (const [index, { entry, members }] of waiting.entries()) {
    const exceptions = entry.phase === 'validate' ? (input.main.activeExceptions ?? []) : [];
    const share = (index < waiting.length - 1 ? 0.5 : 1) / copiesOf(entry);
    const room = { bytes: bytes * share, kubernetes: input.kubernetes };
    const made = entryFilter(members, exceptions, room);
    if (!made) continue;
    const late = lateFilter(entry, made.members, { ...room, bytes: lateBytes * share });
    bytes -= copiesOf(entry) * bytesOf(made);
    lateBytes -= late ? copiesOf(entry) * bytesOf(late) : 0;
    const prefilter = recordOf(made, exceptions);
    const isExact = prefilter.closing.every((digest) => !(digest in prefilter.unfiltered));
    const pair = pairOf(entry, made, input.main);
    const parts = filteredParts(entry, made, isExact).map((one) => ({ ...one, ...(pair && { pair }) }));
    const lateParts = late ? filteredParts(entry, late, false).map((one): Part => ({ ...one, isLate: true })) : [];
    filtered.set(entry, { ...entry, parts: [...parts, ...lateParts], prefilter });
  }
  return entries.map((entry) => filtered.get(entry) ?? entry);
}

const copiesOf = ({ carried = [] }: RoutingEntry): number => 2 ** carried.length;

const bytesOf = ({ closed, open }: Conditions): number => jsonBytes([...closed, ...open].join(''));

/** The bindings of other views count only where their filters differ from those of the main one. */
function membersOf(entry: RoutingEntry, { main, others, excluded, kubernetes }: PrefilterInput): readonly Member[] {
  const members = subjectsOf(entry, main, excluded).map(
    (subject): Member => ({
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
  const keyOf = ({ subject }: Member): string => subject.binding.name + subject.digest;
  return members.sort((a, b) => order(keyOf(a), keyOf(b)));
}

const isClosing = (member: Member): boolean => closedEffects(member).includes('actions');

function recordOf({ members, widened }: EntryFilter<Member>, exceptions: readonly CompiledException[]): Prefilter {
  const digestsOf = (some: readonly Member[]): string[] =>
    [...new Set(some.map(({ subject }) => subject.digest))].sort();
  const reasons = members.flatMap(({ subject, filter }) =>
    filter.obstacle ? [[subject.digest, filter.obstacle.name]] : [],
  );
  const closing = members.filter(isClosing).map(({ subject }) => subject);
  const policies = new Set(closing.map(({ policy }) => policy.name));
  return {
    bindings: digestsOf(members),
    closing: digestsOf(members.filter(isClosing)),
    unfiltered: Object.fromEntries(reasons.sort()),
    exact: {
      names: Object.fromEntries(closing.map(({ digest, binding }) => [digest, binding.name]).sort()),
      exceptions: [...exceptionDigests(exceptions, policies).keys()].sort(),
      ...(widened && { widened }),
    },
  };
}

/** The exceptions for some policies, each under a digest of what it lets pass there. Its date and its reason are not in that. */
export function exceptionDigests(
  exceptions: readonly CompiledException[],
  policies: ReadonlySet<string>,
): ReadonlyMap<string, CompiledException> {
  return new Map(
    exceptions.flatMap((one) => {
      const own = one.policies.filter((name) => policies.has(name));
      const scope = [own, ...scopeOfException(one)];
      return own.length === 0 ? [] : [[`${one.name}/${hashOf(goJson(scope))}`, one] as const];
    }),
  );
}

/** With widened exceptions, the function denies requests that the closed webhook never sees, so each call must count all. */
function pairOf(entry: RoutingEntry, made: EntryFilter<Member>, main: CompiledPolicies): Pair | undefined {
  if (entry.phase !== 'validate' || made.closed.length === 0 || made.open.length === 0 || made.widened)
    return undefined;
  const view = policiesOfEntry(main, entry.phase, entry.name);
  const closed = new Set(
    made.members.filter((one) => closedEffects(one).length > 0).map(({ subject }) => subject.binding.name),
  );
  const open = view.validating.flatMap((policy) =>
    policy.bindings
      .filter((binding) => canDeny(policy, binding) && !closed.has(binding.name))
      .map(({ name }) => hashOf(name)),
  );
  return { fingerprint: fingerprintOf(view), open: open.sort() };
}

/**
 * The API server does not reinvoke a webhook that it has skipped. So if a Pod needs no patch, and a later webhook adds a sidecar or a label
 * that does, only a second configuration after all others can see that. It has the bindings whose selectors or filters read the object.
 * The others are called the first time or never, and the API server reinvokes them itself.
 */
function lateFilter({ webhook }: RoutingEntry, members: readonly Member[], room: Room): Conditions | undefined {
  if (webhook.reinvocationPolicy !== 'IfNeeded') return undefined;
  const changing = members.filter(({ filter }) => webhook.objectSelector !== undefined || readsObject(filter));
  return entryFilter(changing, [], room);
}
