/**
 * `npm run bench -- cluster [--rounds 3 --requests 120 --turns 50 --distances 10,40 --platforms --peers --patches --floor --mutations 20 --write]`: admission in a real API server, native and by webhook. Needs Go for
 * the first run. `--peers` adds Kyverno and Gatekeeper, and leaves out policies that they cannot run as postern does.
 * It then measures a Pod that needs five patches beside Kyverno. `--patches` measures only that.
 * `--rounds` of `--requests` give the CPU time, and `--turns` of a few requests give the latency.
 * `--platforms` adds the Worker and the Lambda handler. `--distances` are round-trip times in milliseconds.
 * `--floor` compares only the prefilter with its floor, and writes nothing.
 * `--mutations` replaces the shipped policies by two validations and so many mutations that must run in order.
 * `--write` puts the figures of `--peers` or `--mutations` into docs/maintainers/benchmarks.md, and with `--peers --platforms` also into the README.
 */
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { measureCluster } from '../../test/bench/cluster.ts';
import { PEERS } from '../../test/bench/peers.ts';
import { buildPeers } from '../../test/bench/run-peers.ts';
import { sized } from '../../test/bench/size.ts';
import { clusterPrograms } from '../../test/cluster/harness/programs.ts';
import { shippedForPods } from '../../test/support/fixtures/shipped.ts';
import { writeTable } from './benchmarks-page.mjs';
import * as tables from './cluster-tables.ts';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    requests: { type: 'string', default: '120' },
    turns: { type: 'string', default: '50' },
    distances: { type: 'string', default: '10,40' },
    peers: { type: 'boolean', default: false },
    patches: { type: 'boolean', default: false },
    platforms: { type: 'boolean', default: false },
    floor: { type: 'boolean', default: false },
    mutations: { type: 'string', default: '0' },
    write: { type: 'boolean', default: false },
  },
});
const programs = await clusterPrograms(console.error);
if (programs === undefined) process.exit(0);

const mutations = Number(values.mutations);
/** Added times scatter by about this much between runs, in milliseconds. The many requests of `--floor` resolve more. */
const noiseMs = values.floor ? 0.1 : 0.5;

const validated = values.patches ? undefined : await measurePolicies();
const patched = values.patches || (values.peers && !values.floor) ? await measurePatches() : undefined;
if (values.write && values.platforms && validated && patched)
  writeTable('bench:speed', tables.readmeTable({ validated, patched }, noiseMs, PEERS[0].name), '', 'README.md');

async function measurePolicies() {
  const peers = values.peers ? await buildPeers(programs, console.error) : [];
  // Peers get what validates in the one webhook with `failurePolicy: Fail`. Kyverno does not report violations of `resource-limits`.
  const notForPeers = /^kind: Mutating|^ {2}(failurePolicy: Ignore|name: resource-limits)/m;
  const forPods = shippedForPods((text) => !(values.peers && notForPeers.test(text)));
  const policies = mutations > 0 ? ['image-digests'] : sized(forPods, ['image-digests', 'default-resource-requests']);

  const figures = await measure({ policies, mutations, peers, isFloorOnly: values.floor });
  const { note, added, ratios } = report(figures, `${policies.length + 1 + mutations} policies`);
  if (!values.write || values.floor) return figures;

  if (values.peers) {
    writeTable('bench:peers', added, note);
    writeTable('bench:ratios', ratios);
  } else if (mutations > 0) {
    writeTable('bench:mutations', added, note);
  }
  return figures;
}

async function measurePatches() {
  const mutatingPeers = PEERS.filter(({ mutating }) => mutating);
  const peers = values.peers ? await buildPeers(programs, console.error, mutatingPeers) : [];

  const figures = await measure({ patches: true, policies: [], mutations: 0, peers, isFloorOnly: false });
  const { note, added, ratios } = report(figures, 'Five mutations', peers[0]?.name);
  if (!values.write || peers.length === 0) return figures;

  writeTable('bench:patches', added, note);
  writeTable('bench:patch-ratios', ratios);
  return figures;
}

async function measure(options) {
  const figures = await measureCluster(programs, {
    ...options,
    platforms: values.platforms,
    distances: values.distances.split(',').filter(Boolean).map(Number),
    rounds: Number(values.rounds),
    requests: Number(values.requests),
    turns: Number(values.turns),
    progress: (text) => process.stderr.isTTY && process.stderr.write(`\r\x1b[K${text}`),
  });
  if (process.stderr.isTTY) process.stderr.write('\r\x1b[K');

  if (figures.some(({ mode, calls }) => mode === tables.FALSE_CONDITIONS && calls > 0))
    throw new Error('the floor has called a webhook');
  return figures;
}

/** Prints the tables of a run, and returns them. The ratios are to `peer`, or else to native policies. */
function report(figures, subject, peer) {
  const base = figures.find(({ mode }) => mode === tables.NO_POLICIES);
  const note = [
    `${subject}, medians of ${values.turns} turns and of ${values.rounds} rounds of ${values.requests} Pods, load average ${loadavg()[1].toFixed(1)}.`,
    `Without policies a small Pod takes ${base.latency.toFixed(1)} ms.`,
  ].join(' ');
  const added = tables.addedTimesTable(figures, noiseMs);
  const ratios = tables.ratiosTable(figures, noiseMs, peer);

  console.log(note);
  for (const table of [added, ratios]) {
    console.log();
    for (const [mode, ...cells] of table)
      console.log(mode.padEnd(40) + cells.map((cell) => cell.padStart(34)).join(''));
  }
  return { note, added, ratios };
}
