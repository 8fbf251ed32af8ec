/** Azure's default credentials: workload identity, a managed identity, or the login of `az`. */
import { DefaultAzureCredential, type TokenCredentialOptions } from '@azure/identity';
import type { AccessToken } from '#runtime/store/rest/token-cache.ts';
import type { LoginFailure, LoginResult } from './login-cache.ts';
import { loginFailureOf, loginFailureOfStatus } from './login-failure.ts';

/** The same in all of Azure's clouds. */
const SCOPE = 'https://storage.azure.com/.default';

/** Rejects if there are no credentials, or Microsoft Entra ID refuses them. */
export async function signInToAzure(): Promise<AccessToken> {
  const { token, expiresOnTimestamp } = await new DefaultAzureCredential().getToken(SCOPE);
  return { token, expiresAt: expiresOnTimestamp };
}

/** Unlike a token for the Resource Manager, every registry accepts this one, and it is good for nothing else. */
const REGISTRY_SCOPE = 'https://containerregistry.azure.net/.default';

type RequestPolicy = NonNullable<TokenCredentialOptions['additionalPolicies']>[number]['policy'];

/** Gets an access token, which `acr.ts` exchanges for a login. Never rejects. */
export async function tokenForAcr(): Promise<LoginResult> {
  // The library's errors have lost the status, so its requests are watched.
  const failures: LoginFailure[] = [];
  const credential = () =>
    new DefaultAzureCredential({
      additionalPolicies: [{ position: 'perCall', policy: recordFailures(failures) }],
      // By default it retries for longer than a review lasts.
      retryOptions: { maxRetries: 1, retryDelayInMs: 100, maxRetryDelayInMs: 200 },
    });

  try {
    const { token, expiresOnTimestamp } = await credential().getToken(REGISTRY_SCOPE);
    return { value: token, expiresAt: expiresOnTimestamp };
  } catch {
    // The first source of credentials that has tried is the one that was set up. The others are only fallbacks.
    return failures[0] ?? { reason: 'no credentials of Azure can be used', isOutage: false };
  }
}

/** Plain HTTP does not count: the library asks a metadata address just to learn whether it runs on Azure. */
function recordFailures(failures: LoginFailure[]): RequestPolicy {
  return {
    name: 'recordFailures',
    async sendRequest(request, next) {
      if (!request.url.startsWith('https:')) return next(request);

      const response = await next(request).catch((error: unknown) => {
        failures.push(loginFailureOf(error));
        throw error;
      });
      if (response.status >= 400) failures.push(loginFailureOfStatus(response.status));
      return response;
    },
  };
}
