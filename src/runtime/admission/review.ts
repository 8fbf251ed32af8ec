/**
 * Decodes and encodes AdmissionReviews of `admission.k8s.io/v1` and `v1beta1`. A decoded request has the types of
 * `AdmissionRequest` and exact numbers.
 */

import type { AdmissionRequest, GroupVersionKind, GroupVersionResource, Operation, UserInfo } from '#engine/kubernetes';
import { deliverableWarning, type Outcome } from '#engine/policy';
import { isObject, type Json, type JsonObject, own, parseJson } from '#engine/values';
import { annotationKey } from './annotation.ts';
import { encodePatch } from './patch.ts';
import { type Rejection, reject, statusOfRejection } from './rejection.ts';

export interface Review {
  readonly kind: 'review';
  /** The response has the same version. */
  readonly apiVersion: 'admission.k8s.io/v1' | 'admission.k8s.io/v1beta1';
  readonly request: AdmissionRequest;
}

const OPERATIONS: ReadonlySet<string> = new Set(['CREATE', 'UPDATE', 'DELETE', 'CONNECT']);

/** An object of 3 MiB and the stored one have fewer values. In memory each takes up to 100 bytes. */
const MAX_VALUES = 3_000_000;

/**
 * Decodes the body of a request. A body that is not a review is a 400, one that nests too deeply or has too many values
 * a 413.
 */
export function decodeReview(text: string): Review | Rejection {
  if (hasMoreValues(text, MAX_VALUES)) return reject(413, `the review has more than ${MAX_VALUES} values`);
  try {
    const document = parse(text);
    return document === undefined ? reject(413, 'the review nests too deeply to be read') : readReview(document);
  } catch (error) {
    if (error instanceof Malformed) return reject(400, error.message);
    throw error;
  }
}

/** Whether a text has more commas than that. Each belongs to a value of at least one character. */
function hasMoreValues(text: string, most: number): boolean {
  if (text.length <= 2 * most) return false;
  let count = 0;
  for (let index = text.indexOf(','); index >= 0 && count <= most; index = text.indexOf(',', index + 1)) count += 1;
  return count > most;
}

/**
 * Encodes the response to a review. Warnings are complete: the API server removes repeated ones and cuts long ones
 * itself, together with those of its other plugins (API server: apiserver/pkg/endpoints/filters/warning.go).
 */
export function encodeReview(
  review: Pick<Review, 'apiVersion' | 'request'>,
  outcome: Pick<Outcome, 'verdict' | 'patch'>,
): string {
  const { allowed, status, rawWarnings: warnings, auditAnnotations } = outcome.verdict;
  // k8s: a patch for a request without an object is a 500 for the user, even under `failurePolicy: Ignore`.
  const patched = allowed && outcome.patch.length > 0 && review.request.object !== null;
  const annotations = Object.entries(auditAnnotations).map(([key, value]) => [annotationKey(key), value] as const);
  return JSON.stringify({
    kind: 'AdmissionReview',
    apiVersion: review.apiVersion,
    response: {
      uid: review.request.uid,
      allowed,
      ...(status === undefined || allowed ? {} : { status: { ...status, code: clamp(status.code) } }),
      ...(patched ? { patch: encodePatch(outcome.patch), patchType: 'JSONPatch' } : {}),
      ...(annotations.length > 0 ? { auditAnnotations: Object.fromEntries(annotations) } : {}),
      ...(warnings.length > 0 ? { warnings: warnings.map(deliverableWarning) } : {}),
    },
  });
}

/** The response that denies a review, for a reason that is not in the policies. */
export function encodeDenial(
  { apiVersion, uid }: ReviewHead,
  rejection: Rejection,
  warnings: readonly string[] = [],
): string {
  const { retryAfter } = rejection;
  const details = retryAfter !== undefined && { details: { retryAfterSeconds: retryAfter } };
  const response = {
    uid,
    allowed: false,
    status: { ...statusOfRejection(rejection), ...details },
    ...(warnings.length > 0 && { warnings }),
  };
  return JSON.stringify({ kind: 'AdmissionReview', apiVersion, response });
}

/** What a response must repeat. */
export interface ReviewHead {
  readonly apiVersion: string;
  readonly uid: string;
}

