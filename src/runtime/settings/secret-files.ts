/** Secret settings as files, the way that Kubernetes mounts a Secret. So they are in no Pod's `env`, as the CIS benchmark asks. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { textOf } from './variables.ts';

const VARIABLE_NAME = /^[A-Za-z_]\w*$/;

/** The variables in the folder `POSTERN_SECRETS_DIR`: a file for each, with its name. Those that are set already win. Throws. */
export function readSecretFiles(variables: object): Readonly<Record<string, string>> {
  const folder = textOf(variables, 'POSTERN_SECRETS_DIR');
  if (folder === '') return {};
  try {
    const names = readdirSync(folder).filter((name) => VARIABLE_NAME.test(name) && textOf(variables, name) === '');
    return Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), 'utf8').trim()]));
  } catch (error) {
    throw new Error(`POSTERN_SECRETS_DIR must be a folder with a file for each variable: ${(error as Error).message}`);
  }
}
