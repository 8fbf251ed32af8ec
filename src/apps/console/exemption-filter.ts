/** Chooses the rows of the view Exemptions. */
import { DAY_MS } from '#engine/values';
import type { ExemptionRow } from '#fleet/report';

/** What is absent does not filter. */
export interface ExemptionFilter {
  readonly kind?: string | undefined;
  readonly policy?: string | undefined;
  readonly cluster?: string | undefined;
  readonly owner?: string | undefined;
  readonly end?: string | undefined;
  /** Words that the row must contain. */
  readonly text?: string | undefined;
}

export const CHOICES = ['kind', 'policy', 'cluster', 'owner', 'end'] as const;
type Choice = (typeof CHOICES)[number];

export const ENDS_SOON = 'within 7 days';

/** Returns the values by which a row is found in a menu. `now` is in milliseconds since the epoch. */
export function menuValuesOf(row: ExemptionRow, choice: Choice, now: number): readonly string[] {
  const { kind, policies, clusters, owner, expires } = row;
  if (choice === 'end') return expires === undefined ? ['no end'] : endsWithin(Date.parse(expires) - now);
  return { kind: [kind], policy: policies, cluster: clusters, owner: owner ? [owner] : [] }[choice];
}

function endsWithin(milliseconds: number): readonly string[] {
  return [7, 30].filter((days) => milliseconds <= days * DAY_MS).map((days) => `within ${days} days`);
}

/** Keeps the order of the rows. An excluded namespace is exempt from each policy, so it matches any. */
export function filterExemptions(
  rows: readonly ExemptionRow[],
  filter: ExemptionFilter,
  now: number,
): readonly ExemptionRow[] {
  const text = filter.text?.trim().toLowerCase() ?? '';
  const hasText = ({ kind, name, policies, scope, clusters, owner, reason }: ExemptionRow): boolean =>
    [kind, name, ...policies, ...scope, ...clusters, owner, reason].join(' ').toLowerCase().includes(text);

  const isChosen = (row: ExemptionRow, choice: Choice): boolean => {
    const chosen = filter[choice];
    if (chosen === undefined || (choice === 'policy' && row.policies.includes('*'))) return true;
    return menuValuesOf(row, choice, now).includes(chosen);
  };

  return rows.filter((row) => CHOICES.every((choice) => isChosen(row, choice)) && hasText(row));
}