/** The head of a review that cannot be read as a whole. The API server writes it first. */
export function headOf(text: string): ReviewHead | undefined {
  const [, apiVersion, uid] =
    /^\s*\{"kind":"AdmissionReview","apiVersion":"(admission\.k8s\.io\/v1(?:beta1)?)","request":\{"uid":"([\w-]+)"/.exec(
      text,
    ) ?? [];
  return apiVersion === undefined || uid === undefined ? undefined : { apiVersion, uid };
}

/**
 * k8s: a code below 400 becomes 400, and one with four digits makes the API server drop the connection of its client.
 */
function clamp(code: number | undefined): number {
  return code === undefined || code < 400 || code > 599 ? 400 : code;
}

class Malformed extends Error {}

/**
 * The value of a JSON text; `undefined` when `parseJson` refuses it though it is valid, because it nests too deeply.
 */
function parse(text: string): Json | undefined {
  try {
    return parseJson(text);
  } catch {
    if (isJson(text)) return undefined;
    throw new Malformed('the body is not JSON');
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function readReview(document: Json): Review {
  if (!isObject(document)) throw new Malformed('the body is not a JSON object');
  const apiVersion = own(document, 'apiVersion');
  if (own(document, 'kind') !== 'AdmissionReview') throw new Malformed('the body is not of kind AdmissionReview');
  if (apiVersion !== 'admission.k8s.io/v1' && apiVersion !== 'admission.k8s.io/v1beta1') {
    throw new Malformed('the apiVersion of the review is neither admission.k8s.io/v1 nor admission.k8s.io/v1beta1');
  }
  const request = own(document, 'request');
  if (!isObject(request)) throw new Malformed('the review has no `request`');
  return { kind: 'review', apiVersion, request: readRequest(request) };
}

function readRequest(request: JsonObject): AdmissionRequest {
  const uid = text(request, 'uid', 'request');
  if (uid === '') throw new Malformed('`request.uid` is missing');
  const operation = text(request, 'operation', 'request');
  if (!isOperation(operation)) throw new Malformed('`request.operation` is not CREATE, UPDATE, DELETE or CONNECT');

  const requestKind = optionalObject(request, 'requestKind');
  const requestResource = optionalObject(request, 'requestResource');
  const subResource = text(request, 'subResource', 'request');
  const requestSubResource = text(request, 'requestSubResource', 'request');
  const name = text(request, 'name', 'request');
  const namespace = text(request, 'namespace', 'request');

  return {
    uid,
    operation,
    kind: readKind(object(request, 'kind'), 'request.kind'),
    resource: readResource(object(request, 'resource'), 'request.resource'),
    ...(subResource ? { subResource } : {}),
    ...(requestKind ? { requestKind: readKind(requestKind, 'request.requestKind') } : {}),
    ...(requestResource ? { requestResource: readResource(requestResource, 'request.requestResource') } : {}),
    ...(requestSubResource ? { requestSubResource } : {}),
    ...(name ? { name } : {}),
    ...(namespace ? { namespace } : {}),
    userInfo: readUser(optionalObject(request, 'userInfo') ?? {}),
    object: optionalObject(request, 'object') ?? null,
    oldObject: optionalObject(request, 'oldObject') ?? null,
    ...readDryRun(request),
    options: optionalObject(request, 'options') ?? null,
  };
}

function isOperation(value: string): value is Operation {
  return OPERATIONS.has(value);
}

function readKind(value: JsonObject, place: string): GroupVersionKind {
  return {
    group: text(value, 'group', place),
    version: text(value, 'version', place),
    kind: required(value, 'kind', place),
  };
}

function readResource(value: JsonObject, place: string): GroupVersionResource {
  return {
    group: text(value, 'group', place),
    version: text(value, 'version', place),
    resource: required(value, 'resource', place),
  };
}

function readUser(user: JsonObject): UserInfo {
  const groups = own(user, 'groups');
  const extra = own(user, 'extra');
  const username = text(user, 'username', 'request.userInfo');
  const uid = text(user, 'uid', 'request.userInfo');
  return Object.assign(
    username ? { username } : {},
    uid ? { uid } : {},
    groups === undefined || groups === null ? {} : { groups: texts(groups, 'request.userInfo.groups') },
    extra === undefined || extra === null ? {} : { extra: readExtra(extra) },
  );
}

function readExtra(value: Json): Readonly<Record<string, readonly string[]>> {
  if (!isObject(value)) throw new Malformed('`request.userInfo.extra` is not an object');
  const entries = Object.keys(value).map((key) => [key, texts(own(value, key), 'request.userInfo.extra')] as const);
  return Object.fromEntries(entries);
}

function readDryRun(request: JsonObject): { readonly dryRun?: boolean } {
  const dryRun = own(request, 'dryRun');
  if (dryRun === undefined || dryRun === null) return {};
  if (typeof dryRun !== 'boolean') throw new Malformed('`request.dryRun` is not a boolean');
  return { dryRun };
}

function object(parent: JsonObject, key: string): JsonObject {
  const value = optionalObject(parent, key);
  if (!value) throw new Malformed(`\`request.${key}\` is missing`);
  return value;
}

function optionalObject(parent: JsonObject, key: string): JsonObject | undefined {
  const value = own(parent, key);
  if (value === undefined || value === null) return undefined;
  if (!isObject(value)) throw new Malformed(`\`request.${key}\` is not an object`);
  return value;
}

/** A string. As in Go, absent and null are the empty string. */
function text(parent: JsonObject, key: string, place: string): string {
  const value = own(parent, key) ?? '';
  if (typeof value !== 'string') throw new Malformed(`\`${place}.${key}\` is not a string`);
  return value;
}

function required(parent: JsonObject, key: string, place: string): string {
  const value = text(parent, key, place);
  if (value === '') throw new Malformed(`\`${place}.${key}\` is missing`);
  return value;
}

function texts(value: Json | undefined, place: string): readonly string[] {
  if (Array.isArray(value) && value.every((item): item is string => typeof item === 'string')) return value;
  throw new Malformed(`\`${place}\` is not a list of strings`);
}
