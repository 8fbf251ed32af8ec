/** Joins the exemptions of all clusters into one list, and puts it into words. */
import { notedExceptions } from '#engine/policy';
import { groupsOf, order } from '#engine/values';
import type { ClusterExemptions, Exemption } from '#fleet/operations';
import type { Table } from './standing-tables.ts';
import type { ClusterViolations } from './summary.ts';

export interface ExemptionRow extends Exemption {
  readonly clusters: readonly string[];
  /** When a recorded request last used it in one of these clusters, RFC 3339. Only an Exception leaves a record. */
  readonly lastUsed?: string | undefined;
}

export interface ExemptionList {
  /** Those that end first come first. */
  readonly exemptions: readonly ExemptionRow[];
  /** The clusters whose exemptions could not be read. */
  readonly unknown: readonly { readonly cluster: string; readonly problem: string }[];
}

const NOT_LISTED =
  "Not listed: a policy's own selectors, conditions and params, and clusters that are suspended as a whole.";

/** Builds the list. An exemption that is the same in several clusters is one row. */
export function exemptionList(
  clusters: readonly ClusterExemptions[],
  records: readonly ClusterViolations[],
): ExemptionList {
  const uses = new Map(records.map(({ cluster, batch }) => [cluster, lastUses(batch)]));
  const found = clusters.flatMap((one) =>
    'exemptions' in one ? one.exemptions.map((exemption) => ({ cluster: one.cluster, exemption })) : [],
  );

  const rows = groupsOf(found, ({ exemption }) => JSON.stringify(exemption)).map((group) => {
    const [{ exemption }] = group;
    const names = [...new Set(group.map(({ cluster }) => cluster))];
    const times = names.flatMap((cluster) => uses.get(cluster)?.get(exemption.name ?? '') ?? []);
    const lastUsed = exemption.kind === 'Exception' ? times.sort(order).at(-1) : undefined;
    return { ...exemption, clusters: names, lastUsed };
  });

  return {
    exemptions: rows.sort(byEnd),
    unknown: clusters.filter((one) => 'problem' in one),
  };
}

/** The list as cells of text, with nothing cut. */
export function exemptionTable({ exemptions }: ExemptionList): Table {
  return {
    head: ['kind', 'name', 'policies', 'exempt', 'clusters', 'owner', 'reason', 'end', 'last use'],
    rows: exemptions.map((row) => [
      row.kind,
      row.name ?? '',
      policiesText(row),
      row.scope.join('; ') || 'all requests',
      row.clusters.join(', '),
      row.owner ?? '',
      row.reason ?? '',
      row.expires ?? 'no end',
      row.lastUsed ?? '',
    ]),
  };
}

export function policiesText({ policies }: ExemptionRow): string {
  return policies.includes('*') ? 'all policies' : policies.join(', ');
}

/** Sentences that say what the list lacks. */
export function exemptionNotes({ unknown }: ExemptionList): readonly string[] {
  return [
    ...unknown.map(({ cluster, problem }) => `The exemptions of ${cluster} are not known: ${problem}`),
    NOT_LISTED,
  ];
}

/** By the name of an exception, the time of the last request that it let pass. */
function lastUses({ violations, patches = [] }: ClusterViolations['batch']): ReadonlyMap<string, string> {
  // A message can quote an object, so the note of an exception does not count in a denial.
  const passed = violations.filter(({ action }) => action === 'Warn' || action === 'Audit');
  const uses = [
    ...passed.flatMap(({ message, time, last = time }) =>
      notedExceptions(message).map((name) => [name, last] as const),
    ),
    ...patches.flatMap(({ exception, time, last = time }) => (exception ? [[exception, last] as const] : [])),
  ];

  // Of several entries with one key, a Map keeps the last.
  return new Map(uses.sort(([, first], [, second]) => order(first, second)));
}

function byEnd(first: ExemptionRow, second: ExemptionRow): number {
  const endOf = ({ expires }: ExemptionRow): number => (expires ? Date.parse(expires) : Number.MAX_SAFE_INTEGER);
  return endOf(first) - endOf(second) || order(first.kind, second.kind) || order(first.name ?? '', second.name ?? '');
}
