/** The steps of `postern add` for the flag `--kind`. */
import { join } from 'node:path';
import { addKinds, type KindOptions, kindCaveats, requireShipped, takesKinds } from '#authoring/catalog';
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

export function printKindCaveats(kinds: readonly string[], io: Io): void {
  io.out(`\n${kindCaveats(kinds).join('\n')}\n`);
}
