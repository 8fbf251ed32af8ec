/** Writes an answer as a test that expects it (docs/guides/testing.md). */

import type { JudgedRequest } from '#authoring/check/judge/context.ts';
import { notingUnknownLabels } from '#authoring/check/judge/unknown-labels.ts';
import { formatFinding, isSkipped, type ObjectResult } from '#authoring/check/results.ts';
import {
  type Admission,
  assumedCluster,
  CONTEXT_KINDS,
  combinePhases,
  decideThroughPhases,
  type Kinds,
  simulate,
  storyOf,
  submit,
  typeOf,
} from '#authoring/simulate';
import { listViolationMessages } from '#authoring/testing/observed.ts';
import type { Explainer } from '#compiler/explain';
import { writeYaml } from '#compiler/manifest';
import { type AdmissionRequest, DEFAULT_VERSION } from '#engine/kubernetes';
import { type AccessAnswer, type AccessNeed, allPolicies, type CompiledPolicies } from '#engine/policy';
import { editAt, type Json, type JsonObject } from '#engine/values';
import type { Engine } from '#runtime/admission';
import type { FactSource, Snapshot } from '#runtime/facts';
import type { SavedTest } from './answer.ts';
import type { ConsolePolicies } from './cluster.ts';
import type { Judgement } from './judge-request.ts';
import { withoutUnknownFields } from './object-fields.ts';
import type { FleetSituation } from './situation.ts';

/** The API server's own annotation for `Audit`. `violations` has its messages. */
const FAILURE_ANNOTATION = 'validation.policy.admission.k8s.io/validation_failure';

/** The kinds that a test cannot hold, and that `postern test` reads from the files beside the policies. */
const BESIDE_POLICIES: readonly string[] = [...CONTEXT_KINDS.definitions, ...CONTEXT_KINDS.plugins];

/** Writes a test file with a test for each request that matters, and with what the policies can read of the cluster. */
export async function saveAsTest(
  { setup, objects }: Judgement,
  { compiled, engine, images }: ConsolePolicies,
  { view, kubernetes }: FleetSituation,
): Promise<SavedTest> {
  const [gap] = objects.flatMap(({ result, requests }) => [
    ...gapsOf(result, requests),
    ...requests.flatMap((judged) => unknownLabelsOf(judged, engine)),
  ]);
  if (gap !== undefined) return { obstacle: `No test was saved, because this answer is not complete. ${gap}` };

  const { snapshot, kinds } = simulate(compiled, setup.objects);
  const { facts, access } = recordingAccess(assumedCluster({ ...snapshot, images }));
  const world = { engine, facts, kinds };
  const tests: JsonObject[] = [];
  for (const { requests, unknownFields } of objects) {
    for (const judged of requests.filter((request) => isWorthTesting(request, requests))) {
      const known = (object: JsonObject): JsonObject => withoutUnknownFields(object, unknownFields);
      const description = editAt(editAt(judged.description, ['object'], known), ['oldObject'], known);
      tests.push(await testOf(description, world));
    }
  }

  const namespaces = [...(snapshot.namespaces?.values() ?? [])];
  const readable = readableObjects(compiled, snapshot);
  const object = {
    ...(view.trim() === '' ? {} : { cluster: withLabel(view) }),
    // Otherwise the test would fail on the day when an exception ends.
    ...(compiled.activeExceptions?.length ? { time: new Date().toISOString() } : {}),
    ...(namespaces.length > 0 ? { namespaces } : {}),
    ...(Object.keys(readable).length > 0 ? { params: readable } : {}),
    ...(access.size > 0 ? { access: { default: 'NoOpinion', rules: [...access.values()].map(ruleOf) } } : {}),
    ...(images.length > 0 ? { images: images as Json } : {}),
    tests,
  };

  const flag = kubernetes === DEFAULT_VERSION ? '' : ` --kubernetes ${kubernetes}`;
  const beside = new Set(setup.objects.filter((one) => BESIDE_POLICIES.includes(typeOf(one))).map(({ kind }) => kind));
  const text = [
    `Save this beside the policies as tests.yaml, and run \`postern test .${flag}\` there.`,
    ...(beside.size > 0 ? [`Save each ${[...beside].join(' and ')} there too.`] : []),
    ...(images.length > 0 ? ['Leave out the ImageAnswers: only the playground reads them.'] : []),
  ].join(' ');
  return { text: writeYaml([{ object, comments: [{ path: [], text }] }]) };
}

/** Lists what keeps an object from having a certain verdict. A test takes its file for the whole cluster. */
function gapsOf(result: ObjectResult, requests: readonly JudgedRequest[]): readonly string[] {
  if (isSkipped(result)) return [result.reason];

  const gaps = [...result.findings, ...requests.flatMap(({ findings }) => findings)].filter(
    ({ action, policy }) => action === 'NotChecked' || action === 'Undecided' || (action === 'Error' && policy === ''),
  );
  return gaps.map(formatFinding);
}

/** A test would take an unknown label for absent, and so never run the policy that selects by it. */
function unknownLabelsOf({ answer, unknownNamespace }: JudgedRequest, engine: Explainer): readonly string[] {
  if (answer.kind === 'undecided') return [];
  const story = notingUnknownLabels(storyOf(engine, answer), unknownNamespace);
  return story.flatMap(({ policy, reason }) => (reason?.isUnknown ? `${policy}: ${reason.message}` : []));
}

