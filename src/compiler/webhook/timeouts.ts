/**
 * Warns if the timeouts of one request's calls can add up to more than the API server waits for the whole request. It
 * then fails the request, even if each webhook fails open.
 *
 * Mutating webhooks are called one after the other, so their timeouts add up. call-chains.ts finds the webhooks that
 * one request can match together.
 */
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { groupsOf } from '#engine/values';
import { digestOfChecks, policiesOfEntry } from '#engine/webhook';
import { type CallChain, heaviestChains, type PossibleCall } from './call-chains.ts';
import { isForSpared } from './parts.ts';
import { type RoutingEntry, scopedRules, webhooksOf } from './routing-entry.ts';
import { mayMatchNamespaces } from './scopes.ts';

/** k8s: the API server ends a write after this time (apiserver: endpoints/handlers, `requestTimeoutUpperBound`). */
export const REQUEST_SECONDS = 34;

export const TIMEOUTS_ADD_UP = 'timeouts-add-up';

interface TimedRouting {
  readonly entries: readonly RoutingEntry[];
  readonly mutateFirst?: true;
}

/** A call that a request can wait for. Its weight is the number of times that it can be made. */
interface Wait extends PossibleCall {
  readonly isMutating: boolean;
  readonly failsOpen: boolean;
  readonly entry: RoutingEntry;
}

/**
 * Returns at most one warning, for the resource whose requests can wait longest. It first considers a function that
 * hangs, and then one that is slow but answers. All webhooks of a routing have the same timeout. `view` has the policies.
 */
export function timeoutWarnings(routing: TimedRouting, view: CompiledPolicies): readonly Diagnostic[] {
  const timeout = routing.entries[0]?.webhook.timeoutSeconds ?? 0;
  const waits = waitsIn(routing.entries);
  const overlongChain = (calls: readonly Wait[]): CallChain<Wait> | undefined => {
    const isTooLong = (count: number): boolean => count * timeout >= REQUEST_SECONDS;
    if (!isTooLong(calls.reduce((sum, { weight }) => sum + weight, 0))) return undefined;

    return heaviestChains(calls).find(({ weight }) => isTooLong(weight));
  };

  // A webhook that fails closed ends the request at once, so only the others add up while the function hangs.
  const hanging = overlongChain(waits.filter(({ failsOpen }) => failsOpen));
  if (hanging) return [timeoutWarning(hangingText(hanging, timeout), hanging, routing, view)];

  const slow = overlongChain(waits.filter(({ isMutating }) => isMutating).map((wait) => ({ ...wait, weight: 1 })));
  return slow ? [timeoutWarning(slowText(slow, timeout), slow, routing, view)] : [];
}

/**
 * Lists the calls of all webhooks. Mutating ones are made one after the other, so they add up. Validating ones are made
 * all at once, so they share a key and count once.
 */
function waitsIn(entries: readonly RoutingEntry[]): readonly Wait[] {
  return entries.flatMap((entry, index) =>
    webhooksOf(entry)
      .filter((webhook) => !isForSpared(webhook))
      .map((webhook) => {
        const isMutating = entry.phase === 'mutate';
        return {
          rules: scopedRules(webhook),
          namespaces: isMutating ? (webhook.namespaceSelector?.matchExpressions ?? []) : [],
          // k8s: the API server also reinvokes a webhook whose first call has failed.
          weight: webhook.reinvocationPolicy === 'IfNeeded' ? 2 : 1,
          // The closed and open webhooks and the shards of one entry count as one call, and its late ones as another.
          key: isMutating ? `${index} ${webhook.isLate}` : 'validate',
          isMutating,
          failsOpen: webhook.failurePolicy === 'Ignore',
          entry,
        };
      }),
  );
}

function hangingText({ request, calls, weight }: CallChain<Wait>, timeout: number): string {
  const needsReinvocation = calls.length * timeout < REQUEST_SECONDS;
  const premise = needsReinvocation ? ' and another webhook changes the object' : '';
  return `if the function hangs${premise}, a request for ${request.resources} can wait for ${weight} calls of ${timeout} seconds`;
}

