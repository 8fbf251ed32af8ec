/**
 * The results of `postern check` in the formats of other tools. Each is one text.
 *
 * Users' CI jobs read these outputs, so what a release has printed must stay. Fields may be added, but existing ones
 * keep their names, and so do fixed values such as the severity `major`. test/compat compares the outputs with
 * recordings of past releases, which must not be edited to make a change pass.
 */

import { createHash, randomUUID } from 'node:crypto';
import { sep } from 'node:path';
import { fromRepositoryRoot } from '#authoring/files/repository-place.ts';
import { annotation, type Io, type JunitCase, junitText, uriOfPath, version } from '#authoring/output';
import {
  type FileLine,
  formatFinding,
  isFailure,
  isSkipped,
  type Judged,
  type ObjectFinding,
  type ObjectResult,
  type SkippedInput,
} from '../results.ts';
import { buildOpenReports } from './open-reports.ts';
import type { PolicyClasses } from './policy-classes.ts';
import { renderedBy, skippedText } from './text-report.ts';

export type Format = 'json' | 'junit' | 'sarif' | 'github' | 'codequality' | 'openreports' | 'wgpolicy';

/** The formatters, by the value of `--output`. `time` is in RFC 3339. */
export const REPORTS: Readonly<
  Record<Format, (results: readonly ObjectResult[], time: string, classes?: PolicyClasses) => string>
> = {
  json: (results) => json(results.map(jsonRow)),
  junit: (results) => junitText('postern check', results.map(junitCase)),
  sarif,
  github: (results) =>
    results
      .flatMap(resultMessages)
      .map(({ rule, level, text, place }) =>
        annotation({
          level: level === 'note' ? 'notice' : level,
          title: rule || 'postern',
          text,
          place: fromRepositoryRoot(place),
        }),
      )
      .join(''),
  codequality: codeQuality,
  openreports: (results, time, classes) =>
    json(buildOpenReports(results, time, 'openreports.io/v1alpha1', 'Report', classes)),
  wgpolicy: (results, time, classes) =>
    json(buildOpenReports(results, time, 'wgpolicyk8s.io/v1alpha2', 'PolicyReport', classes)),
};

/** Whether `REPORTS` has this value of `--output`. The only other one is `text`. */
export function isFormat(name: string): name is Format {
  return Object.hasOwn(REPORTS, name);
}

/**
 * Prints the skips that are not harmless to standard error. The report usually goes into a file, and a CI job's log
 * should show why the job failed.
 */
export function printSeriousSkips(results: readonly ObjectResult[], io: Io): void {
  const serious = results.filter(isSkipped).filter(({ severity }) => severity !== 'harmless');
  io.err(skippedText(serious, { colours: io.errorColours }));
}

/**
 * Formats a value as indented JSON. A patch can have a 64-bit integer, which `JSON.stringify` refuses. So each is
 * written as a string with a random mark, whose quotes and mark are then removed.
 */
export function json(value: unknown): string {
  const mark = randomUUID();
  const text = JSON.stringify(value, (_, item) => (typeof item === 'bigint' ? `${mark}${item}` : item), 2);
  return `${text.replace(new RegExp(`"${mark}(-?\\d+)"`, 'g'), '$1')}\n`;
}

export function jsonRow(judged: ObjectResult): object {
  if (isSkipped(judged)) return skippedRow(judged);
  const { name, subject, result, findings, excepted, notes, assumedNamespace } = judged;
  return {
    object: name,
    ...subject.place,
    result,
    findings,
    excepted,
    notes,
    assumedNamespace,
    ...patchFields(judged),
  };
}

/** What mutations change, in JSON output. An object without changes has neither field. */
export function patchFields({ patch = [], dependentPatches }: Judged): object {
  return { ...(patch.length > 0 && { patch }), dependentPatches };
}

/** A skip in JSON output. It has the fields of a judged object too. */
export function skippedRow({ name, place, result, severity, reason }: SkippedInput): object {
  return { object: name, ...place, result, severity, reason, findings: [] };
}

function junitCase(result: ObjectResult): JunitCase {
  const { name } = result;
  const place = isSkipped(result) ? result.place : result.subject.place;
  const where = { name, place, origin: place?.kustomization };
  if (isSkipped(result))
    return { group: 'skipped', ...where, failures: [], skipped: result.reason + renderedBy(place) };

  const failures = result.findings.filter(isFailure).map((finding) => formatFinding(finding) + renderedBy(place));
  return { group: name.split(' ')[0] ?? '', ...where, failures };
}

