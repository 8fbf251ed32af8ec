/** The files of an import: a folder for each policy, like those of `postern add`. */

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
import type { Entry } from './entry.ts';
import { unique } from './kinds.ts';
import { compact, isMutatingPolicy, type NativePolicy } from './native.ts';
import { SAVED_FILE } from './originals/saved.ts';
import type { ImportedCase } from './suites/cases.ts';
import { definitionsFor } from './verify.ts';

/** Tests expect denials, whatever the binding does today. The name of this file keeps it from being published. */
const TEST_BINDING = 'tests.binding';
const EXCEPTIONS = 'exceptions.yaml';

/** An object that is the `policy` of one of `policies` gets its comments. */
export function yamlOf(objects: readonly JsonObject[], policies: readonly NativePolicy[] = []): string {
  const comments = new Map(policies.map((one) => [one.policy, placedComments(one)]));
  return writeYaml(
    objects.map((object) => ({ object: withBareNumbers(object), comments: comments.get(object) ?? [] })),
  );
}

function placedComments({ policy, comments = [] }: NativePolicy): Commented['comments'] {
  const variables = objectsAt(objectAt(policy, 'spec'), 'variables').map((one) => stringAt(one, 'name'));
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

/** A validating and a mutating policy can have one name. */
function folderAmong(all: readonly NativePolicy[], policy: NativePolicy): string {
  const isShared = isMutatingPolicy(policy) && all.some((other) => other !== policy && other.name === policy.name);
  return isShared ? `${policy.name}-mutating` : policy.name;
}

/** The files of the policies, and of the definitions among `manifests` that they need. */
export function policyFiles(all: readonly NativePolicy[], manifests: readonly Manifest[]): ReadonlyMap<string, string> {
  const folderOf = (policy: NativePolicy): string => folderAmong(all, policy);
  const files = new Map<string, string>();
  const writtenParams = new Set<string>();
  for (const one of all) {
    files.set(`${folderOf(one)}/policy.yaml`, yamlOf([one.policy], [one]));
    files.set(`${folderOf(one)}/binding.yaml`, yamlOf(one.bindings));
    if (one.attestors.length > 0) files.set(`${folderOf(one)}/attestor.yaml`, yamlOf(one.attestors));
    if (one.exceptions?.length) files.set(`${folderOf(one)}/${EXCEPTIONS}`, yamlOf(one.exceptions));
    // Two policies can share a param, and a project must have it once.
    const params = (one.params ?? []).filter((param) => !writtenParams.has(stringifyJson(param)));
    for (const param of params) writtenParams.add(stringifyJson(param));
    if (params.length > 0) files.set(`${folderOf(one)}/params.yaml`, yamlOf(params));
  }
  for (const { name, object } of definitionsFor(all, manifests))
    files.set(definitionFile(name), yamlOf([compact({ ...object, metadata: { name }, status: undefined })]));
  return files;
}

/** The text of each file, tests included, by its path below the folder of the import. */
export function filesOf(
  entries: readonly Entry[],
  cases: readonly ImportedCase[],
  manifests: readonly Manifest[],
): ReadonlyMap<string, string> {
  const all = entries.flatMap(({ policies }) => policies);
  const folderOf = (policy: NativePolicy): string => folderAmong(all, policy);
  const files = new Map(policyFiles(all, manifests));
  for (const entry of entries) {
    const tests = cases.filter((one) => one.entry === entry).map(({ test }) => test);
    const [first] = entry.policies;
    if (!first || tests.length === 0) continue;
    const definitions = definitionsFor(entry.policies, manifests).map(({ name }) => `../${definitionFile(name)}`);
    const time = timeOfTests(testedPolicies(entry, entries));
    if (isMutatingPolicy(first)) {
      const folders = testedPolicies(entry, entries).map((one) => (one === first ? '.' : `../${folderOf(one)}`));
      files.set(`${folderOf(first)}/tests.yaml`, yamlOf([{ policies: [...folders, ...definitions], ...time, tests }]));
      continue;
    }
    const policies = entry.policies.flatMap((one) =>
      ['policy.yaml', ...(one.exceptions?.length ? [EXCEPTIONS] : [])].map((file) =>
        one === first ? file : `../${folderOf(one)}/${file}`,
      ),
    );
    const bindings = entry.policies.flatMap((one) => one.bindings).map((binding) => withActions(binding, ['Deny']));
    files.set(
      `${folderOf(first)}/${TEST_BINDING}`,
      `# For tests.yaml only: it denies, whatever binding.yaml does.\n${yamlOf(bindings)}`,
    );
    files.set(
      `${folderOf(first)}/tests.yaml`,
      yamlOf([{ policies: [...policies, TEST_BINDING, ...definitions], ...time, tests }]),
    );
  }
  return files;
}

/** Just before the first exception ends. Otherwise its tests would begin to fail on that day, and stop every sync. */
export function timeOfTests(policies: readonly NativePolicy[]): { readonly time?: string } {
  const ends = policies
    .flatMap(({ exceptions = [] }) => exceptions)
    .map((one) => Date.parse(stringAt(one, 'spec', 'expires')));
  return ends.length === 0 ? {} : { time: new Date(Math.min(...ends) - 1_000).toISOString().replace('.000', '') };
}

/** The policies that the tests of an entry run. Kyverno's patched objects are the result of all rules of a policy. */
export function testedPolicies({ source, policies }: Entry, entries: readonly Entry[]): readonly NativePolicy[] {
  if (!policies.slice(0, 1).some(isMutatingPolicy)) return policies;
  const peers = entries.filter((other) => other.source.manifest === source.manifest);
  return peers.flatMap((peer) => peer.policies).filter(isMutatingPolicy);
}

function definitionFile(name: string): string {
  return `definitions/${encodeURIComponent(name)}.yaml`;
}

/**
 * Several imports can share a folder, and each saves its originals there. kubectl applies files in the order of their
 * names, so `policies_02.yaml` wins over `policies.yaml`.
 */
function besideEarlierOriginals(folder: string, path: string): string {
  if (basename(path) !== SAVED_FILE) return path;

  let free = path;
  for (let number = 2; existsSync(join(folder, free)); number++)
    free = path.replace(/\.yaml$/, `_${String(number).padStart(2, '0')}.yaml`);
  return free;
}

/** Throws `InputError` before it writes anything if a file is there already. Definitions of an earlier import stay. */
export async function writeFiles(folder: string, given: ReadonlyMap<string, string>, io: Io): Promise<void> {
  const files = new Map([...given].map(([path, text]) => [besideEarlierOriginals(folder, path), text]));
  const existing = [...files.keys()].filter((path) => existsSync(join(folder, path)));
  const conflict = existing.find((path) => dirname(path) !== 'definitions');
  if (conflict)
    throw new InputError(
      `\`${join(folder, conflict)}\` is there already, so nothing was written: remove the folders of the earlier import, or give another --out`,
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