function slowText({ request, weight }: CallChain<Wait>, timeout: number): string {
  return `if the function is slow, a request for ${request.resources} can wait for ${weight} calls of up to ${timeout} seconds`;
}

/**
 * Names the mutations that keep the calls of a chain apart: all but the largest group of those that could share one.
 * If there is only that group, its own reinvocation is the cause.
 */
function policiesWithFurtherCalls({ calls }: CallChain<Wait>, view: CompiledPolicies): readonly string[] {
  const entries = new Set(calls.filter(({ isMutating }) => isMutating).map(({ entry }) => entry));
  const members = [...entries].flatMap(({ name, checks, isMixed }) =>
    policiesOfEntry(view, 'mutate', name).mutating.map((policy) => ({
      name: policy.name,
      runsOnce: policy.reinvocationPolicy !== 'IfNeeded',
      call: [policy.reinvocationPolicy, isMixed ? '' : policy.failurePolicy, digestOfChecks(checks)].join(),
    })),
  );

  const [main, ...others] = groupsOf(members, ({ call }) => call).toSorted(
    (a, b) => Number(a[0].runsOnce) - Number(b[0].runsOnce) || b.length - a.length,
  );
  const causing = others.length > 0 ? others.flat() : (main ?? []);
  return [...new Set(causing.map(({ name }) => name))].sort();
}

/** Writes the advice on how to make fewer mutating calls, by what keeps the calls of a chain apart. */
function fewerCallsText({ mutateFirst }: TimedRouting, { calls }: CallChain<Wait>): string {
  if (!mutateFirst) return 'let `mutateFirst: true` join the mutating calls';

  const entries = calls.filter(({ isMutating }) => isMutating).map(({ entry }) => entry);
  if (entries.some(({ checks }) => checks.namespace.length > 0)) return fewerSelectorsText(entries);

  const hasOneName = entries.every(({ name }) => name === entries[0]?.name);
  if (hasOneName) return 'give the mutations `reinvocationPolicy: Never`, if they need not see what other webhooks add';
  return entries.some(({ webhook }) => webhook.reinvocationPolicy !== 'IfNeeded')
    ? 'give all mutations `reinvocationPolicy: IfNeeded`, so that they share a call'
    : 'give the mutations the same API versions and `authorizer` conditions, and sync with an up-to-date function, so that they share a call';
}

function fewerSelectorsText(entries: readonly RoutingEntry[]): string {
  const selectsNamespaceObjects = entries.some(
    ({ checks, terms }) => checks.namespace.length > 0 && terms.some(({ rule }) => mayMatchNamespaces(rule)),
  );
  return selectsNamespaceObjects
    ? 'give Namespaces a mutation of their own with an `objectSelector`: a `namespaceSelector` on a mutation that matches them keeps all mutations with that selector from sharing a call'
    : 'give the mutations fewer different selectors';
}

/** A cold start on Lambda takes more than one second, and a late answer refuses the request. */
const SHORTEST_ADVISED_SECONDS = 2;

/** Builds the warning. Its help names the longest timeout with which the chain would fit, if there is one. */
function timeoutWarning(
  wait: string,
  chain: CallChain<Wait>,
  routing: TimedRouting,
  view: CompiledPolicies,
): Diagnostic {
  const names = policiesWithFurtherCalls(chain, view);
  const cause = names.length > 0 ? ` because of ${names.join(', ')}` : '';
  const message = `${wait}${cause}, but the API server gives up after ${REQUEST_SECONDS} seconds and refuses it`;

  const fitting = Math.floor((REQUEST_SECONDS - 1) / chain.weight);
  const remedies = [
    ...(fitting >= SHORTEST_ADVISED_SECONDS ? [`set \`timeoutSeconds: ${fitting}\` in postern.yaml`] : []),
    fewerCallsText(routing, chain),
  ];
  const help = `${remedies.join(', or ')} (docs/guides/fail-modes.md#a-function-that-hangs)`;
  return { severity: 'warning', code: TIMEOUTS_ADD_UP, message, lists: [names], help };
}
