/** `npm run bench -- growth [--write]`: one Node server with many policies and clusters, see test/bench/growth.ts. */
import { parseArgs } from 'node:util';
import { measureGrowth, SIZES } from '../../test/bench/growth.ts';
import { writeTable } from './benchmarks-page.mjs';

const { values } = parseArgs({ options: { write: { type: 'boolean', default: false } } });

const count = (number) => number.toLocaleString('en');
const table = [['clusters', 'policies of each', 'bundles', 'memory', 'until all answer', 'until all have changed']];
for (const size of SIZES) {
  const { clusters, policies, isShared } = size;
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${count(clusters)} clusters, ${count(policies)} policies`);
  const { memory, load, change } = await measureGrowth(size);
  const times = [load, change].map((seconds) => `${seconds.toFixed(1)} s`);
  table.push([count(clusters), count(policies), count(isShared ? 1 : clusters), `${memory.toFixed(0)} MB`, ...times]);
}
if (process.stderr.isTTY) process.stderr.write('\r\x1b[K');
console.log(
  table
    .map((row) =>
      row
        .map((cell) => cell.padEnd(18))
        .join('')
        .trimEnd(),
    )
    .join('\n'),
);
if (values.write) writeTable('bench:growth', table);
