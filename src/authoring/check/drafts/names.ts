/**
 * Turns the names of objects into names for exceptions. The cluster's users choose them, so they need care: in an
 * exception `*` is a wildcard and white space is an error, but a Role can have both in its name, and an owner reference
 * or a record can say anything.
 */
import { literalText } from '#compiler/cel-text';
import { findNameFaults as nameFaults } from '#compiler/compile/warnings/name-faults.ts';
import type { NamedObject } from '#engine/policy';

export interface DraftName extends NamedObject {
  /** CEL that holds only for the name that was seen, where `name` had to become a pattern. */
  readonly nameCondition?: string;
}

/** Matches the rest of a name from its first `*` or white space on. An exception cannot name those literally. */
const UNWRITABLE = /[*\s].*/s;

/**
 * Returns what an exception needs to cover this name and no other. Usually that is the name itself. The Role `a b` gets
 * the pattern `a*`, and a condition that the name is `a b`.
 */
export function exactName({ kind, name }: NamedObject): DraftName {
  if (!UNWRITABLE.test(name)) return { kind, name };
  return { kind, name: name.replace(UNWRITABLE, '*'), nameCondition: `object.metadata.name == ${literalText(name)}` };
}

/** Covers the names that the API server generates from a `generateName`. */
export function generatedNames(kind: string, prefix: string): DraftName {
  const name = `${prefix}*`.replace(UNWRITABLE, '*');
  if (!UNWRITABLE.test(prefix)) return { kind, name };
  return { kind, name, nameCondition: `object.metadata.name.startsWith(${literalText(prefix)})` };
}

export const KIND_NAME = /^[A-Z][\w-]*$/;

/** Whether an API server could store an object of this kind and name. */
export function canExist({ kind, name }: NamedObject): boolean {
  return KIND_NAME.test(kind) && name !== '' && nameFaults(kind, name, []).length === 0;
}

/** The first of the names that no namespace or container can have. */
export function impossibleName(what: 'namespace' | 'container', names: readonly string[]): string | undefined {
  return names.find((name) => nameFaults(what, name, []).length > 0);
}

/** How the `reason` of a draft begins. `add` knows a draft by it. */
export const DRAFT_REASON = 'These objects broke the policy';
