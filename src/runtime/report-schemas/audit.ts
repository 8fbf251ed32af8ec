/** The audit of a cluster: its findings, and their trend. It holds no object. */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import { isList, isObject, type JsonObject } from '#engine/values';
import { DOCUMENT_FORMAT, fieldsOfDocument, readFields } from '#runtime/bundle';
import { COUNT, SENDER_TIME } from './fields.ts';

/** The strongest first. `excepted` would be denied without its exception. */
export const RESULTS = ['denied', 'undecided', 'warned', 'audited', 'excepted'] as const;

/**
 * Why some objects were not judged.
 *
 * - `forbidden`: the account lacks the right to list them.
 * - `failed`: the cluster did not answer, or the list ended early.
 * - `secrets`: a policy matches Secrets, which no audit reads.
 * - `limit`: the scan reached its limit of time or of findings.
 */
export const GAP_CODES = ['forbidden', 'failed', 'secrets', 'limit'] as const;

/**
 * - `denies`: the workload was admitted.
 * - `undecided`: a fact or a registry is missing for a policy that differs.
 * - `redenies`: it was denied already, and another check denies it now.
 * - `admits`: it was denied.
 * - `patches`: it or its Pods get another patch.
 * - `warns`: it gets a new warning, or with `onlyAudits` a new entry in the audit log.
 */
export const EFFECTS = ['denies', 'undecided', 'redenies', 'admits', 'patches', 'warns'] as const;

type Workload = Readonly<Record<'apiVersion' | 'kind' | 'namespace' | 'name', string>>;

/** An `AuditFinding`. */
interface Finding extends Workload, Readonly<Record<'policy' | 'check' | 'message', string>> {
  readonly result: (typeof RESULTS)[number];
  readonly dependsOnWriter?: true;
}

interface Change extends Workload {
  readonly effect: (typeof EFFECTS)[number];
  readonly reasons: readonly string[];
  readonly onlyAudits?: true;
}

const VIEW = v.object({ digest: v.string(), labels: v.record(v.string(), v.string()), excluded: v.array(v.string()) });

/** Long lists have a test of their own: a schema for each item takes several times as long as parsing them. */
function listOf<Item>(isItem: (item: unknown) => boolean, what: string): v.GenericSchema<readonly Item[]> {
  return v.custom<readonly Item[]>((list) => isList(list) && list.every(isItem), `a list of ${what}`);
}

const EXCLUDES = v.object({
  namespaces: v.exactOptional(v.array(v.string())),
  objects: v.exactOptional(
    v.array(v.object({ kind: v.string(), namespace: v.exactOptional(v.string()), name: v.string() })),
  ),
});

const AUDIT = v.object({
  /** When the scan began. */
  time: SENDER_TIME,
  revision: COUNT,
  view: VIEW,
  /** The setting `auditExcludes` that was applied to the findings. */
  excludes: v.exactOptional(EXCLUDES),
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
  findings: listOf<Finding>(isFinding, 'findings'),
  /** For each namespace that has an owner. A list, because `constructor` is a valid name. */
  owners: listOf<readonly [namespace: string, owner: string]>(isOwner, 'namespaces with their owners'),
  shadow: v.exactOptional(
    v.object({
      view: VIEW,
      changes: listOf<Change>(isChange, 'changes'),
      /** The changes include those by bindings that only audit. An audit without this field leaves them out. */
      countsAudits: v.exactOptional(v.literal(true)),
    }),
  ),
  /** The last audit of each day in UTC, the oldest first: the violations of each of `namespaces`, in that order. */
  history: v.object({
    namespaces: listOf<string>(isText, 'namespaces'),
    days: v.array(
      v.object({
        day: v.pipe(v.string(), v.isoDate()),
        isComplete: v.boolean(),
        counts: listOf<number>(isCount, 'counts'),
      }),
    ),
  }),
});
export type Audit = Read<typeof AUDIT>;

/** Reads a parsed document. Throws `BundleError`. */
export function auditIn(document: JsonObject): Audit {
  return readFields(AUDIT, fieldsOfDocument(document, 'audit', DOCUMENT_FORMAT), 'audit');
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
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
  const { policy, check, result, message, dependsOnWriter = true } = item;
  return (
    dependsOnWriter === true &&
    isText(policy) &&
    isText(check) &&
    isText(message) &&
    RESULTS.some((one) => one === result)
  );
}

function isChange(item: unknown): boolean {
  if (!isWorkload(item)) return false;
  const { effect, reasons } = item;
  return EFFECTS.some((one) => one === effect) && isList(reasons) && reasons.every(isText);
}

function isOwner(item: unknown): boolean {
  return isList(item) && item.length === 2 && item.every(isText);
}
