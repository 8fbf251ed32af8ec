/** Compiles manifests. */

import { compilePolicies } from '#compiler/compile';
import { findLostNamespaces, type Manifest } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { digestOf, toBytes } from '#runtime/bundle';
import type { ManifestFile } from './input.ts';
import { loadPolicyFiles } from './policy-files.ts';

export interface CompiledSources {
  /** Absent when there are errors. */
  readonly compiled?: CompiledPolicies;
  readonly diagnostics: readonly Diagnostic[];
  /** See `LoadedPolicyFiles`. */
  readonly ofContext: readonly Diagnostic[];
  readonly documents: readonly Manifest[];
  /** Their objects, and a placeholder for each lost Namespace: the content of a simulated cluster. */
  readonly objects: readonly JsonObject[];
  /** Digest of the texts. File names and line endings do not count. */
  readonly source: string;
}

/**
 * Compiles manifests for a version of Kubernetes; by default for 1.36. `checkTypes` is as in `CompileOptions`.
 * `definitions` are CustomResourceDefinitions from other files.
 */
export async function compileSources(
  sources: readonly ManifestFile[],
  kubernetes?: string,
  checkTypes = true,
  definitions: readonly Manifest[] = [],
): Promise<CompiledSources> {
  const loaded = loadPolicyFiles(sources);
  const documents = [...loaded.documents, ...definitions];
  const result = compilePolicies(documents, { checkTypes, ...(kubernetes !== undefined && { kubernetes }) });
  const diagnostics = [...loaded.diagnostics, ...result.diagnostics];
  const failed = diagnostics.some(({ severity }) => severity === 'error');
  // Git on Windows checks files out with CRLF, which YAML reads as LF.
  const texts = sources.map(({ text }) => text.replaceAll('\r\n', '\n'));
  const source = await digestOf(toBytes(texts.map((text) => `${text.length}\n${text}`).join('')));
  const lost = findLostNamespaces([...loaded.diagnostics, ...loaded.ofContext]);
  const objects = [...documents.map(({ object }) => object), ...lost];
  return {
    ...(failed || !result.compiled ? {} : { compiled: result.compiled }),
    documents,
    diagnostics,
    ofContext: loaded.ofContext,
    objects,
    source,
  };
}
