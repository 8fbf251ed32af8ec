/**
 * `npm run bench -- cold [--rounds 7] [--other <dist>] [--project <folder>]`: the CPU time of a new instance, from the
 * start of its process to its first denial, on the hosts of test/hosts. Linux only.
 *
 * `--other` measures another build in the same run. `--project` keeps the project there for the next run.
 */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { startLambdaHost } from '../hosts/lambda.ts';
import { send } from '../hosts/send.ts';
import { startWorkerHost } from '../hosts/worker.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { coldFixture } from './cold/fixture.ts';

const text = { type: 'string' } as const;
const { rounds = 7, other, project } = parseArgs({ options: { rounds: text, other: text, project: text } }).values;

const scratch = temporaryFolder('bench');
const fixture = await coldFixture(resolve(project ?? join(scratch, 'project')));

/** Milliseconds of all threads of a process. The first field of `schedstat` has nanoseconds. */
function cpuMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`).map((id) =>
    readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'),
  );
  return threads.reduce((sum, line) => sum + Number.parseInt(line, 10) / 1e6, 0);
}

async function measure(host, { code, variables, isProbed }) {
  await host.deploy({ POSTERN_PUBLIC_KEYS: fixture.publicKey, POSTERN_LOG_LEVEL: 'warn', ...variables }, code);
  await host.warm?.();
  if (isProbed) await send(host, fixture.probe);
  const [pid] = host.pids();
  const start = cpuMs(pid);

  const { body } = await send(host, fixture.violation);
  const total = cpuMs(pid);
  if (!body.includes('"allowed":false')) throw new Error(`no denial: ${body} ${JSON.stringify(host.logs)}`);

  await send(host, fixture.violation);
  return { start, first: total - start, total, next: cpuMs(pid) - total };
}

/** Runs the candidates in turns, and prints their medians. The ratio is to the total of `baseline`. */
async function compare(title: string, host, baseline: string, candidates) {
  for (const key of await fixture.store.list(''))
    await host.store.putIfAbsent(key, (await fixture.store.get(key)).bytes);

  const runs = Object.fromEntries(Object.keys(candidates).map((name) => [name, []]));
  try {
    for (let round = 0; round < Number(rounds); round++)
      for (const [name, candidate] of Object.entries(candidates)) runs[name].push(await measure(host, candidate));
  } finally {
    await host.stop();
  }

  const median = (name, field) => runs[name].map((run) => run[field]).sort((a, b) => a - b)[Math.floor(rounds / 2)];
  console.log(
    `\n| ${title} | start | first denial | both | times ${baseline} | next denial |\n|---|---|---|---|---|---|`,
  );
  for (const name of Object.keys(runs)) {
    const [start, first, total, next] = ['start', 'first', 'total', 'next'].map((field) =>
      median(name, field).toFixed(),
    );
    console.log(
      `| ${name} | ${start} | ${first} | ${total} | ${(total / median(baseline, 'total')).toFixed(2)} | ${next} |`,
    );
  }
}

const builds = (codeIn) => ({
  postern: { code: codeIn('dist'), variables: { POSTERN_VIOLATIONS: 'false' } },
  'postern, storing the violation': { code: codeIn('dist'), variables: { POSTERN_VIOLATIONS: 'true' } },
  'postern, with a probe in the start': { code: codeIn('dist'), isProbed: true },
  ...(other && { 'the other build': { code: codeIn(other) } }),
});
const handler = (folder, file) => ({ task: resolve(folder), Handler: `${file}.handler`, MemorySize: 1024 });

await compare('Lambda', await startLambdaHost(), 'the floor', {
  'an empty handler': { code: handler('test/bench/cold', 'empty') },
  'the floor': { code: handler('test/bench/cold', 'floor') },
  ...builds((dist) => handler(dist, 'lambda/index')),
});
await compare('Worker', await startWorkerHost({ isolates: 1 }), other ? 'the other build' : 'an empty Worker', {
  'an empty Worker': { code: 'test/bench/cold/worker' },
  ...builds((dist) => join(dist, 'worker')),
});

console.log(`\nCPU milliseconds, medians of ${rounds}; load average ${loadavg()[0].toFixed(1)}`);
rmSync(scratch, { recursive: true });
