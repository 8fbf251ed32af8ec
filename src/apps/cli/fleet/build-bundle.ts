/** What `publish` and `sync` do first. */

import { compileSources, findTests, quotableIn, readManifests, withoutQuotes } from '#authoring/files';
import { findTraps, fleetSlips, switchedOff, withTestedMutations } from '#authoring/lint';
import { type Io, printDiagnostics, spanToFilePosition } from '#authoring/output';
import { printResults, runSuite } from '#authoring/testing';
import { isDefinition, withClasses, withDefaultHelp } from '#compiler/compile';
import { namesWithoutNamespaces } from '#compiler/compile/exceptions/missing-namespaces.ts';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, plural } from '#engine/values';
import { type BundleToPublish, type Fleet, undeclaredClusters } from '#fleet/operations';
import { ignoredFiles, type Project } from '#fleet/project';
import { encodeBundle, StoreError } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';

export interface BuiltBundle {
  readonly compiled: CompiledPolicies;
  readonly bundle: BundleToPublish;
  /** A sentence for each shipped policy that its params or its Attestor switch off. Standard error has them already. */
  readonly emptyParams: readonly string[];
}

/** Compiles and tests. Returns nothing when one of both fails, after it has said why. */
export async function buildBundle(
  fleet: Fleet,
  args: Arguments<'exclude' | 'kubernetes'>,
  say: (text: string) => void,
  io: Io,
): Promise<BuiltBundle | undefined> {
  const { project } = fleet;
  const paths = args.paths.length > 0 ? args.paths : project.policies;
  const [exclude, kubernetes] = [args.texts('exclude'), args.text('kubernetes')];
  const files = await readManifests(paths, io, exclude);
  io.progress(`compiling ${plural(files.length, 'file')}`);
  const { compiled, diagnostics, documents, objects, source } = await compileSources(files, kubernetes);
  for (const name of await ignoredFiles(
    project,
    files.map(({ name }) => name),
    io,
  ))
    io.err(
      `${name}: warning: Git ignores this file, so a sync from another clone removes what it holds; \`git check-ignore -v\` shows the rule\n`,
    );
  const mayQuote = quotableIn([project.folder, ...paths]);
  const faults = [...diagnostics, ...findTraps(documents), ...fleetSlips(documents, await allClusters(fleet))];
  printDiagnostics(
    faults.map((one) => (one.span && !mayQuote(spanToFilePosition(one.span).file) ? withoutQuotes(one) : one)),
    io,
  );
  if (!compiled) return undefined;
  const definitions = documents.filter(isDefinition);
  const suite = await runSuite(await findTests(paths, exclude), io, {
    kubernetes,
    exclude,
    definitions,
    mayQuote,
    view: { declared: project.clusters, now: io.now() },
  });
  if (suite.failed > 0 || suite.broken) {
    printResults(suite, false, say, io);
    return undefined;
  }
  const policies = compiled.validating.length + compiled.mutating.length;
  say(`${plural(policies, 'policy')}, ${plural(suite.results.length, 'test')} passed\n`);
  const published = asPublished(project, await withTestedMutations(compiled, { paths, exclude, objects }, io), objects);
  const emptyParams = faults.filter(({ code }) => code === switchedOff.code).map(({ message }) => message);
  const exceptionsWithoutNamespaces = namesWithoutNamespaces(documents);
  const bundle = { ...(await encodeBundle({ compiled: published, source })), exceptionsWithoutNamespaces };
  return { compiled: published, bundle, emptyParams };
}

/** Returns the settings of the declared clusters, and of those of `connect`. The move reports a store that fails. */
async function allClusters(fleet: Fleet): Promise<Project['clusters']> {
  const connected = await undeclaredClusters(fleet).catch((error: unknown) => {
    if (!(error instanceof StoreError)) throw error;
    return {};
  });
  return { ...connected, ...fleet.project.clusters };
}

/** Adds to the policies what a bundle of this project has besides. `objects` are those of the policies' files. */
export function asPublished(
  project: Project,
  compiled: CompiledPolicies,
  objects: readonly JsonObject[],
): CompiledPolicies {
  // Only reports need the classes, and a bundle that has them needs a function of format 8.
  const hasReports = Object.values(project.clusters).some(({ reports }) => reports);
  return withDefaultHelp(hasReports ? withClasses(compiled, objects) : compiled, project.help);
}
