/**
 * Finds out whether the self-signed certificate must be issued again. `apps/cli/fleet/sync-certificate.ts` does that.
 *
 * After a change of `url`, the certificate of `postern init` lacks the new host. It is then issued again with the same
 * key and subject. To Go's verifier each of the two has signed the other, so an API server that trusts either accepts
 * both. That leaves no gap, and needs none of the steps of a renewal.
 */
import { isIP } from 'node:net';
import { isAddress } from '#fleet/project';
import type { Fleet } from '../fleet.ts';
import { certificateHostsOf, certificatesIn, hostOf } from './chain.ts';
import { isKeyOf, isRenewable, secretFilePath } from './renewal.ts';

export interface Reissue {
  /** The file of the certificate. */
  readonly path: string;
  readonly newHost: string;
  readonly oldHosts: readonly string[];
  readonly commonName: string;
  /** The private key, in PEM. */
  readonly key: string;
}

/**
 * Returns what is needed to issue the certificate again for the host of `url`. Returns `undefined` if it has that host
 * already, or if this machine does not hold the function's files. Throws `InputError`.
 */
export async function neededReissue({ project, readFile }: Fleet): Promise<Reissue | undefined> {
  const { url, store, certificate: path } = project;
  // Only a store that is a folder, and not a bucket's address, suggests that the function runs from these files.
  if (isAddress(store) || path === undefined || !url?.startsWith('https:')) return undefined;

  // The file has a second certificate during a renewal.
  const [certificate, next] = certificatesIn((await readFile(path)) ?? '');
  if (!certificate || next || !isRenewable(project, [certificate])) return undefined;

  const newHost = hostOf(new URL(url));
  if (isIP(newHost) ? certificate.checkIP(newHost) : certificate.checkHost(newHost)) return undefined;

  const [, commonName] = /^CN=(postern.*)$/.exec(certificate.subject) ?? [];
  const key = (await readFile(secretFilePath(project, 'tls.key'))) ?? '';
  if (commonName === undefined || !isKeyOf(certificate, key)) return undefined;
  return { path, newHost, oldHosts: certificateHostsOf(certificate), commonName, key };
}
