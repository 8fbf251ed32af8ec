/** `npm run stress [-- <scale>]`: the scenarios of test/stress/scenarios.ts at full length, or at a share of it. Needs `npm run build`. */
import { SCENARIOS } from '../../test/stress/scenarios.ts';

const scale = Number(process.argv[2] ?? 1);
if (!(scale > 0 && scale <= 1)) {
  console.error('usage: npm run stress -- <share of the full length, above 0 and up to 1>');
  process.exit(2);
}
let failed = 0;
for (const [name, run] of Object.entries(SCENARIOS)) {
  const { seen, wrong } = await run(scale);
  if (wrong.length > 0) failed++;
  console.log(`${wrong.length === 0 ? 'ok    ' : 'FAILED'}  ${name}\n        ${seen}`);
  for (const text of wrong) console.log(`        ${text.slice(0, 400)}`);
}
console.log(`${Object.keys(SCENARIOS).length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
