/** The tables of `postern report` for a spreadsheet. */
import { stringify } from 'csv-stringify/sync';
import { groupsOf } from '#engine/values';
import type { StandingRow } from './standing.ts';
import type { Table } from './standing-tables.ts';
import type { Summary } from './summary.ts';

/**
 * Formats a table as CSV. A cell that a spreadsheet would run as a formula, such as `=1+1`, gets a leading `'`.
 *
 * In many countries, a spreadsheet splits at `;`. It then also takes a cell's quotes for text, so a `;`, a tab or a line
 * break in a cell can begin another one. A formula after those gets the `'` too.
 *
 * Excel reads UTF-8 only after a byte order mark, which a script would take for a part of the first column's name.
 */
export function csvText({ head, rows }: Table, isForExcel = false): string {
  const asText = (cell: string): string => cell.replace(/[;\t\r\n](?=[ "]*[=+@\uff1d\uff0b\uff20\uff0d-])/g, "$&'");
  return stringify([head, ...rows], { escape_formulas: true, bom: isForExcel, cast: { string: asText } });
}

/** One row for each violation of requests and day. */
export function violationTable({ objects }: Summary): Table {
  // Two bindings can give a request the same violation, and no column would tell their records apart.
  const distinct = groupsOf(objects, ({ binding: _, ...shown }) => JSON.stringify(shown)).map(([first]) => first);
  return {
    head: [
      'cluster',
      'namespace',
      'resource',
      'name',
      'operation',
      'policy',
      'check',
      'action',
      'message',
      'exception',
      'count',
      'first',
      'last',
    ],
    rows: distinct.map((row) => [
      row.cluster,
      row.namespace ?? '',
      row.resource,
      row.name ?? '',
      row.operation,
      row.policy,
      row.check ?? '',
      row.action,
      row.message,
      row.exception ?? '',
      String(row.count),
      row.time,
      row.last ?? row.time,
    ]),
  };
}

/** The rows of `violationTable`, and then one for each workload that a policy has patched in a cluster. */
export function violationAndPatchTable(summary: Summary): Table {
  const violations = violationTable(summary);
  const head = [...violations.head, 'workload', 'revisions', 'paths'];

  const patches = summary.patches.workloads.map(({ revisions, paths, count, ...named }) => {
    const cells: Readonly<Record<string, string | undefined>> = {
      ...named,
      action: named.exception === undefined ? 'Patched' : 'Excepted',
      count: String(count),
      revisions: revisions.join(' '),
      paths: paths.join(' '),
    };
    return head.map((column) => cells[column] ?? '');
  });
  return { head, rows: [...violations.rows.map((row) => head.map((_, column) => row[column] ?? '')), ...patches] };
}

/** One row for each finding of the audits. */
export function findingTable(findings: readonly StandingRow[]): Table {
  return {
    head: ['clusters', 'namespace', 'kind', 'name', 'owner', 'policy', 'check', 'result', 'message'],
    rows: findings.map((row) => [
      row.clusters.join(', '),
      row.namespace,
      row.kind,
      row.name,
      row.owner,
      row.policy,
      row.check,
      row.result,
      row.message,
    ]),
  };
}
