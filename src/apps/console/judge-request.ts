/**
 * Hands the playground's objects to the judge of `postern check`. The pane Cluster stands for both `--policies` and
 * `--cluster-objects`. Unlike `--old`, an update merges nothing: it sends its object as `kubectl replace` does.
 */
import type { JudgedRequest } from '#authoring/check/judge/context.ts';
import { judgeFor, judgeWithRequests, type Setup } from '#authoring/check/judge/judge.ts';
import { type Manifests, openManifests } from '#authoring/check/judge/manifests.ts';
import type { FactAdvice } from '#authoring/check/judge/missing-facts.ts';
import { isMeantForApi, isToolSettings, NO_OBJECT } from '#authoring/check/repository/foreign-documents.ts';
import { type ObjectResult, type ObjectToJudge, type SkippedInput, skipped } from '#authoring/check/results.ts';
import { clusterKindsFor, impersonate, isParamWithoutNamespace } from '#authoring/simulate';
import { writtenImages } from '#authoring/simulate/written-images.ts';
import type { Manifest } from '#compiler/manifest';
import type { DocumentProblem } from './answer.ts';
import type { ConsolePolicies } from './cluster.ts';
import { placeRefusal, placeUnknownFields, type RequestObject, subjectOf } from './read-request.ts';
import type { FleetSituation } from './situation.ts';

/** What the judge has found for the objects of a request. */
export interface Judgement {
  readonly setup: Setup;
  readonly objects: readonly {
    readonly result: ObjectResult;
    readonly requests: readonly JudgedRequest[];
    /** The API server's warnings about its fields. */
    readonly unknownFields: ReadonlySet<string>;
  }[];
}

const ADVICE: FactAdvice = { lacks: 'the page lacks', supply: 'paste into Cluster', user: 'name the user above' };

/** Judges all objects of a request. Adds to `problems` what the API server objects to in their texts. */
export async function judgeRequest(
  request: readonly RequestObject[],
  { operation, user, groups }: FleetSituation,
  documents: readonly Manifest[],
  { compiled, engine, images }: ConsolePolicies,
  problems: DocumentProblem[],
): Promise<Judgement> {
  const subjects = request.map(({ object }) => subjectOf(object, operation));
  const manifests = openManifests({
    // Only what is applied is in the cluster afterwards.
    repository: () => subjects.filter((subject) => !subject.isDeleted && !subject.request),
    old: request.flatMap(({ oldObject }) => oldObject ?? []),
    clusterDocuments: documents.filter(({ object }) => !isParamWithoutNamespace(object, compiled)),
  });
  const setup: Setup = {
    ...manifests.surroundings(compiled),
    customWorkloads: manifests.customWorkloads(),
    compiled,
    images: writtenImages(images),
    user: impersonate(
      user,
      groups.split(',').flatMap((name) => name.trim() || []),
    ),
    isDraft: false,
    withoutDetails: false,
  };

  const warnings: string[] = [];
  const judge = judgeFor(setup, () => undefined, {
    engine,
    advice: ADVICE,
    onUnknownField: (_, warning) => void warnings.push(warning),
  });

  const objects: Judgement['objects'][number][] = [];
  for (const given of request) {
    const judged = await judgeWithRequests(judge, toJudge(given, operation, manifests));
    const unknownFields = new Set(warnings.splice(0));

    objects.push({ ...judged, unknownFields });
    problems.push(...placeUnknownFields(given, unknownFields));
    problems.push(...placeRefusal(given, judged.result, () => clusterKindsFor(compiled, setup.objects)));
  }
  return { setup, objects };
}

/** Skips what `check` skips in a folder, such as a Kustomization. */
function toJudge(
  { object, oldObject }: RequestObject,
  operation: FleetSituation['operation'],
  manifests: Manifests,
): ObjectToJudge | SkippedInput {
  const subject = subjectOf(object, operation);
  if (subject.request) return subject;
  if (isToolSettings(object.object) || !isMeantForApi(object.object))
    return skipped('harmless', `${NO_OBJECT}, so no API server would get it`, undefined, object.kind);

  if (oldObject) return { ...subject, oldObject: oldObject.object };
  return subject.isDeleted ? subject : manifests.withPreviousState(subject, false);
}
