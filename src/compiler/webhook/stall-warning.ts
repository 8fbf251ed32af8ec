/**
 * Warns of a prefilter that makes requests wait long while the API server compiles it.
 *
 * The API server compiles a webhook's match conditions for the first request that needs them, and again every ten
 * minutes. That wait is a *stall*. ../prefilter/cost/compile-time.ts estimates it for one condition, and this file adds
 * it up for all webhooks of one request. routing.ts reports the warning.
 */
import { type BindingSubject, bindingFilter, casesOf, compileTime, singleRules } from '#compiler/prefilter';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { Rule } from '#engine/webhook';
import { heaviestChains } from './call-chains.ts';
import { OWN_NAMESPACE_PREFIX } from './parts.ts';
import { countWebhookCopies, type RoutingEntry, scopedRules, webhooksOf } from './routing-entry.ts';
import { subjectsOf } from './subjects.ts';

/** Half of the second that Kubernetes' own objective for the latency of a write allows. */
const LONGEST_STALL_MS = 500;
/** How many bindings the warning names. */
const NAMED_BINDINGS = 3;

interface Stall {
  /** The kind of request that waits, as a rule with one operation and one resource. */
  readonly request: Rule;
  readonly milliseconds: number;
  /** The rules of the webhook that takes longest to compile. */
  readonly rules: readonly Rule[];
}

/** Warns if some request waits longer than `LONGEST_STALL_MS`. `compiled` is the view that decides in the cluster. */
export function stallWarnings(
  { entries, excluded }: { readonly entries: readonly RoutingEntry[]; readonly excluded: readonly string[] },
  compiled: CompiledPolicies,
  kubernetes: string | undefined,
): readonly Diagnostic[] {
  const filtered = entries.filter(({ prefilter }) => prefilter);
  const stall = longestStall(filtered);
  if (!stall || stall.milliseconds <= LONGEST_STALL_MS) return [];

  const { request, milliseconds } = stall;
  const subjects = filtered.flatMap((entry) => subjectsOf(entry, compiled, excluded));
  const costliest = costliestBindings(subjects, stall.rules, kubernetes);
  // The estimate is rough, and clusters with the same message share one line of the plan.
  const seconds = Number((milliseconds / 1_000).toPrecision(1));
  const wait = `a request to ${request.operations} ${request.resources} waits about ${seconds} s`;
  const causes =
    costliest.length > 0 ? `the costliest bindings are ${costliest.join(', ')}` : 'another revision causes that';

  return [
    {
      severity: 'warning',
      code: 'slow-prefilter',
      message: `${wait} every ten minutes, while the API server compiles the prefilter; ${causes}`,
      help: 'bind fewer policies, or for fewer resources: docs/reference/limits.md#the-prefilter',
    },
  ];
}

/**
 * Finds the request that waits longest. A request compiles the conditions of all webhooks whose rules and selectors
 * match it, one after the other. The copies for postern's namespace do not count.
 */
function longestStall(entries: readonly RoutingEntry[]): Stall | undefined {
  const webhooks = entries.flatMap((entry, index) =>
    webhooksOf(entry)
      .filter(({ name }) => !name.startsWith(OWN_NAMESPACE_PREFIX))
      .map(({ matchConditions = [], ...webhook }, part) => ({
        rules: scopedRules(webhook),
        namespaces: entry.checks.namespace,
        // A webhook is installed once for each combination of answers to its access checks.
        weight: countWebhookCopies(entry) * sum(matchConditions.map(({ expression }) => compileTime(expression))),
        key: `${index} ${part}`,
      })),
  );

  const [longest] = heaviestChains(webhooks);
  const [costliest] = longest?.calls.toSorted((a, b) => b.weight - a.weight) ?? [];
  return longest && { request: longest.request, rules: costliest?.rules ?? [], milliseconds: longest.weight };
}

/** Names the bindings with the longest filters for the resources of these rules. */
function costliestBindings(
  subjects: readonly BindingSubject[],
  rules: readonly Rule[],
  kubernetes: string | undefined,
): readonly string[] {
  const keys = new Set(
    rules
      .flatMap(singleRules)
      .flatMap(casesOf)
      .map(({ key }) => key),
  );
  const lengths = subjects.map((subject) => {
    const cases = bindingFilter(subject, kubernetes).cases.filter(({ of }) => keys.has(of.key));
    const trees = cases.flatMap(({ matches, clauses }) => [matches, ...clauses.map(({ objection }) => objection)]);
    const texts = new Set(trees.map(({ text }) => text));
    return { name: subject.binding.name, length: sum([...texts].map(({ length }) => length)) };
  });

  const longestFirst = lengths.filter(({ length }) => length > 0).sort((a, b) => b.length - a.length);
  return [...new Set(longestFirst.map(({ name }) => name))].slice(0, NAMED_BINDINGS);
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);
