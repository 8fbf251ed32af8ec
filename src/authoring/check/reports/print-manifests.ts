/** `postern check -o yaml`: the manifests with the changes of the policies, for `kubectl apply -f -`. */

import type { ExitCode, Io } from '#authoring/output';
import { type Admission, clusterKindsFor } from '#authoring/simulate';
import { queryExpressions } from '#compiler/compile/expressions/queries.ts';
import { writeYaml } from '#compiler/manifest';
import { constantString, type Expr } from '#engine/cel';
import { editAt, type JsonObject, once, stringAt, withBareNumbers } from '#engine/values';
import { assumptionNote } from '../judge/assumed-namespace.ts';
import type { JudgedRequest } from '../judge/context.ts';
import { type JudgePolicies, judgeFor, judgeWithRequests, type Setup, setupFor } from '../judge/judge.ts';
import {
  exitCodeFor,
  isSkipped,
  type Judged,
  type ObjectToJudge,
  type Previous,
  type ResultStatus,
  resultStatus,
  type SkippedInput,
} from '../results.ts';
import type { Targets } from '../targets.ts';
import { createErrorNote } from './error-note.ts';
import { type Defaulting, mutatedManifest } from './mutated-manifest.ts';
import { textReporter } from './text-report.ts';
import { withChangedFields } from './updated-fields.ts';

/**
 * Judges the manifests, and prints them as YAML with the changes of the mutations. The report goes to standard error.
 *
 * Unless the exit code is 0, no manifest is printed: given only some of them, `kubectl apply --prune` would delete the
 * other objects. Rejects with `InputError`.
 */
export async function printManifests(targets: Targets, policies: JudgePolicies, io: Io): Promise<ExitCode> {
  const setup = await setupFor(targets, policies);
  const defaulting = defaultingOf(setup);

  const judge = judgeFor(setup, io.err);

  // The output gets applied, so judge a manifest as deployed even if the kustomization beside it does not use it.
  // Unused patches are still left out.
  const judgeAsApplied = async (subject: ObjectToJudge | SkippedInput) => {
    if (isSkipped(subject) || !subject.role || subject.role === 'upgrade') return judgeWithRequests(judge, subject);

    const { role: _, ...applied } = subject;
    const judged = await judgeWithRequests(judge, applied);
    return isSkipped(judged.result) ? judgeWithRequests(judge, subject) : judged;
  };

  const admitSilently = silentAdmitter(setup);
  const reporter = textReporter({ ...io, out: io.err, colours: io.errorColours });
  const assumptions = assumptionNote(io);
  const errors = createErrorNote(policies, io);
  const statuses = new Set<ResultStatus>();
  const manifests: JsonObject[] = [];

  for await (const subject of targets.subjects()) {
    const { result, requests } = await judgeAsApplied(subject);
    reporter.add([result]);
    assumptions.add(result);
    errors.add(result);
    statuses.add(resultStatus(result));

    // What a chart renders only on an upgrade is judged, but not printed.
    if (isSkipped(subject) || isSkipped(result) || subject.role === 'upgrade') continue;

    const admission = ownAdmission(requests);
    const { before, after } = subject.previous
      ? await changeOfUpdate(subject, subject.previous, admission, admitSilently)
      : changeIn(admission);
    const manifest = inJudgedNamespace(subject.object, result);
    manifests.push(
      before && after && before !== after ? mutatedManifest({ manifest, before, after }, defaulting) : manifest,
    );
  }
  reporter.end();
  assumptions.end();
  errors.end();

  const code = exitCodeFor(statuses);
  if (code === 0) io.out(writeYaml(manifests.map((object) => ({ object: withBareNumbers(object), comments: [] }))));
  else io.err('postern: printed no manifest, because the check has not passed\n');
  return code;
}

/** The object as the mutations got it and left it. It is one and the same if they changed nothing. */
interface ObjectChange {
  readonly before: JsonObject | undefined;
  readonly after: JsonObject | undefined;
}

type Admitter = (subject: ObjectToJudge) => Promise<Admission | undefined>;

function changeIn(admission: Admission | undefined): ObjectChange {
  const { original: before, mutated } = admission ?? {};
  return { before, after: (mutated?.patch.length ? mutated.object : undefined) ?? before };
}

/** Returns a function that admits an object only to see what mutations do. Its result is not reported. */
function silentAdmitter(setup: Setup): Admitter {
  const judge = once(() => judgeFor(setup, () => undefined));

  return async (subject) => {
    if (setup.compiled.mutating.length === 0) return undefined;
    return ownAdmission((await judgeWithRequests(judge(), subject)).requests);
  };
}

/** Returns the admission of the object itself, and not of one that a controller would create. */
function ownAdmission(requests: readonly JudgedRequest[]): Admission | undefined {
  const { answer } = requests.findLast(({ dependent }) => dependent === undefined) ?? {};
  return answer?.kind === 'admission' ? answer : undefined;
}

/**
 * Returns the change to merge into a manifest that updates an existing object. The patch of `update` is not enough,
 * because the object has the changes of earlier mutations already (see updated-fields.ts).
 *
 * So the manifest gets the value that the cluster would store, in each field that mutations write in one of three
 * requests: the real `update`, an update to the manifest alone, and the creation of the previous manifest.
 */
async function changeOfUpdate(
  { previous: _, ...subject }: ObjectToJudge,
  { stored, manifest }: Previous,
  update: Admission | undefined,
  admitSilently: Admitter,
): Promise<ObjectChange> {
  const merged = changeIn(update);
  const alone = changeIn(await admitSilently({ ...subject, oldObject: stored ?? manifest ?? subject.object }));
  if (!alone.before || !merged.after) return alone;

  const creation = changeIn(manifest && !stored ? await admitSilently({ ...subject, object: manifest }) : undefined);
  return { before: alone.before, after: withChangedFields(alone.before, merged.after, [merged, alone, creation]) };
}

/**
 * Writes into the manifest the namespace in which it was judged, which can come from `--namespace`, Flux or Argo CD.
 * The changes of the mutations may hold only there.
 */
function inJudgedNamespace(manifest: JsonObject, { subject }: Judged): JsonObject {
  const namespace = stringAt(subject.object, 'metadata', 'namespace');
  return namespace === '' ? manifest : editAt(manifest, ['metadata'], (metadata) => ({ ...metadata, namespace }));
}

function defaultingOf({ compiled, objects }: Setup): Defaulting {
  const { intake } = clusterKindsFor(compiled, objects);
  const expressions = compiled.mutating
    .flatMap(({ mutations, variables }) => [...mutations, ...variables])
    .flatMap(({ expression }) => expression ?? []);
  return {
    namedFields: new Set(queryExpressions(expressions).nodes.flatMap(listNamedFields)),
    withDefaults(manifest) {
      const taken = intake.create(manifest, 'default');
      return 'error' in taken ? undefined : taken.object;
    },
  };
}

/** A string names fields as the key of a map, or as the path of a JSON Patch. */
function listNamedFields(node: Expr): readonly string[] {
  if (node.kind === 'struct') return node.fields.map(({ name }) => name);
  if (node.kind === 'select') return [node.field];
  return constantString(node)?.match(/\w+/g) ?? [];
}
