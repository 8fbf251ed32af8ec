/**
 * Prints the report of an import to standard error: what was taken over, what differs, and what must stay with the old
 * engine.
 */

import { relative } from 'node:path';
import { type Package, renderCommand } from '#authoring/files';
import { type Io, paint, someOf, spanToFilePosition, wrap } from '#authoring/output';
import { fieldText } from '#engine/kubernetes';
import { groupsOf, plural } from '#engine/values';
import { categoryOf, type ImportEntry } from './entry.ts';
import { isNativePolicy } from './from-native.ts';
import type { Input } from './input.ts';
import { unique } from './kinds.ts';
import type { Settings } from './kyverno/settings.ts';
import { isMutatingPolicy } from './native.ts';
import { ENGINES, isSupporting } from './originals/original.ts';
import type { OriginalStep } from './originals/steps.ts';
import { entriesPastTrial, entryKey, type ImportTranslation } from './plan-import.ts';

/**
 * Prints what differs or is left out, for each entry. A note that many entries share is printed once, at the end. With
 * `namesPolicies` it also says what each entry has become.
 */
export function printNotes(entries: readonly ImportEntry[], namesPolicies: boolean, io: Io): void {
  const shared = sharedNotes(entries);
  for (const entry of entries) {
    const { source, policies, refusal } = entry;
    const notes = entry.notes.filter((text) => !shared.has(withoutField(text)));
    const taken = namesPolicies ? policies.map(({ name }) => `taken over as ${name}`) : [];
    const texts = refusal
      ? [`left out: ${refusal.message}`, ...placeText(refusal.input ?? source, source)]
      : [...taken, ...notes];
    if (texts.length === 0) continue;

    const colourIfTaken = notes.length > 0 ? 'yellow' : 'green';
    const colour = refusal ? 'red' : colourIfTaken;
    io.err(`${paint({ colours: io.errorColours }, colour, printable(entryTitle(entry)))}\n`);
    printIndented(texts, io);
  }
  for (const [text, sharing] of shared) printShared(text, sharing, io);
}

/**
 * Prints the end of the report. `unread` counts the faults in files and the packages that were not rendered, which
 * count as left out. If the entries are all that a cluster has, its `steps` say whether each engine can go.
 */
export function printSummary(
  entries: readonly ImportEntry[],
  unread: number,
  steps: readonly OriginalStep[],
  io: Io,
): void {
  printRequirements(entries, io);
  const count = entries.flatMap(({ policies }) => policies).length;
  printCounts(count, unread + entries.filter(({ refusal }) => refusal).length, io);
  for (const engine of ENGINES) io.err(conclusion(engine, steps));
  printNativeAdvice(entries, io);
}

/** Names the rules that the old engine no longer has. Their policies stay, which the user may not expect. */
export function printRemoved(translations: readonly ImportTranslation[], io: Io): void {
  const removed = translations.flatMap(({ whole, present }) => {
    const remaining = new Set(present.map(entryKey));
    return whole.filter((entry) => entry.policies.length > 0 && !remaining.has(entryKey(entry)));
  });
  if (removed.length === 0) return;

  io.err('Translated from the saved originals, because the source no longer has them\n');
  printIndented(
    [`${someOf(unique(removed.map(entryTitle)), 'rules')}. To end one, remove the folder of its policy`],
    io,
  );
  if (removed.some(({ policies }) => policies.some(isMutatingPolicy))) printIndented([RENAMED_MUTATION], io);
}

const RENAMED_MUTATION =
  'If you have renamed one of these mutations, it now runs twice, and can make objects invalid, as by adding a container again. Only then remove the folder of its former name, and that rule from the saved originals';

/** Names the rules on which `--warn` has had no effect. */
export function printPastTrial(translations: readonly ImportTranslation[], io: Io): void {
  const titles = unique(translations.flatMap(entriesPastTrial).map(entryTitle));
  if (titles.length === 0) return;

  io.err('Not lowered by --warn where an earlier import enforces them\n');
  printIndented([someOf(titles, 'rules')], io);
}

export function printCounts(takenOver: number, leftOut: number, io: Io): void {
  io.err(`${plural(takenOver, 'policy')} taken over, ${leftOut} left out\n`);
}

export function printNativeAdvice(entries: readonly ImportEntry[], io: Io): void {
  if (entries.some(({ source, policies }) => isNativePolicy(source) && policies.length > 0)) io.err(NATIVE_NEXT);
}

/** A note that this many entries have is printed once. */
const MIN_SHARED = 3;
/** A longer list of names is left out where the reader can do without it. */
const MAX_NAMES = 10;

/** Removes the field that a lint warning ends with, so that equal warnings of several policies can be grouped. */
function withoutField(note: string): string {
  return note.replace(/ \(spec\.\S+\)$/, '');
}

function sharedNotes(entries: readonly ImportEntry[]): ReadonlyMap<string, readonly ImportEntry[]> {
  const rows = entries.flatMap((entry) =>
    entry.refusal ? [] : unique(entry.notes.map(withoutField)).map((text) => ({ text, entry })),
  );
  const groups = groupsOf(rows, ({ text }) => text).filter(({ length }) => length >= MIN_SHARED);
  return new Map(groups.map((group) => [group[0].text, group.map(({ entry }) => entry)]));
}

/**
 * Prints a note with the entries that have it. A long list is left out only for a lint warning, which `postern lint`
 * can repeat.
 */
