/** Reads the objects of the playground's request from its texts, and finds the places of what is wrong with them. */
import { subjectIdentity } from '#authoring/check/judge/manifests.ts';
import { formatObjectName, isSkipped, type ObjectResult, type ObjectToJudge } from '#authoring/check/results.ts';
import type { Kinds } from '#authoring/simulate';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { fieldText } from '#engine/kubernetes';
import { objectAt } from '#engine/values';
import type { DocumentProblem } from './answer.ts';
import { findRefusedField, findUnknownField } from './object-fields.ts';
import { problemOf, spanToDocumentRange, startOf } from './places.ts';
import type { FleetSituation } from './situation.ts';

/** One object of the request. Only an update has an old one. */
export interface RequestObject {
  readonly object: Manifest;
  readonly oldObject: Manifest | undefined;
}

const DOCUMENTS = ['object', 'oldObject'] as const;

/** Returns nothing if a text has an error. Adds to `problems`. */
export function readRequest(
  situation: FleetSituation,
  problems: DocumentProblem[],
): readonly RequestObject[] | undefined {
  const objects = readObjects(situation, 'object', problems);
  const isUpdate = situation.operation === 'UPDATE' && !objects?.every(isReview);
  const oldObjects = isUpdate ? readObjects(situation, 'oldObject', problems) : [];
  if (!objects || !oldObjects) return undefined;

  const isSame = (one: Manifest) => (other: Manifest) => subjectIdentity(one) === subjectIdentity(other);
  const strays = oldObjects.filter((old) => old.name === '' || !objects.some(isSame(old)));
  for (const stray of strays) {
    const message = `the request has no ${formatObjectName(stray.object)}: an update keeps the type, name and namespace`;
    problems.push({ ...spanToDocumentRange(stray.span(['kind']), 'oldObject'), severity: 'error', message });
  }
  if (strays.length > 0) return undefined;

  return objects.map((object) => ({ object, oldObject: oldObjects.findLast(isSame(object)) }));
}

function readObjects(
  situation: FleetSituation,
  document: (typeof DOCUMENTS)[number],
  problems: DocumentProblem[],
): readonly Manifest[] | undefined {
  const { documents, diagnostics } = loadManifests([{ name: document, text: situation[document] }]);
  problems.push(...diagnostics.map((diagnostic) => problemOf(diagnostic, document)));
  if (diagnostics.some(({ severity }) => severity === 'error')) return undefined;
  if (documents.length > 0) return documents;

  const message = 'the manifest is missing. Type or paste a Kubernetes manifest here';
  problems.push({ ...startOf(document), severity: 'error', message });
  return undefined;
}

function isReview({ kind }: Manifest): boolean {
  return kind === 'AdmissionReview';
}

/** Makes a manifest a subject of the judge. An AdmissionReview is sent as it is. */
export function subjectOf(manifest: Manifest, operation: FleetSituation['operation']): ObjectToJudge {
  const { object } = manifest;
  if (!isReview(manifest)) return { object, ...(operation === 'DELETE' && { isDeleted: true }) };

  const request = objectAt(object, 'request') ?? null;
  return { object: objectAt(request, 'object') ?? objectAt(request, 'oldObject') ?? object, request: { request } };
}

/** Places the API server's warnings about unknown fields, such as `unknown field "spec.nope"`. */
export function placeUnknownFields(given: RequestObject, warnings: ReadonlySet<string>): readonly DocumentProblem[] {
  return [...warnings].flatMap((message) => {
    const places = DOCUMENTS.flatMap((document) => {
      const manifest = given[document];
      const path = manifest && findUnknownField(manifest.object, message);
      return path ? [spanToDocumentRange(manifest.keySpan(path), document)] : [];
    });
    const ofKind = spanToDocumentRange(given.object.span(['kind']), 'object');
    return (places.length > 0 ? places : [ofKind]).map((place) => ({
      ...place,
      severity: 'warning' as const,
      message,
    }));
  });
}

/** Places the cause if the API server refuses an object before any policy sees it. */
export function placeRefusal(
  given: RequestObject,
  result: ObjectResult,
  kinds: () => Kinds,
): readonly DocumentProblem[] {
  if (isSkipped(result)) {
    if (result.severity !== 'invalid') return [];
    const field = result.reason.startsWith('the API server has no') ? 'apiVersion' : 'kind';
    return [
      { ...spanToDocumentRange(given.object.span([field]), 'object'), severity: 'error', message: result.reason },
    ];
  }

  const refusal = result.findings.find(({ policy, action, dependent }) => !policy && !dependent && action === 'Error');
  return DOCUMENTS.flatMap((document) => {
    const manifest = given[document];
    const path = refusal && manifest && !isReview(manifest) && findRefusedField(manifest.object, kinds());
    if (!path) return [];

    const message = `${fieldText(path)}: ${refusal.message}`;
    return [{ ...spanToDocumentRange(manifest.span(path), document), severity: 'error' as const, message }];
  });
}
