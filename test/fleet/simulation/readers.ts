/**
 * The senders and local copies of earlier releases, with those releases' own code for reading the store. Each cluster has
 * those of 0.7.0. No bundle is too new for them, so where senders report, the cluster `one` is at times on 0.6.0.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { bundleKey, channelKey, clusterKey, probeKey } from '#runtime/bundle';
import { putDocument } from '../../support/fixtures/served.ts';
import { missing } from '../../support/missing.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { NAMES } from './commits.ts';

/** The exports of `#runtime/bundle` at a commit. */
async function readerAt(commit) {
  if (spawnSync('git', ['cat-file', '-e', commit]).status !== 0)
    return missing(`the commit ${commit}: fetch the whole history`);

  const folder = temporaryFolder('reader');
  execFileSync('sh', ['-c', `git archive ${commit} package.json src/engine src/runtime | tar -xC "$0"`, folder]);
  const { outputFiles } = await build({
    entryPoints: [join(folder, 'src/runtime/bundle/index.ts')],
    nodePaths: [resolve('node_modules')],
    bundle: true,
    write: false,
    globalName: 'reader',
  });
  rmSync(folder, { recursive: true });
  return new Function(`${outputFiles[0].text}; return reader`)();
}

const RELEASES = { '0.6.0': await readerAt('1cfc54b'), '0.7.0': await readerAt('a6540b5') };
export const hasOldReaders = Object.values(RELEASES).every(Boolean);

/** `random` is not that of the run. With `hidesFormat`, reports do not show that a reader is old. */
export function createReaders(site, random, count, hidesFormat) {
  const { store } = site;
  const releases = { one: '0.7.0', two: '0.7.0' };
  const decodedBundles = new Set();
  let isSilent = false;

  /** What a Pod reads after a restart. */
  async function readAll(name, release) {
    const { decodeCluster, decodeChannel, decodeBundle, pinFor } = RELEASES[release];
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
        await readAll(name, releases[name]).catch((cause) => {
          throw new Error(`${releases[name]} in ${name} cannot read what it needs: ${cause.message}`, { cause });
        });
    },

    /** Makes the last report that of the cluster's release. */
    async editReport(name) {
      const { bytes } = await store.get(probeKey(name));
      if (!bytes || releases[name] !== '0.6.0' || hidesFormat) return;

      const report = JSON.parse(gunzipSync(bytes));
      report.sender.format = RELEASES['0.6.0'].DOCUMENT_FORMAT;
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
