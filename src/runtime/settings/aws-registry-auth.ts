/** The registry logins of a Lambda function. They are read when a registry first asks, so that a start costs nothing. */

import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { dockerCredentials, ECR_HOST, type RegistryCredentials } from '#runtime/images';
import { createLoginCache, type LoginResult } from '#runtime/logins/login-cache.ts';
import { loginFailureOf } from '#runtime/logins/login-failure.ts';
import { awsClientConfig } from '#runtime/store/aws-client.ts';
import { readRegistryAuth } from './registry-auth.ts';
import { readVariableText } from './variables.ts';

/** A rotated secret counts after this time. */
const SECRET_MS = 300_000;
const SECRET = 'the secret of POSTERN_REGISTRY_AUTH_SECRET';

/** Those of the secret `POSTERN_REGISTRY_AUTH_SECRET`, or else of `POSTERN_REGISTRY_AUTH`. For ECR without one, that of the role. */
export function awsRegistryAuth(variables: object): RegistryCredentials {
  const secretId = readVariableText(variables, 'POSTERN_REGISTRY_AUTH_SECRET');
  const cache = createLoginCache("the function's role");
  const regionOf = (host: string): string | undefined => ECR_HOST.exec(host)?.[1];
  const tokenName = (host: string): string => `a token for ECR in ${regionOf(host)}`;

  const credentials: RegistryCredentials = async (host, signal) => {
    const logins = secretId
      ? dockerCredentials(await cache.get(SECRET, () => readSecret(secretId, signal), signal))
      : readRegistryAuth(variables);
    const login = await logins(host, signal);

    const region = regionOf(host);
    if (login !== undefined || region === undefined) return login;
    return cache.get(
      tokenName(host),
      async () => (await import('#runtime/logins/ecr.ts')).ecrLogin(region, signal),
      signal,
    );
  };
  return Object.assign(credentials, { onRefused: (host: string) => cache.doubt(tokenName(host)) });
}

async function readSecret(SecretId: string, abortSignal: AbortSignal): Promise<LoginResult> {
  try {
    const client = new SecretsManagerClient(awsClientConfig());
    const { SecretString: value } = await client.send(new GetSecretValueCommand({ SecretId }), { abortSignal });

    if (!value) return { reason: 'it is empty', isOutage: false };
    return { value, renewAt: Date.now() + SECRET_MS, expiresAt: Number.POSITIVE_INFINITY };
  } catch (error) {
    return loginFailureOf(error);
  }
}
