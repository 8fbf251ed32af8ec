/**
 * Keeps match conditions from failing on nulls in an object's metadata.
 *
 * A server-side apply of a custom resource leaves each null in place: `labels:` without a value, or `labels: {app: }`.
 * A condition that reads such a field would fail, which skips a webhook or refuses the request. So such an object is
 * sent, and the policy decides.
 *
 * filter.ts applies this to each condition of a plain webhook, that is, one without a prefilter.
 */

import { singleQuoted } from '#compiler/cel-text';
import { fieldPathOf } from '#compiler/prefilter';
import { parse, partsOf } from '#engine/cel';
import type { MatchCondition } from '#engine/kubernetes';
import { anyOfText } from './condition-text.ts';

/**
 * Makes a condition true also where a field of the metadata that it reads is null. In CEL, `error || true` is true. A
 * condition that reads `object.metadata.name` gets this ending:
 *
 *   || [object, oldObject].exists(o, o.?metadata[?'name'].orValue(dyn(0)) == null)
 *
 * A condition that reads no field below `metadata`, or does not parse, is returned as it is.
 */
export function sendingNulls({ name, expression }: MatchCondition): MatchCondition {
  const result = parse(expression);
  const paths = ('parsed' in result ? partsOf(result.parsed.expr) : []).map(fieldPathOf);
  const fields = paths.flatMap(([, metadata, ...keys]) =>
    metadata === 'metadata' && keys.length > 0
      ? [`o.?metadata${keys.map((key) => `[?${singleQuoted(key)}]`).join('')}`]
      : [],
  );
  if (fields.length === 0) return { name, expression };

  const isNull = anyOfText([...new Set(fields)].map((field) => `${field}.orValue(dyn(0)) == null`));
  return { name, expression: `${expression} || [object, oldObject].exists(o, ${isNull})` };
}
