/** `npm run chaos`: serves a cluster through each fault of a store, and prints what requests got. See test/chaos/faults.ts. */
import { FAULTS, runFault } from '../../test/chaos/faults.ts';

const names = Object.keys(FAULTS);
console.log(`${'fault, for 1.5 s'.padEnd(58)}${'responses'.padEnd(32)}new bundle`);
// a server waits for requests; here, only deadlines are left to wait for, and Node ends before they pass
setInterval(() => undefined, 1_000);
const rows = await Promise.all(names.map(runFault));
let failed = 0;
for (const { fault, responses, recoveredAfter } of rows) {
  const { 'first bundle': first = 0, 'second bundle': second = 0, ...others } = responses;
  const bad = Object.entries(others).map(([code, count]) => `${count} × ${code}`);
  if (bad.length > 0) failed++;
  const text = [`${first} old, ${second} new`, ...bad].join(', ');
  console.log(`${fault.padEnd(58)}${text.padEnd(32)}after ${Math.round(recoveredAfter)} ms`);
}
console.log(`${names.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