/** One finding or skip, in the form that the formats `github`, `codequality` and `sarif` share. */
interface Message {
  readonly name: string;
  /** The policy's name, or `skipped`. Empty for a finding that is about no policy. */
  readonly rule: string;
  readonly level: 'error' | 'warning' | 'note';
  readonly text: string;
  readonly place: FileLine | undefined;
}

const SKIP_LEVELS = { harmless: 'note', warning: 'warning', unchecked: 'error', invalid: 'error' } as const;

function resultMessages(result: ObjectResult): readonly Message[] {
  const { name } = result;
  if (isSkipped(result)) {
    const level = SKIP_LEVELS[result.severity];
    return [
      {
        name,
        rule: 'skipped',
        level,
        text: `${name}: ${result.reason}${renderedBy(result.place)}`,
        place: result.place,
      },
    ];
  }

  const { place } = result.subject;
  return result.findings.map((finding) => ({
    name,
    rule: finding.policy,
    level: findingLevel(finding),
    text: `${name}: ${formatFinding(finding)}${renderedBy(place)}`,
    place: place && { ...place, line: finding.template?.line ?? place.line },
  }));
}

function findingLevel(finding: ObjectFinding): Message['level'] {
  if (isFailure(finding)) return 'error';
  return ['Warn', 'NotChecked'].includes(finding.action) ? 'warning' : 'note';
}

function isHarmless(result: ObjectResult): boolean {
  return isSkipped(result) && result.severity === 'harmless';
}

const QUALITY_SEVERITIES = { error: 'major', warning: 'minor', note: 'info' } as const;

/**
 * Formats GitLab's Code Quality report. GitLab tells new findings from old ones by their fingerprint, so the
 * fingerprint leaves out the line number, and must stay the same between releases.
 *
 * GitLab also shows each fingerprint only once. A file can have equal findings, as for two Jobs with one
 * `generateName`, so each after the first also gets its number hashed in.
 */
function codeQuality(all: readonly ObjectResult[]): string {
  const messages = all.filter((result) => !isHarmless(result)).flatMap(resultMessages);

  const occurrences = new Map<string, number>();
  const nextFingerprint = (path: string, text: string): string => {
    const digest = sha256(`${path}\n${text}`);
    const occurrence = (occurrences.get(digest) ?? 0) + 1;
    occurrences.set(digest, occurrence);
    return occurrence === 1 ? digest : sha256(`${digest} ${occurrence}`);
  };

  return json(
    messages.map(({ name, rule, level, text, place }) => {
      const path = place?.file.replaceAll(sep, '/').replace(/^\.\//, '') ?? name;
      return {
        description: text,
        check_name: rule || 'postern',
        fingerprint: nextFingerprint(path, text),
        severity: QUALITY_SEVERITIES[level],
        location: { path, lines: { begin: place?.line ?? 1 } },
      };
    }),
  );
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** SARIF 2.1.0, for code scanning. Harmless skips are notifications, which open no alert. */
function sarif(all: readonly ObjectResult[]): string {
  const results = all
    .filter((result) => !isHarmless(result))
    .flatMap(resultMessages)
    .map((message) => ({ ruleId: message.rule || 'undecided', ...sarifMessage(message) }));
  const rules = [...new Set(results.map(({ ruleId }) => ruleId))].map((id) => ({ id }));
  const notes = all.filter(isHarmless).flatMap(resultMessages);
  const toolExecutionNotifications = notes.map((note) => ({ descriptor: { id: note.rule }, ...sarifMessage(note) }));
  const invocations = [{ executionSuccessful: true, toolExecutionNotifications }];
  return json({
    version: '2.1.0',
    $schema: 'https://json.schemastore.org/sarif-2.1.0.json',
    runs: [{ tool: { driver: { name: 'postern', version, rules } }, invocations, results }],
  });
}

function sarifMessage({ name, level, text, place }: Message): object {
  const physicalLocation = place && {
    artifactLocation: { uri: uriOfPath(place.file.replaceAll(sep, '/')) },
    region: { startLine: place.line },
  };
  return {
    level,
    // Escape `[text](target)`, which is a link even in a plain message, and `{0}`, which is a placeholder.
    message: { text: (text.includes('](') ? text.replace(/[\\[\]]/g, '\\$&') : text).replace(/\{\d+\}/g, '{$&}') },
    locations: [physicalLocation ? { physicalLocation } : { logicalLocations: [{ fullyQualifiedName: name }] }],
  };
}
