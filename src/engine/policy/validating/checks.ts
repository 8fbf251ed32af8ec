/**
 * The names by which exceptions refer to validations. The API has no field for one, so it is a comment in the expression:
 * `!object.spec.hostNetwork // check: host-network`. It moves with its validation, and the API server ignores it.
 *
 * INVARIANT: published bundles hold these names in their exceptions, so the way in which they are derived must never change.
 */

import { fnv1a } from '#engine/values';
import type { CompiledValidatingPolicy, CompiledValidation } from '../compiled/format.ts';

/** A comment is recognised only as the first line or at the very end: there it cannot be part of a string literal. */
const FIRST_LINE = /^\/\/ *check: *([A-Za-z0-9][\w.-]*) *(?:\r?\n|$)/;

/** The name in the comment of an expression, if it has one. */
export function writtenCheck(source: string): string | undefined {
  const text = source.trim();
  return (FIRST_LINE.exec(text) ?? FIRST_LINE.exec(text.slice(text.lastIndexOf('//'))))?.[1];
}

/** How many words of its message go into the derived name of a check. */
const NAME_WORDS = 4;

const names = new WeakMap<CompiledValidation, string>();

/**
 * The check that a validation belongs to. Without a comment, the name is derived from its `message`, or else from its expression:
 * the first words and a hash of the whole text, as in `images-need-a-tag-5c1e07`. Several validations can have one name.
 */
export function checkOf(validation: CompiledValidation): string {
  const { expression, message } = validation;
  const name = names.get(validation) ?? writtenCheck(expression.source) ?? derivedName(message || expression.source);
  names.set(validation, name);
  return name;
}

/** The checks of a policy, each once, in the order of its validations. */
export function checksOf({ validations }: CompiledValidatingPolicy): readonly string[] {
  return [...new Set(validations.map(checkOf))];
}

/** The check to show for a validation. A policy that is a single validation without a comment needs none. */
export function shownCheck({ validations }: CompiledValidatingPolicy, index: number): string | undefined {
  const validation = validations[index];
  if (!validation) return undefined;
  return validations.length > 1 ? checkOf(validation) : writtenCheck(validation.expression.source);
}

function derivedName(written: string): string {
  const text = written.trim().replace(/\s+/g, ' ');
  const words = text.toLowerCase().match(/[a-z0-9]{1,20}/g) ?? [];
  return [...words.slice(0, NAME_WORDS), shortHash(text)].join('-');
}

/** Six hexadecimal digits of the 32-bit FNV-1a hash of the UTF-16 code units. */
function shortHash(text: string): string {
  return (fnv1a(text) >>> 8).toString(16).padStart(6, '0');
}

/**
 * The shipped Pod Security policies end a message with this and the names of the other checks that fail. A policy does
 * not know its exceptions, so that list could name an excepted check. It is left out for a request that has an exception.
 */
export const OTHER_CHECKS = ' (other checks that fail: ';
