/** `npm run fuzz -- cel --seed N --count M [--oracle <binary>|none] [--kubernetes 1.37] [--show K]`: random expressions, see test/fuzz/cel.ts. */
import { parseArgs } from 'node:util';
import { oracleProgram } from '../../test/cluster/oracle/oracle.ts';
import { fuzzCel } from '../../test/fuzz/cel.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '10000' },
    oracle: { type: 'string' },
    kubernetes: { type: 'string' },
    show: { type: 'string', default: '20' },
  },
});
const oracle = values.oracle === 'none' ? undefined : (values.oracle ?? (await oracleProgram(values.kubernetes)));
const count = Number(values.count);
const findings = await fuzzCel(Number(values.seed), count, oracle, values.kubernetes, (done) => {
  if (process.stderr.isTTY) process.stderr.write(`\r${done} of ${count}`);
});
if (process.stderr.isTTY) process.stderr.write('\n');
for (const { expression, what } of findings.slice(0, Number(values.show))) console.log(`${expression}\n  ${what}`);
const caveat = oracle ? '' : ', without the oracle: nothing was compared with Kubernetes';
console.log(`${count - findings.length} passed, ${findings.length} failed${caveat}`);
process.exit(findings.length === 0 ? 0 : 1);
