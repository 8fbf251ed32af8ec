/**
 * Store format 1 has no routings. So a cluster is assumed to have the webhooks that a command of that format wrote for
 * its bundle.
 */
import type { Cluster } from '#runtime/bundle';
import { type Archive, unlessLost } from '../bundles/archive.ts';
import { connectionOf, routingOptionsOf } from '../documents/connection.ts';

/**
 * Makes the routing that describes the webhooks of store format 1 for a cluster and a bundle, and returns its id.
 * `undefined` if the bundle is lost. The routing is only in the `archive` until somebody calls `storeRoutings`.
 *
 * It decides which revisions those webhooks can serve, so it must get no option that format 1 lacked.
 */
export async function assumedRouting(
  archive: Archive,
  name: string,
  cluster: Cluster,
  digest: string,
): Promise<string | undefined> {
  // That format has no prefilter, and compiling one here would cost each sync seconds.
  const options = { ...routingOptionsOf(connectionOf(name, cluster)), prefilter: false };
  const request = { ...options, labels: {}, lacksFacts: !cluster.facts };
  const compiled = await unlessLost(archive.policies(digest));
  return compiled && archive.makeRouting({ digest, compiled }, [], request).id;
}
