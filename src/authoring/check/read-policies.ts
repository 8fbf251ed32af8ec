/** Loads the policies that judge the objects, if they come from files and not from a published bundle. */
import { compileSources, partMatcher, readManifests } from '#authoring/files';
import { deadRules, fleetSlips, withTestedMutations } from '#authoring/lint';
import { type Io, printDiagnostics, printWithoutEffect } from '#authoring/output';
import { type ViewRequest, warnOfDrops } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import type { JudgePolicies } from './judge/judge.ts';

interface PolicyFileOptions extends Pick<ViewRequest, 'declared'> {
  /** The patterns of `--exclude`. */
  readonly exclude: readonly string[];
  /** The minor version to compile for, such as `1.34`. */
  readonly kubernetes?: string | undefined;
}

/**
 * Reads and compiles the policies at `paths`, and warns of those without effect. The result's `source` is a digest of
 * their texts. Throws `InputError` if there is no policy, or if they do not compile, after it has printed why.
 */
export async function readPolicies(
  paths: readonly string[],
  { exclude, kubernetes, declared }: PolicyFileOptions,
  io: Io,
): Promise<JudgePolicies & { readonly source: string }> {
  // `--exclude` may name the folder of the policies, to keep them out of the manifests. Ignore such a pattern here.
  const patterns = exclude.filter((pattern) => !paths.some(partMatcher(pattern)));
  const manifests = await readManifests(paths, io, patterns);
  const { compiled, objects, documents, diagnostics, ofContext, source } = await compileSources(manifests, kubernetes);

  const where = `\`${paths.join('`, `')}\``;
  if (!compiled) {
    printDiagnostics(diagnostics, io);
    throw new InputError(`the policies in ${where} do not compile`);
  }
  if (compiled.validating.length + compiled.mutating.length === 0) throw new InputError(`found no policy in ${where}`);

  // `fleetSlips` finds unused params and unknown clusters. `deadRules` finds what can never match or object.
  printWithoutEffect([...diagnostics, ...fleetSlips(documents, declared)], io, [
    ...deadRules(documents, diagnostics),
    ...ofContext,
    ...warnOfDrops(compiled, documents),
  ]);
  const tested = await withTestedMutations(compiled, { paths, exclude: patterns, objects }, io);
  return { compiled: tested, objects, documents, source };
}
