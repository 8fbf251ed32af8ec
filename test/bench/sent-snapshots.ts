/** The snapshots of a cluster, made by the sender's own code: a large one is a base with changes, and each has its note. */
import { type BundleStore, factsKey } from '#runtime/bundle';
import { type FactsScope, MAX_PACKED_FACTS_BYTES } from '#runtime/facts';
import { createSendSnapshot, directReader, readHead } from '#snapshots';

export interface Sending {
  readonly scope: FactsScope;
  /** The cluster's objects, by their resource without its group. */
  readonly objects: Readonly<Record<string, readonly object[]>>;
  readonly heartbeats: number;
  /** Gives the namespace that has changed before a heartbeat. Without this, all snapshots have the same objects. */
  readonly changedNamespace?: (heartbeat: number) => object;
}

/** Stores the first snapshot and each later one through `store`. Resolves to the bytes of each, as `bucket` had them. */
export async function sendSnapshots(
  { store, bucket }: { readonly store: BundleStore; readonly bucket: BundleStore },
  name: string,
  { scope, objects, heartbeats, changedNamespace }: Sending,
): Promise<readonly Uint8Array[]> {
  const lister = { list: async ({ resource }) => objects[resource.split('.')[0]] ?? [] };
  const direct = directReader(lister, Date.now);

  // As mirrors do, it keeps its tables from one snapshot to the next.
  let states = [];
  const read = async (lists) => {
    if (states.length === 0) states = [...(await direct.read(lists))];
    return states.map((state) => ({ ...state, confirmedAt: Date.now() }));
  };

  const send = createSendSnapshot();
  const reader = { maxBytes: direct.maxBytes, read };
  const request = {
    scope,
    newest: scope,
    otherAuthorizers: false,
    named: new Map(),
    reader,
    lister,
    isPastGrace: true,
  };
  const versions: Uint8Array[] = [];

  for (let heartbeat = 0; heartbeat <= heartbeats; heartbeat++) {
    if (changedNamespace && heartbeat > 0) states[0].tables[0].put(changedNamespace(heartbeat));

    await send(
      { ...request, stored: async () => undefined },
      {
        store,
        name,
        head: await readHead(store, name),
        now: Date.now(),
        limits: { held: reader.maxBytes, packed: MAX_PACKED_FACTS_BYTES },
        maxReadBytes: async () => undefined,
        mayHaveBase: true,
        sealingKey: undefined,
        // The sender measures this anew for each snapshot.
        delayMs: 1_100 + heartbeat,
      },
    );
    versions.push((await bucket.get(factsKey(name))).bytes);
  }
  return versions;
}
