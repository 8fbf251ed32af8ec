/** What the policies objected to or changed, down to one object, and from there into the playground. */
import { useEffect, useState } from 'preact/hooks';
import { type ObjectViolation, type Summary, showAction } from '#fleet/report';
import { encodeFragment } from '../link.ts';
import { type TotalsKey, totalsBy } from '../totals.ts';
import { byDay, byWorkload, titleOf } from '../workloads.ts';
import { read, situationOf } from './console-client.ts';
import { DayChart } from './day-chart.tsx';
import { useKeptState } from './kept-state.ts';
import { PatchTable } from './patch-table.tsx';
import { TotalsTable } from './totals-table.tsx';
import { WorkloadTable } from './workload-table.tsx';

/** What the rows are filtered by. */
const FILTERS = ['cluster', 'policy', 'namespace', 'action'] as const;
type Filters = Partial<Record<(typeof FILTERS)[number], string>>;

/** It reads the records again after each check of the fleet, whose time is `checkedAt`. */
export function Violations({ checkedAt }: { readonly checkedAt: Date | undefined }) {
  const [days, setDays] = useKeptState('days', '7');
  const [summary, setSummary] = useState<Summary>();
  const [fault, setFault] = useState<string>();
  const [filters, setFilters] = useKeptState<Filters>('violations', {});
  const [words, setWords] = useKeptState('violationWords', '');
  useEffect(() => {
    let isCurrent = true;
    const show = (found: Summary | undefined, why?: string): void => {
      if (!isCurrent) return;
      setSummary(found);
      setFault(why);
    };
    read<Summary>('report', '--since', `${days}d`).then(show, (error: Error) => show(undefined, error.message));
    return () => {
      isCurrent = false;
    };
  }, [days, checkedAt]);
  const objects = summary?.objects ?? [];
  const patches = (summary?.patches.workloads ?? []).map((row) => ({ ...row, action: 'Patch' }));
  const asShown = (row: ObjectViolation): Filters => ({ ...row, action: showAction(row) });
  const valuesOf = (key: keyof Filters): readonly string[] =>
    [...new Set([...objects.map(asShown), ...patches].flatMap((row) => row[key] || []))].sort();
  // A value can be gone when the days change.
  const active = FILTERS.filter((key) => valuesOf(key).includes(filters[key] ?? ''));
  const isShown = (row: Filters, text: string): boolean =>
    active.every((key) => row[key] === filters[key]) &&
    [row.cluster, row.policy, text].join(' ').toLowerCase().includes(words.trim().toLowerCase());
  const rows = objects.filter((row) => isShown(asShown(row), `${titleOf(row)} ${row.message}`));
  const patchRows = patches.filter((row) => isShown(row, [row.namespace, row.workload, ...row.paths].join(' ')));
  const totalsKeys: TotalsKey[] = ['policy', 'namespace'];
  if (valuesOf('cluster').length > 1) totalsKeys.push('cluster');
  return (
    <>
      <div class="actions">
        <label class="field">
          <span>Days</span>
          <select value={days} onChange={({ currentTarget }) => setDays(currentTarget.value)}>
            {['1', '7', '30', '90'].map((value) => (
              <option key={value}>{value}</option>
            ))}
          </select>
        </label>
        {FILTERS.map((key) => (
          <label class="field" key={key}>
            <span>{`${key.charAt(0).toUpperCase()}${key.slice(1)}`}</span>
            <select
              value={active.includes(key) ? filters[key] : ''}
              onChange={({ currentTarget }) => setFilters({ ...filters, [key]: currentTarget.value || undefined })}
            >
              <option value="">all</option>
              {valuesOf(key).map((value) => (
                <option key={value}>{value}</option>
              ))}
            </select>
          </label>
        ))}
        <input
          type="search"
          placeholder="Search"
          aria-label="Search violations"
          value={words}
          onInput={({ currentTarget }) => setWords(currentTarget.value)}
        />
      </div>
      {fault !== undefined && <p class="note">{fault}</p>}
      {!summary && fault === undefined && <p class="hint">Reading…</p>}
      {summary && summary.unmatched.length > 0 && (
        <p class="note">No request matched: {summary.unmatched.join(', ')}</p>
      )}
      {summary && summary.dropped + summary.unreadable > 0 && (
        <p class="note">
          Not counted: {summary.dropped} dropped violations, {summary.unreadable} unreadable files.
        </p>
      )}
      {summary && summary.throttled > 0 && (
        <p class="note">
          Violations can be missing: the function reached its limit of writes, so counts are lower bounds.
        </p>
      )}
      {rows.length > 0 && (
        <div class="side-by-side">
          {totalsKeys.map((key) => (
            <TotalsTable
              key={key}
              by={key}
              totals={totalsBy(rows, key)}
              onChoose={(name) => setFilters({ ...filters, [key]: name })}
            />
          ))}
        </div>
      )}
      {summary && <DayChart days={byDay(rows, Number(days), Date.now())} />}
      {summary && (
        <WorkloadTable
          workloads={byWorkload(rows)}
          onTry={(row) => openPlayground(row).catch((error: Error) => setFault(error.message))}
        />
      )}
      {patchRows.length > 0 && <PatchTable rows={patchRows} />}
      {summary && summary.patches.dropped > 0 && (
        <p class="note">Not counted: {summary.patches.dropped} dropped patches.</p>
      )}
    </>
  );
}

/** Opens the playground with the policies of the violation's cluster and the request of the violation. */
async function openPlayground(violation: ObjectViolation): Promise<void> {
  // Before anything is awaited, or the browser takes it for a pop-up.
  const page = open('', '_blank');
  const fragment = await situationOf(violation)
    .then(encodeFragment)
    .catch((error: unknown) => {
      page?.close();
      throw error;
    });
  if (page) page.location.href = new URL(`index.html#${fragment}`, location.href).href;
}
