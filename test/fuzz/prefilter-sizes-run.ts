/** `npm run fuzz -- sizes [--seed 1000 --count 500 --kubernetes 1.38]`: a long run of prefilter-sizes.ts. Each round is one random condition. */
import { parseArgs } from 'node:util';
import { fuzzSizes } from './prefilter-sizes.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1000' },
    count: { type: 'string', default: '500' },
    kubernetes: { type: 'string' },
  },
});
const { growths, near, findings } = fuzzSizes(Number(values.seed), Number(values.count), values.kubernetes);
for (const finding of findings) console.log(JSON.stringify(finding));
console.log(`${growths} growths, ${near} of them to a quarter of the cost limit or more; ${findings.length} overruns`);
process.exitCode = findings.length > 0 ? 1 : 0;
