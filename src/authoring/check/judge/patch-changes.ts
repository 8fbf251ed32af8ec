/** Tells how two sets of policies patch one object differently: each field with its policies and its two values. */
import { boundRules } from '#authoring/simulate';
import { resourceCovers } from '#engine/kubernetes';
import type { CompiledPolicies, Outcome } from '#engine/policy';
import { cutUtf8, groupBy, type Json, type JsonObject, stringAt, stringifyJson } from '#engine/values';
import { isSecret } from '#runtime/facts';
import { withoutFreeText } from '../stored/free-text.ts';
import { LEFT_OUT } from '../stored/left-out.ts';
import { changedFields, type FieldPath, onlyField, pointerOf, readField } from './changed-fields.ts';
import type { JudgedRequest } from './context.ts';

/** `-o json` prints these fields, so they must keep their names. */
export interface PatchChange {
  /** The mutations that write the field differently. */
  readonly policies: readonly string[];
  /** The kind of the patched object: `Pod` for the Pods of a Deployment. */
  readonly kind: string;
  /** A JSON Pointer. */
  readonly path: string;
  /** The value after all mutations, for people: JSON, in which `(hidden)` can stand for a value, or `(none)`. */
  readonly before: string;
  readonly after: string;
}

/** The requests that an object causes under one set of policies. */
export interface JudgedSide {
  readonly compiled: CompiledPolicies;
  readonly requests: readonly JudgedRequest[];
}

/** The object of one request after the mutating phase. */
interface Mutated extends Required<Pick<Outcome, 'changes'>> {
  readonly object: JsonObject;
  /** The name of its resource, such as `pods`. */
  readonly resource: string;
}

/** Returns what may be shown of a field, or `undefined` for nothing. */
type ShowField = (mutated: Mutated, path: FieldPath) => Json | undefined;

const HIDDEN = '(hidden)';
const MAX_VALUE_BYTES = 1_000;

/**
 * Lists the fields that the mutations of `now` leave otherwise than those of `was`. With `isPublic`, the values have no
 * free text, and are hidden altogether if they can come from a Secret. The fields of a Secret are always hidden.
 */
export function findPatchChanges(was: JudgedSide, now: JudgedSide, isPublic: boolean): readonly PatchChange[] {
  const showPublic: ShowField = [was, now].some(touchesSecret) ? () => undefined : withIdentifiersOnly;
  const show: ShowField = isPublic ? showPublic : unlessInSecret;

  const counterparts = groupBy(was.requests, roleOf);
  const changes = [...groupBy(now.requests, roleOf)].flatMap(([role, requests]) =>
    requests.flatMap((request, index) => {
      const [before, after] = [mutatedBy(counterparts.get(role)?.[index]), mutatedBy(request)];
      return before && after ? changesBetween(before, after, show) : [];
    }),
  );
  return distinctPatchChanges(changes);
}

export function distinctPatchChanges(changes: readonly PatchChange[]): readonly PatchChange[] {
  return [...new Map(changes.map((change) => [JSON.stringify(change), change])).values()];
}

/**
 * Whether a mutation for this resource has a Secret as its param. Any value of a patch can then be the Secret's,
 * because a later mutation can copy it to another field. Look-ups do not count, since they cannot read Secrets.
 */
function hasSecretParam({ mutating }: CompiledPolicies, resource: string): boolean {
  const withSecret = mutating.filter(({ paramKind }) => paramKind && isSecret(paramKind));
  // API groups are not compared, because a rule can match an object through an equivalent resource of another group.
  const resources = boundRules({ mutating: withSecret }).flatMap((rule) => rule.resources ?? []);
  return resources.some((entry) => resourceCovers(entry, resource, ''));
}

/** It counts for all requests, because a Pod has what a mutation has written into its workload's template. */
function touchesSecret({ compiled, requests }: JudgedSide): boolean {
  return requests.some(
    ({ submission: { request } }) =>
      isSecret(request.object ?? {}) || hasSecretParam(compiled, request.resource.resource),
  );
}

function roleOf({ dependent = '', isRestart }: JudgedRequest): string {
  return isRestart ? 'restart' : dependent;
}

/** `undefined` if the request is undecided, or the mutating phase has denied it. */
function mutatedBy(request: JudgedRequest | undefined): Mutated | undefined {
  if (request?.answer.kind !== 'admission' || request.answer.mutated?.verdict.allowed === false) return undefined;

  const { mutated, original } = request.answer;
  const object = mutated?.object ?? original;
  if (!object) return undefined;
  const { resource } = request.submission.request.resource;
  return { object, changes: mutated?.changes ?? [], resource };
}

function changesBetween(was: Mutated, now: Mutated, show: ShowField): readonly PatchChange[] {
  if (was.changes.length + now.changes.length === 0) return [];

  return changedFields(was.object, now.object).flatMap(({ before, after }) => {
    const policies = responsiblePolicies(writesTo(was, before), writesTo(now, after));
    // A field that no mutation has written comes from the object's owner, whose own request shows the change.
    if (policies.length === 0) return [];

    const [kind, path] = [stringAt(now.object, 'kind'), pointerOf(after ?? before ?? [])];
    return [{ policies, kind, path, before: valueText(was, before, show), after: valueText(now, after, show) }];
  });
}

/** Maps each policy that has changed a field to the JSON of the value that it left there. */
function writesTo({ changes }: Mutated, path: FieldPath | undefined): ReadonlyMap<string, string> {
  if (!path) return new Map();

  const textIn = (object: JsonObject | null): string => stringifyJson(readField(object, path) ?? null);
  const writes = changes.filter(({ before, after }) => textIn(before) !== textIn(after));
  return new Map(writes.map(({ policy, after }) => [policy, textIn(after)]));
}

/** Names the policies that write another value. If each writes the same, their order has changed, and all count. */
function responsiblePolicies(was: ReadonlyMap<string, string>, now: ReadonlyMap<string, string>): readonly string[] {
  const all = [...new Set([...was.keys(), ...now.keys()])].sort();
  const differing = all.filter((policy) => was.get(policy) !== now.get(policy));
  return differing.length > 0 ? differing : all;
}

/** A Secret's metadata counts too, because `kubectl apply` copies the data into an annotation. */
function unlessInSecret({ object }: Mutated, path: FieldPath): Json | undefined {
  return isSecret(object) ? undefined : readField(object, path);
}

/** Redacts only the one field, because a whole object would take a quarter as long as judging it twice. */
function withIdentifiersOnly({ object, resource }: Mutated, path: FieldPath): Json | undefined {
  const part = onlyField(object, path);
  return readField(withoutFreeText(part.object, { resource, fields: [], replace: () => LEFT_OUT }), part.path);
}

function valueText(mutated: Mutated, path: FieldPath | undefined, show: ShowField): string {
  if (!path || readField(mutated.object, path) === undefined) return '(none)';

  const value = show(mutated, path);
  if (value === undefined) return HIDDEN;
  const text = stringifyJson(value).replaceAll(`{"${LEFT_OUT}":""}`, HIDDEN).replaceAll(`"${LEFT_OUT}"`, HIDDEN);
  return cutUtf8(text, MAX_VALUE_BYTES);
}
