/** Runs test files against the policies in their folders. */

import { dirname, resolve } from 'node:path';
import {
  type CompiledSources,
  compileSources,
  NOT_QUOTED,
  pickDefinitions,
  readManifests,
  readSettingsDocument,
  readText,
  SEE_DETAILS,
  withoutQuotes,
} from '#authoring/files';
import { deadRules, findErrorHints, findTraps } from '#authoring/lint';
import {
  type Io,
  isWithoutEffect,
  oneLine,
  paint,
  printDiagnostics,
  printWithoutEffect,
  spanToFilePosition,
} from '#authoring/output';
import {
  clusterView,
  type EvaluationError,
  type FindLostPatches,
  listErrors,
  lostPatchFinder,
  RequestError,
  type Simulation,
  simulate,
  type ViewRequest,
  warnOfDrops,
} from '#authoring/simulate';
import { type Manifest, readYaml } from '#compiler/manifest';
import { type Diagnostic, INVISIBLE_CHARACTER, InputError, renderDiagnostic } from '#engine/diagnostics';
import type { CompiledPolicies, Outcome } from '#engine/policy';
import { once, stringAt } from '#engine/values';
import { type Engine, loadEngine } from '#runtime/admission';
import { checkImpliedGroups } from './implied-groups.ts';
import { readTestCase, readTestFile, type TestFile } from './test-file.ts';
import { testNodes } from './test-nodes.ts';
import { runTest } from './test-run.ts';
import { checkRequestIsReal } from './unreal-requests.ts';

export interface TestResult {
  readonly file: string;
  /** Where the test is in the file. */
  readonly line: number;
  readonly name: string;
  readonly differences: readonly string[];
}

export interface SuiteResult {
  readonly results: readonly TestResult[];
  readonly failed: number;
  /** Whether the policies of a file do not compile. */
  readonly broken: boolean;
}

export interface SuiteOptions {
  /** Selects tests by their names. By default all run. */
  readonly filter?: RegExp;
  /** The version of Kubernetes that decides. */
  readonly kubernetes?: string | undefined;
  /** The view for files that name no `cluster` or `time` themselves. */
  readonly view?: ViewRequest;
  /** Puts the mutations in the order of the cluster of `view`. By default they run by name. */
  readonly ordered?: (view: CompiledPolicies) => CompiledPolicies;
  /** Patterns of files that are left out. */
  readonly exclude?: readonly string[];
  /** The CustomResourceDefinitions of the whole project. Those beside a test file come first. */
  readonly definitions?: readonly Manifest[];
  /** Tests that read another file print only the places of their errors and failures. By default all may be quoted. */
  readonly mayQuote?: (path: string) => boolean;
  /** Prints hints for errors in tests that pass too: a test that expects a denial also passes through an error. */
  readonly explainsErrors?: boolean;
  /** Makes the engine for the policies of a file. */
  readonly load?: (compiled: CompiledPolicies, documents: readonly Manifest[]) => Engine;
}

/** Runs the tests in some files. Prints the errors of policies that do not compile. */
export async function runSuite(files: readonly string[], io: Io, options: SuiteOptions = {}): Promise<SuiteResult> {
  const results: TestResult[] = [];
  // By their text, because several test files can have the same policy.
  const warnings = new Map<string, Diagnostic>();
  let broken = false;
  for (const path of files) {
    io.progress(path);
    const loaded = await loadTests(path, io, options);
    const errors: EvaluationError[] = [];
    const ofFile = loaded
      ? await runFile(loaded, (outcome) => errors.push(...listErrors(outcome)), io, options.filter)
      : [];

    const isFailing = ofFile.some(hasFailed);
    if (loaded && (isFailing || (options.explainsErrors && errors.length > 0)))
      for (const warning of await loaded.findWarnings(errors, isFailing))
        warnings.set(renderDiagnostic(warning), warning);

    results.push(...ofFile);
    broken ||= !loaded;
  }

  printDiagnostics([...warnings.values()], io, { showsCodes: true });
  return { results, failed: results.filter(hasFailed).length, broken };
}

