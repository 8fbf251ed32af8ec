/**
 * `npm run bench -- cluster [--rounds 7 --requests 200 --distances 10,40 --platforms --peers --floor --mutations 20 --write]`: admission in a real API server, native and by webhook. Needs Go for
 * the first run. `--peers` adds Kyverno and Gatekeeper, and leaves out policies that they cannot run as postern does.
 * `--platforms` adds the Worker and the Lambda handler. `--distances` are round-trip times in milliseconds.
 * `--floor` compares only the prefilter with its floor, and writes nothing.
 * `--mutations` replaces the shipped policies by one validation and so many mutations that must run in order.
 * `--write` puts the figures of `--peers` or `--mutations` into docs/maintainers/benchmarks.md.
 */
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { importSource } from '../bundle-module.mjs';
import { writeTable } from './benchmarks-page.mjs';

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '7' },
    requests: { type: 'string', default: '200' },
    distances: { type: 'string', default: '10,40' },
    peers: { type: 'boolean', default: false },
    platforms: { type: 'boolean', default: false },
    floor: { type: 'boolean', default: false },
    mutations: { type: 'string', default: '0' },
    write: { type: 'boolean', default: false },
  },
});
const { clusterPrograms } = await importSource('test/cluster/harness/programs.ts');
const programs = await clusterPrograms(console.error);
if (programs === undefined) process.exit(0);
const { FLOOR, measureCluster } = await importSource('test/bench/cluster.ts');
const { shippedForPods } = await importSource('test/support/fixtures/shipped.ts');
const { sized } = await importSource('test/bench/size.ts');
const { buildPeers } = await importSource('test/bench/run-peers.ts');
const peers = values.peers ? await buildPeers(programs, console.error) : [];

/** Peers get what validates in the one webhook with `failurePolicy: Fail`. Kyverno does not report violations of `resource-limits`. */
const NOT_FOR_PEERS = /^kind: Mutating|^ {2}(failurePolicy: Ignore|name: resource-limits)/m;
const forPods = shippedForPods((text) => !(values.peers && NOT_FOR_PEERS.test(text)));
const mutations = Number(values.mutations);
const policies = mutations > 0 ? ['image-digests'] : sized(forPods, ['image-digests', 'default-resource-requests']);
const figures = await measureCluster(programs, {
  policies,
  mutations,
  peers,
  platforms: values.platforms,
  isFloorOnly: values.floor,
  distances: values.distances.split(',').filter(Boolean).map(Number),
  rounds: Number(values.rounds),
  requests: Number(values.requests),
  progress: (text) => process.stderr.isTTY && process.stderr.write(`\r\x1b[K${text}`),
});
if (process.stderr.isTTY) process.stderr.write('\r\x1b[K');

if (figures.some(({ mode, calls }) => mode === FLOOR && calls > 0)) throw new Error('the floor has called a webhook');

const number = (value) => value.toFixed(1);
/** Added times scatter by about this much between runs, in milliseconds. The many rounds of `--floor` resolve more. */
const NOISE_MS = values.floor ? 0.1 : 1;
const BELOW_NOISE = 'below the noise';
const addedText = (value) => (value < NOISE_MS ? `<${NOISE_MS}` : number(value));
const ratioText = (ours, theirs) => (Math.min(ours, theirs) < NOISE_MS ? BELOW_NOISE : (ours / theirs).toFixed(2));
const at = (mode, pod) => figures.find((row) => row.mode === mode && row.pod === pod);
/** Beyond a cluster without policies. CPU is that of the API server and the webhook together. */
const added = (mode, pod) => {
  const [own, base] = [at(mode, pod), at('no policies', pod)];
  return { latency: own.latency - base.latency, cpu: own.apiServer + own.webhook - base.apiServer };
};
const [modes, pods] = ['mode', 'pod'].map((key) => [...new Set(figures.map((row) => row[key]))]);
const rows = modes.filter((mode) => mode !== 'no policies');
const head = ['added ms: latency / CPU (calls)', ...pods, 'ms after an apply'];
const cells = [
  ...rows.map((mode) => [
    mode,
    ...pods.map((pod) => {
      const { latency, cpu } = added(mode, pod);
      return `${addedText(latency)} / ${addedText(cpu)} (${Math.round(at(mode, pod).calls * 100) / 100})`;
    }),
    String(Math.round(at(mode, 'small').pause)),
  ]),
  ...[
    ['prefilter', 'native policies', 'native'],
    ['prefilter and failClosed', 'native policies', 'native'],
    // The floor is small, so a ratio to it needs the many rounds of `--floor`.
    ...(values.floor ? [['prefilter', FLOOR, '`false`']] : []),
  ]
    .filter(([, other]) => modes.includes(other))
    .map(([mode, other, label]) => [
      `**${mode} ÷ ${label}**`,
      ...pods.map((pod) => {
        const [ours, theirs] = [added(mode, pod), added(other, pod)];
        const ratios = ['latency', 'cpu'].map((key) => ratioText(ours[key], theirs[key]));
        return ratios.every((text) => text === BELOW_NOISE) ? BELOW_NOISE : ratios.join(' / ');
      }),
      '',
    ]),
];
const base = at('no policies', 'small');
const note = [
  `${policies.length + mutations} policies, medians of ${values.rounds} rounds of ${values.requests} Pods, load average ${number(loadavg()[1])}.`,
  `Without policies a small Pod takes ${number(base.latency)} ms.`,
].join(' ');

console.log(`${note}\n`);
for (const [mode, ...rest] of [head, ...cells])
  console.log(mode.padEnd(40) + rest.map((cell) => cell.padStart(22)).join(''));

// The page has a table for each of these two kinds of run.
const table = values.peers ? 'bench:peers' : mutations > 0 && 'bench:mutations';
if (values.write && table && !values.floor) writeTable(table, [head, ...cells], note);
