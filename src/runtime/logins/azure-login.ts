/** Azure's default credentials: workload identity, a managed identity, or the login of `az`. */
import { DefaultAzureCredential, ManagedIdentityCredential, type TokenCredentialOptions } from '@azure/identity';
import type { AccessToken } from '#runtime/store/rest/token-cache.ts';
import { watchedClient, watchFailures } from './azure-requests.ts';
import type { LoginResult } from './login-cache.ts';

/** The same in all of Azure's clouds. */
const SCOPE = 'https://storage.azure.com/.default';

/** Gets an access token for Azure. Rejects if there are no credentials, or Microsoft Entra ID refuses them. */
export async function signInToAzure(): Promise<AccessToken> {
  const { token, expiresOnTimestamp } = await createCredential().getToken(SCOPE);
  return { token, expiresAt: expiresOnTimestamp };
}

/** Unlike a token for the Resource Manager, every registry accepts this one, and it is good for nothing else. */
const REGISTRY_SCOPE = 'https://containerregistry.azure.net/.default';

/** Gets an access token, which `acr.ts` exchanges for a login. Never rejects. */
export async function tokenForAcr(): Promise<LoginResult> {
  const failures = watchFailures();
  // By default the library retries for longer than a review lasts.
  const retryOptions = { maxRetries: 1, retryDelayInMs: 100, maxRetryDelayInMs: 200 };

  try {
    const { token, expiresOnTimestamp } = await createCredential({ retryOptions }).getToken(REGISTRY_SCOPE);
    return { value: token, expiresAt: expiresOnTimestamp };
  } catch {
    // The first source of credentials that has tried is the one that was set up. The others are only fallbacks.
    return failures.first() ?? { reason: 'no credentials of Azure can be used', isOutage: false };
  } finally {
    failures.stop();
  }
}

function createCredential(more?: TokenCredentialOptions): DefaultAzureCredential | ManagedIdentityCredential {
  const options = { ...more, httpClient: watchedClient };
  const { AZURE_TOKEN_CREDENTIALS: chosen = '', AZURE_CLIENT_ID: clientId } = process.env;

  // For this choice, the default chain drops its options.
  if (chosen.trim().toLowerCase() === 'managedidentitycredential')
    return new ManagedIdentityCredential({ ...options, ...(clientId && { clientId }) });
  return new DefaultAzureCredential(options);
}
