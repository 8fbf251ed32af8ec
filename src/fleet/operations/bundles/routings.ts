/**
 * A routing as the fleet stores it: its entries, the labels that choose its view of a bundle, and the facts that are
 * provided for it.
 */

import { createHash } from 'node:crypto';
import { hasGuards, planRouting, type Routing, type RoutingOptions, uncoveredBindings } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { Labels } from '#engine/kubernetes';
import {
  allPolicies,
  type CompiledException,
  type CompiledPolicies,
  namesPolicy,
  paramConflicts,
  scopeOfException,
  viewOf,
} from '#engine/policy';
import { hasRange, policiesOfEntry } from '#engine/webhook';
import {
  BundleError,
  type BundleStore,
  canonicalJson,
  FIRST_FORMAT,
  gunzip,
  gzip,
  MAX_BUNDLE_BYTES,
  parseDocument,
  routingKey,
  storeImmutable,
  toBytes,
} from '#runtime/bundle';
import { type FactsScope, holdsScope, joinScopes, scopeOf } from '#runtime/facts';
import { narrowScopeOf } from './narrow-scope.ts';
import { withFormat3Parts } from './older-prefilter.ts';

export interface FleetRouting extends Routing {
  readonly labels: Labels;
  readonly facts: FactsScope;
}

export interface RoutingRequest extends RoutingOptions {
  readonly labels: Labels;
  /**
   * The names of the exceptions that hold in the cluster now. Only a prefilter and the order of mutations need them.
   */
  readonly exceptions?: readonly string[];
  /** Whether a cluster of store format 1 was connected without facts. That selects its assumed routing. */
  readonly lacksFacts?: boolean;
  /** Whether the facts come in a snapshot, which keeps only what policies read. */
  readonly narrowsFacts?: boolean;
}

export interface MadeRouting {
  /** The first 96 bits of its digest, in hexadecimal. */
  readonly id: string;
  readonly routing: FleetRouting;
  readonly diagnostics: readonly Diagnostic[];
}

/** The newest format. A routing is written in the oldest format that can hold it, so that it keeps its digest. */
const FORMAT = FIRST_FORMAT.guards;

/** Plans a routing that covers the bundle `main`, as seen with the request's labels, and also the views `others`. */
export function makeRouting(
  main: CompiledPolicies,
  others: readonly CompiledPolicies[],
  request: RoutingRequest,
): MadeRouting {
  const { labels } = request;
  const names = new Set(request.exceptions);
  const activeExceptions = main.exceptions?.filter(({ name }) => names.has(name)) ?? [];
  const view = viewOf(main, { labels });
  const views = [activeExceptions.length > 0 ? { ...view, activeExceptions } : view, ...others] as const;

  const { routing: planned, diagnostics } = planRouting(views, request);
  const facts = joinScopes(
    request.lacksFacts ? [] : views.map((view) => factsNeeded(planned, view, request.narrowsFacts)),
  );
  return withLabels({ routing: { ...planned, labels, facts }, diagnostics }, labels);
}

/** Names the exceptions of `after` that `before` lacks, or has with other policies or another scope. */
export function addedExceptions(before: CompiledPolicies, after: CompiledPolicies): readonly string[] {
  const keyOf = (exception: CompiledException): string =>
    canonicalJson([exception.name, exception.policies, exception.mutations ?? [], scopeOfException(exception)]);
  const known = new Set(before.exceptions?.map(keyOf));
  return (after.exceptions ?? []).filter((exception) => !known.has(keyOf(exception))).map(({ name }) => name);
}

/**
 * Gives a routing other labels, and computes its id. The new labels must select the same bindings and params as the old
 * ones, because the entries are not made again.
 */
export function withLabels(made: Omit<MadeRouting, 'id'>, labels: Labels): MadeRouting {
  const routing = { ...made.routing, labels: Object.fromEntries(Object.entries(labels).sort()) };
  return { id: idOf(encode(routing)), routing, diagnostics: made.diagnostics };
}

