/** Each benchmark that needs no peer runs once at a tiny size, so that none breaks unseen. No time is judged. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, inject, it } from 'vitest';
import { ifLambdaRuns } from '../hosts/lambda-runtime.ts';

/** The arguments of `npm run bench`, and something that only a working run prints. */
const RUNS = [
  ['admit --ms 1', /mutate: from/],
  ['audit scan 40', /judged: [1-9]/],
  ['audit report text', /text: \d+ ms of CPU/],
  ['cel --ms 0.01', /geomean postern: \d/],
  ['check --count 5 --only library,memory', /5 objects.*MB, [\d.]+ times/s],
  ['cluster --rounds 1 --requests 2 --turns 1 --distances 1', /violator ÷ native policies.*\nNode: prefilter /],
  ['cluster --rounds 1 --requests 2 --turns 1 --distances 1 --mutations 6', /prefilter, 1 ms away .* \(1\)/],
  ['facts 5', /'1 of 1'/],
  ['growth', /\d+ MB/],
  ['images', /five new images .* 35 requests/],
  ['lookups', /'denied of 200': 200.*'denied of 16': 16/s],
  ['prefilter', /a new Pod \| \d/],
  ['review', /dist +\d+ µs +\d/],
  ['runtime burst 0', /│ true +│ 0 /],
  ['runtime cost', /'lambda'/],
  ['runtime plateau', /│ 800 /],
  ['runtime reads', /reads a minute/],
  ['runtime report', /'report -o json' +│ \d/],
  ['runtime worker', /'small reviews' +│ 2 +│ 2 /],
  ['sender 18', /audited prod/],
  ['start', /--version/],
  ['sync', /an unchanged sync \| \d/],
  ['tail', /prefilter-4 \| \d/],
];
const WITH_LAMBDA = [
  [
    'cluster --rounds 1 --requests 2 --turns 1 --distances 1 --platforms',
    /Worker: empty handler .*Lambda: prefilter /s,
  ],
  ['cold --rounds 1', /the floor.*an empty Worker/s],
  ['runtime fleet', /'Worker' +│ 'with a canary' +│ \d.*'Lambda'/s],
];

function bench(args) {
  const PATH = `${inject('programs')}:${process.env.PATH}`;
  const env = { ...process.env, PATH, POSTERN_BENCH_TINY: '1', NO_COLOR: '1' };
  return promisify(execFile)('npm', ['run', '--silent', 'bench', '--', ...args], { env });
}

it.each([...RUNS, ...(await ifLambdaRuns(...WITH_LAMBDA))])('`bench %s` prints its result', async (line, result) => {
  const { stdout } = await bench(line.split(' '));

  expect(stdout).toMatch(result);
  expect(stdout).not.toContain('NaN');
});

it('each benchmark that the launcher lists has a run here', async () => {
  const { stderr } = await bench([]).catch((error) => error);

  const names = [...RUNS, ...WITH_LAMBDA].map(([line]) => line.split(' ')[0]);
  expect(new Set(names)).toEqual(new Set(stderr.match(/(?<=^ {2})\w+/gm)));
});