/** Prints the tests that fail with their differences; `verbose` lists all others too. */
export function printResults(
  { results, failed }: SuiteResult,
  verbose: boolean,
  say: (text: string) => void,
  io: Io,
): void {
  for (const result of results) {
    const { file, line, name, differences } = result;
    const title = oneLine(`${file}:${line}: ${name}`);
    if (hasFailed(result)) say(`${paint(io, 'red', 'FAIL')}  ${title}\n`);
    else if (verbose) say(`${paint(io, 'green', 'pass')}  ${title}\n`);
    for (const difference of differences) say(`      ${oneLine(difference)}\n`);
  }
  say(countText(results.length, failed));
}

export function countText(count: number, failed: number): string {
  return `${count - failed} passed, ${failed} failed\n`;
}

export function hasFailed({ differences }: TestResult): boolean {
  return differences.length > 0;
}

export interface LoadedTests {
  readonly file: TestFile;
  readonly text: string;
  readonly engine: Engine;
  readonly simulation: Simulation;
  readonly findLostPatches: FindLostPatches;
  /** Whether `mayQuote` holds for the file, and for all that it names. */
  readonly isQuotable: boolean;
  /** The same without the definitions of other folders. Absent if it has none of them. */
  readonly ownFolderOnly?: LoadedTests | undefined;
  /** Returns the hints for `errors`. With `isFailing` it adds all that `lint` says, which often explains a failed test. */
  findWarnings(errors: readonly EvaluationError[], isFailing: boolean): Promise<readonly Diagnostic[]>;
}

/** Reads a test file and compiles its policies. Returns nothing when they do not compile, after it has said why. */
export async function loadTests(
  path: string,
  io: Io,
  {
    kubernetes,
    exclude,
    definitions = [],
    view,
    ordered,
    mayQuote = () => true,
    load = (compiled) => loadEngine(compiled),
  }: SuiteOptions,
): Promise<LoadedTests | undefined> {
  const text = await readText(path, io);
  const file = await quoting(mayQuote(path), path, () => readTestFile(path, readSettingsDocument(path, text)));
  const folder = dirname(path);
  const paths = file.policies.length === 0 ? [folder] : file.policies.map((one) => resolve(folder, one));
  const sources = await readManifests(paths, io, exclude);
  const isQuotable = mayQuote(path) && sources.every(({ name }) => mayQuote(name));
  const shown = (all: readonly Diagnostic[]): readonly Diagnostic[] => (isQuotable ? all : all.map(withoutQuotes));

  const prepare = (
    { compiled, objects, documents }: CompiledSources,
    added: readonly Manifest[],
    makeEngine: typeof load,
  ): LoadedTests | undefined => {
    const own = compiled && clusterView(compiled, { now: io.now(), ...view, ...file.view });
    return (
      own && {
        file,
        text,
        // A file with its own cluster gives the same result as in a sync, whatever the flag says.
        engine: makeEngine(ordered && file.view.cluster === undefined ? ordered(own) : own, documents),
        simulation: simulate(own, objects),
        findLostPatches: lostPatchFinder(own),
        isQuotable,
        async findWarnings(errors, isFailing) {
          const checked = await compileSources(sources, kubernetes, true, added);
          const unprinted = checked.diagnostics.filter((diagnostic) => !isWithoutEffect(diagnostic));
          const warnings = isFailing ? [...unprinted, ...findTraps(documents)] : deadRules(documents, unprinted);
          return shown([...warnings, ...findErrorHints(documents, errors)]);
        },
      }
    );
  };

  return quoting(isQuotable, path, async () => {
    const alone = await compileSources(sources, kubernetes, false);
    const { compiled, diagnostics, ofContext, documents } = alone;
    if (compiled)
      printWithoutEffect(
        shown([...diagnostics, ...listRemarks(path, text)]),
        io,
        shown([...ofContext, ...warnOfDrops(compiled, documents)]),
      );

    const quotable = definitions.filter((definition) => mayQuote(spanToFilePosition(definition.span([])).file));
    const added = pickDefinitions(quotable, documents, [text, ...sources.map((source) => source.text)]);
    const whole = added.length > 0 && prepare(await compileSources(sources, kubernetes, false, added), added, load);
    const ownFolderOnly = prepare(alone, [], whole ? (own) => loadEngine(own) : load);
    if (whole) return { ...whole, ownFolderOnly };

    // The warnings of the type check are shown only where they can explain an error.
    if (!compiled) printDiagnostics(shown((await compileSources(sources, kubernetes)).diagnostics), io);
    return ownFolderOnly;
  });
}

