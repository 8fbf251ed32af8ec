/**
 * Logins to the clouds' registries by the identity of a Node server or of the command, for the hosts in
 * `POSTERN_REGISTRY_IDENTITY`. A vendor's library is loaded when its registry first asks for a login.
 */
import { type Cloud, cloudOf, ECR_HOST, type RegistryCredentials } from '#runtime/images';
import { acrLogin } from '#runtime/logins/acr.ts';
import { createLoginCache, type LoginResult } from '#runtime/logins/login-cache.ts';
import { readVariableText, SettingError } from './variables.ts';

const LOGINS: Readonly<Record<Cloud, (host: string, signal: AbortSignal) => Promise<LoginResult>>> = {
  aws: async (host, signal) =>
    (await import('#runtime/logins/ecr.ts')).ecrLogin(ECR_HOST.exec(host)?.[1] ?? '', signal),
  google: async () => (await import('#runtime/logins/google-login.ts')).artifactRegistryLogin(),
  azure: acrLogin,
};

const IDENTITY_HOSTS =
  'hosts of ECR, Artifact Registry or ACR, like 111122223333.dkr.ecr.eu-west-1.amazonaws.com, europe-docker.pkg.dev or shop.azurecr.io';

/** Adds the identity to `logins`. For its hosts, it wins. Throws `SettingError` for a host of no cloud's registry. */
export function withRegistryIdentity(
  logins: RegistryCredentials,
  variables: object,
  now?: () => number,
): RegistryCredentials {
  const clouds = readIdentityHosts(variables);
  if (clouds.size === 0) return logins;

  const cache = createLoginCache("postern's cloud identity", now);
  const tokenName = (host: string): string => `a token for ${host}`;
  const credentials: RegistryCredentials = (host, signal) => {
    const cloud = clouds.get(host);
    return cloud ? cache.get(tokenName(host), () => LOGINS[cloud](host, signal), signal) : logins(host, signal);
  };

  return Object.assign(credentials, {
    version: logins.version,
    usesIdentity: (host: string) => clouds.has(host),
    onRefused: (host: string) => cache.doubt(tokenName(host)),
  });
}

function readIdentityHosts(variables: object): ReadonlyMap<string, Cloud> {
  const hosts = readVariableText(variables, 'POSTERN_REGISTRY_IDENTITY')
    .toLowerCase()
    .split(/[\s,]+/);

  const clouds = new Map<string, Cloud>();
  for (const host of hosts.filter((name) => name !== '')) {
    const cloud = cloudOf(host);
    if (!cloud) throw new SettingError(`POSTERN_REGISTRY_IDENTITY must hold ${IDENTITY_HOSTS}`);
    clouds.set(host, cloud);
  }
  return clouds;
}
