/**
 * Lets the API server answer a policy's *access checks*, the calls of `authorizer.….check(…)` in its CEL. On a managed
 * cluster only the API server knows what the provider's IAM allows.
 *
 * A webhook is installed once for each combination of answers. Each such *variant* has match conditions for its
 * combination, and its URL *carries* the answers to the function (src/engine/webhook/carried-access.ts).
 *
 * layout.ts calls `planByAccess`, plain-entry.ts calls `carriedBy`, and generate.ts calls `accessVariants`.
 */
import type { MatchCondition } from '#engine/kubernetes';
import {
  type AccessArgument,
  type AccessCheck,
  accessWord,
  asksOf,
  carriedChecksOf,
  type Lacking,
  NO_CHECKS,
} from '#engine/webhook';
import type { EntryPlan, PolicyWithBinding } from './entries.ts';

/**
 * The most access checks in one webhook. In CEL's cost units, a check costs 350,000. All conditions of a webhook may
 * cost 2,500,000, of which a prefilter can take 1,000,000. Each carried check also doubles the number of variants.
 */
export const MOST_CHECKS = 4;

/**
 * Groups bindings by the access checks of their policies, and lets `plan` divide each group into entries. The group
 * without checks comes first.
 *
 * Each entry's scope gets its group's digest as `asks`, unless no policy has a check. `lacks` is what the cluster's
 * version cannot evaluate in a webhook.
 */
export function planByAccess(
  bound: readonly PolicyWithBinding[],
  lacks: Lacking | undefined,
  plan: (bound: readonly PolicyWithBinding[]) => readonly EntryPlan[],
): readonly EntryPlan[] {
  const digests = bound.map(({ policy }) => asksOf(policy, lacks));
  if (digests.every((digest) => digest === NO_CHECKS)) return plan(bound);

  return [...new Set([NO_CHECKS, ...digests])].flatMap((asks) => {
    const entries = plan(bound.filter((_, index) => digests[index] === asks));
    return entries.map((entry) => ({ ...entry, scope: { ...entry.scope, asks } }));
  });
}

/**
 * Returns the CEL of the checks whose answers an entry's webhooks carry. All policies of the entry have the same
 * checks, so the first one stands for all. Checks beyond `MOST_CHECKS` are left out. The entry's `checks.access` count
 * towards that limit: they are match conditions of its policies that call `authorizer`, and the webhook has them too.
 *
 * The order must stay that of `carriedChecksOf`, because the function reads the answers in the URL by position.
 */
export function carriedBy({ scope, checks, bound: [first] }: EntryPlan, lacks: Lacking | undefined): readonly string[] {
  if (scope.asks === undefined || !first) return [];

  const affordable = Math.max(0, MOST_CHECKS - checks.access.length);
  return carriedChecksOf(first.policy, lacks).slice(0, affordable).map(accessExpression);
}

export interface AccessVariant {
  /**
   * One digit for each answer, as in `access-10`. It goes into the URL and the webhook's name. Empty without checks.
   */
  readonly word: string;
  readonly conditions: readonly MatchCondition[];
}

/**
 * Lists the variants of a webhook, such that the conditions of exactly one hold for a request. The checks `a` and `b`
 * give `!a, !b`, then `a, !b`, then `!a, b`, then `a, b`.
 *
 * "No" comes first: the API server asks again for each condition, and caches a "yes" but not an error. So an authorizer
 * that fails for a moment cannot make all variants false.
 */
export function accessVariants(expressions: readonly string[] = []): readonly AccessVariant[] {
  if (expressions.length === 0) return [{ word: '', conditions: [] }];

  return Array.from({ length: 2 ** expressions.length }, (_, number) => {
    const answers = expressions.map((_, index) => ((number >> index) & 1) === 1);
    const conditions = expressions.map((expression, index) => ({
      name: `postern/access-${index + 1}`,
      expression: answers[index] ? expression : `!${expression}`,
    }));
    return { word: accessWord(answers), conditions };
  });
}

/**
 * Writes an access check as CEL that never fails, such as
 * `authorizer.group("").resource("pods").check("get").allowed()`.
 */
function accessExpression(check: AccessCheck): string {
  const calls = check.map(({ method, args }) =>
    args.length === 0 ? method : `${method}(${args.map(argumentText).join(', ')})`,
  );
  return ['authorizer', ...calls, 'allowed()'].join('.');
}

/**
 * Writes an argument of a check: a literal, or a field as in `has(request.name) ? request.name : ""`. A field that is
 * absent, or is not a string, counts as empty. cel-go's `has` fails only for the field of a list.
 */
function argumentText(argument: AccessArgument): string {
  if (typeof argument === 'string') return JSON.stringify(argument);

  const field = argument.join('.');
  if (argument[0] === 'request') return `has(${field}) ? ${field} : ""`;

  const guards = argument.slice(1).map((step, index) => {
    const parent = argument.slice(0, index + 1).join('.');
    return `${parent} != null && type(${parent}) != list && has(${parent}.${step})`;
  });
  return `${guards.join(' && ')} && type(${field}) == string ? ${field} : ""`;
}
