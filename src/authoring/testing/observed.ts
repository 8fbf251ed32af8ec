/** What happened to a request, written as the expectation of a test. */

import { type Admission, combinePhases } from '#authoring/simulate';
import type { DiffOperation } from '#engine/jsonpatch';
import type { Outcome, Undecided } from '#engine/policy';
import { isList, isObject, type Json, type JsonObject, own } from '#engine/values';

/** The members that a new test should have: the verdict, the warnings, and what changed. */
export function observed(result: Admission | Undecided): JsonObject {
  const { allowed, message, warnings, patched, unchanged, error } = observedMembers(result, {});
  const isMutating = result.kind === 'admission' && (result.mutated?.records.length ?? 0) > 0;
  // Many policies only warn, so that it says something when there are none.
  const isWarned = allowed === true || (isList(warnings) && warnings.length > 0);
  const members = {
    allowed,
    message,
    ...(isWarned ? { warnings } : {}),
    patched,
    ...(isMutating ? { unchanged } : {}),
    error,
  };
  return Object.fromEntries(Object.entries(members).filter((entry): entry is [string, Json] => entry[1] !== undefined));
}

/** The right values for all members of an expectation. Those that make no sense for the result are absent. */
export function observedMembers(
  result: Admission | Undecided,
  given: JsonObject,
): { readonly [key: string]: Json | undefined } {
  if (result.kind === 'undecided') return { error: result.message };
  const { verdict, patch } = combinePhases(result);
  const { allowed, status, warnings, auditAnnotations } = verdict;
  const wanted = own(given, 'patched');
  const kept = wanted === undefined ? undefined : projected(wanted, result.object);
  const changed = allowed && result.object ? changedParts(patch, result.object) : undefined;
  return {
    allowed,
    warnings: warnings.map(withoutPolicy),
    violations: listViolationMessages(combinePhases(result)),
    auditAnnotations: valuesOf(auditAnnotations, own(given, 'auditAnnotations')),
    ...(allowed
      ? { patched: kept ?? changed, object: result.object, ...(patch.length === 0 ? { unchanged: true } : {}) }
      : { message: withoutPolicy(status?.message ?? ''), code: status?.code, reason: status?.reason }),
  };
}

/** The message of each validation that failed or had an error, once for all actions. */
export function listViolationMessages({ decisions }: Outcome): readonly string[] {
  return [...new Set(decisions.map(({ message, detail = message }) => detail))];
}

/** The text that the policy's author wrote. The names of the policy and the binding before it say nothing new. */
function withoutPolicy(message: string): string {
  return message.replace(/^.*?(?: denied request: |^Validation failed for \w+ '[^']*' with binding '[^']*': )/s, '');
}

function valuesOf(all: Readonly<Record<string, string>>, given: Json | undefined): JsonObject {
  const keys = isObject(given) ? Object.keys(given) : Object.keys(all);
  return Object.fromEntries(keys.flatMap((key) => (Object.hasOwn(all, key) ? [[key, all[key] ?? '']] : [])));
}

/** The parts of a value that `shape` has. */
function projected(shape: Json, value: Json | undefined): Json | undefined {
  if (isObject(shape) && isObject(value)) {
    return Object.fromEntries(
      Object.keys(shape).flatMap((key) => {
        const inner = projected(own(shape, key) ?? null, own(value, key));
        return inner === undefined ? [] : [[key, inner]];
      }),
    );
  }
  if (isList(shape) && isList(value) && shape.length === value.length)
    return value.map((item: Json, index) => projected(shape[index] ?? null, item) ?? item);
  return value;
}

/** The members that a patch sets, with as little as possible around them: other items of a list are `{}`. */
function changedParts(patch: readonly DiffOperation[], object: JsonObject): JsonObject | undefined {
  const paths = patch
    .filter(({ op }) => op !== 'remove')
    .map(({ path }) =>
      path
        .split('/')
        .slice(1)
        .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~')),
    );
  const parts = paths.length === 0 ? undefined : partsAt(object, paths);
  return isObject(parts) ? parts : undefined;
}

function partsAt(value: Json, paths: readonly (readonly string[])[]): Json {
  if (paths.some((path) => path.length === 0)) return value;
  const below = (key: string): readonly (readonly string[])[] =>
    paths.filter(([first]) => first === key).map(([, ...rest]) => rest);
  if (isList(value)) {
    return value.map((item: Json, index) => {
      const inner = below(String(index));
      return inner.length > 0 ? partsAt(item, inner) : isObject(item) ? {} : item;
    });
  }
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.keys(value).flatMap((key) => {
      const inner = below(key);
      return inner.length === 0 ? [] : [[key, partsAt(own(value, key) ?? null, inner)]];
    }),
  );
}
