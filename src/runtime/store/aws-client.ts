/** What the AWS CLI does and the SDK does not: it takes `HTTPS_PROXY` and `AWS_CA_BUNDLE`, and reads its files anew. */
import { Agent } from 'node:https';
import { trustingAlso } from '#runtime/http-client/ca-bundle.ts';
import { proxyAgent } from '#runtime/http-client/proxy.ts';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';

/** The options of the SDK's own agents. */
export const AGENT_OPTIONS = { keepAlive: true, maxSockets: 50 };

/** A login that hangs must not hold up all later requests. With `clientConfig` it inherits no timeout. */
const LOGIN_TIMEOUT = { requestTimeout: 30_000, throwOnRequestTimeout: true };

interface Transport {
  readonly requestHandler?: { readonly httpsAgent: Agent };
}

/** A client hands its options to the default credential provider, which reads these two. */
interface AwsClientConfig extends Transport {
  /** For the provider's own clients. Those for SSO and for the refresh of its token inherit nothing else. */
  readonly clientConfig?: Transport;
  /** Otherwise a process reads `~/.aws/credentials` only once. */
  readonly ignoreCache: true;
}

/** By the path of the CA bundle, so that the file is read, and warned of, once. */
const agents = new Map<string, Agent | undefined>();

/** Returns options for a client and its sources of credentials. Without a proxy or a CA bundle they have no agent. */
export function awsClientConfig(caBundle: string = process.env['AWS_CA_BUNDLE'] ?? ''): AwsClientConfig {
  if (caBundle !== '' && !agents.has(caBundle)) agents.set(caBundle, agentTrusting(caBundle));

  const httpsAgent = agents.get(caBundle) ?? proxyAgent();
  if (!httpsAgent) return { ignoreCache: true };

  const clientConfig = { requestHandler: { httpsAgent, ...LOGIN_TIMEOUT } };
  return { ignoreCache: true, requestHandler: { httpsAgent }, clientConfig };
}

function agentTrusting(caBundle: string): Agent | undefined {
  try {
    const secureContext = trustingAlso(caBundle);
    return proxyAgent(secureContext) ?? new Agent({ ...AGENT_OPTIONS, secureContext });
  } catch (error) {
    console.error(`warning: AWS_CA_BUNDLE must name a PEM file, and is ignored: ${withoutMisplacedSecret(error)}`);
    return undefined;
  }
}
