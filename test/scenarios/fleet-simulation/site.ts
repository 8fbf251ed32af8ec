/** What the operators share: a store, two instances of the function, the clusters, and the files of `sync --out`. */
import { parseAllDocuments } from 'yaml';
import { createArchive } from '#fleet/operations/bundles/archive.ts';
import { withDefaultSettings } from '#fleet/project';
import { createSealingKey, withHead } from '#runtime/bundle';
import * as thisTree from '#runtime/serve';
import { memoryStore } from '#runtime/store/memory.ts';
import { fakeCluster, NO_ACCESS } from '../../fleet/operations/fake-cluster.ts';
import { STORED } from '../../fleet/operations/model-steps.ts';
import { NAMES } from './commits.ts';
import { OLD_CODE } from './old-code.ts';

export const REFRESH_MS = 15_000;
export const URL = 'https://postern.test';
const sealing = await createSealingKey();

/** `skewMs` is how far the clock of the second instance is off. `broken` changes a part, to see that the simulation notices. */
export function createSite(scheduler, random, skewMs, broken) {
  const store = memoryStore();
  const files = new Map();
  const connectApi = ({ server }) => Object.values(clusters).find((one) => one.server === server).callApi;
  // Each run begins in the middle of an upgrade.
  const isLastRelease = [true, false];
  const start = (index) => {
    const { createApp, createDecider } = isLastRelease[index] ? OLD_CODE : thisTree;
    const now = () => scheduler.time + index * skewMs;
    const liveFacts = isLastRelease[index] ? { connectApi } : { live: thisTree.liveSources(connectApi, now) };
    return createApp({
      store: { ...store, ...broken.functionStore?.(store) },
      now,
      // The clock stands still during a review, so a real pause would bring no newer snapshot.
      sleep: async () => undefined,
      log: () => undefined,
      decider: createDecider({ now, ...liveFacts, unsealingKey: sealing.privateKey }),
    });
  };
  const instances = [0, 1].map(start);
  const fetch = async (url, { body, headers: given } = {}) => {
    if (site.isDown) throw new Error('connection refused');
    const headers = { 'content-type': 'application/json', 'content-length': String(body?.length ?? 0), ...given };
    const response = await instances[site.instance ?? random.int(2)].fetch(
      new Request(url, { method: body ? 'POST' : 'GET', headers, body }),
    );
    return { status: response.status, text: await response.text(), date: '' };
  };
  const clusters = Object.fromEntries(NAMES.map((name) => [name, fakeCluster(name, fetch)]));
  for (const cluster of Object.values(clusters)) cluster.put(...STORED);

  /** What one run of a command has. Each call goes through `outside(label, run, delayMs)`. */
  function fleetOf({ commit, skewMs = 0, isInCluster = false, isDeployed = false }, outside) {
    const now = () => scheduler.time + skewMs;
    const through = (prefix, methods) =>
      Object.fromEntries(
        Object.entries(methods).map(([name, method]) => [
          name,
          (...args) => outside(`${prefix} ${name} ${subjectOf(args[0])}`, () => method(...args)),
        ]),
      );
    const own = withHead(through('store', store), now);
    const fleet = {
      project: {
        folder: '.',
        store: 'store',
        channel: 'stable',
        url: URL,
        publicKeys: [],
        sealingKey: sealing.publicKey,
        clusters: site.hasSenders ? withDefaultSettings(commit.clusters, { sender: true }) : commit.clusters,
      },
      store: own,
      archive: createArchive(own),
      signer: { sign: async (bytes) => bytes },
      isDeployed,
      statusToken: '',
      lacksContext: async () => false,
      cluster(name) {
        if (site.hasSenders && !isInCluster) return NO_ACCESS;
        const client = through(name, clusters[name].client);
        const oneByOne = (write) => async (items) => {
          for (const item of items) await write([item]);
        };
        return { ...client, apply: oneByOne(client.apply), delete: oneByOne(client.delete) };
      },
      call: (path, options) => outside(`function ${path.split('/', 4)}`, () => fetch(`${URL}${path}`, options)),
      readFile: async (path) => files.get(path),
      listFolder: async () => [],
      ...through('disk', {
        writeFile: (path, text) => void files.set(path, text),
        removeFile: (path) => void files.delete(path),
      }),
      certificate: async () => undefined,
      hasPresentSignature: async () => true,
      origin: async () => ({}),
      checkout: async () => ({
        head: {
          id: idOf(commit.number),
          time: commit.number,
          ancestors: Array.from({ length: commit.number }, (_, number) => idOf(number)),
          changes: [],
        },
        has: async ({ time }) => time <= commit.number,
      }),
      requireLease: async () => undefined,
      now,
      sleep: (delayMs) => outside('sleep', () => undefined, delayMs),
      every(delayMs, tick) {
        let isStopped = false;
        const again = () => void outside('timer', () => isStopped || [tick(), again()], delayMs);
        again();
        return () => {
          isStopped = true;
        };
      },
      progress: () => undefined,
      onSignal: () => () => undefined,
      notify: () => undefined,
    };
    return { ...fleet, ...broken.fleet?.(fleet) };
  }

  const site = {
    store,
    clusters,
    fleetOf,
    isDown: false,
    /** Commands reach no cluster, and learn of them from the probes of senders. */
    hasSenders: false,
    /** The one that gets all calls; by default each call goes to either. */
    instance: undefined,
    restart: (index) => instances.splice(index, 1, start(index)),
    /** Upgrades an instance from the last release, or takes it back to that. Returns which of the two it did. */
    switchRelease(index) {
      isLastRelease[index] = !isLastRelease[index];
      site.restart(index);
      return isLastRelease[index] ? 'function went back' : 'function upgraded';
    },
    async read(key) {
      const { bytes } = await store.get(key);
      return bytes && JSON.parse(new TextDecoder().decode(bytes));
    },
    /** The webhook configurations and native policies of a cluster. */
    backUp: (name) => [...clusters[name].objects].filter(([, { apiVersion }]) => apiVersion.startsWith('admission')),
    restore(name, objects) {
      for (const [key] of site.backUp(name)) clusters[name].objects.delete(key);
      clusters[name].put(...objects);
    },
    /** As Flux does. */
    applyFiles(name) {
      const [, derived] = /POSTERN_TOKEN: "?(\w+)/.exec(files.get(`.postern/clusters/${name}.yaml`));
      const secret = clusters[name].objects.get('Secret postern/postern-token');
      const tokenOf = (_, variable) => (secret ? atob(secret.data[variable]) : derived);
      const text = ['webhooks', 'native'].map((file) => files.get(`out/${name}/${file}.yaml`)).join('---\n');
      site.restore(
        name,
        parseAllDocuments(text.replace(/\$\{(POSTERN_TOKEN\w*)\}/g, tokenOf)).flatMap((one) => one.toJS() ?? []),
      );
    },
  };
  return site;
}

const idOf = (number) => String(number).padStart(40, '0');

function subjectOf(value = '') {
  const [one = ''] = [value].flat();
  return typeof one === 'string' ? one : (one.resource ?? `${one.kind} ${(one.metadata ?? one).name}`);
}
