/** Logins for registries, from Docker's config.json. */
import { canonicalHost } from '#engine/policy';
import { encodeBase64, isObject, type Json, type JsonObject, objectAt, stringAt } from '#engine/values';
import { toBytes } from '#runtime/bundle';
import { excerpt, ImageFailure } from './failure.ts';
import { jsonOf } from './http.ts';

export interface RegistryCredentials {
  /** `<user>:<password>` in base64 for a canonical host; `undefined` for none. Rejects with `ImageFailure`. */
  (host: string, signal: AbortSignal): Promise<string | undefined>;
  /** Changes when the logins were renewed, so that no token of an earlier login is used any longer. */
  readonly version?: (() => number) | undefined;
  /** Whether this host's login is a token of the server's cloud identity, which no other host may get. */
  readonly usesIdentity?: (host: string) => boolean;
  /** Called when a host has refused its login. */
  readonly onRefused?: (host: string) => void;
}

/** A config that cannot be read fails each login, and not the start: most reviews need no registry. */
export function dockerCredentials(config: string): RegistryCredentials {
  return async (host) => {
    if (config.trim() === '') return undefined;
    const entry = Object.entries(authsOf(config)).find(
      ([name]) => canonicalHost(name.replace(/^https?:\/\/|\/.*/g, '')) === host,
    );
    return entry && loginOf(host, entry[1]);
  };
}

/**
 * Throws `ImageFailure` unless a config has `auths`, with a login in each entry. An entry without any field is allowed:
 * Docker writes one for each registry of a credential helper.
 */
export function checkDockerConfig(config: string): void {
  for (const [name, entry] of Object.entries(authsOf(config)))
    if (!isObject(entry) || Object.keys(entry).length > 0) loginOf(excerpt(name), entry);
}

function authsOf(config: string): JsonObject {
  const auths = objectAt(jsonOf(toBytes(config)), 'auths');
  if (!auths) throw new ImageFailure("POSTERN_REGISTRY_AUTH must be Docker's config.json, with `auths`");
  return auths;
}

/** ACR takes a refresh token as the password of this user. */
export const TOKEN_USER = '00000000-0000-0000-0000-000000000000';

function loginOf(host: string, entry: Json): string {
  const [auth = '', username, password, token] = ['auth', 'username', 'password', 'identitytoken'].map((field) =>
    stringAt(entry, field),
  );
  if (token) return encodeBase64(toBytes(`${TOKEN_USER}:${token}`));
  if (username && password) return encodeBase64(toBytes(`${username}:${password}`));
  if (/^[A-Za-z0-9+/][A-Za-z0-9+/=\s]*$/.test(auth)) return auth.replace(/\s/g, '');
  throw new ImageFailure(
    `POSTERN_REGISTRY_AUTH needs \`auth\`, or \`username\` and \`password\`, for ${host}: credential helpers are not run`,
  );
}
