/** Clusters with their own keys, and the documents that they store. */
import { gzipSync } from 'fflate';
import {
  auditKey,
  checkedKey,
  createSigningKey,
  factsKey,
  gunzipText,
  probeKey,
  readSigningKey,
  signedStore,
  toBytes,
} from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';

export const newSigner = async () => readSigningKey(await createSigningKey());

const VIEW = { digest: '', labels: {}, excluded: [] };
const NO_FINDINGS = {
  objects: 0,
  judged: 0,
  gaps: [],
  findings: [],
  owners: [],
  history: { namespaces: [], days: [] },
};

/** The least that each schema accepts, with `rest` in a place that takes anything. */
const DOCUMENTS = {
  facts: (time, rest) => ({ time, facts: 1, namespaces: [{ metadata: {}, rest }] }),
  probes: (time, rest) => ({ probe: 4, time, sender: { time, format: 5, failures: {} }, rest }),
  copy: (time, rest) => ({ copy: 6, time, since: time, uid: 'other', rest }),
  audits: (time, rest) => ({ audit: 4, time, revision: 1, view: VIEW, ...NO_FINDINGS, rest }),
  inventories: (time, rest) => ({
    inventory: 5,
    time,
    unavailable: [],
    resources: [],
    facts: [{ query: '', objects: [{ rest }] }],
  }),
};

/** A document of a sender for a key, before it is signed. It is not compressed, so its size follows from that of `rest`. */
export function documentFor(key, time, rest = {}) {
  const kind = key.endsWith('/copy.json.gz') ? 'copy' : key.split('/')[0];
  return gzipSync(toBytes(JSON.stringify(DOCUMENTS[kind]?.(new Date(time).toISOString(), rest) ?? {})), { level: 0 });
}

/** Bytes as they are stored, with their line of signatures. */
export async function signedBy(signer, key, bytes) {
  const store = memoryStore();
  await signedStore(store, { trusted: [], signer }).putIfAbsent(key, bytes);
  return (await store.get(key)).bytes;
}

/**
 * The contract of stores writes any bytes to any key, and a cluster may write only three documents. This gives each key one of them, and
 * wraps the bytes in it.
 */
export function forAnyKey(store, signer, time) {
  const free = [factsKey, probeKey, auditKey].map((keyOf) => keyOf(store.cluster));
  const taken = new Map();
  const ownKey = (key) => {
    try {
      checkedKey(key);
    } catch {
      return key;
    }
    return taken.get(key) ?? taken.set(key, free.shift()).get(key);
  };
  const wrap = async (key, bytes) =>
    taken.has(key)
      ? signedBy(signer, ownKey(key), documentFor(ownKey(key), time, { bytes: [...bytes].map((one) => one + 100) }))
      : bytes;
  return {
    list: store.list,
    async get(key, { maxBytes, ...options } = {}) {
      const own = ownKey(key);
      const limit = maxBytes && { maxBytes: (await wrap(key, new Uint8Array(maxBytes))).length };
      const got = await store.get(own, { ...options, ...limit });
      if (got.kind !== 'object') return got;
      const text = await gunzipText(got.bytes.slice(got.bytes.indexOf(10) + 1), 1e8);
      const bytes = JSON.parse(/"bytes":(\[.*?\])/.exec(text)[1]);
      return { ...got, bytes: Uint8Array.from(bytes, (one) => one - 100) };
    },
    putIfAbsent: async (key, bytes) => store.putIfAbsent(ownKey(key), await wrap(key, bytes)),
    putIfMatch: async (key, bytes, etag) => store.putIfMatch(ownKey(key), await wrap(key, bytes), etag),
  };
}
