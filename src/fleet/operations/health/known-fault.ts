/** Which clusters make `postern status` fail. It runs in the browser too, where the console counts them. */

import type { Health } from './cluster-health.ts';

/**
 * Whether a cluster is failing or pending. One that just could not be verified has no known fault, unless its sender is
 * silent or another cluster has its Secrets.
 */
export function hasKnownFault({ state, sender, copy }: Health): boolean {
  if (state === 'not verified') return Boolean(sender?.isSilent || copy);
  return state !== 'enforcing';
}
