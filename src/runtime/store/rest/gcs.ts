/**
 * The JSON API of Google Cloud Storage (https://cloud.google.com/storage/docs/json_api/v1/objects). An object's
 * generation serves as its etag, because the conditions of writes take only generations.
 */
import { objectsAt, parseJson, stringAt } from '#engine/values';
import type { FailureKind, ListingPage, StoreProtocol } from './protocol.ts';
import type { RestResponse } from './transfer.ts';

/** As a condition, this generation means that there is no such object. */
const ABSENT = '0';

/** `endpoint` has no slash at its end. */
export function gcsProtocol(bucket: string, endpoint = 'https://storage.googleapis.com'): StoreProtocol {
  const objects = `storage/v1/b/${bucket}/o`;
  const urlOf = (path: string, query: Record<string, string>): string =>
    `${endpoint}/${path}?${new URLSearchParams(query)}`;

  return {
    service: 'Google Cloud Storage',
    bucket: `the bucket ${bucket}`,
    // Replacing an object needs the right to delete it, which roles/storage.objectCreator lacks.
    roles: { read: 'roles/storage.objectViewer', write: 'roles/storage.objectUser' },
    loginAdvice: 'run `gcloud auth application-default login`, or set up workload identity',
    etagPattern: /^[1-9]\d*$/,

    getRequest: (name, generation) => ({
      method: 'GET',
      url: urlOf(`${objects}/${encodeURIComponent(name)}`, {
        alt: 'media',
        ...(generation && { ifGenerationNotMatch: generation }),
      }),
    }),
    putRequest: (name, body, generation = ABSENT) => ({
      method: 'POST',
      url: urlOf(`upload/${objects}`, { uploadType: 'media', name, ifGenerationMatch: generation }),
      headers: { 'content-type': 'application/octet-stream' },
      body,
    }),
    listRequest: (prefix, pageToken) => ({
      method: 'GET',
      url: urlOf(objects, {
        prefix,
        fields: 'kind,nextPageToken,items(name,generation)',
        ...(pageToken && { pageToken }),
      }),
    }),

    etagOfGet: ({ headers }) => String(headers['x-goog-generation']),
    etagOfPut: ({ body }) => stringAt(parseJson(body.toString()), 'generation'),
    parseListing,
    parseFailure: ({ status, body }) => {
      const message = errorMessage(body.toString());
      // An organization's policy refuses a write with the same status as a condition that does not hold.
      const isForbidden = body.includes('orgPolicyConstraintFailed');
      return { kind: isForbidden ? 'other' : failureKind(status, message), message };
    },
  };
}

function parseListing({ body }: RestResponse): ListingPage {
  const page = parseJson(body.toString());
  if (stringAt(page, 'kind') !== 'storage#objects') throw new Error('the response is not a list of objects');

  return {
    objects: objectsAt(page, 'items').map((item) => ({
      name: stringAt(item, 'name'),
      etag: stringAt(item, 'generation'),
    })),
    cursor: stringAt(page, 'nextPageToken'),
  };
}

/** The error of a download is plain text. All others are JSON. */
function errorMessage(text: string): string {
  try {
    return stringAt(parseJson(text), 'error', 'message');
  } catch {
    return text;
  }
}

/** A missing bucket and a missing object have the same status and reason. Only the message tells them apart. */
function failureKind(status: number, message: string): FailureKind {
  if (status === 404) return /bucket (\S+ )?does not exist/i.test(message) ? 'missing-bucket' : 'missing-object';
  return status === 412 ? 'conflict' : 'other';
}
