/**
 * Says which rules come before another under `applyRules: One`, where the first rule that applies ends the policy.
 *
 * A saved policy also has the rules that have left it (../folder/former-rules.ts). Kyverno no longer runs those, so they
 * must not keep a present rule from running. And each of them goes on as it was, whatever the policy has become.
 */
import * as v from 'valibot';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';

/** Has each former rule with the names of those that came before it, as JSON: `{"ports": ["types"]}`. */
export const FORMER_RULES_ANNOTATION = 'postern/former-rules';

const FORMER_RULES = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.array(v.string())));

/** Lists the names of the rules that keep a rule from running if they apply. They can be of another type than it is. */
export function listEarlierRules(policy: JsonObject, rule: string): readonly string[] {
  const former = readFormerRules(policy);
  const recorded = former.get(rule);
  if (recorded) return recorded;
  if (!appliesOneRule(policy)) return [];

  const names = objectsAt(policy, 'spec', 'rules').map((one) => stringAt(one, 'name'));
  return names.slice(0, names.indexOf(rule)).filter((name) => !former.has(name));
}

export function appliesOneRule(policy: JsonObject): boolean {
  return stringAt(policy, 'spec', 'applyRules').toLowerCase() === 'one';
}

/** Returns the value of the annotation for these rules of a saved policy. */
export function formatFormerRules(saved: JsonObject, rules: readonly string[]): string {
  return JSON.stringify(Object.fromEntries(rules.map((rule) => [rule, listEarlierRules(saved, rule)])));
}

function readFormerRules(policy: JsonObject): ReadonlyMap<string, readonly string[]> {
  const text = stringAt(policy, 'metadata', 'annotations', FORMER_RULES_ANNOTATION);
  const parsed = v.safeParse(FORMER_RULES, text);
  return new Map(parsed.success ? Object.entries(parsed.output) : []);
}
