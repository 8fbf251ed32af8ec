import { compileSources, partMatcher, readManifests } from '#authoring/files';
import { deadRules, fleetSlips } from '#authoring/lint';
import { type Io, printDiagnostics, printWithoutEffect } from '#authoring/output';
import type { ViewRequest } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import type { PolicySet } from './judge/judge.ts';

/**
 * Reads and compiles the policies at `paths`, and warns of those without effect. The result's `source` is a digest of
 * their texts. Throws `InputError` if there is no policy, or if they do not compile, after it has printed why.
 */
export async function readPolicies(
  paths: readonly string[],
  {
    exclude,
    kubernetes,
    declared,
  }: Pick<ViewRequest, 'declared'> & { readonly exclude: readonly string[]; readonly kubernetes?: string | undefined },
  io: Io,
): Promise<PolicySet & { readonly source: string }> {
  // `--exclude` may name the folder of the policies, to keep them out of the manifests. Ignore such a pattern here.
  const patterns = exclude.filter((pattern) => !paths.some(partMatcher(pattern)));
  const { compiled, objects, documents, diagnostics, source } = await compileSources(
    await readManifests(paths, io, patterns),
    kubernetes,
  );
  const where = `\`${paths.join('`, `')}\``;
  if (!compiled) {
    printDiagnostics(diagnostics, io);
    throw new InputError(`the policies in ${where} do not compile`);
  }
  if (compiled.validating.length + compiled.mutating.length === 0) throw new InputError(`found no policy in ${where}`);
  printWithoutEffect([...diagnostics, ...fleetSlips(documents, declared)], io, deadRules(documents, diagnostics));
  return { compiled, objects, source };
}
