/** What this machine can see of the function: address, certificate, clock, latency. */

import type { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { DAY_MS } from '#engine/values';
import { certificatesIn, hostOf, presentedChain } from '../certificates/chain.ts';
import { isRenewable } from '../certificates/renewal.ts';
import { readClusters } from '../documents/clusters.ts';
import { type Fleet, urlOf } from '../fleet.ts';
import { deliverFix, deliveryFor, syncCommand } from '../hints.ts';
import { CERTIFICATE_FIX, isUntrustedCertificate } from '../observe/call-failure.ts';
import { functionOutage } from '../observe/function-outage.ts';
import { CheckSkipped, type HealthCheck, rejectedCheck } from './checks.ts';

const REACH_FIX = 'check that the function runs, and that `url` in postern.yaml is its address';
const CLOCK_FIX = 'set the clock of this machine, or of the one that made the certificate';
/** These need a new certificate. */
const OUTDATED = ['CERT_HAS_EXPIRED', 'ERR_TLS_CERT_ALTNAME_INVALID'];

/**
 * Returns the checks of the function's address, certificate, clock and latency. `isReachedByCluster` says that a probe
 * has passed through `url`. Throws `InputError` for a project without `url`.
 */
export async function functionChecks(fleet: Fleet, isReachedByCluster: boolean): Promise<readonly HealthCheck[]> {
  const url = new URL(urlOf(fleet.project));

  // A name like `host.minikube.internal`, or one of a private zone, exists only in the cluster.
  const found = await lookup(hostOf(url)).catch((error: Error) => error);
  if (found instanceof Error && isReachedByCluster) {
    const skip = new CheckSkipped(
      `this machine cannot resolve ${url.hostname}, but a cluster reaches the function there`,
    );
    return [rejectedCheck('address', skip), ...trustChecks(fleet)];
  }

  // Runs a check with the certificate that clusters trust, and adds a fix to its error. The check is skipped if this
  // machine cannot read that certificate.
  const withCertificate = (check: (certificate: string | undefined) => Promise<string>) => (): Promise<string> =>
    fleet.certificate().then(
      (certificate) => check(certificate).catch((error: unknown) => withFix(fleet, certificate, error)),
      ({ message }: Error) => Promise.reject(new CheckSkipped(message)),
    );

  const address = async (): Promise<string> => {
    if (found instanceof Error) throw new Error(`${found.message}: fix \`url\` in postern.yaml, or its DNS record`);
    return `${url.hostname} is ${found.address}`;
  };
  const chain = async (trusted: string | undefined): Promise<string> =>
    `trusted, ${await checkExpiry(fleet, await presentedChain(url, trusted), trusted)}`;
  return [
    ['address', address],
    ...(url.protocol === 'https:' ? [['certificate', withCertificate(chain)] as const] : []),
    ['clock', withCertificate(() => checkClock(fleet))],
    ['latency', withCertificate(() => measureLatency(fleet))],
  ];
}

/**
 * Returns the check of when the certificate that the clusters trust expires. Nothing more can be checked of a function
 * that this machine cannot call.
 */
export function trustChecks(fleet: Fleet): readonly HealthCheck[] {
  const check = async (): Promise<string> => {
    const trusted = await fleet.certificate().catch(({ message }: Error) => Promise.reject(new CheckSkipped(message)));
    // During a renewal the file has two. The one that lasts longer stays.
    return checkExpiry(fleet, sortByExpiry(certificatesIn(trusted ?? '')).slice(-1), trusted);
  };
  return fleet.project.certificate === undefined ? [] : [['certificate', check]];
}

/** Says what `doctor` says of a function that does not answer, with the fix. `undefined` if it answers. Never rejects. */
export async function outageAdvice(fleet: Fleet): Promise<string | undefined> {
  const outage = await functionOutage(fleet);
  if (!outage) return undefined;

  // The fix depends on the error, such as that of a certificate. An answer with a wrong status has none.
  const error = await fleet.call('/healthz').then(
    () => new Error(outage.failure),
    (thrown: unknown) => thrown,
  );
  const trusted = await fleet.certificate().catch(() => undefined);
  return withFix(fleet, trusted, error).catch(({ message }: Error) => `the function cannot be called: ${message}`);
}

/** A failure whose message has its fix already. */
class ExplainedError extends Error {}

/** Rethrows the error of a check, with the likely fix appended unless it has one. */
async function withFix(fleet: Fleet, trusted: string | undefined, error: unknown): Promise<never> {
  if (error instanceof ExplainedError || error instanceof CheckSkipped) throw error;
  const { message, code = '' } = error as NodeJS.ErrnoException;
  if (isUntrustedCertificate(error)) throw new Error(`${message}: ${CERTIFICATE_FIX}`, { cause: error });

  const usualFix = code === 'CERT_NOT_YET_VALID' ? CLOCK_FIX : REACH_FIX;
  const fix = OUTDATED.includes(code) ? await renewalFix(fleet, trusted) : usualFix;
  throw new Error(`${message}: ${fix}`, { cause: error });
}

/** Time enough for a renewal that must reach all clusters through Git. */
const LEAST_DAYS = 14;

/**
 * Says in how many days a chain expires. That is when the earliest of its certificates does, which can be an authority.
 * Throws if fewer than `LEAST_DAYS` are left.
 */
async function checkExpiry(
  fleet: Fleet,
  chain: readonly X509Certificate[],
  trusted: string | undefined,
): Promise<string> {
  const [first] = sortByExpiry(chain);
  if (!first) throw new ExplainedError(`the file has no certificate: ${CERTIFICATE_FIX}`);
  const days = Math.floor((Date.parse(first.validTo) - Date.now()) / DAY_MS);
  if (days >= LEAST_DAYS) return `ends in ${days} days`;

  const which = first === chain[0] ? 'it' : `its authority ${first.subject.replaceAll('\n', ', ')}`;
  throw new ExplainedError(
    `${which} ${days < 0 ? 'has ended' : `ends in ${days} days`}: ${await renewalFix(fleet, trusted)}`,
  );
}

function sortByExpiry(certificates: readonly X509Certificate[]): readonly X509Certificate[] {
  return certificates.toSorted((a, b) => Date.parse(a.validTo) - Date.parse(b.validTo));
}

async function renewalFix({ project, store }: Fleet, trusted: string | undefined): Promise<string> {
  const delivery = deliveryFor(project, (await readClusters(store)).clusters);
  if (isRenewable(project, certificatesIn(trusted ?? '')))
    return `run ${syncCommand(project, delivery, '--renew-certificate')}`;
  return trusted === undefined
    ? 'get a new certificate from its authority'
    : `renew it; for a new authority, first add that to the file \`certificate\` and ${deliverFix(project, delivery)}`;
}

const MAX_SKEW_SECONDS = 30;

async function checkClock({ call, now }: Fleet): Promise<string> {
  const { date } = await call('/formats');
  const seconds = Math.round((Date.parse(date) - now()) / 1000);
  if (Number.isNaN(seconds)) throw new CheckSkipped('the function does not say its time');
  if (Math.abs(seconds) <= MAX_SKEW_SECONDS) return 'right';
  throw new ExplainedError(
    `the function and this machine differ by ${seconds} s, so facts would seem too old or too new: synchronize both clocks with NTP`,
  );
}

const CALLS = 20;

async function measureLatency(fleet: Fleet): Promise<string> {
  const times: number[] = [];
  for (let count = 0; count < CALLS; count++) {
    const started = performance.now();
    await fleet.call('/formats');
    times.push(performance.now() - started);
  }

  // A platform that is down answers quickly too, with an error.
  const outage = await functionOutage(fleet);
  if (outage !== undefined) throw new Error(outage.failure);

  times.sort((left, right) => left - right);
  const median = times[Math.floor(CALLS / 2)] ?? 0;
  const slowest = times.at(-1) ?? 0;
  return `median ${Math.round(median)} ms, at most ${Math.round(slowest)} ms, in ${CALLS} calls from this machine`;
}
