/** What the compiler, the engine and the sources of facts share about `resource.ListBy` and `resource.ListByHost`. */

import { allPolicies } from '../compiled/all-policies.ts';
import { callsFunction, expressionsOf } from '../compiled/expressions.ts';
import type { CompiledPolicies } from '../compiled/format.ts';

const STEP = /\.([\w-]+)|\[(\*)\]|\["([^"*]+)"\]|\['([^'*]+)'\]/gy;

/**
 * The steps of a field path, or `undefined` if it is malformed. `spec.rules[*].host` gives `['spec', 'rules', '*', 'host']`.
 * A key with dots or slashes goes in brackets: `metadata.labels["example.com/team"]`.
 */
export function parseFieldPath(text: string): readonly string[] | undefined {
  const dotted = `.${text}`;
  const steps = [...dotted.matchAll(STEP)];
  if (steps.map(([written]) => written).join('') !== dotted) return undefined;
  return steps.map((groups) => groups.slice(1).join(''));
}

/** The string by which a value is compared; `undefined` for anything but a string, an integer or a boolean. */
export function comparedTextOf(value: unknown): string | undefined {
  const isComparable = ['string', 'bigint', 'boolean'].includes(typeof value) || Number.isInteger(value);
  return isComparable ? String(value) : undefined;
}

/** Whether some policy may look up by value. A function that reads only bundles up to format 3 cannot run it. */
export function looksUpByValue(compiled: CompiledPolicies): boolean {
  return allPolicies(compiled).some(
    (policy) => policy.lookups && ['ListBy', 'ListByHost'].some((name) => callsFunction(expressionsOf(policy), name)),
  );
}
