/**
 * The senders and local copies of earlier releases, with those releases' own code for reading the store. Each cluster has
 * those of 0.7.0. No bundle is too new for them, so where senders report, the cluster `one` is at times on 0.6.0.
 * The last release must always be able to read all of it.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { bundleKey, channelKey, clusterKey, probeKey } from '#runtime/bundle';
import { putDocument } from '../../support/fixtures/served.ts';
import { LAST_RELEASE } from '../../support/releases.ts';
import { NAMES } from './commits.ts';
import { OLD_CODE } from './old-code.ts';

/** `random` is not that of the run. With `hidesFormat`, reports do not show that a reader is old. */
export function createReaders(site, random, count, hidesFormat) {
  const { store } = site;
  const releases = { one: '0.7.0', two: '0.7.0' };
  const decodedBundles = new Set();
  let isSilent = false;

  /** What a Pod reads after a restart. */
  async function readAll(name, release) {
    const { decodeCluster, decodeChannel, decodeBundle, pinFor } = OLD_CODE[release];
    const { bytes } = await store.get(clusterKey(name));
    if (!bytes) return;

    const cluster = decodeCluster(bytes);
    const channel = decodeChannel((await store.get(channelKey(cluster.channel))).bytes);
    if (channel.bundleFormat === 8) count('format raised');

    for (const { routing } of cluster.routings) {
      const { digest } = pinFor(channel, name, cluster, routing);
      if (!decodedBundles.has(release + digest)) await decodeBundle((await store.get(bundleKey(digest))).bytes, digest);
      decodedBundles.add(release + digest);
    }
  }

  return {
    async check() {
      for (const name of NAMES)
        for (const release of [releases[name], LAST_RELEASE.version])
          await readAll(name, release).catch((cause) => {
            throw new Error(`${release} in ${name} cannot read what it needs: ${cause.message}`, { cause });
          });
    },

    /** Makes the last report that of the cluster's release. */
    async editReport(name) {
      const { bytes } = await store.get(probeKey(name));
      if (!bytes || releases[name] !== '0.6.0' || hidesFormat) return;

      const report = JSON.parse(gunzipSync(bytes));
      report.sender.format = OLD_CODE['0.6.0'].DOCUMENT_FORMAT;
      if (isSilent) report.sender.time = '2026-01-01T00:00:00Z';
      await putDocument(store, probeKey(name), new Uint8Array(gzipSync(JSON.stringify(report))));
    },

    /** Whether a bundle can be too new for one of them. */
    hasOldest: () => releases.one === '0.6.0',

    upgrade() {
      releases.one = '0.7.0';
    },

    /** Between commands. As the manual says, a team goes back only while the store has nothing newer. Returns what it did. */
    async changeByChance() {
      const canGoBack = await readAll('one', '0.6.0').then(
        () => true,
        () => false,
      );
      releases.one = canGoBack && random.chance(0.75) ? '0.6.0' : '0.7.0';
      isSilent = random.chance(0.5);
      return `one runs ${releases.one}${isSilent ? ', and is silent if that is old' : ''}`;
    },
  };
}
