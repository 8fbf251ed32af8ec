/** Makes the request of the playground from its texts, and finds the places of what is wrong with them. */
import { type Kinds, RequestError, type Submission, submit } from '#authoring/simulate';
import { loadManifests, type Manifest } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, own } from '#engine/values';
import type { DocumentProblem } from './answer.ts';
import { findMistypedField, findUnknownField, withoutField } from './object-fields.ts';
import { problemOf, spanToDocumentRange, startOf } from './places.ts';
import type { FleetSituation } from './situation.ts';

/** The manifests of a request. Only an update has an old one. */
export interface RequestManifests {
  readonly object: Manifest;
  readonly oldObject: Manifest | undefined;
}

export interface SentRequest {
  /** The request in the form of a test (docs/guides/testing.md), without the fields that the API server drops. */
  readonly test: JsonObject;
  readonly submission: Submission;
}

/** Returns nothing if a text has an error. Adds to `problems`. */
export function readManifests(situation: FleetSituation, problems: DocumentProblem[]): RequestManifests | undefined {
  const object = readObject(situation, 'object', problems);
  if (situation.operation !== 'UPDATE' || object?.kind === 'AdmissionReview')
    return object && { object, oldObject: undefined };

  const oldObject = readObject(situation, 'oldObject', problems);
  if (!object || !oldObject) return undefined;

  if (oldObject.kind !== object.kind) {
    const message = `the old object is of another kind: ${oldObject.kind}, not ${object.kind}`;
    problems.push({ ...spanToDocumentRange(oldObject.span(['kind']), 'oldObject'), severity: 'error', message });
    return undefined;
  }
  for (const field of ['name', 'namespace'] as const) {
    if (oldObject[field] === object[field]) continue;
    const place = spanToDocumentRange(oldObject.span(['metadata', field]), 'oldObject');
    problems.push({ ...place, severity: 'warning', message: `the old object has another ${field}` });
  }
  return { object, oldObject };
}

/** Reads the first object of a text. */
function readObject(
  situation: FleetSituation,
  document: 'object' | 'oldObject',
  problems: DocumentProblem[],
): Manifest | undefined {
  const { documents, diagnostics } = loadManifests([{ name: document, text: situation[document] }]);
  problems.push(...diagnostics.map((diagnostic) => problemOf(diagnostic, document)));
  const [first, second] = documents;
  if (second) {
    const message = 'only the first object is sent';
    problems.push({ ...spanToDocumentRange(second.span([]), document), severity: 'warning', message });
  }
  if (diagnostics.some(({ severity }) => severity === 'error')) return undefined;
  if (!first)
    problems.push({
      ...startOf(document),
      severity: 'error',
      message: 'the manifest is missing. Type or paste a Kubernetes manifest here',
    });
  return first;
}

/** Returns the request, or the message with which the API server refuses it before admission. Adds to `problems`. */
export function sendRequest(
  situation: FleetSituation,
  manifests: RequestManifests,
  kinds: Kinds,
  problems: DocumentProblem[],
): SentRequest | string {
  const unknownFields = new Set<string>();
  const onUnknownField = (_: JsonObject, warning: string): void => void unknownFields.add(warning);

  const withoutUnknown = (document: 'object' | 'oldObject', manifest: Manifest): JsonObject => {
    let { object } = manifest;
    for (const message of unknownFields) {
      const path = findUnknownField(object, message);
      if (!path) continue;
      problems.push({ ...spanToDocumentRange(manifest.keySpan(path), document), severity: 'warning', message });
      object = withoutField(object, path) as JsonObject;
    }
    return object;
  };

  const { object, oldObject } = manifests;
  try {
    const submission = submit(testOf(situation, object.object, oldObject?.object), { ...kinds, onUnknownField });
    const test = testOf(
      situation,
      withoutUnknown('object', object),
      oldObject && withoutUnknown('oldObject', oldObject),
    );

    const unplaced = [...unknownFields].filter((warning) => !problems.some(({ message }) => message === warning));
    for (const message of unplaced) problems.push({ ...startOf('object'), severity: 'warning', message });
    return { test, submission };
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    problems.push(...placesOfRefusal(error, manifests));
    return error.message;
  }
}

function placesOfRefusal(error: InputError, manifests: RequestManifests): readonly DocumentProblem[] {
  const { message } = error;
  const reason = error instanceof RequestError ? error.reason : 'refused';

  return (['object', 'oldObject'] as const).flatMap((document) => {
    const manifest = manifests[document];
    if (!manifest) return [];

    const ofType = [reason === 'unknown-version' ? 'apiVersion' : 'kind'];
    const path = reason === 'refused' ? findMistypedField(manifest.object, message) : ofType;
    return path ? { ...spanToDocumentRange(manifest.span(path), document), severity: 'error', message } : [];
  });
}

function testOf(
  { operation, user, groups }: FleetSituation,
  object: JsonObject,
  oldObject: JsonObject | undefined,
): JsonObject {
  if (own(object, 'kind') === 'AdmissionReview') return { request: own(object, 'request') ?? null };
  const names = groups.split(',').flatMap((name) => name.trim() || []);
  return {
    ...(operation === 'DELETE' ? { oldObject: object } : { object }),
    ...(oldObject ? { oldObject } : {}),
    user: { username: user, groups: names },
  };
}
