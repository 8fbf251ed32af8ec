/** Reads, compares and sets the failure actions in a ClusterPolicy or a Policy of Kyverno, without translating it. */

import { editAt, type JsonObject, objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { globMatches } from '../ir/strings.ts';
import { withoutEmptyFields } from '../native.ts';

/** The action of a `validate`, or of one item of `verifyImages`. The first override for a namespace counts. */
export interface Action {
  readonly isEnforced: boolean;
  readonly overrides: readonly JsonObject[];
}

export const AUDIT: Action = { isEnforced: false, overrides: [] };

const isEnforce = (action: string): boolean => action.toLowerCase() === 'enforce';

/** Returns the actions that a rule has in a policy with this `spec`. A mutation has none. */
export function actionsOfRule(rule: JsonObject, spec: JsonObject): readonly Action[] {
  const images = objectsAt(rule, 'verifyImages');
  const checks = images.length > 0 || !hasPart(rule, 'validate') ? images : [objectAt(rule, 'validate')];

  return checks.map((check) => {
    const own = stringAt(check, 'failureAction');
    const inherited = own === '' ? objectsAt(spec, 'validationFailureActionOverrides') : [];
    return {
      isEnforced: isEnforce(own || stringAt(spec, 'validationFailureAction')),
      overrides: [...objectsAt(check, 'failureActionOverrides'), ...inherited],
    };
  });
}

/** A stored rule can have an empty `validate` or `mutate` beside the part that it uses. */
export function hasPart(rule: JsonObject, part: 'validate' | 'mutate'): boolean {
  return Object.keys(objectAt(rule, part) ?? {}).length > 0;
}

/** Gives a rule these actions in a policy with this `spec`. It gets fields of its own only if it needs them. */
export function withRuleActions(rule: JsonObject, spec: JsonObject, actions: readonly Action[]): JsonObject {
  const inheriting = withActionFields(rule, () => ({ failureAction: null, failureActionOverrides: null }));
  const fitting = [rule, inheriting].find(
    (form) => canonicalJson(actionsOfRule(form, spec)) === canonicalJson(actions),
  );
  if (fitting) return fitting;

  const verifiesImages = objectsAt(rule, 'verifyImages').length > 0;
  return withActionFields(rule, (index): JsonObject => {
    const action = actions[index] ?? AUDIT;
    // An item of `verifyImages` cannot have overrides, so it gets the strictest action.
    if (verifiesImages) return { failureAction: deniesMore(action, AUDIT) ? 'Enforce' : 'Audit' };
    return { failureAction: action.isEnforced ? 'Enforce' : 'Audit', failureActionOverrides: action.overrides };
  });
}

function withActionFields(rule: JsonObject, fieldsAt: (index: number) => JsonObject): JsonObject {
  const edit = (check: JsonObject, index = 0): JsonObject => {
    const { failureAction: _action, failureActionOverrides: _overrides, ...others } = check;
    return { ...others, ...withoutEmptyFields(fieldsAt(index)) };
  };
  const images = objectsAt(rule, 'verifyImages');
  return images.length > 0 ? { ...rule, verifyImages: images.map(edit) } : editAt(rule, ['validate'], edit);
}

/**
 * Whether `action` enforces in some namespace in which `other` does not.
 *
 * In each of the two, one override or the default decides. So it tries each pair of them, with a namespace that has the
 * selectors of both, and a name of either. A pattern such as `team-*` stands for a name that it matches.
 */
export function deniesMore(action: Action, other: Action): boolean {
  const pairs = [{}, ...action.overrides].flatMap((first) => [{}, ...other.overrides].map((second) => [first, second]));

  return pairs.some((pair) => {
    const selectors = pair.map(selectorOf);
    const names = ['', ...pair.flatMap((override) => stringsAt(override, 'namespaces'))];
    return names.some((name) => enforcesIn(action, name, selectors) && !enforcesIn(other, name, selectors));
  });
}

function selectorOf(override: JsonObject): string | undefined {
  const selector = objectAt(override, 'namespaceSelector');
  return selector && canonicalJson(selector);
}

function enforcesIn({ isEnforced, overrides }: Action, name: string, selectors: readonly unknown[]): boolean {
  const deciding = overrides.find((override) => {
    const selector = selectorOf(override);
    if (selector !== undefined && !selectors.includes(selector)) return false;

    const patterns = stringsAt(override, 'namespaces');
    return patterns.length === 0 ? selector !== undefined : patterns.some((pattern) => globMatches(pattern, name));
  });
  return deciding ? isEnforce(stringAt(deciding, 'action')) : isEnforced;
}
