import { expect, it } from 'vitest';
import { addedTimesTable, FALSE_CONDITIONS, ratiosTable, readmeTable } from '../../../scripts/bench/cluster-tables.ts';

const NOISE_MS = 0.5;

/** The figures of one mode. Each Pod has its latency, the CPU times of the API server and the webhook, and its calls. */
function measured(mode, small, violator = small) {
  return Object.entries({ small, violator }).map(([pod, [latency, apiServer, webhook = 0, calls = 0]]) => {
    return { mode, pod, latency, apiServer, webhook, calls, pause: 12.4 };
  });
}

const BASE = measured('no policies', [2, 3]);
const NATIVE = measured('native policies', [11, 22], [12, 23]);
const NODE = [
  ...measured('Node: empty handler', [3, 4, 1, 1]),
  ...measured('Node: prefilter', [2.4, 3.5], [4.5, 5, 2, 1]),
];

it('each cell has what a mode adds, with the CPU time of both processes, and no figure below the noise', () => {
  expect(addedTimesTable([...BASE, ...NODE], NOISE_MS)).toEqual([
    ['added ms: latency / CPU (calls)', 'small', 'violator', 'slowest ms after an apply'],
    ['Node: empty handler', '1.0 / 2.0 (1)', '1.0 / 2.0 (1)', '12'],
    ['Node: prefilter', '<0.5 / 0.5 (0)', '2.5 / 4.0 (1)', '12'],
  ]);
});

it.each([
  { name: 'native policies', figures: [...NODE, ...NATIVE], cells: ['0.25 / 0.20', '0.15 / 0.10'] },
  {
    name: 'a divisor below the noise',
    figures: [...NODE, ...measured('native policies', [2.1, 3.5])],
    cells: ['below the noise / 8.00', 'below the noise / 4.00'],
  },
  {
    name: 'only the floor of the prefilter',
    figures: [...measured('Node: prefilter', [4, 6]), ...measured(FALSE_CONDITIONS, [3, 4])],
    cells: ['2.00 / 3.00', 'not measured'],
  },
])("the violator's ratios in a run with $name", ({ figures, cells }) => {
  expect(ratiosTable([...BASE, ...figures], NOISE_MS).slice(1)).toEqual([['Node: prefilter', ...cells]]);
});

it('the README shows each host, a distant one, native policies and a peer, with the patches of their own run', () => {
  const others = [
    ...measured('Worker: prefilter', [2.6, 0], [6, 0]),
    ...measured('Lambda: prefilter', [2.7, 0], [7, 0]),
    ...measured('Node: prefilter, 40 ms away', [2, 0], [45, 0]),
    ...measured('a peer', [8, 0], [9, 0]),
  ];
  const validated = [...BASE, ...NODE, ...NATIVE, ...others];
  const patched = validated
    .filter(({ pod }) => pod === 'violator')
    .map((row) => ({ ...row, pod: 'patched', latency: 2 * row.latency }));

  expect(readmeTable({ validated, patched }, NOISE_MS, 'a peer').slice(1)).toEqual([
    ['postern as a Worker', '0.6 ms', '4.0 ms', '8.0 ms'],
    ['postern on Lambda', '0.7 ms', '5.0 ms', '10.0 ms'],
    ["postern's Node server", '<0.5 ms', '2.5 ms', '5.0 ms'],
    ['the same, 40 ms away', '<0.5 ms', '43.0 ms', '86.0 ms'],
    ['native policies', '9.0 ms', '10.0 ms', '20.0 ms'],
    ['a peer', '6.0 ms', '7.0 ms', '14.0 ms'],
  ]);
});

it('a run without one of the hosts gives no table for the README', () => {
  const validated = [...BASE, ...NODE, ...NATIVE];
  expect(() => readmeTable({ validated, patched: validated }, NOISE_MS, 'a peer')).toThrow('"Worker: prefilter"');
});
