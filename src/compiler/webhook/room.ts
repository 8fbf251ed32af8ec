/**
 * Shares the size limit of one webhook configuration among the prefilters of its entries. *Room* is that space, in
 * bytes of JSON.
 *
 * layout.ts asks `leavesRoomForFilters` before it accepts more entries, and prefilter.ts then calls `fittedFilters`.
 * This file only sets each entry's budget. ../prefilter/entry-filter.ts decides what to give up within it. *Shards* are
 * further webhooks into which a filter is split by resource, so that the API server compiles it sooner.
 */
import {
  closedEffects,
  type EntryFilter,
  type EntryMember,
  entryFilter,
  jsonBytes,
  NO_ROOM,
  type Room,
  splitFilter,
  type WantedExceptions,
  withoutFilter,
} from '#compiler/prefilter';
import type { MatchCondition } from '#engine/kubernetes';
import { GUARDED } from '#engine/webhook';
import { type EntrySettings, MOST_CHECKED } from './entries.ts';
import { keptConditions, sparesOwnNamespace } from './parts.ts';
import { countWebhookCopies, type RoutingEntry, scopedRules, webhooksOf } from './routing-entry.ts';

/**
 * The room for all entries. `kubectl apply` keeps a whole configuration in an annotation of 256 KiB, and the rest of
 * that is for the probe and metadata.
 */
const CONFIGURATION_BYTES = 250_000;
/** What the entries may take before they get their filters. */
const UNFILTERED_BYTES = 220_000;

/** What the filters leave free for each webhook: enough for the longest condition of own-object-conditions.ts. */
const SPARE_BYTES = 1_700;
/** The most for an address and that room together. Beside a longer certificate, the filters come first. */
const MOST_WITH_SPARE_BYTES = 4_000;
/** For an address without its certificates and the name of its entry. */
const URL_BYTES = 500;

/** k8s: a segment of a Service's path has at most 253 characters. The rest is for the routing and access checks. */
const LONGEST_NAME_IN_SERVICE_PATH = 200;

/** What the address of the webhooks means for their number. */
export interface AddressLimits {
  /** The length of the CA in base64, from `caBundleLengthOf`. Each webhook has its own copy. */
  readonly caBundleLength: number;
  /** The webhooks call a Service, whose path limits the length of an entry's name. */
  readonly callsService: boolean;
}

/** An entry, with the bindings and exceptions that its filter should hold. */
interface WantedFilter {
  readonly entry: RoutingEntry;
  readonly members: readonly EntryMember[];
  readonly exceptions: WantedExceptions;
}

type RoomOptions = Pick<Room, 'kubernetes'> & Pick<EntrySettings, 'excluded'> & AddressLimits;

interface SharedRoom extends RoomOptions {
  readonly entries: readonly RoutingEntry[];
}

/** The filters that were built so far. An entry that is missing counts with its size without a filter. */
type Filters = Map<RoutingEntry, EntryFilter<EntryMember>>;

/**
 * Returns the length of certificates in base64. It is rounded up, so that clusters with different certificates can
 * share a routing.
 */
export function caBundleLengthOf(pem = ''): number {
  return Math.ceil((pem.length * 4) / 3 / 500) * 500;
}

/**
 * Whether these entries, which have no filters yet, fit into one configuration with room to spare. For a Service, their
 * names must also fit into its path.
 */
export function leavesRoomForFilters(entries: readonly RoutingEntry[], options: RoomOptions): boolean {
  const lengthInPath = ({ name, isMixed }: RoutingEntry): number => (isMixed ? `${GUARDED}.${name}` : name).length;
  if (options.callsService && entries.some((entry) => lengthInPath(entry) > LONGEST_NAME_IN_SERVICE_PATH)) return false;

  const room = { ...options, entries };
  return (
    entries.reduce((sum, entry) => sum + countWebhookCopies(entry) * unfilteredBytes(entry, room), 0) <=
    UNFILTERED_BYTES
  );
}

/**
 * Builds the filters of all entries so that they fit into one configuration. An entry without room gets none.
 *
 * It first tries full filters with shards. If those do not fit, it builds filters without shards, and starts again with
 * the denials if one of them was left out. Shards only save time, so they then get what is left after all bindings and
 * exceptions.
 */
export function fittedFilters(wanted: readonly WantedFilter[], options: RoomOptions): Filters {
  const room = { ...options, entries: wanted.map(({ entry }) => entry) };
  const smallestFirst = wanted.toSorted((a, b) => a.members.length - b.members.length);
  const ideal = idealFilters(smallestFirst, room);
  if (ideal) return ideal;

  const shared = unshardedFilters(smallestFirst, room);
  const isDenialCrowdedOut = wanted.length > 1 && wanted.some((planned) => hasDenialWithoutRoom(planned, shared));
  const filters = isDenialCrowdedOut ? denialsFirst(smallestFirst, room) : shared;

  // An entry may have had only a share of the room, so offer what is left to the exceptions that it has left out.
  for (const { entry, exceptions } of smallestFirst.slice(0, -1)) {
    const first = filters.get(entry);
    const isShort = first !== undefined && first.exceptions.length < exceptions.all.length;
    const second = isShort && entryFilter(first.members, exceptions, roomFor(entry, filters, room));
    if (second) filters.set(entry, second);
  }

  // Spend what is left on shards, starting with the entry that has the most bindings.
  for (const { entry } of smallestFirst.toReversed()) {
    const unsharded = filters.get(entry);
    const split =
      unsharded &&
      splitFilter(unsharded.members, unsharded.exceptions, roomFor(entry, filters, room), unsharded.detail);
    if (split) filters.set(entry, split);
  }
  return filters;
}

