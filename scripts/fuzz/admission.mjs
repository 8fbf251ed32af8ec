/**
 * `npm run fuzz -- admission --seed N --count M [--oracle <binary>|none] [--kubernetes 1.37] [--show K]`: random policies, see
 * test/fuzz/fuzz-admission.ts. With `--prefilter`, M pairs of a policy and a request judge the prefilter, see test/fuzz/prefilter.ts.
 */
import { writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { oracleProgram } from '../../test/cluster/oracle/oracle.ts';
import { fuzzAdmission } from '../../test/fuzz/fuzz-admission.ts';
import { prefilterFindings } from '../../test/fuzz/prefilter.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '2000' },
    oracle: { type: 'string' },
    kubernetes: { type: 'string' },
    show: { type: 'string', default: '20' },
    out: { type: 'string' },
    prefilter: { type: 'boolean', default: false },
  },
});
const fuzz = values.prefilter ? prefilterFindings : fuzzAdmission;
const oracle = values.oracle === 'none' ? undefined : (values.oracle ?? (await oracleProgram(values.kubernetes)));
const count = Number(values.count);
const findings = await fuzz(Number(values.seed), count, oracle, values.kubernetes, (done) => {
  if (process.stderr.isTTY) process.stderr.write(`\r${done} of ${count}`);
});
if (process.stderr.isTTY) process.stderr.write('\n');
for (const { id, what } of findings.slice(0, Number(values.show))) console.log(`${id}\n  ${what}`);
if (values.out) await writeFile(values.out, findings.map(({ text }) => `${text}\n`).join(''));
const caveat = oracle ? '' : ', without the oracle: nothing was compared with Kubernetes';
console.log(`${count - findings.length} passed, ${findings.length} failed${caveat}`);
process.exit(findings.length === 0 ? 0 : 1);
