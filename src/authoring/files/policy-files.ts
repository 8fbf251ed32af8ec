/** Loads policies from files that hold other things too, as a whole repository does. */

import { paramReferences } from '#compiler/compile';
import { findLostNamespaces, type Loaded, loadManifests } from '#compiler/manifest';
import type { Diagnostic } from '#engine/diagnostics';
import { isBrokenYaml, type ManifestFile, mentionsPolicy } from './input.ts';

export interface LoadedPolicyFiles extends Loaded {
  /** Warnings about what is wrong in the other files that seem to have an object which a simulated cluster reads. */
  readonly ofContext: readonly Diagnostic[];
}

const CONTEXT_KIND = /\bkind"?:\s*["']?(?:Namespace|(?:Cluster)?Role(?:Binding)?|LimitRange|\w+Class)\b/;

/** All documents of the files, and the diagnostics of those files that were named, are not YAML, or can hold a policy or something it uses. */
export function loadPolicyFiles(files: readonly ManifestFile[]): LoadedPolicyFiles {
  const loaded = files.map((file) => ({ ...file, ...loadManifests([file]) }));
  const documents = loaded.flatMap((file) => file.documents);
  const references = paramReferences(documents);
  // By the text, because a broken file has no documents.
  const matters = (file: ManifestFile & Loaded): boolean =>
    !file.isDiscovered ||
    file.diagnostics.some(({ code }) => code === 'wrong-api-version') ||
    isBrokenYaml(file, file.diagnostics) ||
    mentionsPolicy(file.text) ||
    references.some(({ kind, name = '' }) => file.text.includes(kind) && file.text.includes(name));
  const hasContext = ({ text, diagnostics }: ManifestFile & Loaded): boolean =>
    (CONTEXT_KIND.test(text) && !text.includes('{{')) || findLostNamespaces(diagnostics).length > 0;
  const ofContext = loaded
    .filter((file) => file.diagnostics.length > 0 && !matters(file) && hasContext(file))
    .flatMap(({ diagnostics }) => diagnostics.map((found): Diagnostic => ({ ...found, severity: 'warning' })));

  return {
    documents,
    ofContext,
    diagnostics: loaded.flatMap((file) => (matters(file) ? file.diagnostics : [])),
  };
}
