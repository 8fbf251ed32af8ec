/** Decides whether one file of a repository is read, rendered or skipped, and does that. */

import { resolve } from 'node:path';
import { type FoundFile, openText, type Package, renderCommand, withParents } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type Skipped, skipped } from '../results.ts';
import type { Located } from './destinations.ts';
import { type RenderedInput, renderedInput } from './rendered-input.ts';
import type { RepositoryOptions, Survey } from './survey.ts';
import { type RoleFinder, unusedRoles } from './unused-files.ts';

/** The text of a file or of a rendered package, ready to be parsed. */
export interface FileInput extends RenderedInput {
  /** The deliveries of Flux or Argo CD that deploy it. */
  readonly deliveries: readonly Located[];
  /** Set for a file in the folder of a package that does not use it. */
  readonly roleOf?: RoleFinder | undefined;
}

export type Input = FileInput | Skipped;

const PART = { chart: 'part of a Helm chart', kustomization: 'a patch or other input of a kustomization' };
const ONLY_AS_PART = 'judged only as a part of the kustomization that includes it; check it alone to judge it as it is';

/**
 * Reads, renders or skips one file. Returns `undefined` if the output of another package covers it. With `deliveries`
 * the file is applied by itself, even if a kustomization includes it too.
 */
export async function readInput(
  { path: file, isDiscovered }: FoundFile,
  deliveries: readonly Located[],
  survey: Survey,
  options: RepositoryOptions,
  io: Io,
): Promise<Input | undefined> {
  io.progress(`reading ${file}`);
  const { packages, present, valuesFiles, roots, included, named, byFolder } = survey;
  const owner = packages.ownerOf(file);
  const defined = packages.definedBy(file);
  const [delivery] = deliveries;

  try {
    // A template, a patch or a values file is not a manifest by itself.
    if (owner && !present.includes(owner)) return unrendered(owner, file, `${PART[owner.kind]}: run`);
    if (owner) return harmless(PART[owner.kind], file);
    if (valuesFiles.has(resolve(file))) return harmless(PART.chart, file);

    // A package is rendered if it is a root of the plan, or if Flux or Argo CD deploys it.
    if (defined && (roots.includes(defined) || (delivery && !defined.isLibrary))) {
      const namespace = delivery?.namespace ?? options.namespace;
      const release = delivery?.release ?? options.release;
      return { ...(await renderedInput(defined, file, { ...options, namespace, release }, io)), deliveries };
    }

    // The output of another package has this file's objects. Say so only if the user has named this kustomization.
    if (included.has(resolve(file)) && (defined || !delivery))
      return defined && named.has(defined.folder) ? harmless(ONLY_AS_PART, file) : undefined;

    if (defined) return skipOfPackage(defined, file, survey, options);

    // Anything else is a plain manifest.
    const origin = isDiscovered ? 'discovered' : 'named';
    return { file, deliveries, origin, roleOf: unusedRoles(file, byFolder, named), chunks: await openText(file, io) };
  } catch (error) {
    if (!(error instanceof InputError) || (!isDiscovered && !defined)) throw error;
    return skipped('invalid', error.message, { file, line: 1 });
  }
}

/**
 * Builds the skip for a package that is not rendered. It is harmless if rendering would show nothing new, or if the
 * package is in an unused component, and otherwise says how to render it. `file` is the one that defines the package.
 */
function skipOfPackage(
  source: Package,
  file: string,
  { atHand, named, byFolder }: Survey,
  { render }: RepositoryOptions,
): Skipped {
  const { kind, folder } = source;
  if (source.isPlain && source.resources.every((resource) => atHand.has(resource)))
    return harmless(`a ${kind} that adds and changes no object`, file);

  const isInUnusedComponent = !named.has(folder) && withParents(folder).some((above) => byFolder.get(above)?.isLibrary);
  if (isInUnusedComponent) return harmless('a component that no kustomization uses', file);

  return unrendered(source, file, `a ${kind}: ${render ? 'run' : 'use --render, or'}`);
}

function harmless(reason: string, file: string): Skipped {
  return skipped('harmless', reason, { file, line: 1 });
}

function unrendered(source: Package, file: string, advice: string): Skipped {
  return skipped('unchecked', `${advice} \`${renderCommand(source)} | postern check -\``, { file, line: 1 });
}
