/**
 * `check` makes two assumptions about namespaces:
 * - If an object has no namespace, `check` uses `default`.
 * - If no file defines the Namespace, `check` assumes that it has no labels.
 *
 * It prints a note when an assumption can change a verdict.
 */

import { type Io, oneLine, someOf } from '#authoring/output';
import { boundRules } from '#authoring/simulate';
import { queryExpressions } from '#compiler/compile';
import { type MatchResources, NAMESPACE_NAME, type NamedRule } from '#engine/kubernetes';
import {
  type CompiledExpression,
  type CompiledPolicies,
  type CompiledPolicy,
  expressionsOf,
  namesPolicy,
  readsName,
} from '#engine/policy';
import { plural } from '#engine/values';
import { isSkipped, type ObjectResult } from '../results.ts';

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
    selectsNamespaces(policy.matchConstraints) ||
    policy.bindings.some(({ matchResources }) => selectsNamespaces(matchResources)) ||
    takesParamFromRequestNamespace(policy) ||
    readsNamespace(expressionsOf(policy)) ||
    activeExceptions.some((exception) => exception.namespaces && namesPolicy(exception, policy));
  return boundRules({ validating: validating.filter(isSensitive), mutating: mutating.filter(isSensitive) });
}

/** The rules of the policies that can decide differently if the namespace has labels. */
export function labelSensitiveRules({ validating, mutating }: CompiledPolicies): readonly NamedRule[] {
  const selectsLabels = (match: MatchResources | undefined): boolean =>
    selectedLabels(match).some((key) => key !== NAMESPACE_NAME);
  const isSensitive = (policy: CompiledPolicy): boolean =>
    selectsLabels(policy.matchConstraints) ||
    policy.bindings.some(({ matchResources }) => selectsLabels(matchResources)) ||
    readsName(expressionsOf(policy), 'namespaceObject');
  return boundRules({ validating: validating.filter(isSensitive), mutating: mutating.filter(isSensitive) });
}

function takesParamFromRequestNamespace({ paramKind, bindings }: CompiledPolicy): boolean {
  if (!paramKind?.resource?.namespaced) return false;
  return bindings.some(({ paramRef }) => paramRef && !paramRef.namespace);
}

function selectsNamespaces(match: MatchResources | undefined): boolean {
  return selectedLabels(match).length > 0;
}

/** Lists the keys of the labels that a namespace selector tests. */
function selectedLabels(match: MatchResources | undefined): readonly string[] {
  const { matchLabels = {}, matchExpressions = [] } = match?.namespaceSelector ?? {};
  return [...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)];
}

/**
 * The most hints to print. A policy that takes its param from each request's namespace gives one for each namespace.
 */
const MOST_HINTS = 10;

/**
 * Collects the assumptions and hints of results. `add` takes each result, and `end` prints one summary to standard
 * error.
 */
export function assumptionNote(io: Io): { add(result: ObjectResult): void; end(): void } {
  // How many objects were assumed to be in `default`, and the name of the first.
  let count = 0;
  let first = '';
  const unlabelled = new Set<string>();
  const hints = new Set<string>();

  return {
    add(result) {
      if (isSkipped(result)) return;

      if (result.assumedNamespace) {
        if (count === 0) first = oneLine(result.name);
        count++;
      }
      for (const hint of result.hints ?? []) hints.add(hint);
      if (result.assumedUnlabelled) unlabelled.add(oneLine(result.assumedUnlabelled));
    },
    end() {
      const objects = count === 1 ? first : `${first} and ${plural(count - 1, 'other object')}`;
      if (count > 0)
        io.err(
          `assumed the namespace \`default\` for ${objects}; the verdict can differ in another: give --namespace\n`,
        );

      if (unlabelled.size > 0)
        io.err(
          `assumed no labels on the namespace ${someOf([...unlabelled], 'namespaces')}; the verdict can depend on them: add the output of \`kubectl get namespace <name> -o yaml\` to the files, or give --missing-facts skip\n`,
        );

      for (const hint of [...hints].slice(0, MOST_HINTS)) io.err(`${hint}\n`);
      if (hints.size > MOST_HINTS) io.err(`and ${plural(hints.size - MOST_HINTS, 'more such hint')}\n`);
    },
  };
}
