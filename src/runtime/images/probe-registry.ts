/** Tries a registry for `postern doctor`: whether the function may read the attestors' repositories there. */
import { type CompiledAttestor, parseImage, registriesOf } from '#engine/policy';
import { ImageFailure, isLoginRefusal, LoginRefused, statusFailure } from './failure.ts';
import { cloudOf, registryOriginOf } from './hosts.ts';
import { ping, request, type Session } from './login.ts';

/** The messages for a registry that has allowed a read. `doctor` goes by them. */
export const PROVEN_READS = { withLogin: 'logged in, and may read', anonymous: 'without credentials' };

/** Begins the message for a wrong password. A sender then waits longer, so that the account is not locked. */
export const REFUSED_PASSWORD = 'the password is refused';

const TRY_AN_IMAGE = 'try one with `postern check --verify-images`';

/** Takes the place of a `*`. A registry answers 404 for it if the caller may read there. */
const STAND_IN = 'postern-probe';
const MISSING_DIGEST = `sha256:${'0'.repeat(64)}`;
/** Bounds the requests for one registry. */
const MOST_REPOSITORIES = 4;

interface Trial {
  readonly attestor: CompiledAttestor;
  readonly repository: string;
  /** Whether the attestor names just this repository, and not a pattern. */
  readonly isExact: boolean;
}

/** Resolves to how the function gets in. Rejects with `ImageFailure` if it does not. */
export async function probeRegistry(
  shared: Omit<Session, 'attestor'>,
  host: string,
  attestors: readonly CompiledAttestor[],
): Promise<string> {
  const ofHost = attestors.filter((attestor) => registriesOf(attestor).includes(host));
  const logins = await Promise.all(ofHost.slice(-1).map((attestor) => tryLogin({ ...shared, attestor }, host)));
  const isLoggedIn = logins.includes(true);

  const exactFirst = ofHost
    .flatMap((attestor) => trialsOf(attestor, host))
    .sort((left, right) => Number(right.isExact) - Number(left.isExact));
  const proofs = await Promise.all(
    exactFirst.slice(0, MOST_REPOSITORIES).map((trial) => {
      const reading = mayRead(shared, host, trial);
      // A login may be good only for the repositories that exist, so a failure for a made-up name proves nothing.
      return isLoggedIn && !trial.isExact ? reading.catch(() => false) : reading;
    }),
  );

  if (proofs.length > 0 && proofs.every(Boolean)) return isLoggedIn ? PROVEN_READS.withLogin : PROVEN_READS.anonymous;
  return isLoggedIn
    ? `logged in, but cannot tell a missing repository from a missing right to read images: ${TRY_AN_IMAGE}`
    : `but has no login for it, and cannot tell whether the images are public: ${TRY_AN_IMAGE}`;
}

/** Like `ping`, but says so if the registry refuses a password. */
async function tryLogin(session: Session, host: string): Promise<boolean> {
  const { credentials, signal } = session;
  try {
    return await ping(session, host);
  } catch (error) {
    if (!(error instanceof LoginRefused) || credentials.usesIdentity?.(host)) throw error;

    const hasPassword = (await credentials(host, signal)) !== undefined;
    throw hasPassword ? new ImageFailure(`${REFUSED_PASSWORD}: ${error.message}`) : error;
  }
}

function trialsOf(attestor: CompiledAttestor, host: string): readonly Trial[] {
  return [...attestor.images, attestor.signatureRepository ?? ''].flatMap((pattern) => {
    const image = parseImage(pattern.replace(/\*+/g, STAND_IN));
    return image?.host === host ? [{ attestor, repository: image.repository, isExact: !pattern.includes('*') }] : [];
  });
}

/** Resolves to `false` for a refusal that may only mean that the repository does not exist. Rejects for any other. */
async function mayRead(shared: Omit<Session, 'attestor'>, host: string, trial: Trial): Promise<boolean> {
  const { attestor, repository, isExact } = trial;
  const url = new URL(`/v2/${repository}/manifests/${MISSING_DIGEST}`, registryOriginOf(host));
  // The clouds grant rights for a whole registry or folder. Docker Hub and GHCR refuse each name that they do not know.
  const isCertain = isExact || cloudOf(host) !== undefined;

  // Docker Hub counts a GET of a manifest as a pull, but no HEAD.
  const sent = { method: 'HEAD' } as const;
  const reply = await request({ ...shared, attestor }, { host, repository }, url, sent).catch((error: unknown) => {
    // With 401, the token service has turned down anonymous callers as such.
    if (isCertain || !(error instanceof LoginRefused) || error.status === 401) throw error;
  });
  if (reply && isLoginRefusal(reply.status) && isCertain) throw statusFailure(host, reply.status);
  return reply?.status === 404;
}
