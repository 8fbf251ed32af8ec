/** Tries a registry for `postern doctor`: whether the function can log in, or read the images without a login. */
import { type CompiledAttestor, parseImage, registriesOf } from '#engine/policy';
import { isRefusal, Refused, statusFailure } from './failure.ts';
import { cloudOf, originOf } from './hosts.ts';
import { ping, request, type Session } from './login.ts';

/** Begins the message for a registry that may or may not need a login. `doctor` goes by it. */
export const UNPROVEN_LOGIN = 'but has no login for it';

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
  const logins = await Promise.all(ofHost.slice(-1).map((attestor) => ping({ ...shared, attestor }, host)));
  const isLoggedIn = logins.includes(true);

  // A login may be good only for the repositories that exist, so a pattern says nothing about it.
  const trials = ofHost.flatMap((attestor) => trialsOf(attestor, host)).filter(({ isExact }) => isExact || !isLoggedIn);
  const proofs = await Promise.all(trials.slice(0, MOST_REPOSITORIES).map((trial) => mayRead(shared, host, trial)));

  if (isLoggedIn) return 'logged in';
  if (proofs.every(Boolean)) return 'without credentials';
  return `${UNPROVEN_LOGIN}, and cannot tell whether the images are public: try one with \`postern check --verify-images\``;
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
  const url = new URL(`/v2/${repository}/manifests/${MISSING_DIGEST}`, originOf(host));
  // The clouds grant rights for a whole registry or folder. Docker Hub and GHCR refuse each name that they do not know.
  const isCertain = isExact || cloudOf(host) !== undefined;

  const reply = await request({ ...shared, attestor }, { host, repository }, url, {}).catch((error: unknown) => {
    // With 401, the token service has turned down anonymous callers as such.
    if (isCertain || !(error instanceof Refused) || error.status === 401) throw error;
  });
  if (reply && isRefusal(reply.status) && isCertain) throw statusFailure(host, reply.status);
  return reply?.status === 404;
}
