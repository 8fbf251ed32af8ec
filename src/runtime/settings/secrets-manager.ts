/** The unsealing key of a Lambda function, from AWS Secrets Manager. */

import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { abortable } from '#runtime/bundle';
import { orAfter } from '#runtime/facts';
import type { AppOptions } from '#runtime/serve';
import { awsClientConfig } from '#runtime/store/aws-client.ts';
import { readUnsealingKey } from './unsealing-key.ts';
import { readVariableText } from './variables.ts';

const TIMEOUT_MS = 2_000;
const RETRY_MS = 30_000;

/**
 * Returns a getter of what `create` makes from the key: that of the secret `POSTERN_UNSEALING_KEY_SECRET`, or else `POSTERN_UNSEALING_KEY`.
 * While the secret cannot be read, it is made without a key, because most reviews need none. The failure is logged, and a later call retries.
 * The getter waits at most `waitMs` for a read, which then goes on.
 */
export function withUnsealingKey<T>(
  variables: object,
  log: AppOptions['log'],
  create: (key: string | undefined) => T,
): (waitMs?: number) => Promise<T> {
  const name = readVariableText(variables, 'POSTERN_UNSEALING_KEY_SECRET');
  let made = create(readUnsealingKey(variables));
  let dueAt = name === '' ? Number.POSITIVE_INFINITY : 0;
  let reading: Promise<void> | undefined;

  const read = async (): Promise<void> => {
    dueAt = Date.now() + RETRY_MS;
    try {
      made = create(await readSecret(name));
      dueAt = Number.POSITIVE_INFINITY;
    } catch (error) {
      log({ event: 'error', message: `the secret \`${name}\` cannot be used: ${String(error)}` });
    }
    reading = undefined;
  };

  return async (waitMs) => {
    if (Date.now() >= dueAt) reading ??= read();
    if (reading) await (waitMs === undefined ? reading : orAfter(waitMs, reading, () => undefined));
    return made;
  };
}

async function readSecret(name: string): Promise<string> {
  const abortSignal = AbortSignal.timeout(TIMEOUT_MS);
  const sent = new SecretsManagerClient(awsClientConfig()).send(new GetSecretValueCommand({ SecretId: name }), {
    abortSignal,
  });
  const key = readUnsealingKey({ POSTERN_UNSEALING_KEY: (await abortable(sent, abortSignal)).SecretString });
  if (key === undefined) throw new Error('it holds no string');
  return key;
}
