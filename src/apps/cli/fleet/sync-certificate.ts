/** What `postern sync` does to the certificate of a project: it adds a new host, or goes through the steps of a renewal. */
import type { ExitCode, Io } from '#authoring/output';
import { beginRenewal, continueRenewal, type Fleet, neededReissue, throughGate } from '#fleet/operations';
import { PROJECT_CERTIFICATE_DAYS, selfSigned } from '#fleet/project/self-signed.ts';
import type { Flag } from '../arguments.ts';

export const CERTIFICATE_FLAGS = {
  'renew-certificate': { help: 'replace the self-signed certificate of the function without a gap; needs no tls.key' },
  'certificate-applied': {
    help: 'with --renew-certificate: confirm that you have applied the files of the last run wherever this command cannot check that',
  },
} satisfies Readonly<Record<string, Flag>>;

export interface Renewal {
  /** A fleet reads the certificate once, so each step opens a new one. */
  open(): Promise<Fleet>;
  /** Runs a sync, and prints its report. */
  sync(fleet: Fleet): Promise<ExitCode>;
  readonly isApplied: boolean;
}

/** Goes as far as it can. Exit code 1: the renewal waits for something, and the same command continues it. Throws `InputError`. */
export async function renewCertificate({ open, sync, isApplied }: Renewal, io: Io): Promise<ExitCode> {
  const wait = (reason: string): ExitCode => {
    io.err(`postern: the renewal is not finished: ${reason}. Commit .postern/tls.crt, and run this command again\n`);
    return 1;
  };
  const step = async (run: (fleet: Fleet) => Promise<string | undefined>): Promise<string | undefined> =>
    throughGate(await open(), { way: 'publish', command: 'renewal', replaces: [] }, run);
  const stopped = await step((fleet) =>
    beginRenewal(fleet, (hosts) => selfSigned(hosts, io.now(), PROJECT_CERTIFICATE_DAYS)),
  );
  if (stopped !== undefined) return wait(stopped);
  // A cluster that fails here lacks the new certificate, which the next step finds out.
  await sync(await open());
  const waiting = await step((fleet) => continueRenewal(fleet, isApplied));
  if (waiting !== undefined) return wait(waiting);
  const code = await sync(await open());
  io.err('the certificate is renewed: commit .postern/tls.crt, and keep a copy of .postern/tls.key\n');
  return code;
}

/** Gives the certificate the host of a changed `url`. Call it before the fleet reads the certificate. Throws `InputError`. */
export async function certifyNewHost(fleet: Fleet, isDryRun: boolean): Promise<void> {
  const reissue = await neededReissue(fleet);
  if (!reissue) return;

  const { path, newHost, oldHosts } = reissue;
  if (!isDryRun) {
    const { cert } = await selfSigned([newHost, ...oldHosts], fleet.now(), PROJECT_CERTIFICATE_DAYS, reissue);
    await fleet.writeFile(path, cert, {});
  }
  fleet.notify(`${isDryRun ? 'would add' : 'added'} ${newHost} to the certificate in .postern/tls.crt`);
}
