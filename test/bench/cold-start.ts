/**
 * `npm run bench -- cold [--rounds 7] [--other <dist>] [--project <folder>]`: how long a denial takes in a new
 * instance, and in one that was idle for a minute, on the hosts of test/hosts. The store is 30 ms away. Linux only.
 * A second table compares the idle denial with 1 and with 100 clusters.
 *
 * `--other` measures another build in the same run. `--project` keeps the project there for the next run.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startLambdaHost } from '../hosts/lambda.ts';
import { lambdaRuntime } from '../hosts/lambda-runtime.ts';
import { send } from '../hosts/send.ts';
import { startWorkerHost } from '../hosts/worker.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { ROUND_TRIP_MS, startDistantStore } from './cold/distant-store.ts';
import { coldFixture } from './cold/fixture.ts';
import { addFleet, SKIPPING_HANDLER } from './cold/idle-fleet.ts';

const text = { type: 'string' } as const;
const { rounds = 7, other, project } = parseArgs({ options: { rounds: text, other: text, project: text } }).values;

// Node would parse these certificates at each start.
delete process.env.NODE_EXTRA_CA_CERTS;

const IDLE_MS = 60_000;
const FLEET_SIZES = [1, 100];
const FLEET_MINUTES = 20;

const scratch = temporaryFolder('bench');
const fixture = await coldFixture(resolve(project ?? join(scratch, 'project')));

/** Milliseconds of all threads of a process. The first field of `schedstat` has nanoseconds. */
function cpuMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`).map((id) =>
    readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'),
  );
  return threads.reduce((sum, line) => sum + Number.parseInt(line, 10) / 1e6, 0);
}

/** Each starts a host with a distant store, and gives the variables that lead there. */
const HOSTS = {
  async Lambda() {
    const host = await startLambdaHost();
    // Node still loads its roots and checks the self-signed certificate, so the handshake costs what a real one does.
    const variables = {
      AWS_ENDPOINT_URL: await startDistantStore(host.bucket.endpoint),
      NODE_TLS_REJECT_UNAUTHORIZED: '0',
    };
    return { host, variables };
  },
  async Worker() {
    const host = await startWorkerHost({ isolates: 1 });
    host.r2Fails = () => sleep(ROUND_TRIP_MS, false);
    return { host, variables: {} };
  },
};

/** Resolves to the milliseconds that a denial takes, by the clock and of CPU time. */
async function timeDenial(host) {
  const [pid] = host.pids();
  const [cpuBefore, sentAt] = [cpuMs(pid), performance.now()];

  const { body } = await send(host, fixture.violation);
  if (!body.includes('"allowed":false')) throw new Error(`no denial: ${body} ${JSON.stringify(host.logs)}`);
  return { wait: performance.now() - sentAt, cpu: cpuMs(pid) - cpuBefore };
}

/** Starts an instance on a host of its own, so that all can be idle in the same minute. */
async function startInstance(platform, code, more = {}) {
  const { host, variables } = await HOSTS[platform]();
  for (const key of await fixture.store.list(''))
    await host.store.putIfAbsent(key, (await fixture.store.get(key)).bytes);

  const settings = { POSTERN_PUBLIC_KEYS: fixture.publicKey, POSTERN_LOG_LEVEL: 'warn', POSTERN_VIOLATIONS: 'true' };
  await host.deploy({ ...settings, ...variables, ...more }, code);
  await host.warm?.();
  return host;
}

async function measureStart({ name, platform, code }) {
  const host = await startInstance(platform, code);
  const startCpu = cpuMs(host.pids()[0]);

  const first = await timeDenial(host);
  await send(host, fixture.probe);
  return { name, host, cold: { wait: startCpu + first.wait, cpu: startCpu + first.cpu } };
}

const lambda = (name, folder, file) => ({
  name: `Lambda: ${name}`,
  platform: 'Lambda',
  code: { task: resolve(folder), Handler: `${file}.handler`, MemorySize: 1024 },
});
const worker = (name, code) => ({ name: `Worker: ${name}`, platform: 'Worker', code });

const builds = Object.entries({ postern: 'dist', ...(other && { 'the other build': other }) });
const candidates = [
  lambda('an empty handler', 'test/bench/cold', 'empty'),
  lambda('the floor', 'test/bench/cold', 'floor'),
  ...builds.map(([name, dist]) => lambda(name, dist, 'lambda/index')),
  worker('an empty Worker', 'test/bench/cold/worker'),
  ...builds.map(([name, dist]) => worker(name, join(dist, 'worker'))),
];

const median = (values) => Math.round(values.toSorted((a, b) => a - b)[values.length >> 1]);

const runs = [];
try {
  for (let round = 0; round < Number(rounds); round++) {
    // The instance before a candidate can still be at work, so the order changes in each round.
    const inTurn = round % 2 === 0 ? candidates : candidates.toReversed();
    for (const candidate of inTurn) runs.push(await measureStart(candidate));
  }

  await sleep(IDLE_MS);
  for (const run of runs) run.idle = await timeDenial(run.host);
} finally {
  await Promise.all(runs.map(({ host }) => host.stop()));
}

console.log(`| ms, medians of ${rounds} | cold: wait | cold: CPU | idle: wait | idle: CPU |\n|---|---|---|---|---|`);
for (const { name } of candidates) {
  const own = runs.filter((run) => run.name === name);
  const cells = ['cold', 'idle'].flatMap((state) =>
    ['wait', 'cpu'].map((field) => median(own.map((run) => run[state][field]))),
  );
  console.log(`| ${name} | ${cells.join(' | ')} |`);
}

// The instances take turns, so that all meet the same load of the machine.
const fleets = builds.flatMap(([name, dist]) => FLEET_SIZES.map((size) => ({ name, dist, size, samples: [] })));
try {
  for (const fleet of fleets) {
    fleet.host = await startInstance('Lambda', SKIPPING_HANDLER, { BUILD: resolve(fleet.dist) });
    fleet.passMinute = await addFleet(fleet.host, fixture, fleet.size);
  }

  for (let minute = 0; minute < FLEET_MINUTES; minute++) {
    for (const { host, passMinute, samples } of fleets) {
      await passMinute();
      host.bucket.log.length = 0;
      samples.push({ ...(await timeDenial(host)), requests: host.bucket.log.length });
    }
  }
} finally {
  await Promise.all(fleets.map(({ host }) => host?.stop()));
}

console.log(
  `\n| Lambda, medians of ${FLEET_MINUTES} | clusters | requests | idle: wait | idle: CPU |\n|---|---|---|---|---|`,
);
for (const { name, size, samples } of fleets) {
  const cells = ['requests', 'wait', 'cpu'].map((field) => median(samples.map((sample) => sample[field])));
  console.log(`| ${name} | ${size} | ${cells.join(' | ')} |`);
}

const { node } = await lambdaRuntime();
if (String(execFileSync(node, ['-p', 'process.config.variables.node_use_node_snapshot'])).trim() !== 'true')
  console.log(
    "\nLambda's Node here has no start-up snapshot. That adds the same time to each of its cold starts, and so lowers their ratios.",
  );
console.log(`\nload average ${loadavg()[0].toFixed(1)}`);
rmSync(scratch, { recursive: true });
