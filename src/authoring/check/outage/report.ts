/** Prints the report of `postern check --outage`, for one cluster or for many. */
import { type ExitCode, type Io, oneLine, someOf } from '#authoring/output';
import { groupsOf } from '#engine/values';
import { failuresText, type InCluster } from '../fleet-check.ts';
import type { JudgePolicies } from '../judge/judge.ts';
import { json } from '../reports/reports.ts';
import { exitCodeFor } from '../results.ts';
import type { Targets } from '../targets.ts';
import {
  findRefusals,
  type OutageOptions,
  type Refusal,
  type Refusals,
  type RequestName,
  type Unjudged,
} from './find-refusals.ts';

/**
 * Prints what an outage would refuse, and returns the exit code: 1 if there is something, and else 3 if there may be.
 * `options` are those of the cluster's webhooks. Rejects with `InputError`.
 */
export async function checkOutage(
  targets: Targets,
  policies: JudgePolicies,
  { options, isJson }: { readonly options: OutageOptions; readonly isJson: boolean },
  io: Io,
): Promise<ExitCode> {
  const { statuses, ...found } = await findRefusals(targets, policies, options, io);
  io.out(isJson ? json(found) : `${rowsText(found.refusals, found.notChecked)}${summaryText(found)}`);
  return exitCodeFor(statuses);
}

/** Prints the same report for many clusters. The text has one row for a finding that several clusters share. */
export function printFleetOutage(all: readonly InCluster<Refusals>[], isJson: boolean, io: Io): void {
  const reached = all.flatMap((result) => ('found' in result ? [{ cluster: result.cluster, ...result.found }] : []));
  const found = {
    checked: reached.reduce((sum, { checked }) => sum + checked, 0),
    refusals: reached.flatMap(({ cluster, refusals }) => refusals.map((row) => ({ cluster, ...row }))),
    notChecked: reached.flatMap(({ cluster, notChecked }) => notChecked.map((row) => ({ cluster, ...row }))),
  };

  if (isJson) {
    io.out(json({ ...found, unchecked: all.filter((result) => 'failure' in result) }));
    io.err(failuresText(all));
    return;
  }
  const rows = rowsText(acrossClusters(found.refusals), acrossClusters(found.notChecked));
  io.out(`${rows}${summaryText(found)}${failuresText(all)}`);
}

function acrossClusters<Row extends RequestName & { readonly cluster: string }>(rows: readonly Row[]): readonly Row[] {
  return groupsOf(rows, ({ cluster: _, ...row }) => JSON.stringify(row)).map((group) => {
    const clusters = group.map(({ cluster }) => cluster);
    return { ...group[0], name: `${group[0].name} in ${someOf(clusters, 'clusters')}` };
  });
}

function rowsText(refusals: readonly Refusal[], notChecked: readonly Unjudged[]): string {
  const lines = [
    ...refusals.flatMap((row) => [
      `${oneLine(row.name)}: an outage refuses ${partOf(row)}`,
      `  ${oneLine(row.reason)}`,
      `  fix: ${row.fix}`,
    ]),
    ...notChecked.flatMap((row) => [
      `${oneLine(row.name)}: not checked whether an outage stops ${partOf(row)}`,
      `  ${oneLine(row.reason)}`,
    ]),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

/** `it`, `its Pods` or `its eviction`. */
function partOf({ dependent, action }: RequestName): string {
  if (action) return `its ${action}`;
  return dependent ? `its ${dependent}s` : 'it';
}

function summaryText({ checked, refusals, notChecked }: Omit<Refusals, 'statuses'>): string {
  // An object can have several rows.
  const count = (rows: readonly (RequestName & { readonly cluster?: string })[]): number =>
    new Set(rows.map(({ cluster, name }) => `${cluster} ${name}`)).size;

  const rest = notChecked.length > 0 ? `; ${count(notChecked)} not checked` : '';
  return `an outage refuses ${count(refusals)} of ${checked} objects though the function admits them${rest}\n`;
}
