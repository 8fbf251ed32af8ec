/** Policies that a command line names: files and folders, a bundle, or a channel of the project. */

import { type JudgePolicies, readPolicies } from '#authoring/check';
import type { Io } from '#authoring/output';
import type { CompiledPolicies } from '#engine/policy';
import { fetchBundle } from '#fleet/operations/bundles/bundles.ts';
import { existingChannel } from '#fleet/operations/documents/channels.ts';
import { openProjectStore } from '#fleet/project';
import type { Arguments } from '../arguments.ts';
import { openBundleFile } from '../bundle-file.ts';
import { decidingLike } from '../kubernetes-version.ts';
import { readChosenProject } from '../project-flag.ts';

/** The compiled policies at some paths. Throws `InputError` when they do not compile, after it has said why. */
export async function policiesAt(
  paths: readonly string[],
  args: Arguments<'exclude'>,
  io: Io,
): Promise<CompiledPolicies> {
  return (await readPolicies(paths, { exclude: args.texts('exclude') }, io)).compiled;
}

/** `channel:<name>`, a bundle that ends in `.gz`, or a path of policies. */
export async function policiesNamed(
  name: string,
  args: Arguments<'exclude' | 'project'>,
  io: Io,
): Promise<CompiledPolicies> {
  const [, channel] = /^channel:(.+)$/.exec(name) ?? [];
  if (channel !== undefined) {
    const store = await openProjectStore(await readChosenProject(args), io);
    return (await fetchBundle(store, (await existingChannel(store, channel)).channel.digest)).bundle.compiled;
  }
  return name.endsWith('.gz') ? (await openBundleFile(name)).bundle.compiled : policiesAt([name], args, io);
}

/** The same with the objects beside the policies, deciding like a version if one is given. */
export async function policySetNamed(
  name: string,
  args: Arguments<'exclude' | 'project'>,
  version: string | undefined,
  io: Io,
): Promise<JudgePolicies> {
  const set = /^channel:.|\.gz$/.test(name)
    ? { compiled: await policiesNamed(name, args, io) }
    : await readPolicies([name], { exclude: args.texts('exclude') }, io);
  return { ...set, compiled: decidingLike(set.compiled, version) };
}

/** The policies that decided, by the digest of their bundle in the store of the project. */
export async function policiesOfDigest(digest: string, args: Arguments<'project'>, io: Io): Promise<CompiledPolicies> {
  const store = await openProjectStore(await readChosenProject(args), io);
  return (await fetchBundle(store, digest)).bundle.compiled;
}
