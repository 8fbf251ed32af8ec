/** The traps in the match conditions of a webhook. They are those of a policy that has only match conditions. */
import { matchedKinds, queryExpressions, servedResources, type WrittenExpression } from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import { linkNative, type MatchResources } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { once } from '#engine/values';
import { absentFields } from '../traps/absent-fields.ts';
import { diagnosticOf } from '../traps/index.ts';
import { namespaceInConditions, nullObjects } from '../traps/null-objects.ts';
import { patternInLoop } from '../traps/patterns.ts';
import { readingsOf } from '../traps/readings.ts';
import type { TrapPolicy } from '../traps/trap.ts';
import type { WrittenEntry } from './validation.ts';

const TRAPS = [absentFields, nullObjects, namespaceInConditions, patternInLoop];

export function conditionTraps(entries: readonly WrittenEntry[]): readonly Diagnostic[] {
  const native = once(() => linkNative(builtinNative()));
  const served = servedResources([]);
  return entries.flatMap(({ document, webhook, path }) => {
    const { matchConditions = [], rules = [], objectSelector = {}, failurePolicy = 'Fail' } = webhook;
    if (matchConditions.length === 0) return [];
    const written = matchConditions.map(
      ({ expression = '' }, index): WrittenExpression => ({
        source: expression,
        use: 'matchCondition',
        path: [...path, 'matchConditions', index, 'expression'],
      }),
    );
    const matchConstraints: MatchResources = { resourceRules: rules, objectSelector };
    const policy: TrapPolicy = {
      document,
      spec: { matchConstraints, failurePolicy },
      query: queryExpressions(written),
      bindings: [],
      hasNamespacedParams: false,
      definitions: [],
      params: [],
      attestors: [],
      served,
      matched: matchedKinds(matchConstraints, served),
      native: native(),
      ...readingsOf(written),
    };
    return TRAPS.flatMap(({ code, find }) =>
      find(policy, [policy]).map((found) => diagnosticOf(document, code, found)),
    );
  });
}