/** Whether every request that the bundle matches would reach the right entry, with the facts that it needs. */
export function covers(routing: FleetRouting, compiled: CompiledPolicies, labels: Labels): boolean {
  const view = viewOf(compiled, { labels });
  return (
    paramConflicts(compiled, labels).length === 0 &&
    uncoveredBindings(routing, view).length === 0 &&
    holdsScope(routing.facts, factsNeeded(routing, view, routing.facts.narrowing !== undefined))
  );
}

/**
 * Whether a change of view affects two or more entries of one phase. Each entry is a separate call, so one request
 * could then be decided partly by the old view and partly by the new one.
 */
export function changesSeveralEntries(
  { entries }: Routing,
  before: CompiledPolicies,
  after: CompiledPolicies,
): boolean {
  const contentOf = (view: CompiledPolicies, { phase, name }: Routing['entries'][number]): string => {
    const { validating, mutating, params, exceptions = [] } = policiesOfEntry(view, phase, name);
    return canonicalJson(
      allPolicies({ validating, mutating }).map((policy) => [
        policy,
        params.filter(({ kind }) => kind === policy.paramKind?.kind),
        exceptions.filter((exception) => namesPolicy(exception, policy)),
      ]),
    );
  };

  const phases = entries
    .filter((entry) => contentOf(before, entry) !== contentOf(after, entry))
    .map(({ phase }) => phase);
  // True if some phase occurs twice among the changed entries.
  return new Set(phases).size < phases.length;
}

export async function storeRouting(store: BundleStore, { id, routing }: MadeRouting): Promise<void> {
  await storeImmutable(store, routingKey(id), gzip(encode(routing)));
}

/** Fetches a routing, and verifies it against its id. Rejects with `StoreError` or `BundleError`. */
export async function fetchRouting(store: BundleStore, id: string): Promise<FleetRouting> {
  const key = routingKey(id);
  const what = `the stored description of a cluster's webhooks, \`${key}\`,`;
  const got = await store.get(key, { maxBytes: MAX_BUNDLE_BYTES });
  if (got.kind !== 'object') throw new BundleError('missing', `${what} is missing`);

  const bytes = await gunzip(got.bytes, MAX_BUNDLE_BYTES).catch((cause: unknown) => {
    throw new BundleError('digest-mismatch', `${what} is damaged`, cause);
  });
  if (idOf(bytes) !== id) throw new BundleError('digest-mismatch', `${what} was changed`);

  // INVARIANT: a signed document names this digest, so `encode` wrote the bytes.
  const routing = parseDocument(bytes, 'routing', FORMAT) as unknown as FleetRouting;
  return { ...routing, entries: routing.entries.map(withFormat3Parts) };
}

/** Returns the facts that the function needs for a view. What the webhooks check themselves needs none. */
function factsNeeded({ entries }: Routing, view: CompiledPolicies, isNarrowed = false): FactsScope {
  const scopeFor = isNarrowed ? narrowScopeOf : scopeOf;
  return joinScopes(entries.map(({ phase, name }) => scopeFor(policiesOfEntry(view, phase, name))));
}

/**
 * Returns the bytes that are stored, and whose digest is the routing's id. The id is in the URLs of the webhooks. So
 * any change of these bytes, even in the order of the fields, gives clusters new webhooks at their next sync.
 */
function encode(routing: FleetRouting): Uint8Array<ArrayBuffer> {
  return toBytes(JSON.stringify({ routing: formatOf(routing), ...routing }));
}

/** Returns the oldest store format that can hold a routing. */
function formatOf({ facts, entries, prefilter }: FleetRouting): number {
  if (hasGuards(entries)) return FIRST_FORMAT.guards;
  if (entries.some(({ name }) => hasRange(name))) return FIRST_FORMAT.nameRanges;
  // The number is a part of the routing's digest, so a change of it gives the cluster new webhooks.
  if (facts.narrowing) return FIRST_FORMAT.narrowing;
  if (entries.some(({ parts }) => parts)) return FIRST_FORMAT.entryParts;
  return prefilter ? FIRST_FORMAT.prefilters : 1;
}

function idOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex').slice(0, 24);
}
