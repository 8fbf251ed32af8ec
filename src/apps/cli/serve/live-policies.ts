/**
 * Keeps the policies of some files published in a store, for one cluster: the heart of `serve -f` and `npm run dev`.
 */

import { readPolicies } from '#authoring/check/read-policies.ts';
import { stampOfFiles, watchFiles } from '#authoring/files';
import { ERROR_TRAPS, findTraps } from '#authoring/lint';
import { type Io, printDiagnostics } from '#authoring/output';
import { clusterView, type ViewRequest } from '#authoring/simulate';
import { factsDocument } from '#authoring/simulate/facts-document.ts';
import { type CompiledPolicies, clusterSelectorOf, hasGroups } from '#engine/policy';
import { changeCluster, iso, tokenDigest } from '#fleet/operations';
import { type BundleStore, encodeBundle, factsKey, publish } from '#runtime/bundle';
import { scopeOf } from '#runtime/facts';
import { putFacts } from '#snapshots';

/** How often the function must read the store, so that a saved edit counts within two seconds. */
export const LIVE_REFRESH_SECONDS = 0.25;

const CHANNEL = 'files';

export interface LiveOptions {
  readonly paths: readonly string[];
  /** An empty store. */
  readonly store: BundleStore;
  readonly cluster: string;
  readonly token: string;
  /** A real API server calls, so no namespace may be assumed. */
  readonly isForCluster: boolean;
  /** Chooses the bindings, params and exceptions of one cluster of a fleet. */
  readonly view?: ViewRequest | undefined;
}

export interface LivePolicies {
  /** The policies at the start. */
  readonly compiled: CompiledPolicies;
  /** Publishes each edit. A broken one is reported, and changes nothing. Returns how to stop. */
  follow(onPublished?: (compiled: CompiledPolicies) => Promise<void>): () => Promise<void>;
}

/** Publishes the policies once. Throws `InputError` when they do not compile, after it has said why. */
export async function publishLive(options: LiveOptions, io: Io): Promise<LivePolicies> {
  const { paths, store, cluster, token } = options;
  const stamp = await stampOfFiles(paths);
  const compiled = await publishFiles(options, io);
  await changeCluster(store, cluster, undefined, {
    channel: CHANNEL,
    tokens: [tokenDigest(token)],
    facts: { source: 'snapshot' },
  });

  return {
    compiled,
    follow: (onPublished) =>
      watchFiles(paths, stamp, async () => {
        const edited = await publishFiles(options, io).catch(({ message }: Error) =>
          io.err(`postern: ${message}; the last good policies stay\n`),
        );
        if (edited) await onPublished?.(edited).catch(({ message }: Error) => io.err(`postern: ${message}\n`));
      }),
  };
}

async function publishFiles(options: LiveOptions, io: Io): Promise<CompiledPolicies> {
  const { paths, store, cluster, isForCluster, view } = options;
  const read = await readPolicies(paths, { exclude: [] }, io);
  const { documents = [], source } = read;
  const compiled = view ? forOneCluster(read.compiled, { ...view, now: io.now() }) : read.compiled;
  // The params of the chosen cluster are in the bundle, and those of other clusters must not count as facts.
  const objects = (read.objects ?? []).filter((object) => !view || clusterSelectorOf(object) === undefined);
  // The function has no files, so it cannot point at the cause when a request fails.
  printDiagnostics(findTraps(documents, ERROR_TRAPS), io);

  const bundle = await encodeBundle({ compiled, source });
  const time = iso(io.now());

  // The facts go first, so that a new policy finds its params.
  const facts = { time, ...factsDocument(compiled, objects, !isForCluster) };
  const stored = await store.get(factsKey(cluster));
  await putFacts(store, cluster, facts, stored.kind === 'object' ? stored.etag : undefined);
  await publish(store, CHANNEL, bundle, time);

  io.err(
    `loaded ${paths.join(', ')}: ${compiled.validating.length} validating, ${compiled.mutating.length} mutating\n`,
  );
  if (isForCluster && scopeOf(compiled).namespaces)
    io.err('a policy reads namespaces: a request can be decided only if its Namespace is among the files\n');
  if (scopeOf(compiled).access && !('rbac' in facts))
    io.err('a policy asks `authorizer`: add the roles and role bindings that should answer to the files\n');
  if (hasGroups(compiled)) io.err('bindings and params for groups of clusters apply as to a cluster without labels\n');
  return compiled;
}

/** Keeps only the bindings, params and exceptions of one cluster, and lets them apply to any. Throws `InputError`. */
function forOneCluster(compiled: CompiledPolicies, request: ViewRequest): CompiledPolicies {
  const { activeExceptions = [], ...view } = clusterView(compiled, request);
  const exceptions = activeExceptions.map(({ clusters: _, clusterSelector: __, ...exception }) => exception);
  return exceptions.length > 0 ? { ...view, exceptions } : view;
}