function printShared(text: string, entries: readonly ImportEntry[], io: Io): void {
  const titles = entries.map(entryTitle);
  const isLong = text.startsWith('warning[') && titles.length > MAX_NAMES;
  const heading = `A note on ${titles.length} items`;
  io.err(`${paint({ colours: io.errorColours }, 'yellow', heading)}\n`);
  printIndented([text, isLong ? '`postern lint` names them' : `in ${titles.join('; ')}`], io);
}

function printIndented(texts: readonly string[], io: Io): void {
  for (const line of texts.flatMap((text) => wrap(printable(text), 92))) io.err(`  ${line}\n`);
}

export function printGaps(gaps: readonly string[], io: Io): void {
  if (gaps.length === 0) return;
  io.err('What Gatekeeper covers by default, and postern does not\n');
  printIndented(gaps, io);
}

export function printUnrendered(packages: readonly Package[], io: Io): void {
  for (const unrendered of packages) {
    const missed =
      unrendered.kind === 'chart' ? 'its templates are not rendered' : 'its changes to the policies are not applied';
    io.err(`${paint({ colours: io.errorColours }, 'red', printable(relative('.', unrendered.file)))}\n`);
    io.err(
      `  left out: ${missed}. Import its output instead:\n  ${printable(renderCommand(unrendered))} | postern import -\n`,
    );
  }
}

/** Prints the policies, grouped by the oldest Kubernetes that could run them natively. */
function printRequirements(entries: readonly ImportEntry[], io: Io): void {
  const rows = entries.flatMap(({ policies, kubernetes }) =>
    policies.map(({ name }) => ({ name, minor: kubernetes?.get(name) })),
  );
  for (const minor of unique(rows.map((row) => row.minor)).sort()) {
    io.err(
      minor === undefined
        ? 'postern enforces these policies. Kubernetes could not run them natively:\n'
        : `postern enforces these policies. Kubernetes 1.${minor} or newer could also run them natively:\n`,
    );

    const names = rows.filter((row) => row.minor === minor).map(({ name }) => name);
    const isMost = names.length > MAX_NAMES && names.length > rows.length / 2;
    printIndented([isMost ? `the ${names.length} policies that no other group names` : names.join(', ')], io);
  }
}

export function printSettings({ origin, untranslated }: Settings, io: Io): void {
  const texts = [
    origin === undefined
      ? "the defaults of its chart are assumed: no policy sees ReplicaSets, Nodes, Events, requests by kubelets, or the namespaces kube-public, kube-node-lease and kyverno. In kube-system, nothing is mutated, and kinds of the API groups core, apps and batch are not validated. postern's webhooks skip that namespace by default in any case. To import your own settings, use --context, or give Kyverno's ConfigMap as a file too"
      : `no policy sees the requests that the ConfigMap ${origin} exempts`,
    'where its versions differ, the import follows Kyverno 1.19',
    ...untranslated.map((key) => `\`${key}\` has no translation: the policies act as with its default`),
  ];
  io.err('Settings of Kyverno\n');
  printIndented(texts, io);
}

/** Prints how long the originals wait for registries. `inProject` is what postern.yaml now has as `timeoutSeconds`. */
export function printTimeout(seconds: number, inProject: unknown, io: Io): void {
  const state =
    Number(inProject) >= seconds
      ? `postern.yaml has \`timeoutSeconds: ${inProject}\`, which holds for all policies`
      : `to keep that, set \`timeoutSeconds: ${seconds}\` in postern.yaml`;
  for (const line of wrap(`it waits ${seconds} s for registries: ${state}`, 92)) io.err(`  ${line}\n`);
}

/** Replaces control characters, so that a text from the user's files cannot drive the terminal. */
function printable(text: string): string {
  return text.replace(/\p{Cc}+/gu, ' ');
}

export function entryTitle({ source, rule }: ImportEntry): string {
  return `${documentTitle(source)}${rule ? `, rule ${rule}` : ''}`;
}

function documentTitle({ manifest: { kind, namespace, name } }: Input): string {
  return `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
}

/** Says where the cause of a refusal is: its file and line, its document if that is not `source`, and its field. */
function placeText(input: Input, source: Input): readonly string[] {
  const span = input.manifest.span(input.path);
  const { file, line } = spanToFilePosition(span);
  const parts = [
    span.source.text && `${file}:${line}`,
    input.manifest !== source.manifest && documentTitle(input),
    fieldText(input.path),
  ].filter(Boolean);

  return parts.length > 0 ? [`at ${parts.join(', ')}`] : [];
}

const NATIVE_NEXT =
  'The native policies go on deciding, whatever exceptions postern has. Delete one only when `postern sync` prints the command for it (docs/guides/migration.md)\n';

/**
 * Returns a line that says whether the engine can go, or for what it must stay. It is empty if no step is for that
 * engine.
 */
export function conclusion(engine: string, all: readonly OriginalStep[]): string {
  const steps = all.filter(({ original }) => original.engine === engine);
  if (steps.length === 0) return '';

  const reasons = steps.flatMap(({ entries, action, source }) => {
    if (action === 'delete') return [];
    const refusals = entries.flatMap(({ refusal }) => (refusal ? [categoryOf(refusal)] : []));
    return refusals.length > 0 || isSupporting(source) ? refusals : ['what its steps keep'];
  });
  if (reasons.length === 0)
    return `${engine} can go once \`postern sync\` says so: all its policies are taken over. Compare first${engine === 'Gatekeeper' ? ', and copy the exemptions of its webhooks' : ''} (docs/guides/migration.md)\n`;

  const counts = groupsOf(reasons, (reason) => reason).map((group) => `${group[0]} (${group.length})`);
  return `${engine} must stay for: ${counts.join(', ')}\n`;
}
