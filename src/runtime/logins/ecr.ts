/** The build makes this a file of its own, so that only functions that use ECR load its client. */

import { ECRClient, GetAuthorizationTokenCommand } from '@aws-sdk/client-ecr';
import { HOUR_MS } from '#engine/values';
import { awsClientConfig } from '#runtime/store/aws-client.ts';
import type { LoginResult } from './login-cache.ts';
import { loginFailureOf } from './login-failure.ts';

/** ECR's API reference, `GetAuthorizationToken`. */
const LIFETIME_MS = 12 * HOUR_MS;

/** Gets `AWS:<password>` in base64, for all registries of the region that the role may read. Never rejects. */
export async function ecrLogin(region: string, abortSignal: AbortSignal): Promise<LoginResult> {
  try {
    const client = new ECRClient({ region, ...awsClientConfig() });
    const { authorizationData } = await client.send(new GetAuthorizationTokenCommand(), { abortSignal });

    const { authorizationToken: value, expiresAt } = authorizationData?.[0] ?? {};
    if (!value) return { reason: 'an empty answer', isOutage: false };
    return { value, expiresAt: expiresAt?.getTime() ?? Date.now() + LIFETIME_MS };
  } catch (error) {
    return loginFailureOf(error);
  }
}
