/** `npm run bench -- runtime <name> [argument]`: the function under bursts, over time and in large fleets. */
import { loadavg } from 'node:os';
import { burst } from './burst.ts';
import { cost } from './cost.ts';
import { fleet } from './fleet.ts';
import { plateau } from './memory.ts';
import { report } from './report.ts';
import { reads } from './usage.ts';
import { workerMemory } from './worker-memory.ts';

const BENCHMARKS = new Map(Object.entries({ burst, fleet, reads, cost, worker: workerMemory, plateau, report }));

const run = BENCHMARKS.get(process.argv[2] ?? '');
if (!run) {
  console.error(`usage: npm run bench -- runtime <${[...BENCHMARKS.keys()].join('|')}>`);
  process.exit(2);
}
const rounded = (_: string, value: unknown): unknown => (typeof value === 'number' ? Number(value.toFixed(2)) : value);
console.table(JSON.parse(JSON.stringify(await run(process.argv[3]), rounded)));
console.log(`load average ${loadavg()[0]}`);
