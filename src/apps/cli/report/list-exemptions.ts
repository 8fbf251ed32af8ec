/** `postern report --exemptions`: who is exempt from which policy. */

import { type ExitCode, type Io, oneLine, someOf, wrap } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { firstClusterFix, readExemptions } from '#fleet/operations';
import type { Project } from '#fleet/project';
import {
  type ExemptionList,
  type ExemptionRow,
  exemptionList,
  exemptionNotes,
  exemptionTable,
  policiesText,
} from '#fleet/report';
import { csvText, readViolations, resolveClusterNames, type ViolationReadOptions } from '#fleet/report/store.ts';
import type { BundleStore } from '#runtime/bundle';

/** By the value of `--output`. The format `html` is the whole report, which has the list. */
const FORMATS: Readonly<Record<string, (list: ExemptionList, isForExcel: boolean) => string>> = {
  text: listText,
  json: (list) => `${JSON.stringify(list, null, 2)}\n`,
  csv: (list, isForExcel) => csvText(exemptionTable(list), isForExcel),
};

export const EXEMPTION_FORMATS: readonly string[] = [...Object.keys(FORMATS), 'html'];

/** The terminal cuts a longer condition. The other formats have it whole. */
const LONGEST_SCOPE = 300;

interface ListRequest {
  readonly period: ViolationReadOptions;
  readonly project: Project;
  readonly isForExcel: boolean;
  readonly output: string;
}

/** Prints the list. Returns 3 if the exemptions of a cluster are not known. Throws `InputError` without any cluster. */
export async function listExemptions(
  store: BundleStore,
  { period, project, output, isForExcel }: ListRequest,
  io: Io,
): Promise<ExitCode> {
  const chosen = await resolveClusterNames(store, period.names);
  if (chosen.length === 0)
    throw new InputError(
      `the store has no cluster: check \`store\` in postern.yaml. If that is right, ${await firstClusterFix({ project, store })}`,
    );
  const clusters = await readExemptions(
    store,
    period.names.length > 0 ? chosen : [],
    period.now,
    Object.keys(project.clusters),
  );

  // One damaged cluster must not hide the others. Without names, the reader would take all.
  const names = clusters.filter((one) => 'exemptions' in one).map(({ cluster }) => cluster);
  const records = names.length > 0 ? await readViolations(store, { ...period, names }) : [];

  const list = exemptionList(clusters, records);
  io.out((FORMATS[output] ?? listText)(list, isForExcel));

  const notes = exemptionNotes(list).flatMap((note) => wrap(oneLine(note)));
  (output === 'text' ? io.out : io.err)(`\n${notes.join('\n')}\n`);
  return list.unknown.length > 0 ? 3 : 0;
}

function listText({ exemptions, unknown }: ExemptionList): string {
  const blocks = exemptions.map((row) => linesOf(row).map(oneLine).join('\n'));
  const gap = unknown.length > 0 ? `, without those of ${plural(unknown.length, 'cluster')}` : '';
  return `${[`${plural(exemptions.length, 'exemption')}${gap}`, ...blocks].join('\n\n')}\n`;
}

function linesOf(row: ExemptionRow): readonly string[] {
  const { kind, name, scope, clusters, owner, reason, expires, lastUsed } = row;
  const title = name === undefined ? kind : `${kind} ${name}`;
  const details = [
    ...(scope.length > 0 ? scope.map(shortened) : ['all requests']),
    ...(owner ? [`owner: ${owner}`] : []),
    ...(reason ? [`reason: ${reason}`] : []),
    ...(lastUsed ? [`last use: ${lastUsed}`] : []),
  ];

  return [
    `${title}: from ${policiesText(row)}, in ${someOf(clusters, 'clusters')}, ${expires ? `until ${expires}` : 'no end'}`,
    ...details.map((detail) => `  ${detail}`),
  ];
}

function shortened(text: string): string {
  return text.length > LONGEST_SCOPE ? `${text.slice(0, LONGEST_SCOPE)}…` : text;
}
