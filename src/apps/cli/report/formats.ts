/** The formats of `postern report`. Each is a function of one `Report`. */
import type { Io } from '#authoring/output';
import { iso, type NativePolicies } from '#fleet/operations';
import {
  type ExemptionList,
  exemptionsSection,
  type FilteredAudit,
  type PolicyInfo,
  prometheusText,
  reportPage,
  type Standing,
  type Summary,
  standingRows,
  standingSection,
} from '#fleet/report';
import { csvText, findingTable, violationAndPatchTable, violationTable } from '#fleet/report/store.ts';
import { violationsAsOpenReports } from './open-reports.ts';
import { periodText, type ReportPeriod } from './period.ts';
import { printRequests } from './requests-text.ts';
import { standingText } from './standing-text.ts';

/** All that a report says, after `--namespace`, `--owner` and `--policy`. */
export interface Report {
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly days: ReportPeriod['days'];
  /** The summary of the recorded requests. It is empty unless `hasRequests`. */
  readonly summary: Summary;
  readonly hasRequests: boolean;
  /** The policies that API servers run too, whose denials the report cannot see. */
  readonly native: NativePolicies;
  readonly audits: readonly FilteredAudit[];
  /** The sum of `audits`. Absent when no cluster is audited. */
  readonly standing: Standing | undefined;
  /** What is known of each policy, by its name. Empty unless a cluster is audited, or the format has `needsInfos`. */
  readonly infos: ReadonlyMap<string, PolicyInfo>;
  readonly isFiltered: boolean;
  /** With `--policy`: the text lists all patched workloads, and the CSV has them too. */
  readonly isOfPolicies: boolean;
  /** The list of exemptions, for a page that is not filtered. */
  readonly exemptions?: ExemptionList | undefined;
  /** A format with one table should have the findings of the audits, and not the violations of requests. */
  readonly wantsFindings: boolean;
  readonly isForExcel: boolean;
}

interface ReportFormat {
  print(report: Report, io: Io): void;
  /** It has the severities of policies also for the violations of requests. */
  readonly needsInfos?: true;
  /** The output has the notes in it. For other formats, they go to standard error. */
  readonly includesNotes?: true;
  /** The output has no place for the first and the last day. If the user has chosen them, they go to standard error. */
  readonly lacksPeriod?: true;
  /** It exits with 0 also when an audit is missing: the metrics say so themselves, and a job must go on to publish them. */
  readonly neverFails?: true;
}

const TEXT: ReportFormat = { print: printText, includesNotes: true };

/** The formats of a report, by the value of `--output`. */
export const REPORT_FORMATS: Readonly<Record<string, ReportFormat>> = {
  text: TEXT,
  json: { print: printJson },
  html: { print: printPage },
  csv: { print: printCsv, lacksPeriod: true },
  openreports: {
    print: ({ summary, audits, infos, now }, io) => io.out(violationsAsOpenReports(summary, audits, infos, iso(now))),
    needsInfos: true,
    lacksPeriod: true,
  },
  prometheus: {
    print: ({ summary, audits, infos }, io) => io.out(prometheusText(audits, summary.objects, infos)),
    needsInfos: true,
    lacksPeriod: true,
    neverFails: true,
  },
};

/** Returns the format that `--output` names, by default text. */
export function reportFormat(output = 'text'): ReportFormat {
  return REPORT_FORMATS[output] ?? TEXT;
}

/** Returns the note that a report cannot see native denials and patches. Empty without native policies. */
export function nativeNote({ validate, mutate }: NativePolicies): string {
  const notes = [
    validate.length > 0 &&
      `The report cannot see native denials, by ${validate.join(', ')}: the API server denies before it calls the function. Its audit log has them.`,
    mutate.length > 0 && `The patches of the native copies of ${mutate.join(', ')} leave no record.`,
  ];
  return notes.filter(Boolean).join(' ');
}

function printText(
  { summary, hasRequests, days, standing, audits, isFiltered, isOfPolicies, now }: Report,
  io: Io,
): void {
  const period = periodText(days);
  if (hasRequests) printRequests(summary, period, isOfPolicies, io);
  else io.out(`${period}: no request is recorded (POSTERN_VIOLATIONS)\n`);
  if (standing) io.out(`\n${standingText(standing, isFiltered ? standingRows(audits) : [], now)}`);
}

function printJson({ summary, days, native, standing, audits }: Report, io: Io): void {
  const whole = {
    period: { ...days, timeZone: 'UTC' },
    ...summary,
    ...(native.validate.length > 0 && { native: native.validate }),
    ...(native.mutate.length > 0 && { nativeMutations: native.mutate }),
    ...(standing && { standing: { ...standing, findings: standingRows(audits) } }),
  };
  io.out(`${JSON.stringify(whole, null, 2)}\n`);
}

function printCsv({ summary, audits, wantsFindings, isOfPolicies, isForExcel }: Report, io: Io): void {
  const requestTable = isOfPolicies ? violationAndPatchTable : violationTable;
  io.out(csvText(wantsFindings ? findingTable(standingRows(audits)) : requestTable(summary), isForExcel));
}

function printPage({ summary, days, native, standing, audits, exemptions, now }: Report, io: Io): void {
  const ofAudits = standing && standingSection(standing, standingRows(audits), now);
  io.out(reportPage(summary, days, nativeNote(native), ofAudits, exemptions && exemptionsSection(exemptions)));
}
