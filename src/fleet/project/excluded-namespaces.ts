/** Excluding one more namespace must not turn policies on in those that are excluded by default. */
import { SYSTEM_NAMESPACES } from '#compiler/webhook';
import { isExcluded } from '#engine/webhook';
import type { DeclaredCluster } from './schema.ts';

/**
 * Returns settings whose `excludedNamespaces` has those of kube-system and kube-node-lease that would be excluded without
 * it. `inherited` is the list that it replaces. An empty list, and one that names either of the two, stay as they are.
 */
export function keepingSystemNamespaces<Settings extends DeclaredCluster>(
  settings: Settings,
  inherited: readonly string[] = SYSTEM_NAMESPACES,
): Settings {
  const { excludedNamespaces: written = [] } = settings;
  if (written.length === 0 || written.some((name) => SYSTEM_NAMESPACES.includes(name))) return settings;

  const gained = SYSTEM_NAMESPACES.filter((name) => isExcluded(inherited, name) && !isExcluded(written, name));
  return { ...settings, excludedNamespaces: [...gained, ...written] };
}
