/** `npm run fuzz -- import [--kyverno <command>] [--seed N] [--count M] [--show K]`: random policies of Kyverno, a third of them from test/fuzz/kyverno-cel.ts. */
import { parseArgs } from 'node:util';
import { fuzzKyverno, kyvernoCommand } from '../../test/fuzz/kyverno.ts';
import { fuzzKyvernoCel } from '../../test/fuzz/kyverno-cel.ts';

const { values } = parseArgs({
  options: {
    kyverno: { type: 'string' },
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '300' },
    show: { type: 'string', default: '10' },
  },
});
const [seed, count] = [Number(values.seed), Number(values.count)];
const kyverno = values.kyverno ?? (await kyvernoCommand()) ?? 'kyverno';

const celCount = Math.floor(count / 3);
const { findings: classic, skipped } = await fuzzKyverno(seed, count - celCount, kyverno);
const findings = [...classic, ...(await fuzzKyvernoCel(seed, celCount, kyverno))];
for (const { expression, what } of findings.slice(0, Number(values.show))) console.log(`${expression}\n  ${what}`);
console.log(`${count - findings.length - skipped} passed, ${findings.length} failed, ${skipped} skipped`);
process.exit(findings.length === 0 ? 0 : 1);
