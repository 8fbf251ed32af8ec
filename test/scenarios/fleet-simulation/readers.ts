/**
 * The senders and local copies in the clusters. They read the store with the code of the last release.
 *
 * No bundle is too new for that release. To test "deploy first" all the same, the cluster `one` at times pretends that
 * it reads no bundle after `OLDER_FORMAT`.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { bundleKey, channelKey, clusterKey, probeKey } from '#runtime/bundle';
import { putDocument } from '../../support/fixtures/served.ts';
import { NAMES } from './commits.ts';
import { OLD_CODE } from './old-code.ts';

const OLDER_FORMAT = 7;

/** `random` is not that of the run. With `hidesFormat`, reports do not show that a reader is old. */
export function createReaders(site, random, count, hidesFormat) {
  const { store } = site;
  const bundleFormats = new Map();
  let isOneOlder = false;
  let channelOfOne = '';

  /** Reads what a Pod reads after a restart. Returns the newest bundle format among that. */
  async function readAll(name) {
    const { bundleFormatOf, decodeCluster, decodeChannel, decodeBundle, pinFor } = OLD_CODE;
    const { bytes } = await store.get(clusterKey(name));
    if (!bytes) return 0;

    const cluster = decodeCluster(bytes);
    const channel = decodeChannel((await store.get(channelKey(cluster.channel))).bytes);
    if (channel.bundleFormat === 8) count('format raised');

    const digests = cluster.routings.map(({ routing }) => pinFor(channel, name, cluster, routing).digest);
    for (const digest of digests) {
      if (bundleFormats.has(digest)) continue;
      const { compiled } = await decodeBundle((await store.get(bundleKey(digest))).bytes, digest);
      bundleFormats.set(digest, bundleFormatOf(compiled));
    }
    return Math.max(channel.bundleFormat ?? 0, ...digests.map((digest) => bundleFormats.get(digest)));
  }

  return {
    /** `actor` has just written. Only a new revision waits for readers: a rollback does not, nor a change of channel. */
    async check(actor) {
      const { channel } = (await site.read(clusterKey('one'))) ?? {};
      if (actor?.kind === 'rollback' || channel !== channelOfOne) isOneOlder &&= (await readAll('one')) <= OLDER_FORMAT;
      channelOfOne = channel;

      for (const name of NAMES) {
        const format = await readAll(name).catch((cause) => {
          throw new Error(`the last release in ${name} cannot read what it needs: ${cause.message}`, { cause });
        });
        if (name === 'one' && isOneOlder && format > OLDER_FORMAT)
          throw new Error(`the older reader in one cannot read format ${format}`);
      }
    },

    /** Makes the last report that of an older reader, if the cluster has one. */
    async editReport(name) {
      const { bytes } = await store.get(probeKey(name));
      if (!bytes || name !== 'one' || !isOneOlder || hidesFormat) return;

      const report = JSON.parse(gunzipSync(bytes));
      report.sender.format = OLDER_FORMAT;
      await putDocument(store, probeKey(name), new Uint8Array(gzipSync(JSON.stringify(report))));
    },

    /** Whether a bundle can be too new for one of them. */
    hasOldest: () => isOneOlder,

    upgrade() {
      isOneOlder = false;
    },

    /** Between commands. As the manual says, a team goes back only while the store has nothing newer. Returns what it did. */
    async changeByChance() {
      isOneOlder = (await readAll('one')) <= OLDER_FORMAT && random.chance(0.75);
      return `one has ${isOneOlder ? 'an older' : 'a current'} reader`;
    },
  };
}
