/** The tables of `postern report` for a spreadsheet. */
import { stringify } from 'csv-stringify/sync';
import type { StandingRow } from './standing.ts';
import type { Table } from './standing-tables.ts';
import type { Summary } from './summary.ts';

/**
 * Formats a table as CSV. A cell that a spreadsheet would run as a formula, such as `=1+1`, gets a leading `'`.
 *
 * Excel reads UTF-8 only after a byte order mark, which a script would take for a part of the first column's name. In
 * many countries it also begins a new cell at each `;`, so a formula after one gets the `'` too.
 */
export function csvText({ head, rows }: Table, isForExcel = false): string {
  const text = stringify([head, ...rows], { escape_formulas: true, bom: isForExcel });
  return isForExcel ? text.replace(/[;\n](?="*[=+@-])/g, "$&'") : text;
}

/** One row for each violation of requests and day. */
export function violationTable({ objects }: Summary): Table {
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
    rows: objects.map((row) => [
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
