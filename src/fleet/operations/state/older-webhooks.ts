/**
 * Recognises and checks webhooks of store format 1, which clusters keep until their next sync. They lack the webhook
 * that answers probes, so only their token and their address can be checked.
 */
import type { Project } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { admissionWebhooks, type Installed } from '../objects/installed.ts';

/** Whether a cluster has webhooks, and all are of store format 1: their URLs name no routing. */
export function hasOldWebhooks({ configurations, routings }: Installed): boolean {
  return configurations.length > 0 && routings.every((routing) => routing === undefined);
}

/**
 * Describes what is wrong with webhooks of store format 1, as far as that shows without a probe. The caller appends the
 * fix, and reports the cluster as failing.
 */
export function oldWebhooksProblem({ url }: Project, cluster: Cluster, installed: Installed): string | undefined {
  if (!installed.tokenDigests.every((digest) => cluster.tokens.includes(digest)))
    return 'the function does not accept the token of its webhooks';

  // With the setting `service`, webhooks call a Service and have no URL. That is valid, and is not checked here.
  const urls = admissionWebhooks(installed.configurations).flatMap(({ clientConfig }) => clientConfig.url ?? []);
  if (url !== undefined && !urls.every((called) => called.startsWith(`${url}/`)))
    return `its webhooks call another address than ${url}`;
  return undefined;
}
