/** `postern eval`: answers one AdmissionReview. */

import { admitAndCheckPatch } from '#authoring/check';
import { compileSources, factSourceOf, readFactsFile, readManifests, readText } from '#authoring/files';
import {
  type ExitCode,
  type Io,
  oneLine,
  patchLines,
  printDiagnostics,
  shellCommand,
  storyLines,
} from '#authoring/output';
import { combinePhases, explainerOf, storyOf } from '#authoring/simulate';
import type { Explainer } from '#compiler/explain';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies, Phase } from '#engine/policy';
import { decodeReview, type Engine, encodeReview, loadEngine } from '#runtime/admission';
import type { FactSource } from '#runtime/facts';
import type { Arguments } from './arguments.ts';
import { engineOfFile } from './bundle-file.ts';
import { CLUSTER_FLAG, loadMutationSorter, viewFor, viewRequest } from './cluster-flag.ts';
import { KUBERNETES_FLAG } from './kubernetes-version.ts';
import { PROJECT_FLAG } from './project-flag.ts';
import { defineVerb, type Verb } from './verb.ts';
import { VERBOSE_FLAG } from './verbose-flag.ts';

export const evalVerb: Verb = defineVerb({
  name: 'eval',
  usage: '(--bundle <file> | --policies <file|folder>...) [flags] [review.json|-]',
  description: [
    'Reads an AdmissionReview with a request and prints the AdmissionReview with the response. Like the API server, it',
    'runs the mutating policies first, then the validating ones on the changed object. Facts of the cluster, such as',
    'the labels of a namespace, come from a file. Exit code 1: denied; 3: could not decide.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    bundle: { short: 'b', value: 'file', help: 'a bundle made by `postern compile`' },
    policies: { short: 'f', value: 'path', many: true, help: 'policies to compile' },
    kubernetes: KUBERNETES_FLAG,
    cluster: CLUSTER_FLAG,
    facts: { value: 'file', help: 'namespaces, params and access rules, YAML or JSON (docs/guides/facts.md)' },
    phase: { value: 'phase', choices: ['both', 'mutate', 'validate'], help: 'which policies to run' },
    output: { short: 'o', value: 'format', choices: ['json', 'text'], help: 'the review, or a summary for people' },
    explain: { help: 'a summary, and what each policy and each expression gives' },
    verbose: VERBOSE_FLAG,
  },
  examples: [
    ['postern eval --bundle policies.json.gz review.json', 'the response of a webhook'],
    ['postern eval -f policies/ --explain review.json', 'why this answer?'],
    ['postern eval -f policies/ --facts cluster.yaml -o text - < review.json', 'policies from source, a summary'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [path = '-', ...more] = args.paths;
    if (more.length > 0) throw new InputError('more than one review is given');
    const engine = await engineFrom(args, io);
    if (!engine) return 1;
    const text = await readText(path, io);
    const review = decodeReview(text);
    if (review.kind === 'rejection') {
      const isManifest = /\bapiVersion\b/.test(text) && !text.includes('AdmissionReview');
      const reason = isManifest ? `for manifests use \`${checkCommand(path, args)}\`` : review.message;
      throw new InputError(`\`${path}\` is not an AdmissionReview: ${reason}`);
    }
    const factsPath = args.text('facts');
    const source: FactSource | undefined =
      factsPath === undefined ? undefined : factSourceOf(await readFactsFile(factsPath, io));
    const phase = args.text('phase') ?? 'both';
    const phases: readonly Phase[] = phase === 'mutate' || phase === 'validate' ? [phase] : ['mutate', 'validate'];
    const decided = await admitAndCheckPatch(engine, review.request, source, { phases });
    if (decided.kind === 'undecided') {
      const message = decided.message.replace('the cluster has no facts', 'no facts were given: use --facts');
      io.err(`postern: could not decide: ${message}\n`);
      return 3;
    }
    const outcome = combinePhases(decided);
    if (args.text('output') === 'text' || 'explain' in engine) printSummary(outcome, io);
    if ('explain' in engine)
      for (const line of storyLines(storyOf(engine, decided), args.given('verbose'), io)) io.out(`${line}\n`);
    else if (args.text('output') !== 'text') io.out(`${encodeReview(review, outcome)}\n`);
    return decided.allowed ? 0 : 1;
  },
});

/** The command that judges a manifest by the same policies. */
function checkCommand(path: string, args: Arguments<'bundle' | 'policies'>): string {
  const bundle = args.text('bundle');
  const policies = bundle === undefined ? args.texts('policies').flatMap((source) => ['-f', source]) : ['-b', bundle];
  return shellCommand(['postern', 'check', path, ...policies]);
}

async function engineFrom(
  args: Arguments<'bundle' | 'cluster' | 'project' | 'explain' | 'kubernetes' | 'policies'>,
  io: Io,
): Promise<Engine | Explainer | undefined> {
  const view = await viewRequest(args, io);
  const ordered = await loadMutationSorter(args, view);
  const load = (compiled: CompiledPolicies): Engine =>
    (args.given('explain') ? explainerOf : loadEngine)(ordered(viewFor(compiled, view, io)));

  const bundle = args.text('bundle');
  const policies = args.texts('policies');
  if ((bundle === undefined) === (policies.length === 0)) throw new InputError('give either --bundle or --policies');
  if (bundle !== undefined) return engineOfFile(bundle, args.text('kubernetes'), load);
  const { compiled, diagnostics } = await compileSources(await readManifests(policies, io), args.text('kubernetes'));
  printDiagnostics(diagnostics, io);
  return compiled && load(compiled);
}

function printSummary({ verdict, patch }: ReturnType<typeof combinePhases>, io: Io): void {
  const { allowed, status, warnings, auditAnnotations } = verdict;
  io.out(
    allowed
      ? 'allowed\n'
      : `denied (${status?.code ?? 400} ${status?.reason ?? ''}): ${oneLine(status?.message ?? '')}\n`,
  );
  for (const warning of warnings) io.out(`warning: ${oneLine(warning)}\n`);
  for (const [key, value] of Object.entries(auditAnnotations)) io.out(`audit: ${key}: ${oneLine(value)}\n`);
  for (const line of patchLines(allowed ? patch : [], io, Number.POSITIVE_INFINITY)) io.out(`${line}\n`);
}
