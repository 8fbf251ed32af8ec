/**
 * If an object has no namespace, `check` uses `default`, as kubectl does. It prints a note when another namespace could
 * change a verdict.
 */

import type { Io } from '#authoring/output';
import { oneLine } from '#authoring/output/escape.ts';
import { boundRules } from '#authoring/simulate';
import { queryExpressions } from '#compiler/compile';
import type { NamedRule } from '#engine/kubernetes';
import {
  type CompiledExpression,
  type CompiledPolicies,
  type CompiledPolicy,
  expressionsOf,
  namesPolicy,
} from '#engine/policy';
import { plural } from '#engine/values';
import { isSkipped, type ObjectResult } from '../results.ts';
import { dependsOnLabels, selectedLabels } from './namespace-selectors.ts';

/** `authorizer.requestResource` asks for rights in the namespace of the request. */
function readsNamespace(expressions: readonly CompiledExpression[]): boolean {
  // The search only saves the work on the other trees.
  const query = queryExpressions(expressions.filter(({ source }) => /namespace|requestResource/.test(source)));
  return query.selects('namespace', 'requestResource') || query.reads('namespaceObject');
}

/** The rules of the policies that can decide differently in another namespace. */
export function namespaceSensitiveRules({
  validating,
  mutating,
  activeExceptions = [],
}: CompiledPolicies): readonly NamedRule[] {
  const isSensitive = (policy: CompiledPolicy): boolean =>
    selectedLabels(policy).length > 0 ||
    takesParamFromRequestNamespace(policy) ||
    readsNamespace(expressionsOf(policy)) ||
    activeExceptions.some((exception) => exception.namespaces && namesPolicy(exception, policy));
  return boundRules({ validating: validating.filter(isSensitive), mutating: mutating.filter(isSensitive) });
}

/** The rules of the policies that can decide differently if the namespace has labels. */
export function labelSensitiveRules({ validating, mutating }: CompiledPolicies): readonly NamedRule[] {
  return boundRules({ validating: validating.filter(dependsOnLabels), mutating: mutating.filter(dependsOnLabels) });
}

function takesParamFromRequestNamespace({ paramKind, bindings }: CompiledPolicy): boolean {
  if (!paramKind?.resource?.namespaced) return false;
  return bindings.some(({ paramRef }) => paramRef && !paramRef.namespace);
}

/** The most hints to print. */
const MOST_HINTS = 10;

/**
 * Collects the assumptions and hints of results. `add` takes each result, and `end` prints one summary to standard
 * error.
 */
export function assumptionNote(io: Io): { add(result: ObjectResult): void; end(): void } {
  // How many objects were assumed to be in `default`, and the name of the first.
  let count = 0;
  let first = '';
  const hints = new Set<string>();

  return {
    add(result) {
      if (isSkipped(result)) return;

      if (result.assumedNamespace) {
        if (count === 0) first = oneLine(result.name);
        count++;
      }
      for (const hint of result.hints ?? []) hints.add(hint);
    },
    end() {
      const objects = count === 1 ? first : `${first} and ${plural(count - 1, 'other object')}`;
      if (count > 0)
        io.err(
          `assumed the namespace \`default\` for ${objects}; the verdict can differ in another: give --namespace\n`,
        );

      for (const hint of [...hints].slice(0, MOST_HINTS)) io.err(`${hint}\n`);
      if (hints.size > MOST_HINTS) io.err(`and ${plural(hints.size - MOST_HINTS, 'more such hint')}\n`);
    },
  };
}
