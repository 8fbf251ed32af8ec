/**
 * Runs a file of vectors: `npm run vectors -- <suite> <file> [--kubernetes 1.37] [--out failures.jsonl]
 * [--filter <id or regex>] [--limit N]`.
 *
 * `test/conformance/read-cases.ts` says where the outcomes of other versions than 1.36 are.
 *
 * A suite is a module of `SUITES` with `loadCases(text)` → cases with an `id`, and `runCase(case, version)`
 * → the fields that differ, each `{field, expected, actual}`; no field means that the case passed.
 * A suite whose vectors are a folder has `loadFolder(path)` instead of `loadCases`.
 */
import { writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { EXACT_VERSIONS } from '../../src/engine/kubernetes/versions.ts';
import { readCases } from '../../test/conformance/read-cases.ts';

const SUITES = {
  admission: () => import('../../test/conformance/admission.ts'),
  cel: () => import('../../test/conformance/cel.ts'),
  images: () => import('../../test/conformance/images.ts'),
  intake: () => import('../../test/conformance/intake.ts'),
  merge: () => import('../../test/conformance/merge.ts'),
  'pod-security': () => import('../../test/conformance/pod-security.ts'),
  prefilter: () => import('../../test/conformance/prefilter.ts'),
  sigstore: () => import('../../test/conformance/sigstore.ts'),
};

function usage(message) {
  process.stderr.write(
    `${message}\nusage: npm run vectors -- <suite> <file> [--kubernetes 1.37] [--out failures.jsonl] [--filter <id or regex>] [--limit N]\n`,
  );
  process.exit(2);
}

function options() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        kubernetes: { type: 'string' },
        out: { type: 'string' },
        filter: { type: 'string' },
        limit: { type: 'string' },
      },
    });
  } catch (error) {
    return usage(error.message);
  }
}

const { values, positionals } = options();
const [suite, file] = positionals;
if (!suite || !file || positionals.length > 2) usage('a suite and a file are needed');
const suites = Object.keys(SUITES);
if (!suites.includes(suite)) usage(`no suite \`${suite}\`; there are: ${suites.join(', ')}`);

const { loadCases, loadFolder, runCase, summary } = await SUITES[suite]();
const { kubernetes } = values;
if (kubernetes !== undefined && !EXACT_VERSIONS.includes(kubernetes)) {
  usage(`no outcomes for \`${kubernetes}\`; there are those of ${EXACT_VERSIONS.join(', ')}`);
}
const cases = await read();

async function read() {
  try {
    return loadFolder ? await loadFolder(file) : readCases(file, loadCases, kubernetes);
  } catch (error) {
    return usage(`cannot read \`${file}\`: ${error.message}`);
  }
}

const wanted = values.filter === undefined ? cases : selected(cases, values.filter);
const limit = values.limit === undefined ? wanted.length : Number(values.limit);

/** The case with exactly that id, otherwise all whose id the expression finds. */
function selected(all, filter) {
  const exact = all.filter((one) => String(one.id) === filter);
  if (exact.length > 0) return exact;
  const pattern = new RegExp(filter);
  return all.filter((one) => pattern.test(String(one.id)));
}

const failures = [];
let passed = 0;
let failed = 0;
for (const one of wanted.slice(0, limit)) {
  const differences = await differencesOf(one);
  if (differences.length === 0) passed++;
  else failed++;
  for (const difference of differences) failures.push({ id: one.id, ...difference });
}

async function differencesOf(one) {
  try {
    return await runCase(one, kubernetes);
  } catch (error) {
    return [{ field: 'exception', expected: 'none', actual: String(error?.stack ?? error) }];
  }
}

if (summary) console.log(summary());
const printable = (_, value) => (typeof value === 'bigint' ? `${value}n` : value);
if (values.out)
  await writeFile(values.out, failures.map((failure) => `${JSON.stringify(failure, printable)}\n`).join(''));
process.stdout.write(`${passed} passed, ${failed} failed\n`, () => process.exit(failed > 0 ? 1 : 0));
