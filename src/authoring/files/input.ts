/** Reads the files of policies, and finds their tests. */

import { basename, resolve } from 'node:path';
import { type Io, oneLine, someOf } from '#authoring/output';
import { readYaml } from '#compiler/manifest';
import type { Diagnostic, Source } from '#engine/diagnostics';
import { groupBy, stringAt } from '#engine/values';
import {
  excluding,
  filesAt,
  findManifests,
  hasMistypedExtension,
  MANIFESTS_IN_ANY_CASE,
  NoManifests,
} from './find-files.ts';
import { OWN_OUTPUT, ownOutputAmong } from './own-output.ts';
import { findPackages, renderCommand } from './packages.ts';
import { decodeText, readBytes, textChunks } from './read-text.ts';

export const TESTS_FILE = 'tests.yaml';

/** Begins the file in which an import saves the policies of Kyverno and Gatekeeper. A fleet has one for each cluster. */
export const SAVED_ORIGINALS_HEADER = '# Saved by `postern import`';

export interface ManifestFile extends Source {
  /** Set for a file that was found in a folder: it may have nothing to do with policies. */
  readonly isDiscovered?: boolean;
}

/**
 * Reads the manifests at some paths: in the order given, the files of a folder by name. Of a folder it leaves out tests, hidden files,
 * and, with a note, patches, templates, files with a mistyped extension and those that hold no Kubernetes object. Throws `InputError`.
 */
export async function readManifests(
  paths: readonly string[],
  io: Io,
  exclude: readonly string[] = [],
): Promise<readonly ManifestFile[]> {
  const skipped: { readonly path: string; readonly reason: string }[] = [];
  const ignores = (path: string): boolean => {
    if (isHidden(path)) return true;
    if (hasMistypedExtension(path)) skipped.push({ path, reason: 'the extension is not .yaml, .yml or .json' });
    return false;
  };
  const files = await findManifests(paths, exclude, ignores, MANIFESTS_IN_ANY_CASE);
  const packages = await findPackages(files.flatMap(({ path, isDiscovered }) => (isDiscovered ? [path] : [])));
  const own = await ownOutputAmong(files);
  const sources: ManifestFile[] = [];
  const reasonToSkip = (path: string, text: string): string | undefined => {
    if (own.has(path)) return OWN_OUTPUT;
    if (text.startsWith('{"signatures":[')) return 'documents of a store';
    const owner = packages.ownerOf(path);
    if (!owner || owner.embedded.includes(resolve(path)) || (owner.kind === 'chart' && !text.includes('{{')))
      return mayHoldObject({ name: path, text }) ? undefined : 'no Kubernetes object';
    if (!mentionsPolicy(text)) return 'patches and templates';
    return `policies that only \`${renderCommand(owner)}\` renders; pass its output as \`-\``;
  };
  for (const { path, isDiscovered } of files) {
    io.progress(`read ${sources.length} files`);
    const bytes = path === '-' ? await io.stdin() : await readBytes(path);
    const text = [...textChunks(bytes, path)].join('');
    if (isDiscovered && (packages.definedBy(path) || (basename(path) === TESTS_FILE && !holdsManifests(text))))
      continue;
    if (isDiscovered && text.startsWith(SAVED_ORIGINALS_HEADER)) continue;
    const reason = isDiscovered ? reasonToSkip(path, text) : undefined;
    if (reason === undefined) sources.push({ name: path, text: decodeText(bytes, path), isDiscovered });
    else skipped.push({ path, reason });
  }
  for (const [reason, some] of groupBy(skipped, (one) => one.reason)) {
    const names = some.map(({ path }) => path);
    io.err(`${oneLine(`skipped ${someOf(names, 'files')}: ${reason}`)}\n`);
  }
  if (sources.length === 0) throw new NoManifests(`found no Kubernetes object in \`${paths.join('`, `')}\``);
  return sources;
}

function mayHoldObject(file: Source): boolean {
  if (mentionsObject(file.text) || /^apiVersion: *postern/im.test(file.text)) return true;
  return !/\.json$/i.test(file.name) && isBrokenYaml(file, readYaml(file).diagnostics);
}

/** Whether a file cannot be parsed, so its objects are unknown. A template does not count: it is not meant to be YAML. */
export function isBrokenYaml({ text }: Source, diagnostics: readonly Diagnostic[]): boolean {
  return !/\{[{%]/.test(text) && diagnostics.some(({ code }) => code === 'yaml-syntax');
}

/** Whether a text has a field that every Kubernetes object has, in YAML or JSON. A JSON Schema has an object as its value. */
function mentionsObject(text: string): boolean {
  return /(?:^|[\s{,"'-])(?:apiVersion|kind)["']?\s*:(?!\s*\{\s*")/.test(text);
}

/** Whether a text, readable or not, seems to hold a policy, a binding, a webhook configuration or a document of postern. */
export function mentionsPolicy(text: string): boolean {
  return /atingAdmissionPolic|admissionregistration\.k8s\.io\/|postern\.dev\/v|\bkind"?: *"?(?:Exception|Attestor|TrustedRoot)\b/.test(
    text,
  );
}

/** Finds the test files at some paths. The list can be empty. Files of manifests are left out, whatever their name. */
export async function findTests(paths: readonly string[], exclude: readonly string[] = []): Promise<readonly string[]> {
  const isExcluded = excluding(exclude);
  const search = { names: /^tests\.yaml$/, ignores: (path: string) => isHidden(path) || isExcluded(path) };
  const files = (await Promise.all(paths.map((path) => (path === '-' ? [] : filesAt(path, search))))).flat();
  const packages = await findPackages(files);
  const tests: string[] = [];
  for (const file of files) {
    if (!packages.ownerOf(file) && !holdsManifests(decodeText(await readBytes(file), file))) tests.push(file);
  }
  return tests;
}

/** The files that seem to hold tests, by their name or their fields, but that `findTests` does not find in a folder. */
export async function findMisnamedTests(
  paths: readonly string[],
  exclude: readonly string[],
): Promise<readonly string[]> {
  const isExcluded = excluding(exclude);
  const search = {
    names: /\.(?:y[aml]{2,4}|json)(?:\.txt)?$/i,
    ignores: (path: string) => isHidden(path) || isExcluded(path),
  };
  const files = (await Promise.all(paths.map((path) => (path === '-' ? [] : filesAt(path, search))))).flat();
  const candidates = files.filter((file) => basename(file) !== TESTS_FILE && !paths.includes(file));

  const misnamed: string[] = [];
  for (const file of candidates) {
    const text = await readBytes(file)
      .then((bytes) => decodeText(bytes, file))
      .catch(() => '');
    const looksLikeTests = /^tests?\./i.test(basename(file)) || /\bexpect"?:/.test(text);
    if (looksLikeTests && !holdsManifests(text)) misnamed.push(file);
  }
  return misnamed;
}

function holdsManifests(text: string): boolean {
  if (/^tests:/m.test(text)) return false;
  return readYaml({ name: '', text }).documents.some(({ value }) => stringAt(value, 'kind') !== '');
}

export function isHidden(path: string): boolean {
  return /^\.|^node_modules$/.test(basename(path));
}
