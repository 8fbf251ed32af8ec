/** Writes an answer as a test that expects it (docs/guides/testing.md). */

import { type Admission, combinePhases, decideThroughPhases } from '#authoring/simulate';
import { listViolationMessages } from '#authoring/testing/observed.ts';
import { writeYaml } from '#compiler/manifest';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import type { AccessAnswer, AccessNeed } from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, own } from '#engine/values';
import type { ConsolePolicies } from './cluster.ts';
import type { SentRequest } from './read-request.ts';
import type { FleetSituation } from './situation.ts';

export interface AnsweredRequest extends SentRequest {
  readonly result: Admission;
}

/** The API server's own annotation for `Audit`. `violations` has its messages. */
const FAILURE_ANNOTATION = 'validation.policy.admission.k8s.io/validation_failure';

/** Writes a test file with a test for each request, and with what the policies can read of the cluster. */
export async function testText(
  answered: readonly AnsweredRequest[],
  policies: ConsolePolicies,
  { view, kubernetes }: FleetSituation,
): Promise<string> {
  const tests: JsonObject[] = [];
  for (const one of answered) {
    const { test, submission, result } = one;
    const name = `a ${submission.request.kind.kind || 'request'} that is ${result.allowed ? 'allowed' : 'denied'}`;
    const idempotence = (await changesAgain(one, policies)) && { idempotent: false };
    tests.push({ name, ...test, expect: { ...expectedVerdict(result), ...expectedObject(result), ...idempotence } });
  }

  const { namespaces, readable, images } = policies;
  const access = [...policies.access.values()];
  const object = {
    ...(view.trim() === '' ? {} : { cluster: withLabel(view) }),
    ...(namespaces.length > 0 ? { namespaces } : {}),
    ...(Object.keys(readable).length > 0 ? { params: readable } : {}),
    ...(access.length > 0 ? { access: { default: 'NoOpinion', rules: access.map(ruleOf) } } : {}),
    ...(images.length > 0 ? { images: images as Json } : {}),
    tests,
  };
  const flag = kubernetes === DEFAULT_VERSION ? '' : ` --kubernetes ${kubernetes}`;
  const text = [
    `Save this beside the policies as tests.yaml, and run \`postern test .${flag}\` there.`,
    ...(images.length > 0 ? ['Leave out the ImageAnswers: only the playground reads them.'] : []),
  ].join(' ');
  return writeYaml([{ object, comments: [{ path: [], text }] }]);
}

/** The page takes a bare name for a cluster without labels, but `postern test` asks postern.yaml for its labels. */
function withLabel(view: string): string {
  return view.includes('=') ? view : `${view},labels=none`;
}

/** Whether a second run of the mutations changes the object again, which fails a test unless it expects that. */
async function changesAgain(
  { submission, result: { mutated } }: AnsweredRequest,
  { engine, facts }: ConsolePolicies,
): Promise<boolean> {
  if (!mutated?.object || mutated.patch.length === 0) return false;

  const request = { ...submission.request, object: mutated.object };
  const again = await decideThroughPhases(engine, request, facts, { phases: ['mutate'] });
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

/** `patched` cannot say that a field is absent, so after a removal the test expects the whole object. */
function expectedObject({ original, object }: Admission): JsonObject {
  if (!original || !object) return {};
  if (hasLostField(original, object)) return { object };

  const patched = changedMembers(original, object);
  return patched === undefined ? { unchanged: true } : { patched };
}

function hasLostField(before: Json | undefined, after: Json | undefined): boolean {
  if (isList(before) && isList(after)) return after.some((item: Json, index) => hasLostField(before[index], item));
  if (!isObject(before) || !isObject(after)) return false;
  return Object.entries(before).some(([key, value]) => !Object.hasOwn(after, key) || hasLostField(value, after[key]));
}

/** The members of an object that are not in another one; lists are whole. */
function changedMembers(before: Json | undefined, after: Json): Json | undefined {
  if (!isObject(before) || !isObject(after))
    return JSON.stringify(before) === JSON.stringify(after) ? undefined : after;
  const changed = Object.entries(after).flatMap(([key, value]): [string, Json][] => {
    const part = changedMembers(own(before, key), value);
    return part === undefined ? [] : [[key, part]];
  });
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}

/** A rule that fits only this question. */
function ruleOf([need, answer]: readonly [AccessNeed, AccessAnswer]): JsonObject {
  const { verb, path, resource } = need;
  const { group = '', resource: name = '', subresource = '', namespace = '', name: object = '' } = resource ?? {};
  const what = { apiGroup: group, resource: name, subresource, namespace, name: object };
  const members = path === undefined ? what : { path };
  return { verb, ...members, decision: answer.decision };
}
