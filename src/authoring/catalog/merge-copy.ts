/** Merges the changes of a release into the files of one copy, in memory. */

import { compileSources, type MergedText, mergeText } from '#authoring/files';
import { markDifferences } from '#authoring/files/conflict-markers.ts';
import { keepsMergedValues } from '#authoring/files/merged-values.ts';
import type { Io } from '#authoring/output';
import { readYaml, readYamlValues } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { BINDING, type CopyFiles, DENY_OFF, POLICY, SETTINGS } from './copy-files.ts';
import { isDenying, withNewBindings } from './enforce.ts';
import { keepingKindBindings, withoutKindBindings } from './kinds/kind-bindings.ts';
import { readPolicyKinds } from './kinds/kind-rule.ts';
import { withoutRepeatedKeys } from './repeated-keys.ts';
import { withTouchingEdits } from './touching-edits.ts';

export interface Versions {
  readonly copy: CopyFiles;
  readonly origin: CopyFiles;
  readonly shipped: CopyFiles;
}

/** One file that a release has changed, and that the copy lacks the change of. */
export interface OutdatedFile {
  readonly name: string;
  /** The shipped file that it follows: a `binding.yaml` that denies follows `deny.yaml.off`. */
  readonly source: string;
}

/** A file that the team has deleted stays so, and its settings are its own. */
export function outdatedFiles(policy: string, { copy, origin, shipped }: Versions): readonly OutdatedFile[] {
  const added = readPolicyKinds(policy, copy.get(POLICY) ?? '');
  const denies = shipped.has(DENY_OFF) && isDenying(policy, withoutKindBindings(copy.get(BINDING) ?? '', added));

  return [...shipped.keys()]
    .map((name) => ({ name, source: name === BINDING && denies ? DENY_OFF : name }))
    .filter(({ name, source }) => {
      if (!copy.has(name)) return !origin.has(source);
      return !SETTINGS.includes(name) && ![origin.get(source), copy.get(name)].includes(shipped.get(source));
    });
}

/** Merges a release's version of a file into the team's copy. Rejects with `InputError` if Git is needed and fails. */
export async function mergeFile(policy: string, file: OutdatedFile, versions: Versions, io: Io): Promise<MergedText> {
  const added = readPolicyKinds(policy, versions.copy.get(POLICY) ?? '');
  const yours = versions.copy.get(file.name);
  if (added.kinds.length === 0 || yours === undefined || ![BINDING, DENY_OFF].includes(file.name))
    return mergeEdits(policy, file, versions, io);

  // `--kind` generated some of these bindings and exclusions, so they must not be merged as the team's edits. Remove
  // them, merge the rest, and generate them again from the merged bindings.
  const copy = new Map(versions.copy).set(file.name, withoutKindBindings(yours, added));
  const merged = await mergeEdits(policy, file, { ...versions, copy }, io);
  if (!merged.hasConflict) return { ...merged, text: keepingKindBindings(yours, merged.text, added) };

  // Whoever resolves the conflict must see the kinds, or would lose them.
  const whole = await mergeEdits(policy, file, versions, io);
  return whole.hasConflict ? whole : { ...whole, text: keepingKindBindings(yours, whole.text, added) };
}

async function mergeEdits(
  policy: string,
  { name, source }: OutdatedFile,
  versions: Versions,
  io: Io,
): Promise<MergedText> {
  const yours = versions.copy.get(name) ?? '';
  const [old, next] = [versions.origin.get(source) ?? '', versions.shipped.get(source) ?? ''];

  const bindings = name !== source && yours !== old ? withNewBindings(policy, [yours, old, next]) : undefined;
  if (bindings !== undefined) return { text: bindings, hasConflict: false };

  const byLine = await mergeText([yours, old, next], io);
  if (byLine === undefined) throw new InputError('cannot run `git merge-file`: install Git, and run this again');

  const marked = markDifferences(yours, byLine.text === yours ? next : byLine.text);
  const conflict = byLine.hasConflict ? byLine : { text: marked, hasConflict: true };

  // By lines, a new binding would lack the team's selectors, and could deny in every cluster.
  const addsBinding = name !== source && readYamlValues(next).length > readYamlValues(old).length;
  if (addsBinding && yours !== old) return conflict;

  const merged = byLine.hasConflict ? withTouchingEdits(byLine.text) : byLine.text;
  if (merged === undefined) return conflict;
  const text = name.includes('.yaml') ? withoutRepeatedKeys(merged) : merged;

  // Lines can merge into nonsense, as when the team uses a variable that the release has renamed.
  const keepsValues = !name.includes('.yaml') || keepsMergedValues([yours, old, next], text);
  const isBroken = !(keepsValues && (await isSound(name, text))) && (await isSound(name, yours));
  return isBroken ? conflict : { text, hasConflict: false };
}

async function isSound(name: string, text: string): Promise<boolean> {
  if (name === POLICY) return (await compileSources([{ name, text }])).compiled !== undefined;
  if (!name.includes('.yaml')) return true;

  const { documents, diagnostics } = readYaml({ name, text });
  return [...diagnostics, ...documents.flatMap(({ remarks }) => remarks)].every(({ severity }) => severity !== 'error');
}
