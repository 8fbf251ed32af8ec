/**
 * The registry logins of a Node server, from a file that can be renewed while it runs. The file is polled: the kubelet
 * updates a mounted Secret by swapping a symbolic link above it, which file watchers miss.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkDockerConfig, dockerCredentials, type RegistryCredentials } from '#runtime/images';
import type { Log } from '#runtime/serve';
import { readRegistryAuth } from './registry-auth.ts';
import { readVariableText } from './variables.ts';

const VARIABLE = 'POSTERN_REGISTRY_AUTH';
const POLL_MS = 2_000;

/**
 * Returns the logins of the variable `POSTERN_REGISTRY_AUTH`, or else of its file in `POSTERN_SECRETS_DIR`. Call it
 * before that folder's files are added to `variables`.
 *
 * A file that is broken or has gone leaves the last logins in use, and is logged once.
 */
export function watchRegistryAuth(variables: object, log: Log): RegistryCredentials {
  const folder = readVariableText(variables, 'POSTERN_SECRETS_DIR');
  if (folder === '' || readVariableText(variables, VARIABLE) !== '') return readRegistryAuth(variables);

  const file = join(folder, VARIABLE);
  let config = readIfPresent(file);
  let lastSeen = config;
  let version = 0;

  const check = (): void => {
    const next = readIfPresent(file);
    if (next === lastSeen) return;
    lastSeen = next;

    try {
      checkDockerConfig(next);
      config = next;
      version++;
    } catch (error) {
      log({ event: 'error', message: `the registry logins stay as they are: ${file}: ${(error as Error).message}` });
    }
  };
  setInterval(check, POLL_MS).unref();

  const credentials: RegistryCredentials = (host, signal) => dockerCredentials(config)(host, signal);
  return Object.assign(credentials, { version: () => version });
}

/** Returns an empty text for a file that cannot be read. The Secret may get this key later. */
function readIfPresent(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch {
    return '';
  }
}
