/** Names the sources of facts that fail or exceed a limit, with the policies that read them. */
import { age, oneLine, someOf } from '#authoring/output';
import type { CompiledPolicies } from '#engine/policy';
import { MAX_NESTING } from '#engine/values';
import { type SourceState, sourcesInScope } from '#runtime/facts';
import { policyScopesOf } from '../bundles/narrow-scope.ts';
import { OLD_FACTS_RUNBOOK, SENDER_LOGS } from '../hints.ts';

/** The names of the policies that read each source. */
export type SourceReaders = ReadonlyMap<string, readonly string[]>;

const SMALLER_FIX =
  'delete or shrink those objects, or change the policies, and add `--forget-previous` when you update the webhooks (docs/guides/facts.md#a-snapshot-that-is-too-large)';

export function sourceReadersOf(view: CompiledPolicies): SourceReaders {
  const readers = new Map<string, string[]>();
  for (const { policy, scope } of policyScopesOf(view))
    for (const source of sourcesInScope(scope)) readers.set(source, [...(readers.get(source) ?? []), policy]);
  return readers;
}

/**
 * Formats the policies that read the sources which a text names in quotes: ` (read by a, b)`. Empty if none is known.
 * The function's messages have the name of a source in double quotes (`runtime/serve/decider/probe.ts`).
 */
export function readersText(text: string, readers: SourceReaders | undefined): string {
  const named = [...(readers ?? [])].filter(([source]) => text.includes(`"${source}"`));
  const policies = [...new Set(named.flatMap(([, names]) => names))];
  return policies.length > 0 ? ` (read by ${someOf(policies, 'policies')})` : '';
}

export interface SourceContext {
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly maxAgeSeconds: number | undefined;
  readonly readers: SourceReaders | undefined;
  /** Like "run `postern sync`". */
  readonly fix: string;
}

/** Appends to the error of a failed list what the user should do about it. `syncFix` is like "run `postern sync`". */
export function withNextStep(failure: string, syncFix: string): string {
  // The words are those of the API server, of kubectl and of `#cluster-client`. The first row that matches counts.
  const steps = [
    [/webhook/, 'Repair that webhook, and the sender recovers by itself'],
    [/forbidden|\b403\b/i, `To give the sender its right back, ${syncFix}`],
    [/Unauthorized|\b401\b|cannot reach|connect|stalled/, 'If the API server is up, restart the sender'],
  ] as const;
  const step = steps.find(([cause]) => cause.test(failure))?.[1] ?? 'Repair that, and the sender recovers by itself';
  return `${oneLine(failure)}. ${step} ${OLD_FACTS_RUNBOOK}`;
}

/**
 * Describes why a source is old, too large or too deeply nested. Returns nothing for one that is only being listed
 * again. Any text makes the cluster `failing`.
 */
export function sourceProblems(
  state: SourceState,
  { now, maxAgeSeconds, readers, fix }: SourceContext,
): readonly string[] {
  const { name, confirmedAt, failure, leftOut = [], tooDeep = [] } = state;
  const quoted = `"${oneLine(name)}"`;
  const source = `the source ${quoted}${readersText(quoted, readers)}`;
  const problems: string[] = [];

  // Without `confirmedAt` the age is `NaN`, so a first listing that is under way is not too old.
  const isTooOld = now - Date.parse(confirmedAt ?? '') > (maxAgeSeconds ?? Number.POSITIVE_INFINITY) * 1000;
  const lastState = confirmedAt === undefined ? 'was never read' : `is ${age(confirmedAt, now)} old`;
  if (failure !== undefined)
    problems.push(`${source} ${lastState}, because it cannot be listed: ${withNextStep(failure, fix)}`);
  else if (isTooOld) problems.push(`${source} ${lastState}, because its listing does not end: ${SENDER_LOGS}`);

  if (leftOut.length > 0) {
    const places = leftOut.map(({ namespace, largest }) =>
      oneLine(`${namespace || 'the cluster scope'} (\`${largest}\`)`),
    );
    problems.push(
      `${source} is too large, so requests that need it are denied in ${someOf(places, 'namespaces')}: ${SMALLER_FIX}`,
    );
  }

  if (tooDeep.length > 0) {
    const objects = someOf(tooDeep.map(oneLine), 'objects');
    problems.push(
      `${source} has objects that nest more than ${MAX_NESTING} levels deep, so requests that read them are denied: change or delete ${objects}`,
    );
  }

  return problems;
}
