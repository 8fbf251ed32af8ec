/** The registry logins of a Lambda function. They are read when a registry first asks, so that a start costs nothing. */

import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { abortable } from '#runtime/bundle';
import { createCache, singleFlight } from '#runtime/facts';
import { type Credentials, dockerCredentials, ECR_HOST, ImageFailure } from '#runtime/images';
import { awsProxyConfig } from '#runtime/store/aws-proxy.ts';
import { readRegistryAuth } from './registry-auth.ts';
import { textOf } from './variables.ts';

/** A rotated secret counts after this time. */
const LIFETIME_MS = 300_000;
const CACHE_BYTES = 2 ** 20;

/** Those of the secret `POSTERN_REGISTRY_AUTH_SECRET`, or else of `POSTERN_REGISTRY_AUTH`. For ECR without one, that of the role. */
export function awsRegistryAuth(variables: object): Credentials {
  const SecretId = textOf(variables, 'POSTERN_REGISTRY_AUTH_SECRET');
  const cache = createCache<string>(CACHE_BYTES, Date.now);
  const once = singleFlight();
  return async (host, abortSignal) => {
    const cached = async (what: string, read: () => Promise<string | undefined>): Promise<string> =>
      cache.get(what) ??
      once(what, async () => {
        const value = await abortable(read(), abortSignal).catch(({ name }: Error) => {
          throw new ImageFailure(`the function's role cannot get ${what} (${name})`);
        });
        if (!value) throw new ImageFailure(`${what} is empty`);
        cache.set(what, value, LIFETIME_MS);
        return value;
      });
    const readSecret = async (): Promise<string | undefined> =>
      (await new SecretsManagerClient(awsProxyConfig()).send(new GetSecretValueCommand({ SecretId }), { abortSignal }))
        .SecretString;
    const logins = SecretId
      ? dockerCredentials(await cached('the secret of POSTERN_REGISTRY_AUTH_SECRET', readSecret))
      : readRegistryAuth(variables);
    const login = await logins(host, abortSignal);
    const region = ECR_HOST.exec(host)?.[1];
    if (login !== undefined || region === undefined) return login;
    return cached(`a token for ECR in ${region}`, async () => (await import('./ecr.ts')).ecrLogin(region, abortSignal));
  };
}
