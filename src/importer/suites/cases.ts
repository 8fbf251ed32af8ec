/** Defines a test case that was converted from another engine, and reads the files that such a case names. */

import { dirname, resolve } from 'node:path';
import { readManifests } from '#authoring/files';
import type { Io } from '#authoring/output';
import { readYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { NAMESPACE_NAME } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import { Input, type NoteDifference } from '../input.ts';
import type { Settings } from '../kyverno/settings.ts';
import type { MessageAssertion } from './messages.ts';

export interface ImportedCase {
  /** The rule or constraint that it tests. */
  readonly entry: ImportEntry;
  /** An item of `tests` in `tests.yaml`. */
  readonly test: JsonObject;
  /** The trial run turns these into `expect.violations`. */
  readonly messages?: readonly MessageAssertion[];
  /** How the original test differs from a request to a cluster. If the case fails, it is left out with this reason. */
  readonly mismatch?: string | undefined;
}

/** What the converter of a test file gets besides that file. */
export interface Suite {
  /** All entries of the import. */
  readonly entries: readonly ImportEntry[];
  /** Kyverno's PolicyExceptions and settings, which are part of the imported policies. */
  readonly exceptions: readonly Input[];
  readonly settings: Settings;
  /** The documents of the file that a field names. */
  readonly read: (path: Input) => Promise<readonly Input[]>;
  readonly note: NoteDifference;
}

/**
 * Creates `Suite.read` for a test file, whose paths are relative to it. A file that cannot be read or parsed is
 * refused. Each document that it returns has the place of the field that named the file.
 */
export function fileReader(file: string, io: Io): Suite['read'] {
  return async (path) => {
    if (path.isEmpty) return [];

    const sources = await readManifests([resolve(dirname(file), path.string())], io).catch((error: unknown) => {
      if (error instanceof InputError) path.refuse(error.message);
      throw error;
    });

    const read = sources.map(readYaml);
    const fault = read.flatMap(({ diagnostics }) => diagnostics).find(({ severity }) => severity === 'error');
    if (fault) path.refuse(`${path.string()}: ${fault.message}`);
    return read.flatMap(({ documents }) => documents).map(({ value }) => new Input(path.manifest, path.path, value));
  };
}

export function isNamespace(object: Input): boolean {
  return object.at('kind').value === 'Namespace';
}

/** Reduces the manifest of a Namespace to its name, labels and annotations. */
export function namespaceFrom(manifest: Input): JsonObject {
  const metadata = manifest.at('metadata');
  return namespaceObject(
    metadata.at('name').string(),
    metadata.at('labels').object(),
    metadata.at('annotations').object(),
  );
}

/** Builds a Namespace for a test, with the label that the API server gives each one. */
export function namespaceObject(name: string, labels: JsonObject, annotations: JsonObject = {}): JsonObject {
  const metadata = {
    name,
    labels: { ...labels, [NAMESPACE_NAME]: name },
    ...(Object.keys(annotations).length > 0 && { annotations }),
  };
  return { apiVersion: 'v1', kind: 'Namespace', metadata };
}