/** Reads a test file again for the parser's warnings, if it has an invisible character. */
function listRemarks(name: string, text: string): readonly Diagnostic[] {
  return INVISIBLE_CHARACTER.test(text) ? readYaml({ name, text }).documents.flatMap(({ remarks }) => remarks) : [];
}

/** Unless the test file `isQuotable`, an `InputError` loses its message. */
async function quoting<T>(isQuotable: boolean, path: string, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (isQuotable || !(error instanceof InputError)) throw error;
    throw new InputError(`\`${path}\` has an error; ${NOT_QUOTED}: ${SEE_DETAILS}`);
  }
}

/** The indexes and names of the tests that a filter selects. */
export function chosenTests({ tests }: TestFile, filter = /(?:)/): readonly (readonly [index: number, name: string])[] {
  return tests
    .map((test, index) => [index, stringAt(test, 'name') || `tests[${index}]`] as const)
    .filter(([, name]) => filter.test(name));
}

async function runFile(
  loaded: LoadedTests,
  watch: (outcome: Outcome) => void,
  io: Io,
  filter?: RegExp,
): Promise<readonly TestResult[]> {
  const { file, text, isQuotable } = loaded;
  // Finding the lines parses the file again, and a sync prints only those of tests that fail.
  const nodes = once(() => testNodes(text));
  const results: TestResult[] = [];
  for (const [index, name] of chosenTests(file, filter)) {
    const { differences, warnings = [] } = await quoting(isQuotable, file.path, () => runCase(loaded, index, watch));
    for (const warning of warnings) {
      const shown = isQuotable ? `${name}: ${warning}` : `${NOT_QUOTED}: ${SEE_DETAILS}`;
      io.err(`${oneLine(`${file.path}:${nodes()[index]?.line ?? 1}: warning: ${shown}`)}\n`);
    }

    results.push({
      file: file.path,
      get line() {
        return nodes()[index]?.line ?? 1;
      },
      name: isQuotable ? name : `tests[${index}]`,
      // A policy's message can repeat a param from such a file.
      differences: isQuotable || differences.length === 0 ? differences : [`${NOT_QUOTED}: ${SEE_DETAILS}`],
    });
  }
  return results;
}

interface CaseResult {
  readonly differences: readonly string[];
  readonly warnings?: readonly string[];
}

/** A test that passes only without the definitions of other folders still passes, because a sync stops if it fails. */
async function runCase(loaded: LoadedTests, index: number, watch: (outcome: Outcome) => void): Promise<CaseResult> {
  const result = await runCaseOnce(loaded, index, watch);
  const [difference] = result.differences;
  if (difference === undefined || !loaded.ownFolderOnly) return result;

  const { differences, warnings = [] } = await runCaseOnce(loaded.ownFolderOnly, index, watch);
  if (differences.length > 0) return result;

  const warning = `it passes only without the project's CustomResourceDefinitions, so correct it. With them: ${difference}`;
  return { differences, warnings: [...warnings, warning] };
}

/** A test whose request cannot be made fails alone. */
async function runCaseOnce(
  { file, simulation, engine, findLostPatches }: LoadedTests,
  index: number,
  watch: (outcome: Outcome) => void,
): Promise<CaseResult> {
  try {
    const test = readTestCase(file, index, simulation);
    return {
      differences: await runTest(engine, test, findLostPatches, watch),
      warnings: [
        ...(test.drops ?? []),
        ...(await checkRequestIsReal(engine, test, simulation.kinds)),
        ...(await checkImpliedGroups(engine, test, file.tests[index]?.['user'])),
      ],
    };
  } catch (error) {
    if (error instanceof RequestError) return { differences: [error.message] };
    throw error;
  }
}
