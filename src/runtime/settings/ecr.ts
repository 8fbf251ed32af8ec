/** The build makes this a file of its own, so that only functions that use ECR load its client. */

import { ECRClient, GetAuthorizationTokenCommand } from '@aws-sdk/client-ecr';
import { awsProxyConfig } from '#runtime/store/aws-proxy.ts';

/** `AWS:<password>` in base64. It lasts 12 hours, for all registries of the region that the role may read. */
export async function ecrLogin(region: string, abortSignal: AbortSignal): Promise<string | undefined> {
  const answer = await new ECRClient({ region, ...awsProxyConfig() }).send(new GetAuthorizationTokenCommand(), {
    abortSignal,
  });
  return answer.authorizationData?.[0]?.authorizationToken;
}
