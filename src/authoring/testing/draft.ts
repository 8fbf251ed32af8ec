/** `postern test --from`: drafts a test file from manifests. Only objects that reach something new in the policies become tests. */

import { isSkipped, openRepository } from '#authoring/check';
import { compileSources, loadPolicyFiles, pickDefinitions, readManifests } from '#authoring/files';
import { type Io, oneLine, printDiagnostics } from '#authoring/output';
import { type Admission, combinePhases, podOf, RequestError, simulate } from '#authoring/simulate';
import { type Manifest, writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import type { Undecided } from '#engine/policy';
import { type JsonObject, objectAt, stringAt, withMember } from '#engine/values';
import { coveringEngine } from './covering-engine.ts';
import { observed } from './observed.ts';
import { readTestCase, readTestFile } from './test-file.ts';
import { admissionOf } from './test-run.ts';

export interface TestDraftOptions {
  readonly policies: readonly string[];
  readonly manifests: readonly string[];
  /** The CustomResourceDefinitions of the whole project. */
  readonly definitions: readonly Manifest[];
  readonly exclude: readonly string[];
  readonly kubernetes: string | undefined;
}

/** The text of the test file, and the number of its tests. Throws `InputError`. */
export async function draftTests(
  { policies, manifests, definitions, exclude, kubernetes }: TestDraftOptions,
  io: Io,
): Promise<{ readonly text: string; readonly count: number }> {
  const sources = await readManifests(policies, io, exclude);
  const objects: JsonObject[] = [];
  for (const one of (await openRepository({ paths: manifests, exclude }, io))()) {
    if (!isSkipped(one)) objects.push(withoutState(one.object));
    else if (one.severity !== 'harmless') io.err(`${oneLine(`skipped ${one.name}: ${one.reason}`)}\n`);
  }

  const texts = [...sources.map(({ text }) => text), ...objects.map((object) => stringAt(object, 'apiVersion'))];
  const added = pickDefinitions(definitions, loadPolicyFiles(sources).documents, texts);
  const { compiled, diagnostics, objects: beside } = await compileSources(sources, kubernetes, true, added);
  if (!compiled) {
    printDiagnostics(diagnostics, io);
    throw new InputError(`the policies in \`${policies.join('`, `')}\` do not compile`);
  }

  const namespaces = objects.filter((object) => stringAt(object, 'kind') === 'Namespace');
  // Only what the drafted tests will have too.
  const { kinds, snapshot } = simulate(compiled, beside);
  const simulation = { snapshot, kinds: { ...kinds, onUnknownField: () => undefined } };
  const engine = coveringEngine(compiled);
  const tests: JsonObject[] = [];
  for (const candidate of objects.flatMap(candidatesOf)) {
    const file = readTestFile('--from', { namespaces, tests: [{ ...candidate, expect: { allowed: true } }] });
    try {
      const result = await admissionOf(engine, readTestCase(file, 0, simulation));
      const name = `${stringAt(candidate, 'name')} ${verdictText(result)}`;
      if (engine.takeNews()) tests.push({ ...candidate, name, expect: observed(result) });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      io.err(`skipped ${stringAt(candidate, 'name')}: ${error.message}\n`);
    }
  }
  const used = namespaces.filter((one) =>
    tests.some((test) => stringAt(test, 'object', 'metadata', 'namespace') === nameOf(one)),
  );
  const object = { ...(used.length > 0 ? { namespaces: used } : {}), tests };
  return { text: `${HEADER}${writeYaml([{ object, comments: [] }])}`, count: tests.length };
}

const HEADER = '# Drafted from manifests. Each expectation says what happens now: check that it is what you want.\n';

function verdictText(result: Admission | Undecided): string {
  if (result.kind === 'undecided') return 'cannot be decided';
  if (!result.allowed) return 'is denied';
  return combinePhases(result).verdict.warnings.length > 0 ? 'gets a warning' : 'is allowed';
}

function nameOf(object: JsonObject): string {
  return stringAt(object, 'metadata', 'name');
}

/** The object, and the Pod that it would create. */
function candidatesOf(object: JsonObject): readonly JsonObject[] {
  const kind = stringAt(object, 'kind');
  const name = `${kind} ${nameOf(object)}`;
  const pod = podOf(object);
  return [{ name, object }, ...(pod ? [{ name: `a Pod of ${name}`, user: pod.user, object: pod.object }] : [])];
}

/** The manifest of an object, also when it comes from a cluster. */
function withoutState(object: JsonObject): JsonObject {
  const metadata = objectAt(object, 'metadata') ?? {};
  const kept = Object.entries(metadata).filter(([key]) => !STATE.has(key));
  return withMember({ ...object, metadata: Object.fromEntries(kept) }, 'status', undefined);
}

const STATE: ReadonlySet<string> = new Set([
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'managedFields',
]);
