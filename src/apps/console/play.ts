/** Plays a situation: makes the request, lets the policies of the cluster decide it, and explains the answer. */

import { diffAsYaml } from '#authoring/output/object-changes.ts';
import { combinePhases, decideThroughPhases, podOf, type Submission, submit } from '#authoring/simulate';
import { loadManifests, writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, own, stringAt } from '#engine/values';
import type { Decided, DocumentProblem, PartView, Played } from './answer.ts';
import { type ConsoleCluster, describeConsoleCluster } from './cluster.ts';
import { kubectlLines } from './kubectl.ts';
import { problemOf, spanToDocumentRange, startOf } from './places.ts';
import { type Viewer, viewer } from './policy-views.ts';
import type { FleetSituation } from './situation.ts';
import { testText } from './test-text.ts';

export interface Player {
  play(situation: FleetSituation): Promise<Played>;
  /** The parts of an expression of the last answer, by its `id`. */
  parts(id: number): readonly PartView[];
  /** The last answer as a test that expects it; `undefined` when nothing was decided. */
  test(): string | undefined;
}

/** A player remembers what it compiled: most changes are to the object. */
export function createPlayer(): Player {
  let known: { readonly situation: FleetSituation; readonly cluster: ConsoleCluster } | undefined;
  let views = viewer([]);
  let test: (() => string) | undefined;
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
    test: () => test?.(),
  };
}

interface Tested extends Played {
  readonly toTest?: () => string;
}

async function answerTo(
  situation: FleetSituation,
  { policies, problems: found }: ConsoleCluster,
  views: Viewer,
): Promise<Tested> {
  const problems = [...found];
  const object = readObject(situation, 'object', problems);
  const oldObject = situation.operation === 'UPDATE' ? readObject(situation, 'oldObject', problems) : undefined;
  const isReadable = object && (oldObject || situation.operation !== 'UPDATE');
  if (!policies || !isReadable) return { problems, answer: { kind: 'faulty' } };
  const { compiled, engine, facts, access, namespaces, images } = policies;
  const kinds = {
    ...policies.kinds,
    onUnknownField: (_: JsonObject, message: string) => {
      problems.push({ ...startOf('object'), severity: 'warning', message });
    },
  };
  const test = testOf(situation, object, oldObject);
  let submission: Submission;
  try {
    submission = submit(test, kinds);
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return { problems, answer: { kind: 'refused', message: error.message } };
  }
  const { request, prepare } = submission;
  const result = await decideThroughPhases(engine, request, facts, submission);
  if (result.kind === 'undecided') return { problems, answer: result };
  const { verdict } = combinePhases(result);
  const before = request.object ?? undefined;
  // The API server gives a name to an object that only has the beginning of one.
  const nameOf = (object: JsonObject | null | undefined): string =>
    stringAt(object && prepare ? prepare(object) : object, 'metadata', 'name');
  const changes = before && result.object ? diffAsYaml(before, result.object) : [];
  return {
    problems,
    answer: {
      kind: 'decided',
      allowed: result.allowed,
      client: kubectlLines(request, nameOf(result.object ?? request.oldObject), verdict),
      auditAnnotations: verdict.auditAnnotations,
      changes,
      policies: [
        ...views.policies('MutatingAdmissionPolicy', result.mutated ? engine.explain(result.mutated) : []),
        ...views.policies(
          'ValidatingAdmissionPolicy',
          result.outcome === result.mutated ? [] : engine.explain(result.outcome),
        ),
      ],
      ...createdPod((changes.length > 0 && result.object) || object),
    },
    toTest: () =>
      testText({
        request: test,
        namespaces,
        images,
        params: compiled.params,
        access: [...access.values()],
        before,
        result,
      }),
  };
}

function createdPod(object: JsonObject): Pick<Decided, 'pod'> {
  const created = podOf(object);
  if (!created) return {};
  const text = writeYaml([{ object: created.object, comments: [] }]);
  return { pod: { object: text, user: created.user.username, groups: created.user.groups.join(', ') } };
}

/** The first object of a document. Its problems are added. */
function readObject(
  situation: FleetSituation,
  document: 'object' | 'oldObject',
  problems: DocumentProblem[],
): JsonObject | undefined {
  const { documents, diagnostics } = loadManifests([{ name: document, text: situation[document] }]);
  problems.push(...diagnostics.map((diagnostic) => problemOf(diagnostic, document)));
  const [first, second] = documents;
  if (second) {
    const message = 'only the first object is sent';
    problems.push({ ...spanToDocumentRange(second.span([]), document), severity: 'warning', message });
  }
  if (diagnostics.some(({ severity }) => severity === 'error')) return undefined;
  if (!first) problems.push({ ...startOf(document), severity: 'error', message: 'there is no object' });
  return first?.object;
}

/** The request in the form of a test (docs/guides/testing.md). */
function testOf(
  { operation, user, groups }: FleetSituation,
  object: JsonObject,
  oldObject: JsonObject | undefined,
): JsonObject {
  if (stringAt(object, 'kind') === 'AdmissionReview') return { request: own(object, 'request') ?? null };
  const names = groups.split(',').flatMap((name) => name.trim() || []);
  return {
    ...(operation === 'DELETE' ? { oldObject: object } : { object }),
    ...(oldObject ? { oldObject } : {}),
    user: { username: user, groups: names },
  };
}
