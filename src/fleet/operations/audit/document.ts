/** The stored audit of a cluster: its findings, signed by its sender. It holds no object, and no function reads it. */
import { gunzipSync, gzipSync } from 'node:zlib';
import * as v from 'valibot';
import type { Workload } from '#authoring/check';
import { InputError } from '#engine/diagnostics';
import type { Read } from '#engine/schema';
import { isList, isObject, type JsonObject } from '#engine/values';
import { CONNECTION_FIELDS } from '#fleet/project';
import {
  auditKey,
  BundleError,
  type BundleStore,
  type Cluster,
  DOCUMENT_FORMAT,
  fieldsOfDocument,
  MAX_BUNDLE_BYTES,
  readFields,
  StoreError,
} from '#runtime/bundle';
import { reportSigners } from '../documents/reports.ts';
import { type Change, EFFECTS } from './changes.ts';
import { type AuditFinding, GAP_CODES, RESULTS } from './findings.ts';

/** A sender audits its cluster so often, and after each revision. */
export const AUDIT_INTERVAL_MS = 3_600_000;

const COUNT = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const VIEW = v.object({ digest: v.string(), labels: v.record(v.string(), v.string()), excluded: v.array(v.string()) });

/** Long lists have a test of their own: a schema for each item takes several times as long as parsing them. */
function listOf<Item>(isItem: (item: unknown) => boolean, what: string): v.GenericSchema<readonly Item[]> {
  return v.custom<readonly Item[]>((list) => isList(list) && list.every(isItem), `a list of ${what}`);
}

const AUDIT = v.object({
  /** When the scan began, by the clock of the sender, RFC 3339. */
  time: v.pipe(v.string(), v.isoTimestamp()),
  revision: COUNT,
  view: VIEW,
  /** The setting `auditExcludes` that the findings are without. Older commands ignore it. */
  excludes: CONNECTION_FIELDS.auditExcludes,
  /** As in `Scan`. */
  objects: COUNT,
  judged: COUNT,
  gaps: v.array(
    v.object({
      code: v.picklist(GAP_CODES),
      what: v.string(),
      reason: v.string(),
      isOfShadow: v.exactOptional(v.literal(true)),
    }),
  ),
  findings: listOf<AuditFinding>(isFinding, 'findings'),
  /** For each namespace that has an owner. A list, because `constructor` is a valid name. */
  owners: listOf<readonly [namespace: string, owner: string]>(isOwner, 'namespaces with their owners'),
  shadow: v.exactOptional(v.object({ view: VIEW, changes: listOf<Change>(isChange, 'changes') })),
  /** The last audit of each day in UTC, the oldest first: the violations of each of `namespaces`, in that order. */
  history: v.object({
    namespaces: listOf<string>(isText, 'namespaces'),
    days: v.array(
      v.object({
        day: v.pipe(v.string(), v.isoDate()),
        isComplete: v.boolean(),
        counts: listOf<number>(Number.isSafeInteger, 'numbers'),
      }),
    ),
  }),
});
export type Audit = Read<typeof AUDIT>;

/**
 * `undefined` when there is none. It returns the error for one that is damaged, or that neither the sender nor the project signed.
 * Rejects with `StoreError` when the store does not answer.
 */
export async function readAudit(
  store: BundleStore,
  name: string,
  cluster: Cluster,
): Promise<Audit | Error | undefined> {
  const trusted = reportSigners(name, cluster);
  try {
    const got = await store.get(auditKey(name), { maxBytes: MAX_BUNDLE_BYTES, trusted });
    return got.kind === 'object' ? decodeAudit(got.bytes) : undefined;
  } catch (error) {
    if (error instanceof BundleError || (error instanceof StoreError && error.code !== 'unavailable')) return error;
    throw error;
  }
}

/** Replaces the audit with this etag, or stores the first one. Throws `InputError` when somebody else was first. */
export async function storeAudit(store: BundleStore, name: string, audit: Audit, etag?: string): Promise<void> {
  const [key, bytes] = [auditKey(name), new Uint8Array(gzipSync(JSON.stringify({ audit: 4, ...audit })))];
  const put = await (etag === undefined ? store.putIfAbsent(key, bytes) : store.putIfMatch(key, bytes, etag));
  if (put.kind === 'conflict') throw new InputError(`somebody else audited the cluster \`${name}\` at the same time`);
}

/** Throws `BundleError`. */
export function decodeAudit(bytes: Uint8Array): Audit {
  return readFields(AUDIT, fieldsOfDocument(unpack(bytes), 'audit', DOCUMENT_FORMAT), 'audit');
}

/** All numbers are small integers, so the parser of the platform is exact. */
function unpack(bytes: Uint8Array): JsonObject {
  try {
    return { ...JSON.parse(gunzipSync(bytes, { maxOutputLength: MAX_BUNDLE_BYTES }).toString()) };
  } catch (cause) {
    throw new BundleError('corrupt', 'the audit document is not gzipped JSON', cause);
  }
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isWorkload(item: unknown): item is Workload & JsonObject {
  return (
    isObject(item) &&
    isText(item['apiVersion']) &&
    isText(item['kind']) &&
    isText(item['namespace']) &&
    isText(item['name'])
  );
}

function isFinding(item: unknown): boolean {
  if (!isWorkload(item)) return false;
  const { policy, check, result, message } = item;
  return isText(policy) && isText(check) && isText(message) && RESULTS.some((one) => one === result);
}

function isChange(item: unknown): boolean {
  if (!isWorkload(item)) return false;
  const { effect, reasons } = item;
  return EFFECTS.some((one) => one === effect) && isList(reasons) && reasons.every(isText);
}

function isOwner(item: unknown): boolean {
  return isList(item) && item.length === 2 && item.every(isText);
}
