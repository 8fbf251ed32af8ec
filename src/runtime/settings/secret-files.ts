/** Secret settings as files, the way that Kubernetes mounts a Secret. So they are in no Pod's `env`, as the CIS benchmark asks. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Log } from '#runtime/serve';
import { readVariableText } from './variables.ts';

const VARIABLE_NAME = /^[A-Za-z_]\w*$/;

/** The variables in the folder `POSTERN_SECRETS_DIR`: a file for each, with its name. Those that are set already win. Throws. */
export function readSecretFiles(variables: object): Readonly<Record<string, string>> {
  const folder = readVariableText(variables, 'POSTERN_SECRETS_DIR');
  if (folder === '') return {};
  try {
    const names = readdirSync(folder).filter(
      (name) => VARIABLE_NAME.test(name) && readVariableText(variables, name) === '',
    );
    return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), 'utf8').trim()]));
  } catch (error) {
    throw new Error(`POSTERN_SECRETS_DIR must be a folder with a file for each variable: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

/** The kubelet updates a mounted Secret by swapping a symbolic link above it, which file watchers miss. */
const POLL_MS = 2_000;

/** What a store signs in with. Google's credentials are a file of their own, which each login reads. */
const CREDENTIALS = [
  'POSTERN_STORE_ACCESS_KEY_ID',
  'POSTERN_STORE_SECRET_ACCESS_KEY',
  'AWS_ACCESS_KEY_ID',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'AWS_CREDENTIAL_EXPIRATION',
  'AZURE_TENANT_ID',
  'AZURE_CLIENT_ID',
  'AZURE_CLIENT_SECRET',
  'AZURE_CLIENT_CERTIFICATE_PASSWORD',
];

/**
 * Keeps the credentials in each of the `targets` as the secrets folder has them, except those that the `given` variables
 * set. A folder that cannot be read leaves the last ones in place, and is logged once.
 */
export function followCredentialFiles(given: object, targets: readonly NodeJS.Dict<string>[], log: Log): void {
  if (readVariableText(given, 'POSTERN_SECRETS_DIR') === '') return;
  const names = CREDENTIALS.filter((name) => readVariableText(given, name) === '');
  let isFailing = false;

  const check = (): void => {
    try {
      const secrets = readSecretFiles(given);
      for (const target of targets) copyVariables(names, secrets, target);
      isFailing = false;
    } catch (error) {
      if (!isFailing) log({ event: 'error', message: `the credentials stay as they are: ${(error as Error).message}` });
      isFailing = true;
    }
  };
  setInterval(check, POLL_MS).unref();
}

/** It also removes variables, because the token of an old session would spoil a new key. */
function copyVariables(names: readonly string[], from: NodeJS.Dict<string>, to: NodeJS.Dict<string>): void {
  for (const name of names.filter((candidate) => to[candidate] !== from[candidate])) {
    if (from[name] === undefined) delete to[name];
    else to[name] = from[name];
  }
}
