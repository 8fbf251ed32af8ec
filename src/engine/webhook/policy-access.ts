/** Which access checks of a policy the API server makes before it calls the function. */
import { type CompiledPolicy, expressionsOf, type Phase } from '#engine/policy';
import { type AccessCheck, accessChecksIn } from './access-checks.ts';

/**
 * What the API server of an old cluster cannot check in a webhook: any `matchConditions`, or selectors in access
 * checks.
 */
export type Lacking = 'conditions' | 'selectors';

/**
 * `[!]authorizer.….check('verb').allowed()` with nothing but literals: such a condition cannot fail, and does not
 * depend on what policies change.
 */
const ACCESS_CHECK =
  /^!?authorizer(?:\.requestResource|(?:\.\w+\((?:'[^'\\]*'|"[^"\\]*")\))+)\.check\((?:'[^'\\]*'|"[^"\\]*")\)\.(?:allowed|denied)\(\)$/;

export function accessCheck(source: string, lacks: Lacking | undefined): readonly string[] {
  if (lacks === 'conditions' || (lacks === 'selectors' && /\.(?:field|label)Selector\(/.test(source))) return [];
  return ACCESS_CHECK.test(source.trim()) ? [source] : [];
}

/** Each one doubles the webhooks of its entry. */
const MOST_CARRIED = 3;

/** A webhook carries only whether a check is allowed. */
const READS_DETAILS = /\.\s*(?:reason|error|errored)\(/;

/**
 * The access checks of a policy whose answers its webhooks can carry, apart from whole match conditions (`entryChecksOf`).
 */
export function carriedChecksOf(policy: CompiledPolicy, lacks: Lacking | undefined): readonly AccessCheck[] {
  const conditions = policy.paramKind ? [] : policy.matchConditions.map(({ expression }) => expression);
  const checked = conditions.filter(({ source }) => accessCheck(source, lacks).length > 0);
  const sources = expressionsOf(policy).flatMap((expression) =>
    checked.includes(expression) ? [] : expression.source,
  );
  if (lacks === 'conditions' || sources.some((source) => READS_DETAILS.test(source))) return [];

  const checks = sources
    .flatMap((source) => accessChecksIn(source, phaseOf(policy)))
    .filter((check) => !lacks || !check.some(({ method }) => method.endsWith('Selector')));
  const distinct = new Map(checks.map((check) => [JSON.stringify(check), check]));
  return [...distinct.values()].slice(0, MOST_CARRIED);
}

const phaseOf = (policy: CompiledPolicy): Phase => ('mutations' in policy ? 'mutate' : 'validate');
