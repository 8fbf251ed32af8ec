/**
 * A cache of what never changes: bundles, routings, and what follows from them. Most clusters of a fleet share these,
 * so an operation computes each only once. It also holds what a plan has made but not yet stored.
 */

import { createHash } from 'node:crypto';
import type { Labels } from '#engine/kubernetes';
import { type CompiledPolicies, viewKey, viewOf } from '#engine/policy';
import { BundleError, type BundleStore } from '#runtime/bundle';
import { RELEASE } from '#runtime/serve/release.ts';
import { without } from '../without.ts';
import { fetchBundle } from './bundles.ts';
import {
  addedExceptions,
  changesSeveralEntries,
  covers,
  type FleetRouting,
  fetchRouting,
  type MadeRouting,
  makeRouting,
  type RoutingRequest,
  storeRouting,
  withLabels,
} from './routings.ts';

/** A bundle as one cluster sees it: bindings and params can select clusters by their labels. */
export interface View {
  readonly digest: string;
  readonly labels?: Labels;
}

export interface LoadedView extends Required<View> {
  /** The whole bundle, for all clusters. */
  readonly compiled: CompiledPolicies;
}

/**
 * A routing's id, and a digest of all that it was made from, this build of postern included. A cluster's record keeps
 * it, so that the next sync can tell that it need not compile the same routing again.
 */
export interface Recipe {
  readonly routing: string;
  readonly inputs: string;
}

/**
 * Makes a routing that covers `main` and `others`, without I/O. If the inputs are those of `last`, it reuses that
 * routing's entries, because compiling a prefilter takes seconds.
 */
export type MakeRouting = (
  main: Omit<LoadedView, 'labels'>,
  others: readonly LoadedView[],
  request: RoutingRequest,
  last?: Recipe & Pick<FleetRouting, 'entries'>,
) => MadeRouting & { readonly recipe: Recipe };

export interface Archive {
  /** Reads the policies of a bundle. Rejects with `StoreError` or `BundleError`, as `routing` does. */
  policies(digest: string): Promise<CompiledPolicies>;
  /** Makes a bundle readable through `policies` before it is stored, so that a plan can use it. */
  addPolicies(digest: string, compiled: CompiledPolicies): void;
  routing(id: string): Promise<FleetRouting>;
  readonly makeRouting: MakeRouting;
  /** Stores the routings among `ids` that `makeRouting` has made in this command, and skips the others. */
  storeRoutings(ids: readonly string[]): Promise<void>;
  /** The same for routings that the store should have already. It writes only those that are lost. */
  restoreRoutings(ids: readonly string[]): Promise<void>;
  /**
   * Whether the routing `id` sends every request that a view needs, with its facts. False too if the routing or the
   * bundle is lost.
   */
  covers(id: string, view: View): Promise<boolean>;
  /**
   * Whether a change of view affects two or more entries of one phase of the routing `id`. False if the routing or a
   * bundle is lost.
   */
  changesSeveralEntries(id: string, before: View, after: View): Promise<boolean>;
}

