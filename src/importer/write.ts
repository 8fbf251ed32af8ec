/**
 * Lays out and writes the files of an import. Each policy gets a folder like those of `postern add`, with
 * `policy.yaml`, `binding.yaml` and, where it has them, attestors, exceptions, params and tests.
 */

import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Io } from '#authoring/output';
import { type Commented, type Manifest, writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import {
  groupsOf,
  type JsonObject,
  objectAt,
  objectsAt,
  stringAt,
  stringifyJson,
  withBareNumbers,
} from '#engine/values';
import type { ImportEntry } from './entry.ts';
import { unique } from './kinds.ts';
import { isMutatingPolicy, type NativePolicy, withoutEmptyFields } from './native.ts';
import { SAVED_FILE } from './originals/saved.ts';
import type { ImportedCase } from './suites/cases.ts';
import { definitionsFor } from './verify.ts';

/**
 * The file with a binding that denies, which tests use whatever the real binding does today. It does not end in
 * `.yaml`, so it is not published.
 */
const TEST_BINDING = 'tests.binding';
const EXCEPTIONS = 'exceptions.yaml';

/**
 * Writes objects as YAML documents. An object that is the very `policy` of one of `policies` gets that policy's
 * comments.
 */
export function formatImportedYaml(objects: readonly JsonObject[], policies: readonly NativePolicy[] = []): string {
  const comments = new Map(policies.map((native) => [native.policy, placedComments(native)]));
  return writeYaml(
    objects.map((object) => ({ object: withBareNumbers(object), comments: comments.get(object) ?? [] })),
  );
}

/** Finds the path in the manifest for each comment of a policy, and joins those with the same path. */
function placedComments({ policy, comments = [] }: NativePolicy): Commented['comments'] {
  const variables = objectsAt(objectAt(policy, 'spec'), 'variables').map((declared) => stringAt(declared, 'name'));
  const placed = comments.map(({ text, variable, validation }) => {
    const index = variables.indexOf(variable ?? '');
    if (index >= 0) return { path: ['spec', 'variables', index], text };
    const path = validation === undefined ? ['spec'] : ['spec', 'validations', validation];
    return { path, text: variable === undefined ? text : `${variable}: ${text}` };
  });
  return groupsOf(placed, ({ path }) => path.join()).map((group) => ({
    path: group[0].path,
    // kubectl reads YAML 1.1, in which more characters than the line feed end a comment.
    text: group.map(({ text }) => text.replace(/(?!\n)[\p{Cc}\p{Cs}\u2028\u2029\ufeff\ufffe\uffff]/gu, ' ')).join('\n'),
  }));
}

export function withActions(binding: JsonObject, validationActions: readonly string[]): JsonObject {
  return { ...binding, spec: { ...objectAt(binding, 'spec'), validationActions } };
}

/**
 * Returns the name of a policy's folder. A validating and a mutating policy can have one name, and the mutating one
 * then gets a suffix.
 */
export function folderAmong(all: readonly NativePolicy[], policy: NativePolicy): string {
  const isShared = isMutatingPolicy(policy) && all.some((other) => other !== policy && other.name === policy.name);
  return isShared ? `${policy.name}-mutating` : policy.name;
}

/**
 * Returns the texts of the policies' files by their paths, and those of the definitions among `manifests` that they
 * need.
 */
export function policyFiles(all: readonly NativePolicy[], manifests: readonly Manifest[]): ReadonlyMap<string, string> {
  const folderOf = (policy: NativePolicy): string => folderAmong(all, policy);
  const files = new Map<string, string>();
  const writtenParams = new Set<string>();

  for (const native of all) {
    files.set(`${folderOf(native)}/policy.yaml`, formatImportedYaml([native.policy], [native]));
    files.set(`${folderOf(native)}/binding.yaml`, formatImportedYaml(native.bindings));
    if (native.attestors.length > 0)
      files.set(`${folderOf(native)}/attestor.yaml`, formatImportedYaml(native.attestors));
    if (native.exceptions?.length)
      files.set(`${folderOf(native)}/${EXCEPTIONS}`, formatImportedYaml(native.exceptions));

    // Two policies can share a param, and a project must have it once.
    const params = (native.params ?? []).filter((param) => !writtenParams.has(stringifyJson(param)));
    for (const param of params) writtenParams.add(stringifyJson(param));
    if (params.length > 0) files.set(`${folderOf(native)}/params.yaml`, formatImportedYaml(params));
  }

  for (const { name, object } of definitionsFor(all, manifests))
    files.set(
      definitionFile(name),
      formatImportedYaml([withoutEmptyFields({ ...object, metadata: { name }, status: undefined })]),
    );
  return files;
}

/** Returns the text of each file, tests included, by its path below the folder of the import. */
export function formatImportFiles(
  entries: readonly ImportEntry[],
  cases: readonly ImportedCase[],
  manifests: readonly Manifest[],
): ReadonlyMap<string, string> {
  const all = entries.flatMap(({ policies }) => policies);
  const folderOf = (policy: NativePolicy): string => folderAmong(all, policy);
  const files = new Map(policyFiles(all, manifests));

  // The tests of an entry go into the folder of its first policy, and name all other files from there.
  for (const entry of entries) {
    const tests = cases.filter((testCase) => testCase.entry === entry).map(({ test }) => test);
    const [first] = entry.policies;
    if (!first || tests.length === 0) continue;

    const tested = testedPolicies(entry, entries);
    const definitions = definitionsFor(entry.policies, manifests).map(({ name }) => `../${definitionFile(name)}`);
    const addTestFile = (paths: readonly string[]): void => {
      const testFile = { policies: [...paths, ...definitions], ...timeOfTests(tested), tests };
      files.set(`${folderOf(first)}/tests.yaml`, formatImportedYaml([testFile]));
    };

    if (isMutatingPolicy(first)) {
      addTestFile(tested.map((policy) => (policy === first ? '.' : `../${folderOf(policy)}`)));
      continue;
    }

    // A validating policy is named file by file, so that `TEST_BINDING` takes the place of its own binding.
    const paths = entry.policies.flatMap((policy) =>
      ['policy.yaml', ...(policy.exceptions?.length ? [EXCEPTIONS] : [])].map((file) =>
        policy === first ? file : `../${folderOf(policy)}/${file}`,
      ),
    );
    const bindings = entry.policies
      .flatMap((policy) => policy.bindings)
      .map((binding) => withActions(binding, ['Deny']));
    files.set(
      `${folderOf(first)}/${TEST_BINDING}`,
      `# For tests.yaml only: it denies, whatever binding.yaml does.\n${formatImportedYaml(bindings)}`,
    );
    addTestFile([...paths, TEST_BINDING]);
  }
  return files;
}

/**
 * Returns the `time` for a test file: just before the first exception of these policies ends, or none without one.
 * Otherwise the tests would begin to fail on that day, and stop every sync.
 */
export function timeOfTests(policies: readonly NativePolicy[]): { readonly time?: string } {
  const ends = policies
    .flatMap(({ exceptions = [] }) => exceptions)
    .map((exception) => Date.parse(stringAt(exception, 'spec', 'expires')));
  return ends.length === 0 ? {} : { time: new Date(Math.min(...ends) - 1_000).toISOString().replace('.000', '') };
}

/**
 * Returns the policies that the tests of an entry run. For a mutation those are all of its document, because Kyverno's
 * patched objects are the result of all rules of a policy.
 */
export function testedPolicies(
  { source, policies }: ImportEntry,
  entries: readonly ImportEntry[],
): readonly NativePolicy[] {
  if (!policies.slice(0, 1).some(isMutatingPolicy)) return policies;
  const peers = entries.filter((other) => other.source.manifest === source.manifest);
  return peers.flatMap((peer) => peer.policies).filter(isMutatingPolicy);
}

function definitionFile(name: string): string {
  return `definitions/${encodeURIComponent(name)}.yaml`;
}

/**
 * Returns a free path for the file of saved originals, and any other path as it is. Several imports can share a folder,
 * and each saves its originals there. kubectl applies files in the order of their names, so `policies_02.yaml` wins
 * over `policies.yaml`.
 */
export function besideEarlierOriginals(folder: string, path: string): string {
  if (basename(path) !== SAVED_FILE) return path;

  let free = path;
  for (let number = 2; existsSync(join(folder, free)); number++)
    free = path.replace(/\.yaml$/, `_${String(number).padStart(2, '0')}.yaml`);
  return free;
}

/**
 * Writes files below a folder, and prints what it wrote. Throws `InputError` before it writes anything if a file is
 * there already, except for a definition: that of an earlier import stays.
 */
export async function writeImportFiles(folder: string, files: ReadonlyMap<string, string>, io: Io): Promise<void> {
  const existing = [...files.keys()].filter((path) => existsSync(join(folder, path)));
  const conflict = existing.find((path) => dirname(path) !== 'definitions');
  if (conflict)
    throw new InputError(
      `\`${join(folder, conflict)}\` is there already, so nothing was written: add --update to bring the earlier import up to date, or give another --out`,
    );

  const fresh = [...files].filter(([path]) => !existing.includes(path));
  const isNew = !existsSync(folder) && fresh.length > 0;
  // A new folder appears whole or not at all. No command reads the hidden one that a killed import leaves.
  const target = isNew ? join(dirname(resolve(folder)), `.import-${randomUUID()}`) : folder;

  for (const [path, text] of fresh) {
    await mkdir(join(target, dirname(path)), { recursive: true });
    await writeFile(join(target, path), text, { flag: 'wx' });
  }
  if (isNew) await rename(target, folder);

  for (const name of unique(fresh.map(([path]) => path.split(/[\\/]/)[0] ?? '')))
    io.out(`wrote ${join(folder, name)}\n`);
}
