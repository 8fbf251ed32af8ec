/**
 * Decides whether one file of a repository is read, rendered or skipped, and does that.
 *
 * A *package* is a Helm chart or a kustomization. One file defines it (Chart.yaml, kustomization.yaml), and it owns its
 * templates and patches. A *delivery* is Flux or Argo CD deploying a folder or chart (gitops.ts). A `harmless` skip
 * does not fail the check, but an `unchecked` or `invalid` one does.
 */

import { resolve } from 'node:path';
import { type FoundFile, openText, type Package, renderCommand, withParents } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type SkippedInput, skipped } from '../results.ts';
import type { LocatedDelivery } from './destinations.ts';
import { type RenderedInput, renderedInput } from './rendered-input.ts';
import type { RepositoryOptions, Survey } from './survey.ts';
import { type RoleFinder, unusedRoles } from './unused-files.ts';

/** The text of a file or of a rendered package, ready to be parsed. */
export interface FileInput extends RenderedInput {
  /** The deliveries of Flux or Argo CD that deploy it. */
  readonly deliveries: readonly LocatedDelivery[];
  /** Set for a file in the folder of a package that does not use it. */
  readonly roleOf?: RoleFinder | undefined;
}

export type RepositoryInput = FileInput | SkippedInput;

const PART = { chart: 'part of a Helm chart', kustomization: 'a patch or other input of a kustomization' };
const ONLY_AS_PART = 'judged only as a part of the kustomization that includes it; check it alone to judge it as it is';

/**
 * Reads, renders or skips one file. Returns `undefined` if the output of a package covers it. With `deliveries`
 * the file is applied by itself, even if a kustomization includes it too.
 */
export async function readInput(
  { path: file, isDiscovered }: FoundFile,
  deliveries: readonly LocatedDelivery[],
  survey: Survey,
  options: RepositoryOptions,
  io: Io,
): Promise<RepositoryInput | undefined> {
  io.progress(`reading ${file}`);
  const { packages, present, valuesFiles, roots, included, named, byFolder } = survey;
  const owner = packages.ownerOf(file);
  const definedPackage = packages.definedBy(file);
  const [delivery] = deliveries;

  try {
    // A template, a patch or a values file is not a manifest by itself. If its package is among the checked files, the
    // result for that package covers it. So the file is no skip if that package is rendered.
    if (owner && !present.includes(owner)) return unrenderedSkip(owner, file, `${PART[owner.kind]}: run`);
    if (owner)
      return roots.includes(owner) || included.has(owner.file) ? undefined : harmlessSkip(PART[owner.kind], file);
    if (valuesFiles.has(resolve(file)))
      return roots.some(({ kind }) => kind === 'chart') ? undefined : harmlessSkip(PART.chart, file);

    // A package is rendered if `--render` has chosen it (`renderPlan`), or if Flux or Argo CD deploys it.
    if (definedPackage && (roots.includes(definedPackage) || (delivery && !definedPackage.isLibrary))) {
      const namespace = delivery?.namespace ?? options.namespace;
      const release = delivery?.release ?? options.release;
      return { ...(await renderedInput(definedPackage, file, { ...options, namespace, release }, io)), deliveries };
    }

    // The output of another package has this file's objects. Say so only if the user has named this kustomization.
    if (included.has(resolve(file)) && (definedPackage || !delivery))
      return definedPackage && named.has(definedPackage.folder) ? harmlessSkip(ONLY_AS_PART, file) : undefined;

    if (definedPackage) return skipOfPackage(definedPackage, file, survey, options);

    // Anything else is a plain manifest.
    const origin = isDiscovered ? 'discovered' : 'named';
    return { file, deliveries, origin, roleOf: unusedRoles(file, byFolder, named), chunks: await openText(file, io) };
  } catch (error) {
    // A manifest that the user has named must be readable. Any other failure is reported, and the check goes on.
    const isNamedManifest = !isDiscovered && !definedPackage;
    if (!(error instanceof InputError) || isNamedManifest) throw error;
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
): SkippedInput {
  const { kind, folder } = source;
  if (source.isPlain && source.resources.every((resource) => atHand.has(resource)))
    return harmlessSkip(`a ${kind} that adds and changes no object`, file);

  const isInUnusedComponent = !named.has(folder) && withParents(folder).some((above) => byFolder.get(above)?.isLibrary);
  if (isInUnusedComponent) return harmlessSkip('a component that no kustomization uses', file);

  return unrenderedSkip(source, file, `a ${kind}: ${render ? 'run' : 'use --render, or'}`);
}

function harmlessSkip(reason: string, file: string): SkippedInput {
  return skipped('harmless', reason, { file, line: 1 });
}

function unrenderedSkip(source: Package, file: string, advice: string): SkippedInput {
  return skipped('unchecked', `${advice} \`${renderCommand(source)} | postern check -\``, { file, line: 1 });
}
