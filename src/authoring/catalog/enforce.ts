/**
 * Switches copies of shipped policies from Warn to Deny. Users edit `binding.yaml`, for example to select namespaces.
 * So it is not replaced: it gets the differences between the shipped binding and each binding of `deny.yaml.off`.
 */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Document, parseAllDocuments } from 'yaml';
import { type MergeVersions, withLineEndsOf, writeWhole } from '#authoring/files';
import { expandAliases, verifyEdit } from '#authoring/files/edit-yaml.ts';
import type { Io } from '#authoring/output';
import { readYamlValues } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { isList, isObject, type Json, valueAt, withMember } from '#engine/values';
import { type AddOptions, requireShipped } from './add.ts';
import { BINDING, type CopyFiles, DENY_OFF, OLD_DENY, POLICY, readCopyFiles } from './copy-files.ts';
import { emptyParamsNote } from './empty-params.ts';
import { keepingKindBindings, kindNotes, withoutKindBindings } from './kinds/kind-bindings.ts';
import { readPolicyKinds } from './kinds/kind-rule.ts';
import { checkedCopies, type PlannedCopy } from './planned-copies.ts';
import { shippedFolder } from './shipped.ts';
import {
  bindingDocumentName,
  denies,
  documentText,
  hasBinding,
  readBinding,
  workloadNote,
} from './workload-bindings.ts';

interface Switch {
  /** The new `binding.yaml`. Absent if it stays. */
  readonly text?: string;
  /** For the user. */
  readonly outcome: string;
}

/** Gives a line for each policy. Rejects with `InputError` before it changes any file. */
export async function enforcePolicies(options: Omit<AddOptions, 'deny'>, io: Io): Promise<readonly string[]> {
  const { names, to, workloads } = options;
  await requireShipped(names, io);

  const planned: (PlannedCopy & { readonly present: CopyFiles; readonly outcome: string })[] = [];
  for (const name of new Set(names)) {
    const folder = join(to, name);
    const [present, shipped] = [await readCopyFiles(folder), await readCopyFiles(join(shippedFolder(io), name))];
    const { text, outcome } = planSwitchWithKinds(name, folder, present, shipped);
    const files = text === undefined ? present : new Map(present).set(BINDING, text);
    planned.push({ name, folder, shipped, files, present, outcome });
  }
  const copies = await checkedCopies(planned, options, io);

  for (const { folder, files, present } of copies) {
    // The policy comes first, so that a run that is killed does not stop the scaling of a violator.
    const changed = [POLICY, BINDING].filter((name) => files.get(name) !== present.get(name));
    for (const name of changed) await writeWhole(join(folder, name), files.get(name) ?? '');
    if (changed.includes(BINDING)) await rm(join(folder, DENY_OFF), { force: true });
  }

  return copies.map(({ name, folder, files, outcome, isExtended, caveat }) => {
    const text = isExtended ? outcome.replace(/^denies \w+/, 'denies now, workloads too') : outcome;
    const bindings = files.get(BINDING) ?? '';
    const ofKinds = kindNotes(bindings, readPolicyKinds(name, files.get(POLICY) ?? ''));
    return `${folder} ${text}${workloads ? caveat : workloadNote(bindings)}${ofKinds}${emptyParamsNote(folder, files)}`;
  });
}

/** Plans the switch as if `--kind` had added nothing, and then lets the bindings of the added kinds follow. */
function planSwitchWithKinds(name: string, folder: string, copy: CopyFiles, shippedFiles: CopyFiles): Switch {
  const policy = readPolicyKinds(name, copy.get(POLICY) ?? '');
  const plain = [...copy].map(
    ([file, text]) => [file, [BINDING, DENY_OFF].includes(file) ? withoutKindBindings(text, policy) : text] as const,
  );

  const { text, outcome } = planSwitch(name, folder, new Map(plain), shippedFiles);
  return text === undefined
    ? { outcome }
    : { text: keepingKindBindings(copy.get(BINDING) ?? '', text, policy), outcome };
}

function planSwitch(name: string, folder: string, copy: CopyFiles, shippedFiles: CopyFiles): Switch {
  const path = join(folder, BINDING);
  const current = copy.get(BINDING);
  const denying = copy.get(DENY_OFF) ?? shippedFiles.get(DENY_OFF);
  if (current === undefined)
    throw new InputError(`${path} does not exist; \`postern add ${name} --deny\` copies the policy`);
  if (denying === undefined) return { outcome: 'mutates, and has nothing to deny' };

  const documents = documentsIn(path, current);
  const targets = documentsIn(join(folder, DENY_OFF), denying);
  const own = ownBinding(name, documents);
  if (copy.has(OLD_DENY) || (own ? denies(own) : documents.some(denies))) return { outcome: 'denies already' };
  if (!own) throw byHand(path, `it has no binding named \`${name}\``);

  const isUnedited = current === withLineEndsOf(current, shippedFiles.get(BINDING) ?? '');
  if (isUnedited) return { text: withLineEndsOf(current, denying), outcome: 'denies now' };

  const [base = null] = readYamlValues(shippedFiles.get(BINDING) ?? '');
  const text = withTargets(documents, [own], { base, file: path }, targets);
  const warning = documents.filter((document) => document !== own && !denies(document)).map(bindingDocumentName);
  const rest = warning.length > 0 ? `; your own bindings still only warn: ${warning.join(', ')}` : '';
  return { text: withLineEndsOf(current, text), outcome: `denies now, with your edits${rest}` };
}