/** An object's own request always is. That of a controller is if a policy objects to it or changes it, and it can happen. */
function isWorthTesting(
  { dependent, isPrediction, answer }: JudgedRequest,
  [first]: readonly JudgedRequest[],
): boolean {
  if (dependent === undefined) return true;
  if (isPrediction) return false;
  if (answer.kind === 'undecided' || first?.answer.kind !== 'admission' || !first.answer.allowed) return false;

  const { decisions, patch } = combinePhases(answer);
  return decisions.length > 0 || patch.length > 0;
}

interface TestWorld {
  readonly engine: Engine;
  readonly facts: FactSource;
  readonly kinds: Kinds;
}

/** Writes one test. It decides that very test, so that the test passes, and so that `facts` sees what it asks. */
async function testOf(description: JsonObject, world: TestWorld): Promise<JsonObject> {
  const submission = submit(description, world.kinds);
  const { request } = submission;
  const result = await decideThroughPhases(world.engine, request, world.facts, submission);
  if (result.kind === 'undecided') throw new Error(result.message);

  // Only a whole object shows each change of a patch. `postern test` adds defaults to that too, unless the test is raw.
  const isExact = 'raw' in description || 'request' in description;
  if (!isExact && isChanged(result)) {
    const { object = null, oldObject } = request;
    return testOf({ ...description, raw: true, object, ...(oldObject && { oldObject }) }, world);
  }

  const subject = [request.kind.kind || 'request', request.name].filter(Boolean).join(' ');
  const idempotence = (await changesAgain(result, request, world)) && { idempotent: false };
  return {
    name: `the ${subject} is ${result.allowed ? 'allowed' : 'denied'}`,
    ...description,
    expect: { ...expectedVerdict(result), ...expectedObject(result), ...idempotence },
  };
}

/** Wraps a source. `access` gets each question to the authorizer with its answer, by its key. */
function recordingAccess(source: FactSource) {
  const access = new Map<string, readonly [AccessNeed, AccessAnswer]>();
  const answer: FactSource['answer'] = async (needs) => {
    const found = await source.answer(needs);
    for (const need of needs.access) {
      const fact = found.access.get(need.key);
      if (fact?.kind === 'found') access.set(need.key, [need, fact.value]);
    }
    return found;
  };
  return { facts: { ...source, answer }, access };
}

/** Returns the params and the objects that look-ups can find, by `<apiVersion>/<kind>`. */
function readableObjects(compiled: CompiledPolicies, { params }: Snapshot): JsonObject {
  const read = allPolicies(compiled).flatMap(({ paramKind, lookups = [] }) => [
    ...(paramKind ? [paramKind] : []),
    ...lookups,
  ]);
  return Object.fromEntries(
    [...params].filter(([type]) => read.some(({ apiVersion, kind }) => type === `${apiVersion}/${kind}`)),
  );
}

/** The page takes a bare name for a cluster without labels, but `postern test` asks postern.yaml for its labels. */
function withLabel(view: string): string {
  return view.includes('=') ? view : `${view},labels=none`;
}

/** Whether a second run of the mutations changes the object again, which fails a test unless it expects that. */
async function changesAgain(
  { mutated }: Admission,
  request: AdmissionRequest,
  { engine, facts }: TestWorld,
): Promise<boolean> {
  if (!mutated?.object || mutated.patch.length === 0) return false;

  const again = await decideThroughPhases(engine, { ...request, object: mutated.object }, facts, {
    phases: ['mutate'],
  });
  return again.kind === 'admission' && again.outcome.patch.length > 0;
}

function expectedVerdict(result: Admission): JsonObject {
  const outcome = combinePhases(result);
  const { status, warnings, auditAnnotations } = outcome.verdict;
  const message = outcome.decisions.find(({ action }) => action === 'Deny')?.message ?? status?.message ?? '';
  const violations = listViolationMessages(outcome);
  const annotations = Object.entries(auditAnnotations).filter(([key]) => key !== FAILURE_ANNOTATION);
  return {
    allowed: result.allowed,
    ...(status ? { code: status.code ?? 0, message: literally(message) } : {}),
    warnings: warnings.map(literally),
    ...(violations.length > 0 ? { violations: violations.map(literally) } : {}),
    ...(annotations.length > 0 ? { auditAnnotations: Object.fromEntries(annotations) } : {}),
  };
}

/** A test takes a text between slashes for a regular expression. */
function literally(text: string): string {
  return /^\/.+\/$/s.test(text) ? `/${text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')}/` : text;
}

/** `patched` cannot say that a field is absent, so the test expects the whole object. */
function expectedObject(result: Admission): JsonObject {
  if (!result.original || !result.object) return {};
  return isChanged(result) ? { object: result.object } : { unchanged: true };
}

function isChanged({ object, mutated }: Admission): boolean {
  return object !== undefined && (mutated?.patch.length ?? 0) > 0;
}

/** A rule that fits only this question. */
function ruleOf([need, answer]: readonly [AccessNeed, AccessAnswer]): JsonObject {
  const { verb, path, resource } = need;
  const { group = '', resource: name = '', subresource = '', namespace = '', name: object = '' } = resource ?? {};
  const what = { apiGroup: group, resource: name, subresource, namespace, name: object };
  const members = path === undefined ? what : { path };
  return { verb, ...members, decision: answer.decision };
}
