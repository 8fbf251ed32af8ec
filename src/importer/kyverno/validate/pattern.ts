/**
 * Translates `pattern` and `anyPattern` (Kyverno pkg/engine/validate and pkg/engine/anchor).
 * `spec: {=(hostPID): false}` allows an object if `hostPID` is absent or false. scalar-pattern.ts has the leaves.
 *
 * A key can have an *anchor*:
 *
 * - `(key)`, a condition: the pattern of its map applies only if this field is there and matches.
 * - `<(key)`, a global condition: the pattern does not apply if this field is there and does not match.
 * - `=(key)`: if the field is there, it must match.
 * - `X(key)`: the field must be absent.
 * - `^(key)`: if the list is there, each item of the pattern must match at least one of its items.
 *
 * A pattern that does not apply ends the search, so the order in which Kyverno visits the fields decides.
 */

import { fieldText } from '#engine/kubernetes';
import { isList, isObject, type Json, order } from '#engine/values';
import { type Input, refuse } from '../../input.ts';
import { FALSE, select, TRUE } from '../../ir/expr.ts';
import { and, buildComparison, implies, not, or, replacePart, sizeExpr } from '../../ir/logic.ts';
import { every, filtered, itemVariable, keysOfMap, some } from '../../ir/loops.ts';
import { hasWildcard, like, stringOf } from '../../ir/strings.ts';
import { type IrExpr, type OptionalValue, typeOfJson } from '../../ir/types.ts';
import { ABSENT, alwaysPresent, optionalFieldOf } from '../../ir/value.ts';
import type { VariableScope } from '../variables/scope.ts';
import { substituted } from '../variables/variables.ts';
import { scalarPattern } from './scalar-pattern.ts';

export interface PatternOutcome {
  /** The value matches, or the pattern does not apply to it. */
  readonly allows: IrExpr;
  /** The pattern does not apply. */
  readonly skips: IrExpr;
}

/** Joins the outcomes of `anyPattern`: one must match. A pattern that does not apply only counts if none applies. */
export function anyOutcome(outcomes: readonly PatternOutcome[]): PatternOutcome {
  const skips = and(...outcomes.map((outcome) => outcome.skips));
  return (outcomes.length === 1 && outcomes[0]) || { allows: or(...outcomes.map(matched), skips), skips };
}

/** Builds the condition that a pattern applies, and that the value matches it. */
export function matched({ allows, skips }: PatternOutcome): IrExpr {
  return and(not(skips), allows);
}

/**
 * Splits a key into its anchor and its name. `=(name)` has the anchor `=`, `(name)` the empty one, and `name` has
 * `undefined`.
 */
export function anchorOf(key: string): { readonly anchor: string | undefined; readonly name: string } {
  const [, anchor, name = key] = /^([=X^<+]?)\((.+)\)$/.exec(key.trim()) ?? [];
  return { anchor, name };
}

/** Whether any key in a pattern, at any depth, has one of these anchors. */
export function hasAnchor(pattern: Json, ...anchors: readonly (string | undefined)[]): boolean {
  if (isList(pattern)) return pattern.some((item) => hasAnchor(item, ...anchors));
  return (
    isObject(pattern) &&
    Object.entries(pattern).some(
      ([key, inner]) => anchors.includes(anchorOf(key).anchor) || hasAnchor(inner, ...anchors),
    )
  );
}

/**
 * Translates a pattern for a value. A map or list pattern fails for an absent value, and for one of another type.
 * Throws `Unsupported`.
 */
export function patternOutcome(pattern: Input, value: OptionalValue, scope: VariableScope): PatternOutcome {
  const shape = typeOfJson(pattern.value).kind;
  if (shape !== 'map' && shape !== 'list')
    return { allows: pattern.within(() => scalarPattern(value, withReferences(pattern), scope)), skips: FALSE };
  if (![shape, 'dyn'].includes(value.expr.type.kind)) return { allows: FALSE, skips: FALSE };
  const { allows, skips } = (shape === 'map' ? mapOutcome : listOutcome)(pattern, value.expr, scope);
  return { allows: and(value.present, allows), skips: and(value.present, skips) };
}

/** Resolves the references in a leaf. `$(./../name)` stands for another part of the pattern, not of the object. */
function withReferences(pattern: Input): Json {
  if (typeof pattern.value !== 'string') return pattern.value;
  return pattern.value.replace(
    /(?<!\\)\$\(([<>]=?|!)?(\.[^ ]*)\)/g,
    (reference, operator: string | undefined, relative: string) => {
      const path = pattern.path.map((key) => anchorOf(String(key)).name);
      for (const step of relative.split('/')) {
        if (step === '..') path.pop();
        else if (step !== '.') path.push(step);
      }

      const found = path.reduce(
        (here: Json, name) => Object.entries(here ?? {}).find(([key]) => anchorOf(key).name === name)?.[1] ?? null,
        pattern.manifest.object,
      );

      return typeof found === 'string'
        ? `${operator ?? ''}${found}`
        : refuse(`\`${reference}\` leads to no string of the pattern`);
    },
  );
}

/**
 * Translates the pattern for a list: each item must match its first item. It does not apply if the list has items, and
 * it applies to none of them.
 */
