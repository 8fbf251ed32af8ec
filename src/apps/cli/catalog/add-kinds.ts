/** The steps of `postern add` for the flag `--kind`. */
import { basename, join } from 'node:path';
import {
  addKinds,
  type KindOptions,
  kindCaveats,
  outdatedKindsOf,
  requireShipped,
  takesKinds,
} from '#authoring/catalog';
import type { Io } from '#authoring/output';

/** Returns the policies that can take a custom kind, and names the others. Rejects with `InputError`. */
export async function policiesTakingKinds(names: readonly string[], io: Io): Promise<readonly string[]> {
  await requireShipped(names, io);

  const able: string[] = [];
  for (const name of names) if (await takesKinds(name, io)) able.push(name);

  const others = names.filter((name) => !able.includes(name));
  if (others.length > 0)
    io.err(`postern: --kind is for policies that validate Pod templates, so it leaves out ${others.join(', ')}\n`);
  return able;
}

/**
 * Adds the kinds to each copy, and prints the outcomes. Returns the policies that judge the kinds afterwards.
 * Without `showsActions`, a later step must say whether the kinds are denied.
 */
export async function addKindsToCopies(
  names: readonly string[],
  options: KindOptions & { readonly showsActions: boolean },
  io: Io,
): Promise<readonly string[]> {
  const extended: string[] = [];
  for (const name of names) {
    const { outcome, actions, isRefused } = await addKinds(name, options, io);
    io.out(`${join(options.to, name)} ${outcome}${options.showsActions ? actions : ''}\n`);
    if (!isRefused) extended.push(name);
  }
  return extended;
}

/**
 * Brings the kinds that an earlier release has added to the copy in `folder` up to date, and prints what has changed.
 * Returns the state of the copy, or `undefined` if it has no such kinds.
 */
export async function updateKinds(
  folder: string,
  options: Omit<KindOptions, 'kinds'>,
  io: Io,
): Promise<'updated' | 'unfinished' | undefined> {
  const name = basename(folder);
  const kinds = await outdatedKindsOf(name, folder);
  if (kinds.length === 0) return undefined;

  const { outcome, isRefused } = await addKinds(name, { ...options, kinds }, io);
  const [, ...notes] = outcome.split('\n');
  const looser = `is updated for ${kinds.join(' and ')}, looser: an update that leaves the Pod template alone always passes`;
  io.out(`${folder} ${isRefused ? outcome : [looser, ...notes].join('\n')}\n`);
  return isRefused ? 'unfinished' : 'updated';
}

export function printKindCaveats(kinds: readonly string[], io: Io): void {
  io.out(`\n${kindCaveats(kinds).join('\n')}\n`);
}
