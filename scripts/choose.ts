/** `npm run bench -- <name> [flags]` and `npm run fuzz -- <name> [flags]`. Without a name it lists them. */
import { spawnSync } from 'node:child_process';
import { buildIfStale, runWithoutLeftovers } from './bench/run-benchmark.ts';

interface Program {
  /** From the project's root. Its first comment has the flags. */
  readonly file: string;
  readonly about: string;
  readonly nodeFlags?: readonly string[];
}

const PROGRAMS: Readonly<Record<string, Readonly<Record<string, Program>>>> = {
  bench: {
    admit: { file: 'scripts/bench/admit.mjs', about: 'one review, against growing sets of policies' },
    audit: { file: 'test/bench/audit.ts', about: 'audits of stored objects, and the report over them' },
    cel: { file: 'scripts/bench/cel.mjs', about: 'CEL beside other libraries', nodeFlags: ['--expose-gc'] },
    check: { file: 'test/bench/check.ts', about: '`postern check` on many manifests' },
    cluster: { file: 'scripts/bench/cluster.mjs', about: 'latency and CPU in front of a real API server' },
    cold: { file: 'test/bench/cold-start.ts', about: 'the first denial of a new instance' },
    facts: { file: 'test/bench/facts.ts', about: 'the cost of a change in a large cluster, and how soon it counts' },
    growth: { file: 'scripts/bench/growth.mjs', about: 'one server with many policies and clusters' },
    images: { file: 'test/bench/images.ts', about: 'reviews that verify signatures' },
    lookups: { file: 'test/bench/lookups.ts', about: 'reviews that look up other objects' },
    prefilter: { file: 'test/bench/prefilter.ts', about: "the API server's CPU time to compile it" },
    review: { file: 'test/bench/review.ts', about: 'the CPU time of a review, beside a webhook that does nothing' },
    runtime: { file: 'test/bench/runtime.ts', about: 'bursts, reads of the store, memory and cost' },
    sender: { file: 'test/bench/sender.ts', about: "the sender's memory, with many Pods under a look-up and an audit" },
    start: { file: 'test/bench/start.ts', about: 'the CPU time that the command needs to start' },
    sync: { file: 'test/bench/sync.ts', about: 'the plan, the sync and the status of 100 clusters' },
    tail: { file: 'test/bench/tail.ts', about: 'the slowest request of a run that spans a resync' },
  },
  fuzz: {
    admission: {
      file: 'scripts/fuzz/admission.mjs',
      about: 'random policies against the API server, or the prefilter',
    },
    cel: { file: 'scripts/fuzz/cel.mjs', about: 'random expressions against cel-go' },
    sizes: { file: 'test/fuzz/prefilter-sizes-run.ts', about: "growing objects against the prefilter's size test" },
    rego: { file: 'test/fuzz/rego-run.ts', about: 'random programs of Rego against OPA' },
    gatekeeper: {
      file: 'test/fuzz/gatekeeper-run.ts',
      about: 'random constraints and sets of mutators against Gatekeeper',
    },
    import: { file: 'scripts/fuzz/import.mjs', about: "random policies of Kyverno against Kyverno's CLI" },
  },
};

const [group = '', name = '', ...flags] = process.argv.slice(2);
const programs = new Map(Object.entries(PROGRAMS[group] ?? {}));
const program = programs.get(name);
if (program) {
  const args = [...(program.nodeFlags ?? []), 'scripts/run.mjs', program.file, ...flags];
  if (group === 'bench') process.exitCode = buildIfStale() ? await runWithoutLeftovers(args) : 1;
  else process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
} else {
  console.error(`usage: npm run ${group} -- <name> [flags]\n`);
  for (const [known, { about }] of programs) console.error(`  ${known.padEnd(12)}${about}`);
  process.exitCode = 2;
}
