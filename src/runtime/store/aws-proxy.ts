/** `HTTPS_PROXY` for the clients of the AWS SDK, which does not read it. */
import { proxyAgent } from '#runtime/http-client/proxy.ts';

interface AwsProxyConfig {
  readonly requestHandler?: { readonly httpsAgent: NonNullable<ReturnType<typeof proxyAgent>> };
  /**
   * A client hands its options to the default credential provider, which makes its own clients with this one. Those
   * for SSO and for the refresh of its token inherit nothing else.
   */
  readonly clientConfig?: AwsProxyConfig;
}

/** Options for a client, so that it and its sources of credentials take the proxy. Empty without a proxy. */
export function awsProxyConfig(): AwsProxyConfig {
  const httpsAgent = proxyAgent();
  return httpsAgent ? { requestHandler: { httpsAgent }, clientConfig: { requestHandler: { httpsAgent } } } : {};
}
