/** Waits for what a cloud provides only some minutes after it was ordered: DNS records and TLS certificates. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Io } from '#authoring/output';
import { findStoreFailure, httpGet } from './network.ts';
import type { Shell } from './shell.ts';

/** As long as Cloudflare's own starter waits for a new subdomain (create-cloudflare, helpers/poll.ts). */
const PATIENCE_SECONDS = 300;
const POLL_SECONDS = 5;

/** A server that has no certificate for a name ends the handshake with TLS alert 40. */
const NO_CERTIFICATE = /alert number 40\b|alert.handshake.failure/i;
const NO_DNS_RECORD = /ENOTFOUND/;

/** Nothing is wrong with the setup, and a later run finishes the deployment. */
export class NotReady extends Error {}

/** Waits until R2's S3 endpoint has a certificate. Other failures are left to the next step. Throws `NotReady`. */
export async function awaitR2Certificate(store: string, shell: Shell, io: Io): Promise<void> {
  const isPending = async (): Promise<boolean> => NO_CERTIFICATE.test((await findStoreFailure(store, shell.env)) ?? '');

  if (!(await waitWhile(isPending, 'the TLS certificate of R2', io)))
    throw new NotReady(
      `${store} has no TLS certificate yet. Cloudflare issues one for each account, which can take 20 minutes or more after R2 is enabled`,
    );
}

/** Waits for the function's new address. It gives up without an error, because clusters can have another resolver. */
export async function awaitAddress(url: string, io: Io): Promise<void> {
  if (!(await waitWhile(() => isAddressPending(url), `the DNS record and TLS certificate of ${url}`, io)))
    io.err(`warning: ${describePendingAddress(url)}. Until then, clusters may not reach the function\n`);
}

export async function isAddressPending(url: string): Promise<boolean> {
  const { failure = '' } = await httpGet(`${url}/healthz`);
  return NO_DNS_RECORD.test(failure) || NO_CERTIFICATE.test(failure);
}

export function describePendingAddress(url: string): string {
  return `this machine finds no DNS record or TLS certificate for ${url} yet. A new address can take several minutes`;
}

/** Resolves to whether the wait has ended in time. */
async function waitWhile(isPending: () => Promise<boolean>, what: string, io: Io): Promise<boolean> {
  for (let seconds = 0; await isPending(); seconds += POLL_SECONDS) {
    if (seconds >= PATIENCE_SECONDS) return false;

    // Without a terminal, `progress` shows nothing.
    if (seconds === 0) io.out(`waiting up to ${PATIENCE_SECONDS / 60} minutes for ${what}\n`);
    io.progress(`waiting for ${what}: ${seconds} of ${PATIENCE_SECONDS} seconds`);
    await sleep(POLL_SECONDS * 1000);
  }
  return true;
}
