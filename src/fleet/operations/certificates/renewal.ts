/**
 * Replaces the self-signed certificate of `postern init`, so that the clusters trust the function at all times.
 *
 * Clusters trust all certificates in `.postern/tls.crt`, and the function presents the first. So there are three steps:
 *
 * 1. The new certificate is appended, and a sync makes the clusters trust both.
 * 2. Once all do, it becomes the first, and its key replaces `tls.key`.
 * 3. Once the function presents it, the old one is dropped, and a last sync tells the clusters.
 *
 * The files hold the whole state, so the next run continues one that was killed. The old key is never needed.
 */

import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import pMap from 'p-map';
import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { callFromHere, type Project, SECRETS } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { readClusters } from '../documents/clusters.ts';
import { connectionOf, contextOf } from '../documents/connection.ts';
import { type Fleet, IN_PARALLEL, urlOf } from '../fleet.ts';
import { installedIn } from '../objects/installed.ts';
import { observeInStore } from '../observe/in-store.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import { poll } from '../retry.ts';
import { certificateHostsOf, certificatesIn, hostOf, presentedChain } from './chain.ts';

/** Makes a certificate and its key, in PEM. */
export type Certify = (hosts: readonly string[]) => Promise<{ readonly cert: string; readonly key: string }>;

/** k8s: each API server of a cluster learns of a changed webhook configuration through its own watch. */
const SETTLE_MS = 2_000;
/** The function looks at its files every five seconds. */
const RELOAD_MS = 8_000;
const KEY_MODE = { mode: 0o600 };

interface CertificateFiles {
  /** The certificates of `tls.crt`, in its order. */
  readonly trusted: readonly [X509Certificate, ...X509Certificate[]];
  /** Whether `tls.key` belongs to the first certificate. */
  readonly hasKey: boolean;
  /** The new certificate and its key, until the function gets them. */
  readonly next: { readonly certificate: X509Certificate; readonly key: string } | undefined;
}

/** Whether postern made the project's certificate, and so can renew it. */
export function isRenewable(project: Project, trusted: readonly X509Certificate[]): boolean {
  return (
    project.certificate === secretFilePath(project, 'tls.crt') &&
    trusted.length > 0 &&
    trusted.every((certificate) => certificate.issuer === certificate.subject)
  );
}

/**
 * Does step 1, unless a renewal is under way. If the old certificate has expired, or the function cannot start for lack
 * of its key, it also does step 2. Returns what the user must do before a sync, if anything. Throws `InputError`.
 */
export async function beginRenewal(fleet: Fleet, certify: Certify): Promise<string | undefined> {
  const { project } = fleet;
  const { trusted, hasKey, next } = await readFiles(fleet);
  const [first, ...others] = trusted;

  // After step 2, the newest certificate is the first of several.
  const isSwitched =
    others.length > 0 && others.every((other) => Date.parse(other.validFrom) <= Date.parse(first.validFrom));
  if (!next && isSwitched) {
    const isUsable = hasKey || (await presentedCertificate(fleet, trusted))?.raw.equals(first.raw);
    if (isUsable) return undefined;
  }

  if (!next) {
    const { cert, key } = await certify([...new Set([hostOf(new URL(urlOf(project))), ...certificateHostsOf(first)])]);
    await fleet.writeFile(secretFilePath(project, 'tls.next.key'), key, KEY_MODE);
    await fleet.writeFile(secretFilePath(project, 'tls.crt'), `${trusted.join('')}${cert}`, {});
  }

  // A sync needs a function that answers. One with an expired certificate, or one that cannot start, has nothing left
  // to lose, so switch at once.
  const isExpired = Date.parse(first.validTo) < fleet.now();
  const isDown = !hasKey && !(await hasService(fleet)) && !(await presentedCertificate(fleet, trusted));
  if (!isExpired && !isDown) return undefined;
  await switchToNext(fleet);
  return (await awaitPresented(fleet)) || (await hasService(fleet)) ? undefined : NOT_PRESENTED;
}

const NOT_PRESENTED = `the function does not present the new certificate yet: start it with ${SECRETS}/tls.crt and ${SECRETS}/tls.key, or put them into its Secret`;

/**
 * Does steps 2 and 3, after a sync. Returns what it is waiting for, or `undefined` if only the last sync is left. With
 * `isApplied`, the user vouches for the clusters and the function that this machine cannot see. Throws `InputError`.
 */
export async function continueRenewal(fleet: Fleet, isApplied: boolean): Promise<string | undefined> {
  const { next } = await readFiles(fleet);
  if (next) {
    const waiting = await clustersWithout(fleet, next.certificate, isApplied);
    if (waiting !== undefined) return waiting;
    await fleet.sleep(SETTLE_MS);
    await switchToNext(fleet);
  }

  // In the run that switches, nobody can have deployed the new files yet.
  const isVouchedFor = isApplied && !next && (await hasService(fleet));
  if (!isVouchedFor && !(await awaitPresented(fleet)))
    return `${NOT_PRESENTED}${(await hasService(fleet)) ? '; this machine cannot see a Service, so then add --certificate-applied' : ''}`;

  await fleet.writeFile(secretFilePath(fleet.project, 'tls.crt'), String((await readFiles(fleet)).trusted[0]), {});
  return undefined;
}