/** Whether the binding of the shipped policy in a `binding.yaml` denies, as opposed to the team's further ones. */
export function isDenying(name: string, text: string): boolean {
  const documents = parseAllDocuments(text).filter(hasBinding);
  const own = ownBinding(name, documents);
  return own ? denies(own) : documents.some(denies);
}

/**
 * Merges a release that splits one denying binding into several. Each gets the team's edits, such as a selector, which
 * a merge by lines would give only to one. `undefined` for any other change, and if the edits collide.
 */
export function withNewBindings(name: string, versions: MergeVersions): string | undefined {
  try {
    const [documents = [], [base, ...others] = [], targets = []] = versions.map((text) => documentsIn(BINDING, text));
    if (!base || others.length > 0) return undefined;

    // Without one of the shipped name, each denying binding is a copy of that, such as one for each group of clusters.
    const own = ownBinding(name, documents);
    const denying = own ? [own] : documents.filter(denies);

    const suffixes = targets.map((target) => bindingDocumentName(target).slice(name.length));
    const isSplit = (binding: Document): boolean =>
      targets.length > 1 &&
      suffixes.every((suffix) => documents.map(bindingDocumentName).includes(bindingDocumentName(binding) + suffix));
    if (denying.some(isSplit)) return versions[0];

    return withTargets(documents, denying, { base: readBinding(base), file: BINDING }, targets);
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}

function ownBinding(name: string, documents: readonly Document[]): Document | undefined {
  return documents.length === 1 ? documents[0] : documents.find((document) => bindingDocumentName(document) === name);
}

/** The text of the documents, in which each of `own` has become one binding for each target. Throws `InputError`. */
function withTargets(
  documents: readonly Document[],
  own: readonly Document[],
  origin: Pick<Merge, 'base' | 'file'>,
  targets: readonly Document[],
): string {
  const results = documents.flatMap((document): readonly { readonly binding: Document; readonly value: Json }[] => {
    const value = readBinding(document);
    if (!own.includes(document)) return [{ binding: document, value }];

    return targets.map((target) => {
      const binding = document.clone();
      return { binding, value: applyDifferences({ ...origin, binding, target }, [], value) ?? null };
    });
  });

  const text = results.map(({ binding }) => documentText(binding)).join('---\n');
  return verifyEdit(
    origin.file,
    text,
    results.map(({ value }) => value),
    'its actions and rules',
  );
}

interface Merge {
  /** The user's. It is changed in place, so that its comments stay. */
  readonly binding: Document;
  /** The shipped binding that warns, and what it becomes. */
  readonly base: Json;
  readonly target: Document;
  readonly file: string;
}

/** Edits the binding at `path`, where it has the value `mine`. Returns the value that it should then have there. */
function applyDifferences(merge: Merge, path: readonly string[], mine: Json | undefined): Json | undefined {
  const { binding, base, target, file } = merge;
  const [before, after] = [base, readBinding(target)].map((value) => valueAt(value, ...path));
  if (isDeepStrictEqual(before, after) || isDeepStrictEqual(mine, after)) return mine;

  const field = path.join('.');
  if (isObject(mine) && isObject(after)) {
    const keys = Object.keys({ ...(isObject(before) && before), ...after });
    return keys.reduce(
      (result, key) => withMember(result, key, applyDifferences(merge, [...path, key], valueAt(mine, key))),
      mine,
    );
  }

  expandAliases(binding, path);
  if (isDeepStrictEqual(mine, before) || field === 'spec.validationActions') {
    if (after === undefined) binding.deleteIn(path);
    else binding.setIn(path, target.getIn(path, true));
    return after;
  }
  if (field === 'metadata.name') {
    const name = String(after).replace(String(before), String(mine));
    binding.setIn(path, name);
    return name;
  }
  if (field === 'spec.matchResources.excludeResourceRules' && isList(mine) && isList(after)) {
    for (const index of after.keys()) binding.addIn(path, target.getIn([...path, index], true));
    return [...mine, ...after];
  }
  throw byHand(file, `both it and ${DENY_OFF} change \`${field}\``);
}

function documentsIn(path: string, text: string): readonly Document[] {
  const documents = parseAllDocuments(text);
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error) throw new InputError(`${path}: ${error.message}`, { cause: error });

  const bindings = documents.filter(hasBinding);
  if (bindings.length === 0) throw byHand(path, 'it has no binding');
  return bindings;
}

function byHand(path: string, reason: string): InputError {
  return new InputError(
    `nothing was switched, because of ${path}: ${reason}. Set \`validationActions: [Deny, Audit]\` in its binding, and run this again`,
  );
}
