/** The result of `connect -o json`: what a hand-written webhook configuration needs. */
import type { WebhookAddress } from '#compiler/webhook';
import type { Preparation } from '#fleet/operations';

/** All values are strings, as Terraform's data source `external` requires. */
export interface WebhookUrls {
  readonly name: string;
  readonly mutateUrl: string;
  readonly validateUrl: string;
  /** The CA in base64, as in a webhook's `clientConfig`. Absent for a public certificate authority. */
  readonly caBundle?: string;
}

/** Returns a cluster's URLs, with its token. They name no routing, so they do not change with the policies. */
export function webhookUrls({ plan: { request, address } }: Preparation): WebhookUrls {
  const { caBundle } = address;
  const base = baseUrlOf(address);

  return {
    name: request.name,
    mutateUrl: `${base}/mutate`,
    validateUrl: `${base}/validate`,
    ...(caBundle !== undefined && { caBundle: Buffer.from(caBundle).toString('base64') }),
  };
}

/** For a Service, it is the URL that the API server calls. */
function baseUrlOf(address: WebhookAddress): string {
  if ('url' in address) return address.url;

  const { name, namespace, port = 443, path = '' } = address.service;
  return `https://${name}.${namespace}.svc:${port}${path}`;
}
