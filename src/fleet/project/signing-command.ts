/** A signing key behind POSTERN_SIGNING_COMMAND, for Vault, an HSM, or the KMS of another cloud. */
import { exec } from 'node:child_process';
import { type Io, oneLine } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { StoreError } from '#runtime/bundle';
import type { KeyService } from './key-service.ts';

/** Messages never quote the command, which may hold a PIN or a token. */
const NAME = 'the key of POSTERN_SIGNING_COMMAND';

/** Enough for a person to touch a hardware key. */
const TIMEOUT_SECONDS = 60;
/** The 64 bytes of an Ed25519 signature in base64 or base64url. */
const SIGNATURE = /^[\w+/-]{86}(?:==)?$/;
const MOST_QUOTED = 500;

/** `command` is a line for the shell. It gets the text on its standard input, and prints the signature in base64. */
export function signingCommand(command: string, env: Io['env']): KeyService {
  const sign = (text: Uint8Array): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      const child = exec(command, { env, timeout: TIMEOUT_SECONDS * 1000 }, (error, out, err) => {
        // `base64` breaks long lines. A pipeline can hide a failure, so the form of the output counts too.
        const printed = out.replace(/\s/g, '');
        if (!error && SIGNATURE.test(printed)) return resolve(Buffer.from(printed, 'base64'));

        if (error?.killed)
          return reject(new StoreError('unavailable', `${NAME} did not sign within ${TIMEOUT_SECONDS} seconds`));

        const fault = error ? `ended with ${error.code ?? error.signal}` : 'printed no Ed25519 signature in base64';
        const details = err.trim() && `: ${oneLine(err.trim().slice(-MOST_QUOTED))}`;
        reject(new InputError(`${NAME} cannot sign, because the command ${fault}${details}`));
      });

      // A command that fails may not read its input.
      child.stdin?.on('error', () => undefined).end(text);
    });

  return { name: NAME, sign };
}
