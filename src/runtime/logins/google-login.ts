/** Google's Application Default Credentials: workload identity, a federated login of CI, or that of `gcloud`. */
import { GoogleAuth, gaxios, gcpMetadata } from 'google-auth-library';
import type { AccessToken } from '#runtime/store/rest/token-cache.ts';
import type { LoginResult } from './login-cache.ts';
import { loginFailureOf } from './login-failure.ts';

/** Federated logins need this scope. What the token allows is limited by the identity's roles. */
const SCOPE = 'https://www.googleapis.com/auth/cloud-platform';

// The library sends even plain HTTP to `HTTPS_PROXY`. A proxy would answer with the identity of its own machine, or fail.
gaxios.instance.defaults.noProxy = [/^http:\/\/[^/]+\/computeMetadata\/v1\//];

/** Gets an access token for Google Cloud. Rejects if there are no credentials, or Google refuses them. */
export async function signInToGoogle(): Promise<AccessToken> {
  // Objects are addressed without a project. If none is given, the library looks one up, which needs another right.
  const client = await new GoogleAuth({ scopes: SCOPE, projectId: '_' }).getClient().catch((error: unknown) => {
    // The library would remember for good that it found no metadata server. That of GKE is not ready when a Pod starts.
    gcpMetadata.resetIsAvailableCache();
    throw error;
  });

  const { token } = await client.getAccessToken();
  if (!token) throw new Error('the credentials give no access token');
  return { token, expiresAt: client.credentials.expiry_date ?? Number.POSITIVE_INFINITY };
}

/** Gets the login for Artifact Registry, which takes an access token as the password of this user. Never rejects. */
export async function artifactRegistryLogin(): Promise<LoginResult> {
  try {
    const { token, expiresAt } = await signInToGoogle();
    return { value: btoa(`oauth2accesstoken:${token}`), expiresAt };
  } catch (error) {
    const failure = loginFailureOf(error);
    // The library has no error of its own for that.
    return failure.reason === 'Error' ? { reason: 'no credentials of Google can be used', isOutage: false } : failure;
  }
}
