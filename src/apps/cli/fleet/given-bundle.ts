/** Reads the bundle that `postern publish` gets as a file, in place of sources. */

import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import { plural } from '#engine/values';
import type { Fleet } from '#fleet/operations';
import { PROJECT_FILE, type Project } from '#fleet/project';
import type { EncodedBundle } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { isBundleFile, openPublishableFile } from '../bundle-file.ts';

const COMPILER_FLAGS = ['kubernetes', 'exclude'] as const;

/**
 * Returns the bundle that the command line names, with its bytes unchanged, or `undefined` if it names only sources.
 * Throws `InputError` for a damaged file, and for flags of the compiler.
 */
export async function readGivenBundle(
  fleet: Fleet,
  args: Arguments<(typeof COMPILER_FLAGS)[number]>,
  say: (text: string) => void,
  io: Io,
): Promise<EncodedBundle | undefined> {
  const path = await findBundlePath(args.paths);
  if (path === undefined) return undefined;

  if (args.paths.length > 1) throw new InputError(`\`${path}\` is a whole bundle: give no other path with it`);
  const flag = COMPILER_FLAGS.find(args.given);
  if (flag) throw new InputError(`--${flag} cannot change the bundle \`${path}\`: give it to \`postern compile\``);

  const { bundle, bytes, digest } = await openPublishableFile(path);
  const { compiled } = bundle;

  const policies = compiled.validating.length + compiled.mutating.length;
  say(`${plural(policies, 'policy')} loaded; no tests ran, because a bundle has none\n`);
  for (const lack of missingFromProject(compiled, fleet.project))
    io.err(`warning: the bundle lacks ${lack}. To add that, publish the sources, and \`postern pull\` the result\n`);

  return { bytes, digest };
}

async function findBundlePath(paths: readonly string[]): Promise<string | undefined> {
  for (const path of paths) if (await isBundleFile(path)) return path;
  return undefined;
}

/** Describes what `buildBundle` adds for this project, and these policies lack. `postern compile` adds neither. */
function missingFromProject({ validating }: CompiledPolicies, { help = {}, clusters }: Project): readonly string[] {
  const missing: string[] = [];

  const helpFields = Object.keys(help);
  const lacksHelp = validating.some((policy) => helpFields.some((field) => !Object.hasOwn(policy.help ?? {}, field)));
  if (lacksHelp) missing.push(`the \`help\` of ${PROJECT_FILE}, so its denials do not show it`);

  const hasReports = Object.values(clusters).some(({ reports }) => reports);
  if (hasReports && validating.length > 0 && !validating.some((policy) => policy.class))
    missing.push('severities and categories, so the `reports` in your clusters have none');

  return missing;
}
