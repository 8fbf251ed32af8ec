/**
 * What a record of a violation or a patch holds, how it is read, and what identifies it. Each type has a table with a
 * row for each field, so a field without a row does not compile. Anybody may have written a record.
 */
import { isList, type JsonObject, own, stringAt } from '#engine/values';
import { BundleError } from './errors.ts';

/** Equal requests with an equal result. */
export interface RequestRecord {
  /** When it was first seen, RFC 3339. */
  readonly time: string;
  /** When it was last seen, if that was later. Of format 8. */
  readonly last?: string;
  /** The revision that answered. Of format 8. */
  readonly revision?: number;
  /** Empty when the request could not be decided. */
  readonly policy: string;
  readonly operation: string;
  /** `pods`, `deployments.apps/scale`; empty when the request could not be read. */
  readonly resource: string;
  readonly namespace?: string;
  readonly name?: string;
  /** The object's topmost known controller, as `Deployment/web`. Of format 8. */
  readonly workload?: string;
  /** How many requests had it. */
  readonly count: number;
}

export interface Violation extends RequestRecord {
  readonly binding?: string;
  /** The check's name, as in `Decision`. A stored record can lack it. */
  readonly check?: string;
  readonly action: 'Deny' | 'Warn' | 'Audit' | 'Error' | 'Undecided';
  readonly message: string;
  /** Set if `Error` or `Undecided` has denied the request. From store format 9 on. */
  readonly deniedByError?: true;
  /**
   * Set if it counts all objects whose names the workload has generated, and `name` is one of them. From store
   * format 9 on.
   */
  readonly byWorkload?: true;
}

/** What a mutating policy changed, or with `exception` that it did not run. Pods that are named after their `workload` have no `name`, so they count together. */
export interface PatchRecord extends RequestRecord {
  /** JSON Pointers. */
  readonly paths: readonly string[];
  readonly morePaths?: number;
  readonly exception?: string;
  /** When the exception ends, RFC 3339. */
  readonly expires?: string;
}

/** `read` returns `undefined` to leave an optional field out, and may throw `BundleError`. */
type RecordField<Value> = readonly [read: (line: JsonObject, name: string) => Value, identifies: boolean];

/** Records that differ in such a field are about different things. */
const IDENTITY = true;
/** Such a field says when or how often it happened. Records that differ only there can be added up. */
const TALLY = false;

/** A record that was read has its fields in the order of the rows. Output shows that order. */
type RecordFields<Record> = { readonly [Name in keyof Required<Record>]: RecordField<Record[Name]> };

const REQUEST_FIELDS: RecordFields<RequestRecord> = {
  time: [timeAt, TALLY],
  last: [laterTimeAt, TALLY],
  revision: [optionalCountAt, IDENTITY],
  policy: [textAt, IDENTITY],
  operation: [textAt, IDENTITY],
  resource: [textAt, IDENTITY],
  namespace: [optionalTextAt, IDENTITY],
  name: [optionalTextAt, IDENTITY],
  workload: [optionalTextAt, IDENTITY],
  count: [countAt, TALLY],
};

const { time, policy, ...OTHER_REQUEST_FIELDS } = REQUEST_FIELDS;

const VIOLATION_FIELDS: RecordFields<Violation> = {
  time,
  policy,
  binding: [optionalTextAt, IDENTITY],
  check: [optionalTextAt, IDENTITY],
  action: [actionAt, IDENTITY],
  message: [textAt, IDENTITY],
  deniedByError: [flagAt, IDENTITY],
  ...OTHER_REQUEST_FIELDS,
  byWorkload: [flagAt, TALLY],
};

const PATCH_FIELDS: RecordFields<PatchRecord> = {
  ...REQUEST_FIELDS,
  paths: [textsAt, IDENTITY],
  morePaths: [optionalCountAt, IDENTITY],
  exception: [optionalTextAt, IDENTITY],
  expires: [optionalTextAt, IDENTITY],
};

/** Reads a stored violation. Throws `BundleError` for a line without a valid time or action. */
export function readViolation(line: JsonObject): Violation {
  return readRecord<Violation>(VIOLATION_FIELDS, line);
}

/** Reads a stored patch. Throws `BundleError` for a line without a valid time. */
export function readPatch(line: JsonObject): PatchRecord {
  return readRecord<PatchRecord>(PATCH_FIELDS, line);
}

/** Returns a string that is equal for violations of one day that can be added up. */
export function violationIdentity(violation: Violation): string {
  return recordIdentity(VIOLATION_FIELDS, violation);
}

/** Returns a string that is equal for patches of one day that can be added up. */
export function patchIdentity(patch: PatchRecord): string {
  return recordIdentity(PATCH_FIELDS, patch);
}

function readRecord<Record>(fields: RecordFields<Record>, line: JsonObject): Record {
  const record: Partial<Record> = {};
  for (const name in fields) {
    const [read] = fields[name];
    const value = read(line, name);
    if (value !== undefined) record[name] = value;
  }
  // INVARIANT: the table has a row for each field, and only an optional one is read as `undefined`.
  return record as Record;
}

function recordIdentity<Record extends RequestRecord>(fields: RecordFields<Record>, record: Record): string {
  const values: unknown[] = [record.time.slice(0, 'YYYY-MM-DD'.length)];
  for (const name in fields) {
    const [, identifies] = fields[name];
    if (identifies) values.push(record[name]);
  }
  return JSON.stringify(values);
}

function timeAt(line: JsonObject, name: string): string {
  const parsed = Date.parse(stringAt(line, name));
  if (Number.isNaN(parsed)) throw new BundleError('corrupt', 'a record has no valid time');
  return new Date(parsed).toISOString();
}

/** Reads a time that counts only if it is after the record's `time`. */
function laterTimeAt(line: JsonObject, name: string): string | undefined {
  const parsed = Date.parse(stringAt(line, name));
  return parsed > Date.parse(stringAt(line, 'time')) ? new Date(parsed).toISOString() : undefined;
}

const ACTIONS = ['Deny', 'Warn', 'Audit', 'Error', 'Undecided'] as const;

function actionAt(line: JsonObject, name: string): Violation['action'] {
  const action = ACTIONS.find((known) => known === own(line, name));
  if (!action) throw new BundleError('corrupt', 'a violation has no valid action');
  return action;
}

function flagAt(line: JsonObject, name: string): true | undefined {
  return own(line, name) === true || undefined;
}

/** Characters that would control a terminal, or turn the direction of what follows. */
const UNPRINTABLE = /[\p{Cc}\u202a-\u202e\u2066-\u2069]+/gu;

function printable(text: string): string {
  return text.replace(UNPRINTABLE, ' ');
}

function textAt(line: JsonObject, name: string): string {
  return printable(stringAt(line, name));
}

function optionalTextAt(line: JsonObject, name: string): string | undefined {
  return textAt(line, name) || undefined;
}

function textsAt(line: JsonObject, name: string): readonly string[] {
  const list = own(line, name);
  return (isList(list) ? list : []).flatMap((item) => (typeof item === 'string' ? printable(item) : []));
}

/** Reads a number of things, or 0 for anything else. It is capped, so that sums of such numbers stay exact. */
export function countAt(line: JsonObject, name: string): number {
  const value = own(line, name);
  return typeof value === 'number' && Number.isInteger(value) && value > 0 ? Math.min(value, 1e9) : 0;
}

function optionalCountAt(line: JsonObject, name: string): number | undefined {
  return countAt(line, name) || undefined;
}
