/** Plays a situation: makes the request, lets the policies of the cluster decide it, and explains the answer. */

import { diffAsYaml, yamlOf } from '#authoring/output/object-changes.ts';
import { type Admission, combinePhases, decideThroughPhases, podOf, submit } from '#authoring/simulate';
import { writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, stringAt, stringifyJson } from '#engine/values';
import type { Decided, PartView, Played } from './answer.ts';
import { type ConsoleCluster, type ConsolePolicies, describeConsoleCluster } from './cluster.ts';
import { kubectlLines } from './kubectl.ts';
import { type Viewer, viewer } from './policy-views.ts';
import { readManifests, sendRequest } from './read-request.ts';
import type { FleetSituation } from './situation.ts';
import { type AnsweredRequest, testText } from './test-text.ts';

export interface Player {
  play(situation: FleetSituation): Promise<Played>;
  /** The parts of an expression of the last answer, by its `id`. */
  parts(id: number): readonly PartView[];
  /** The last answer as a test that expects it; `undefined` when nothing was decided. */
  test(): Promise<string | undefined>;
}

/** A player remembers what it compiled: most changes are to the object. */
export function createPlayer(): Player {
  let known: { readonly situation: FleetSituation; readonly cluster: ConsoleCluster } | undefined;
  let views = viewer([]);
  let test: Tested['toTest'];
  return {
    async play(situation) {
      const { cluster, kubernetes, view } = situation;
      if (
        known?.situation.cluster !== cluster ||
        known.situation.kubernetes !== kubernetes ||
        known.situation.view !== view
      )
        known = { situation, cluster: describeConsoleCluster(situation) };
      const newViews = viewer(known.cluster.documents);
      const { toTest, ...played } = await answerTo(situation, known.cluster, newViews);
      views = newViews;
      test = toTest;
      return played;
    },
    parts: (id) => views.parts(id),
    test: async () => test?.(),
  };
}

interface Tested extends Played {
  readonly toTest?: () => Promise<string>;
}

async function answerTo(
  situation: FleetSituation,
  { policies, problems: found }: ConsoleCluster,
  views: Viewer,
): Promise<Tested> {
  const problems = [...found];
  const manifests = readManifests(situation, problems);
  if (!policies || !manifests) return { problems, answer: { kind: 'faulty' } };

  const { engine, facts, kinds } = policies;
  const sent = sendRequest(situation, manifests, kinds, problems);
  if (typeof sent === 'string') return { problems, answer: { kind: 'refused', message: sent } };

  const { request, prepare } = sent.submission;
  const result = await decideThroughPhases(engine, request, facts, sent.submission);
  if (result.kind === 'undecided') return { problems, answer: result };

  const { verdict } = combinePhases(result);
  const before = request.object ?? undefined;
  // The API server gives a name to an object that only has the beginning of one.
  const nameOf = (object: JsonObject | null | undefined): string =>
    stringAt(object && prepare ? prepare(object) : object, 'metadata', 'name');
  const changes = before && result.object ? diffAsYaml(before, result.object) : [];
  const policyViews = [
    ...views.policies('MutatingAdmissionPolicy', result.mutated ? engine.explain(result.mutated) : []),
    ...views.policies(
      'ValidatingAdmissionPolicy',
      result.outcome === result.mutated ? [] : engine.explain(result.outcome),
    ),
  ];

  const workload = (changes.length > 0 && result.object) || manifests.object.object;
  const pod = request.operation === 'DELETE' ? undefined : await answerToPod(workload, policies);
  const tested = [{ ...sent, result }, ...(result.allowed && pod?.affected ? [pod.affected] : [])];
  return {
    problems,
    answer: {
      kind: 'decided',
      allowed: result.allowed,
      client: kubectlLines(request, nameOf(result.object ?? request.oldObject), verdict),
      auditAnnotations: verdict.auditAnnotations,
      changes,
      ...(changes.length > 0 && { patched: patchedTexts(result) }),
      policies: policyViews,
      ...pod?.shown,
    },
    toTest: () => testText(tested, policies, situation),
  };
}

function patchedTexts(result: Admission): NonNullable<Decided['patched']> {
  const operations = combinePhases(result).patch.map((operation) => `  ${stringifyJson(operation)}`);
  return { object: `${yamlOf(result.object ?? {})}\n`, patch: `[\n${operations.join(',\n')}\n]\n` };
}

interface PodAnswer {
  readonly shown: Pick<Decided, 'pod' | 'podObjection'>;
  /** Set if a policy objects to the Pod, or changes it. */
  readonly affected?: AnsweredRequest;
}

/** Decides the Pod that a workload would create. `undefined` for any other object. */
async function answerToPod(workload: JsonObject, policies: ConsolePolicies): Promise<PodAnswer | undefined> {
  const created = podOf(workload);
  if (!created) return undefined;

  const { object, user } = created;
  const pod = { object: writeYaml([{ object, comments: [] }]), user: user.username, groups: user.groups.join(', ') };
  const test = { object, user };
  try {
    const submission = submit(test, { ...policies.kinds, onUnknownField: () => undefined });
    const result = await decideThroughPhases(policies.engine, submission.request, policies.facts, submission);
    if (result.kind === 'undecided')
      return { shown: { pod, podObjection: { kind: 'undecided', messages: [result.message] } } };

    const { decisions, patch } = combinePhases(result);
    const isAffected = decisions.length > 0 || patch.length > 0;
    return { shown: { pod, ...objectionTo(result) }, ...(isAffected && { affected: { test, submission, result } }) };
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return { shown: { pod, podObjection: { kind: 'undecided', messages: [error.message] } } };
  }
}

function objectionTo(result: Admission): Pick<Decided, 'podObjection'> {
  const { status, warnings } = combinePhases(result).verdict;
  if (!result.allowed) return { podObjection: { kind: 'denied', messages: [status?.message ?? ''] } };
  return warnings.length > 0 ? { podObjection: { kind: 'warned', messages: warnings } } : {};
}