export function createArchive(store: BundleStore): Archive {
  // What this command has made comes first, because it may not be stored yet.
  const unstoredPolicies = new Map<string, CompiledPolicies>();
  const madeRoutings = new Map<string, MadeRouting>();
  const storedPolicies = memoized(async (digest: string) => (await fetchBundle(store, digest)).bundle.compiled);
  const storedRouting = memoized((id: string) => fetchRouting(store, id));
  const policies: Archive['policies'] = async (digest) => unstoredPolicies.get(digest) ?? storedPolicies(digest);
  const routing: Archive['routing'] = async (id) => madeRoutings.get(id)?.routing ?? storedRouting(id);

  const makeOnce = createRoutingMaker();
  const storeOnce = memoized(async (id: string) => {
    const unstored = madeRoutings.get(id);
    if (unstored) await storeRouting(store, unstored);
  });

  const restoreOnce = memoized(async (id: string) => {
    if (!(await unlessLost(fetchRouting(store, id)))) await storeOnce(id);
  });

  const isCovered = memoized(async (id: string, { digest, labels = {} }: View) =>
    covers(await routing(id), await policies(digest), labels),
  );

  // Exceptions depend on the cluster and the time, so all of them count.
  const withAllExceptions = async ({ digest, labels }: View): Promise<CompiledPolicies> => {
    const compiled = await policies(digest);
    return { ...compiled, ...viewOf(compiled, { labels }) };
  };
  const changes = memoized(async (id: string, before: View, after: View) =>
    changesSeveralEntries(await routing(id), await withAllExceptions(before), await withAllExceptions(after)),
  );

  return {
    policies,
    routing,
    addPolicies: (digest, compiled) => void unstoredPolicies.set(digest, compiled),
    makeRouting(...inputs) {
      const result = makeOnce(...inputs);
      madeRoutings.set(result.id, result);
      return result;
    },
    async storeRoutings(ids) {
      for (const id of ids) if (madeRoutings.has(id)) await storeOnce(id);
    },
    async restoreRoutings(ids) {
      for (const id of ids) if (madeRoutings.has(id)) await restoreOnce(id);
    },
    covers: async (id, { digest, labels = {} }) => (await unlessLost(isCovered(id, { digest, labels }))) ?? false,
    changesSeveralEntries: async (...args) => (await unlessLost(changes(...args))) ?? false,
  };
}

/** Creates a `MakeRouting` that does the work only once for clusters whose routings have the same entries. */
function createRoutingMaker(): MakeRouting {
  const byInputs = new Map<string, MadeRouting>();
  // Labels affect the entries only through what they select. So `region: eu` and `region: us` usually share one
  // prefilter.
  const byContent = new Map<string, MadeRouting>();

  const sharedRouting = (...[main, others, request, known]: Parameters<MakeRouting>): MadeRouting => {
    const all = [{ ...main, labels: request.labels }, ...others];
    const selected = all.map((view) => [view.digest, viewKey(view.compiled, view)]);
    const content = JSON.stringify([selected, without(request, 'labels')]);
    const same = byContent.get(content);
    if (same) return withLabels(same, request.labels);

    const views = others.map(({ compiled, labels }) => viewOf(compiled, { labels }));
    const newExceptions = others.flatMap(({ compiled }) => addedExceptions(compiled, main.compiled));
    const made = makeRouting(main.compiled, views, { ...request, newExceptions, knownEntries: known?.entries });
    byContent.set(content, made);
    return made;
  };

  return (main, others, request, last) => {
    // Whatever can change a routing must be in this text and in `content` above, or an outdated routing is reused.
    const text = JSON.stringify([
      RELEASE,
      main.digest,
      others.map(({ digest, labels }) => ({ digest, labels })),
      request,
    ]);
    const inputs = `sha256-${createHash('sha256').update(text).digest('hex')}`;

    const known = last?.inputs === inputs ? last : undefined;
    const made = byInputs.get(inputs) ?? sharedRouting(main, others, request, known);
    byInputs.set(inputs, made);
    return { ...made, recipe: { routing: made.id, inputs } };
  };
}

/**
 * Turns the error for a "lost" object, one that is missing or damaged in the store, into `undefined`. A store that does
 * not answer still rejects.
 */
export function unlessLost<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (error instanceof BundleError) return undefined;
    throw error;
  });
}

/** Caches a function's results by the JSON of its arguments. Failures are not kept. */
function memoized<Arguments extends readonly unknown[], T>(
  compute: (...args: Arguments) => Promise<T>,
): (...args: Arguments) => Promise<T> {
  const results = new Map<string, Promise<T>>();
  return (...args) => {
    const key = JSON.stringify(args);
    const known = results.get(key);
    if (known) return known;
    const result = compute(...args);
    results.set(key, result);
    result.catch(() => results.delete(key));
    return result;
  };
}