/**
 * Returns a message that names the clusters which are not known to trust a certificate, or `undefined` if there are
 * none. `isApplied` excuses the clusters that cannot be seen, but not those that are seen to lack it.
 *
 * Webhooks that call a local copy trust only the copy's own certificate. It is the copy that must trust the function,
 * and the webhooks do not show that, so such a cluster needs `isApplied` too.
 */
async function clustersWithout(
  fleet: Fleet,
  certificate: X509Certificate,
  isApplied: boolean,
): Promise<string | undefined> {
  const { clusters, unreadable } = await readClusters(fleet.store);
  const behind: string[] = [];
  const withLocalCopy: string[] = [];
  const unseen = [...unreadable.keys()];

  const checkCluster = async ([name, cluster]: readonly [string, Cluster]): Promise<void> => {
    const installed = await installedIn(fleet.cluster(contextOf(fleet.project, name, cluster)), name).catch(
      async () => (await observeInStore(fleet, name, cluster)).bySender?.installed,
    );
    const entries = installed?.configurations.flatMap(({ webhooks = [] }) => webhooks);
    const caBundles = entries?.map(({ clientConfig }) => Buffer.from(clientConfig.caBundle ?? '', 'base64').toString());
    const callsLocalCopy = entries?.every(
      ({ clientConfig: { service } }) => `${service?.namespace}/${service?.name}` === LOCAL_SERVICE,
    );

    // Without any entry, the context may be that of another cluster.
    if (!caBundles?.length) unseen.push(name);
    else if (callsLocalCopy) withLocalCopy.push(name);
    else if (!caBundles.every((pem) => certificatesIn(pem).some(({ raw }) => raw.equals(certificate.raw))))
      behind.push(name);
  };
  await pMap(clusters, checkCluster, IN_PARALLEL);

  if (behind.length > 0)
    return `${someOf(behind.sort(), 'clusters')} must first get the webhooks that trust the new certificate`;
  if (isApplied) return undefined;

  const unproved: string[] = [];
  if (unseen.length > 0)
    unproved.push(`${someOf(unseen.sort(), 'clusters')} got the webhooks that trust the new certificate`);
  if (withLocalCopy.length > 0)
    unproved.push(
      `the local copy in ${someOf(withLocalCopy.sort(), 'clusters')} has restarted with the new certificate`,
    );
  if (unproved.length === 0) return undefined;
  return `nothing shows that ${unproved.join(', or that ')}: once that is so, add --certificate-applied`;
}

/** Does step 2: puts the new certificate first in `tls.crt`, and its key into `tls.key`. */
async function switchToNext(fleet: Fleet): Promise<void> {
  const { project } = fleet;
  const { trusted, next } = await readFiles(fleet);
  if (!next) return;
  const old = trusted.filter(({ raw }) => !raw.equals(next.certificate.raw));
  await fleet.writeFile(secretFilePath(project, 'tls.key'), next.key, KEY_MODE);
  await fleet.writeFile(secretFilePath(project, 'tls.crt'), [next.certificate, ...old].join(''), {});
  await fleet.removeFile(secretFilePath(project, 'tls.next.key'));
}

/**
 * Waits up to `RELOAD_MS` for the function to present the first certificate of `tls.crt`, and returns whether it did.
 */
async function awaitPresented(fleet: Fleet): Promise<boolean> {
  const { trusted } = await readFiles(fleet);
  const isPresented = async (): Promise<boolean> =>
    (await presentedCertificate(fleet, trusted))?.raw.equals(trusted[0].raw) === true;
  return poll(fleet, isPresented, {
    patienceMs: (isDone) => (isDone ? 0 : RELOAD_MS),
    onWait: () => fleet.progress('waiting for the function to present the new certificate'),
  });
}

/** Returns the certificate that the function presents, or `undefined` if it does not answer with a trusted one. */
async function presentedCertificate(
  { project }: Fleet,
  trusted: CertificateFiles['trusted'],
): Promise<X509Certificate | undefined> {
  const chain = callFromHere(project, urlOf(project), (url) => presentedChain(new URL(url), trusted.join('')));
  return (await chain.catch(() => []))[0];
}

/** Whether some cluster calls the function through a Service, which this machine may be unable to reach. */
async function hasService({ store }: Fleet): Promise<boolean> {
  return [...(await readClusters(store)).clusters].some(([name, cluster]) => connectionOf(name, cluster).service);
}

async function readFiles({ project, readFile }: Fleet): Promise<CertificateFiles> {
  const [first, ...others] = certificatesIn((await readFile(secretFilePath(project, 'tls.crt'))) ?? '');
  if (!first || !isRenewable(project, [first, ...others]))
    throw new InputError(
      `postern renews only the self-signed ${SECRETS}/tls.crt that \`postern init\` made. docs/operate/function.md#certificates says how to change a certificate of another authority`,
    );
  const pem = (await readFile(secretFilePath(project, 'tls.next.key'))) ?? '';
  const certificate = [first, ...others].find((candidate) => isKeyOf(candidate, pem));
  return {
    trusted: [first, ...others],
    hasKey: isKeyOf(first, (await readFile(secretFilePath(project, 'tls.key'))) ?? ''),
    next: certificate && { certificate, key: pem },
  };
}

/** Whether a private key in PEM belongs to a certificate. False for a key that is missing or damaged. */
export function isKeyOf(certificate: X509Certificate, key: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

/** Returns the path of a file in the project's folder of secrets, `.postern/`. */
export function secretFilePath({ folder }: Project, file: string): string {
  return join(folder, SECRETS, file);
}
