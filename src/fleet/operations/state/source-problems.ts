/** Names the sources of facts that fail or exceed a limit, with the policies that read them. */
import { age, oneLine, someOf } from '#authoring/output';
import type { CompiledPolicies } from '#engine/policy';
import { MAX_NESTING } from '#engine/values';
import { type SourceState, scopeOf, sourcesInScope } from '#runtime/facts';

/** The names of the policies that read each source. */
export type SourceReaders = ReadonlyMap<string, readonly string[]>;

const SMALLER_FIX =
  'delete or shrink those objects, or change the policies and run `postern sync --forget-previous` (docs/guides/facts.md#a-snapshot-that-is-too-large)';

export function sourceReadersOf(view: CompiledPolicies): SourceReaders {
  const readers = new Map<string, string[]>();
  for (const policy of [...view.validating, ...view.mutating]) {
    const validating = view.validating.filter((other) => other === policy);
    const mutating = view.mutating.filter((other) => other === policy);
    for (const source of sourcesInScope(scopeOf({ ...view, validating, mutating })))
      readers.set(source, [...(readers.get(source) ?? []), policy.name]);
  }
  return readers;
}

/** ` (read by a, b)` for the sources that a text names in quotes. Empty if no policy is known to read one. */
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
}

/** Empty for a source that is only being listed again. */
export function sourceProblems(state: SourceState, { now, maxAgeSeconds, readers }: SourceContext): readonly string[] {
  const { name, confirmedAt, failure, leftOut = [], tooDeep = [] } = state;
  const quoted = `"${oneLine(name)}"`;
  const source = `the source ${quoted}${readersText(quoted, readers)}`;
  const problems: string[] = [];

  const isTooOld = now - Date.parse(confirmedAt ?? '') > (maxAgeSeconds ?? Number.POSITIVE_INFINITY) * 1000;
  const lastState = confirmedAt === undefined ? 'was never read' : `is ${age(confirmedAt, now)} old`;
  if (failure !== undefined) problems.push(`${source} ${lastState}, because it cannot be listed: ${oneLine(failure)}`);
  else if (isTooOld) problems.push(`${source} ${lastState}, because its listing does not end`);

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