function listOutcome(pattern: Input, list: IrExpr, scope: VariableScope): PatternOutcome {
  const [first, second] = pattern.items();
  if (!first) return { allows: FALSE, skips: FALSE };
  if (isList(first.value)) first.refuse('a pattern for a list of lists has no translation');
  if (second) scope.note(`only the first item of ${fieldText(pattern.path)} counts, as in Kyverno`);

  const item = itemVariable(list);
  const { allows, skips } = patternOutcome(first, alwaysPresent(item), scope);
  const forAll = (test: IrExpr): IrExpr => every(list, (element) => replacePart(test, item, element));

  return {
    allows: forAll(allows),
    skips: skips.value === false ? FALSE : and(buildComparison(sizeExpr(list), '>', 0), forAll(skips)),
  };
}

/**
 * Translates the pattern for a map. Kyverno visits conditions first, then other anchors, then global conditions and
 * fields with anchors inside, from the last name to the first, and then the plain fields. The first that fails or does
 * not apply decides.
 */
function mapOutcome(pattern: Input, map: IrExpr, scope: VariableScope): PatternOutcome {
  const parts = pattern
    .entries()
    .toSorted(([a], [b]) => order(a, b))
    .map(([key, inner]) => ({ rank: rankOf(key, inner), ...inner.within(() => keyOutcome(key, inner, map, scope)) }));
  const ranked = (wanted: string): readonly PatternOutcome[] => parts.filter(({ rank }) => rank === wanted);
  const conditions = ranked('condition');
  const anchors = ranked('anchor');

  // The map does not apply if any condition is unmet. Without conditions, that takes all of its other anchors.
  const unmet =
    conditions.length > 0 || anchors.length === 0
      ? or(...conditions.map(({ skips }) => skips))
      : and(...anchors.map(({ skips }) => skips));
  const allows = and(...anchors.map((outcome) => outcome.allows));
  const first = { allows: conditions.length > 0 ? or(unmet, allows) : allows, skips: unmet };

  return [first, ...ranked('nested').toReversed(), ...ranked('plain')].reduceRight((later, outcome) => ({
    allows: later.allows.value === true ? outcome.allows : or(outcome.skips, and(outcome.allows, later.allows)),
    skips: or(outcome.skips, and(outcome.allows, later.skips)),
  }));
}

/** Returns the group in which `mapOutcome` visits a field. */
function rankOf(key: string, inner: Input): 'condition' | 'anchor' | 'nested' | 'plain' {
  const { anchor } = anchorOf(key);
  if (anchor === undefined) return hasAnchor(inner.value, '', '=', 'X', '^', '<') ? 'nested' : 'plain';
  if (anchor === '') return 'condition';
  return anchor === '<' ? 'nested' : 'anchor';
}

/**
 * Translates one key of a map's pattern. Only directly below `metadata.labels` and `metadata.annotations` does a key
 * with wildcards stand for the keys that match it.
 */
function keyOutcome(key: string, pattern: Input, map: IrExpr, scope: VariableScope): PatternOutcome {
  const { anchor, name } = anchorOf(key);
  const field = stringOf(substituted(name, scope).expr);
  const outcome = (value: OptionalValue): PatternOutcome => fieldOutcome(anchor, pattern, value, scope);
  const parents = pattern.path.slice(-3, -1).map((parent) => anchorOf(String(parent)).name);
  const isExpanded = /^metadata,(labels|annotations)$/.test(String(parents));
  if (isExpanded && typeof pattern.value !== 'string') {
    scope.note(`the pattern for \`${name}\` is ignored, as in Kyverno, because it is not a string`);
    return { allows: TRUE, skips: FALSE };
  }
  if (!isExpanded || !hasWildcard(name)) return outcome(optionalFieldOf(alwaysPresent(map), field));
  if (anchor !== 'X') scope.note(`all keys that match \`${name}\` are checked; Kyverno checks one of them at random`);

  // It must hold for each matching key. Without any, the field counts as absent.
  const keys = filtered(keysOfMap(map), (mapKey) => like(mapKey, field));
  const forAll = (part: keyof PatternOutcome): IrExpr => {
    const forKey = (mapKey: IrExpr): IrExpr => outcome(alwaysPresent(select(map, mapKey)))[part];
    const ifAbsent = outcome(ABSENT)[part];
    if (or(ifAbsent, forKey(itemVariable(keys))).value === false) return FALSE;

    const hasKey = some(keys, () => TRUE);
    return and(or(ifAbsent, hasKey), every(keys, forKey));
  };
  return { allows: forAll('allows'), skips: forAll('skips') };
}

/** Translates the pattern for one field, by the anchor of its key. */
function fieldOutcome(
  anchor: string | undefined,
  pattern: Input,
  value: OptionalValue,
  scope: VariableScope,
): PatternOutcome {
  const { expr, present } = value;
  if (anchor === undefined)
    return pattern.value === '*' ? { allows: present, skips: FALSE } : patternOutcome(pattern, value, scope);
  if (anchor === 'X') return { allows: not(present), skips: FALSE };
  if (anchor === '+') refuse('the anchor `+(…)` belongs in a patch');

  if (anchor === '^') {
    const found = pattern
      .items()
      .map((itemPattern) => some(expr, (item) => matched(patternOutcome(itemPattern, alwaysPresent(item), scope))));
    return { allows: implies(present, and(...found)), skips: FALSE };
  }

  if (anchor === '=' && hasAnchor(pattern.value, '<')) refuse('the anchor `<(…)` inside `=(…)` has no translation');

  const inner = patternOutcome(pattern, { expr, present: TRUE }, scope);
  if (anchor === '=') return { allows: implies(present, inner.allows), skips: and(present, inner.skips) };
  return { allows: TRUE, skips: not((anchor === '<' ? implies : and)(present, matched(inner))) };
}
