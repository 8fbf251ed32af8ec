/** Refuses `sourceRanges` where the function cannot apply them. */
import { InputError } from '#engine/diagnostics';
import { parseJson, valueAt } from '#engine/values';
import type { DeclaredCluster } from '#fleet/project';
import type { Fleet } from '../fleet.ts';

/**
 * Throws `InputError` if a cluster has `sourceRanges`, and the function says that it is not told its callers'
 * addresses. It would refuse every review of that cluster. A function that does not answer stops nothing here: an
 * exception must reach the clusters during an outage.
 */
export async function requireSourceAddress(
  fleet: Fleet,
  clusters: readonly (readonly [name: string, settings: Pick<DeclaredCluster, 'sourceRanges' | 'service'>])[],
): Promise<void> {
  // A cluster with a `service` does not call the project's URL.
  const names = clusters.filter(([, { sourceRanges, service }]) => sourceRanges && !service).map(([name]) => name);
  if (names.length === 0) return;

  // The answer has `sourceAddress` only if it is false (`runtime/serve/http/operator-routes.ts`).
  const formats = await fleet
    .call('/formats')
    .then(({ text }) => parseJson(text))
    .catch(() => null);
  if (valueAt(formats, 'sourceAddress') === false)
    throw new InputError(
      `the function at ${fleet.project.url} is not told the addresses of its callers, as on Cloud Run or behind an Application Load Balancer. So \`sourceRanges\` would lock out ${names.join(', ')}: remove the setting, and limit the addresses in the load balancer`,
    );
}
