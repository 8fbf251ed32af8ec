/**
 * Reads the settings of the function on Node, for all three entries: the server (`functions/node.ts`), `postern serve`
 * and the library's `createWebhook`. docs/reference/settings.md lists them. A listener's are in `listener.ts`.
 */
import type { BundleStore } from '#runtime/bundle';
import type { RegistryCredentials } from '#runtime/images';
import type { AppOptions, Log } from '#runtime/serve';
import { OPEN_TELEMETRY } from '#runtime/serve/telemetry/review-tracer.ts';
import type { Reserve } from '#runtime/store/reserve.ts';
import { watchRegistryAuth } from './mounted-logins.ts';
import { choosePlatform } from './node-platform.ts';
import { openTrustedStore } from './open-store.ts';
import { readSettings } from './read-settings.ts';
import { withRegistryIdentity } from './registry-identity.ts';
import { readReserveFile } from './reserve-file.ts';
import { STORE_FORMS } from './schemes.ts';
import { followCredentialFiles, readSecretFiles } from './secret-files.ts';
import { readUnsealingKey } from './unsealing-key.ts';
import { readVariableText } from './variables.ts';

/** What differs between the entries. */
export interface NodeEntry {
  /** Writes a line of the log; by default to the console. */
  readonly write?: Log;
  /** Tells the operator of a setting that has no effect. */
  readonly warn: (message: string) => void;
  /** The variables that this entry does not honour, each with advice. One that is set gets a warning. */
  readonly ignored?: Readonly<Record<string, string>>;
  /** Gets the variables of the secrets folder, and later each renewed credential. */
  readonly exportTo?: NodeJS.Dict<string>;
}

export interface NodeSettings {
  /** The options of `createApp`, except for the store and the decider. */
  readonly app: ReturnType<typeof readSettings> & Required<Pick<AppOptions, 'platform' | 'tracer'>>;
  /** Logins for registries. */
  readonly credentials: RegistryCredentials;
  /** The private key for tokens of clusters, in PEM. */
  readonly unsealingKey: string | undefined;
  /** Opens `POSTERN_STORE`, with the reserve in `POSTERN_RESERVE`, or else `builtIn`. Rejects for a wrong setting. */
  openStore(builtIn?: Reserve): Promise<BundleStore>;
}

/** Reads the variables and the secrets folder. It changes only `entry.exportTo`. Throws for a wrong value. */
export function readNodeSettings(given: object, entry: NodeEntry): NodeSettings {
  const ownVariables = withoutIgnored(given, entry);
  const secrets = readSecretFiles(ownVariables);
  const variables = { ...ownVariables, ...secrets };

  const settings = readSettings(variables, entry.write);
  // A caller of the library may pass only postern's own settings, so ask the process where it runs.
  const platform = choosePlatform({ ...process.env, ...ownVariables });
  const logins = watchRegistryAuth(ownVariables, settings.log);

  if (!entry.exportTo) warnOfCloudSecrets(secrets, entry);
  const exported = Object.assign(entry.exportTo ?? {}, secrets);
  followCredentialFiles(ownVariables, [variables, exported], settings.log);

  return {
    app: { ...settings, platform, tracer: OPEN_TELEMETRY },
    credentials: withRegistryIdentity(logins, variables),
    unsealingKey: readUnsealingKey(variables),
    async openStore(builtIn) {
      const address = readVariableText(variables, 'POSTERN_STORE');
      if (address === '') throw new Error(`POSTERN_STORE must be the address of a store: ${STORE_FORMS}`);

      const mounted = await readReserveFile(variables, entry.warn);
      return openTrustedStore(address, variables, mounted ?? builtIn);
    },
  };
}

/** Copies the variables that an entry honours, and warns of each other one that is set. */
function withoutIgnored(given: object, { ignored = {}, warn }: NodeEntry): object {
  for (const [name, advice] of Object.entries(ignored))
    if (readVariableText(given, name) !== '') warn(`${name} has no effect here: ${advice}`);

  return Object.fromEntries(Object.entries(given).filter(([name]) => !Object.hasOwn(ignored, name)));
}

/** The clouds' own libraries read only `process.env`, so they miss secrets that are not exported there. */
function warnOfCloudSecrets(secrets: object, { warn }: NodeEntry): void {
  const names = Object.keys(secrets).filter((name) => /^(AWS|AZURE|GOOGLE)_/.test(name) && !process.env[name]);
  if (names.length === 0) return;

  const advice =
    'use the environment, or for an S3 key the files POSTERN_STORE_ACCESS_KEY_ID and POSTERN_STORE_SECRET_ACCESS_KEY';
  warn(`the cloud's SDK cannot see ${names.join(', ')} in POSTERN_SECRETS_DIR: ${advice}`);
}
