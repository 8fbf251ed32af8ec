/** Google Cloud Storage and Azure Blob Storage as stores. A vendor's login library loads with the first request. */
import type { BundleStore } from '#runtime/bundle';
import { azureBlobProtocol } from '#runtime/store/rest/azure-blob.ts';
import { gcsProtocol } from '#runtime/store/rest/gcs.ts';
import { restStore } from '#runtime/store/rest/store.ts';
import { readVariableText, SettingError } from './variables.ts';

type Address = Readonly<Record<'account' | 'bucket' | 'prefix', string>>;

export function openGcsStore({ bucket, prefix }: Address, variables: object): BundleStore {
  return restStore({
    protocol: gcsProtocol(bucket, readEndpoint(variables)),
    login: async () => (await import('#runtime/logins/google-login.ts')).signInToGoogle(),
    prefix,
  });
}

export function openAzureStore({ account, bucket, prefix }: Address, variables: object): BundleStore {
  return restStore({
    protocol: azureBlobProtocol(account, bucket, readEndpoint(variables)),
    login: async () => (await import('#runtime/logins/azure-login.ts')).signInToAzure(),
    prefix,
  });
}

/** Throws for plain HTTP, because each request carries the access token. */
function readEndpoint(variables: object): string | undefined {
  const endpoint = readVariableText(variables, 'POSTERN_STORE_ENDPOINT');
  if (endpoint === '') return undefined;

  if (!endpoint.startsWith('https://') || !URL.canParse(endpoint))
    throw new SettingError('POSTERN_STORE_ENDPOINT must be a URL that begins with https://');
  return endpoint.replace(/\/+$/, '');
}