/**
 * Computes the bytes that are left in a configuration with these finished entries. `isLate` chooses the second mutating
 * configuration. `SPARE_BYTES` do not count, so some room remains also beside a full prefilter.
 */
export function countSpareBytes(entries: readonly RoutingEntry[], isLate: boolean, limits: AddressLimits): number {
  const sizes = entries.flatMap((entry) => {
    const addedBytes = URL_BYTES + entry.name.length + limits.caBundleLength + jsonBytes(entry.carried?.join() ?? '');
    const webhooks = webhooksOf(entry).filter((webhook) => Boolean(webhook.isLate) === isLate);

    return webhooks.map(({ matchConditions = [], ...fields }) => {
      const conditionBytes = matchConditions.reduce((sum, condition) => sum + countConditionBytes(condition), 0);
      return countWebhookCopies(entry) * (JSON.stringify(fields).length + conditionBytes + addedBytes);
    });
  });
  return sizes.reduce((left, size) => left - size, CONFIGURATION_BYTES);
}

/** Counts the bytes that a match condition takes in a configuration. */
export function countConditionBytes({ name, expression }: MatchCondition): number {
  return JSON.stringify({ name, expression: '' }).length + jsonBytes(expression);
}

/** Whether a binding's denials or patches go to the webhook that fails closed. */
export function isClosing(member: EntryMember): boolean {
  return closedEffects(member).includes('actions');
}

/**
 * Whether a binding that should fail closed has lost its filter. The reason does not count: a filter that is too large
 * for one entry's share may well fit into the room that warnings have taken.
 */
function hasDenialWithoutRoom({ entry, members }: WantedFilter, filters: Filters): boolean {
  const fitted = filters.get(entry)?.members;
  const isDropped = (member: EntryMember): boolean =>
    !fitted ||
    (!member.filter.obstacle && fitted.some(({ subject, filter }) => subject === member.subject && filter.obstacle));
  return members.some((member) => isClosing(member) && isDropped(member));
}

/**
 * Builds filters without shards in two rounds. The first gives room only to the bindings that fail closed, in all
 * entries. The second adds the others, such as warnings and audits, where they still fit.
 */
function denialsFirst(wanted: readonly WantedFilter[], room: SharedRoom): Filters {
  const onlyDenials = wanted
    .filter(({ members }) => members.some(isClosing))
    .map((planned) => ({
      ...planned,
      members: planned.members.map((member) => (isClosing(member) ? member : withoutFilter(member, NO_ROOM))),
    }));
  const filters = unshardedFilters(onlyDenials, room);

  // Entries with a denial that still has no filter choose first from the room that is left.
  const lackingFirst = wanted.toSorted(
    (a, b) => Number(hasDenialWithoutRoom(b, filters)) - Number(hasDenialWithoutRoom(a, filters)),
  );
  for (const { entry, members, exceptions } of lackingFirst) {
    const filter = entryFilter(members, exceptions, roomFor(entry, filters, room));
    if (filter) filters.set(entry, filter);
  }
  return filters;
}

/** Builds filters with shards, and with all bindings and exceptions. Returns `undefined` unless all of them fit. */
function idealFilters(wanted: readonly WantedFilter[], room: SharedRoom): Filters | undefined {
  const filters: Filters = new Map();
  for (const { entry, members, exceptions } of wanted) {
    const filter = splitFilter(members, exceptions.all, roomFor(entry, filters, room));
    if (!filter) return undefined;
    filters.set(entry, filter);
  }
  return filters;
}

/** Builds filters without shards. Each entry gets at most half of the spare room, and the last one all that is left. */
function unshardedFilters(wanted: readonly WantedFilter[], room: SharedRoom): Filters {
  const filters: Filters = new Map();
  for (const [index, { entry, members, exceptions }] of wanted.entries()) {
    const left = roomFor(entry, filters, room);
    const bytes = index < wanted.length - 1 ? (left.bytes + unfilteredBytes(entry, room)) / 2 : left.bytes;
    const filter = entryFilter(members, exceptions, { ...left, bytes });
    if (filter) filters.set(entry, filter);
  }
  return filters;
}

/** Computes the room that the other entries leave for each copy (`countWebhookCopies`) of this one. */
function roomFor(entry: RoutingEntry, filters: Filters, room: SharedRoom): Room {
  const taken = room.entries
    .filter((other) => other !== entry)
    .reduce(
      (sum, other) => sum + countWebhookCopies(other) * (filters.get(other)?.bytes ?? unfilteredBytes(other, room)),
      0,
    );
  const { rules: _, ...fields } = entry.webhook;

  return {
    bytes: (CONFIGURATION_BYTES - taken) / countWebhookCopies(entry),
    bytesPerShard: webhookBytes({ ...entry, webhook: { ...fields, matchConditions: keptConditions(entry) } }, room),
    rules: scopedRules(entry.webhook),
    kubernetes: room.kubernetes,
    sparesOwnNamespace: sparesOwnNamespace(room.excluded),
    hasGuard: entry.isMixed === true,
  };
}

/** Estimates the size of an entry without a filter: its webhook, and the twin that fails open. */
function unfilteredBytes(entry: RoutingEntry, room: SharedRoom): number {
  return 2 * webhookBytes(entry, room);
}

/** Estimates the size of one webhook with its address. With many entries there is no room for `SPARE_BYTES`. */
function webhookBytes({ name, webhook, carried = [] }: RoutingEntry, { entries, caBundleLength }: SharedRoom): number {
  const address = URL_BYTES + name.length + caBundleLength;
  const spare = entries.length > MOST_CHECKED ? 0 : Math.min(SPARE_BYTES, Math.max(0, MOST_WITH_SPARE_BYTES - address));
  return jsonBytes(JSON.stringify(webhook) + carried.join()) + address + spare;
}
