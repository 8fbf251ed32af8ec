/** The image verifier of one instance: its caches, and the source of facts for each review. */
import { type CompiledAttestor, type ImageAnswer, type ImageNeed, parseImage, registriesOf } from '#engine/policy';
import { memo, once } from '#engine/values';
import { createBoundedCache, type ImageSource, orAfter, type SingleFlight, singleFlight } from '#runtime/facts';
import { createConnections } from './connections.ts';
import type { RegistryCredentials } from './credentials.ts';
import { ImageFailure, TimedOut, timeoutFailure, Unavailable } from './failure.ts';
import type { RegistryFetch } from './http.ts';
import { asksForNewest, inferVerdict } from './implied-verdict.ts';
import { downloadLimit, reviewBudget, type Spend } from './limits.ts';
import type { ImageRepository, ReferrerNote, Session } from './login.ts';
import { probeRegistry } from './probe-registry.ts';
import { openRegistry } from './registry.ts';
import { blamePile } from './search.ts';
import { loadSigstore, verifyDigest } from './verify-digest.ts';

export interface VerifierOptions {
  readonly credentials?: RegistryCredentials | undefined;
  /** Bounds the caches. Downloads under way get twice as much, and at least what one review may take. */
  readonly cacheBytes: number;
  /** Reviews may wait for each other's requests. Not on Workers, where they would hang, nor on Lambda, which freezes between reviews. */
  readonly sharesRequests?: boolean | undefined;
  /** How many responses one review may wait for at a time, where the platform limits that. */
  readonly maxConnections?: number | undefined;
  /** Replaces the platform's `fetch`. */
  readonly registryFetch?: RegistryFetch | undefined;
  /** Milliseconds since the epoch. */
  readonly now?: () => number;
}

/** What the decisions of one review share. A review is decided again if the store brings another revision or snapshot. */
export interface ImageReview {
  /** What registries have answered so far. Only the verifier that has filled this can read it. */
  readonly answers: Map<string, ImageAnswer>;
  /**
   * A decision that begins after this time, in milliseconds since the epoch, leaves registries too little of theirs.
   * A timeout is then no outage, or a slow store would let `onUnavailable: Allow` admit any image.
   */
  readonly lateAfter: number;
}

export interface ImageVerifier {
  /** The source for one decision. It answers by the deadline, in milliseconds since the epoch. */
  source(deadline: number, review?: ImageReview): Required<ImageSource>;
  /** Tries each registry of the attestors. It never rejects. */
  probe(attestors: readonly CompiledAttestor[], deadline: number): Promise<readonly RegistryReport[]>;
}

export interface RegistryReport {
  readonly host: string;
  readonly isReached: boolean;
  /** How, or why not. */
  readonly message: string;
}

/** How long a deleted signature still counts, a new attestation is not seen, and a new signature is not. */
const LIFETIME_MS = { signature: 600_000, statements: 60_000, failure: 2_000 };
/** Shared requests go on after the review that began them: another one may have more time. */
const SHARED_MS = 10_000;
/** A review waits so much longer than its own requests, whose failures say more than a timeout. */
const GRACE_MS = 50;

export function createImageVerifier(options: VerifierOptions): ImageVerifier {
  const { credentials = async () => undefined, cacheBytes, sharesRequests = false, now = Date.now } = options;
  const verdicts = createBoundedCache<ImageAnswer>(cacheBytes * 0.6, now);
  const tokens = createBoundedCache<string>(cacheBytes * 0.15, now);
  const referrerNotes = createBoundedCache<ReferrerNote>(cacheBytes * 0.2, now);
  const piles = createBoundedCache<number>(cacheBytes * 0.025, now);
  const withoutApi = createBoundedCache<boolean>(cacheBytes * 0.025, now);
  const shared = sharesRequests ? singleFlight() : undefined;
  const withDownloads = downloadLimit(2 * cacheBytes);
  const idOf = attestorIds();
  const questionOf = ({ attestor, image, asks, predicateType, timeField }: ImageNeed): string =>
    JSON.stringify([idOf(attestor), image, asks, predicateType, timeField]);
  const keyOf = (need: ImageNeed, { host, repository }: ImageRepository, digest: string): string =>
    questionOf({ ...need, image: `${host}/${repository}@${digest}` });
  const timeLeft = (deadline: number): number => Math.max(1, Math.floor(deadline - now()));
  const sessionFor = (deadline: number, flights?: SingleFlight): Omit<Session, 'attestor'> => ({
    credentials,
    tokens,
    withoutApi,
    referrerNotes,
    piles,
    reads: new Map(),
    fetch: options.registryFetch,
    once: flights ?? singleFlight(),
    spend: reviewBudget(),
    connections: createConnections(options.maxConnections),
    signal: AbortSignal.timeout(Math.max(timeLeft(deadline), flights ? SHARED_MS : 0)),
    timeLeft: () => deadline - now(),
  });

  const known = (need: ImageNeed): ImageAnswer | undefined => {
    const image = parseImage(need.image);
    if (!image) return INVALID;
    const { digest } = image;
    if (digest === undefined) return undefined;
    return need.asks === 'digest' ? { digest } : verdicts.get(keyOf(need, image, digest));
  };

  const verdict = async (
    session: Session,
    need: ImageNeed,
    image: ImageRepository,
    digest: string,
  ): Promise<ImageAnswer> => {
    const key = keyOf(need, image, digest);
    return (
      verdicts.get(key) ??
      session.once(key, async () => {
        const answer = await verifyDigest(session, image, digest, need, now());
        verdicts.set(
          key,
          answer,
          LIFETIME_MS[
            answer.failure || answer.gap ? 'failure' : need.asks === 'signature' ? 'signature' : 'statements'
          ],
        );
        return answer;
      })
    );
  };

  /** `tags` has what this review has resolved: all its questions about a tag are about one digest. */
  const answer = async (
    session: Session,
    need: ImageNeed,
    tags: Map<string, Promise<string>>,
    { deadline, isLate }: { readonly deadline: number; readonly isLate: boolean },
  ): Promise<ImageAnswer> => {
    const image = parseImage(need.image);
    if (!image) return INVALID;
    const inTime = <T>(work: Promise<T>): Promise<T> =>
      orAfter(timeLeft(deadline) + GRACE_MS, work, () =>
        Promise.reject(timeoutFailure(image.host, session.connections)),
      );
    let { digest = '' } = image;
    try {
      if (digest === '') {
        const name = `${image.host}/${image.repository}:${image.tag}`;
        const resolving = tags.get(name) ?? session.once(name, () => resolve(session, image, image.tag));
        tags.set(name, resolving);
        digest = await inTime(resolving);
      }
      return need.asks === 'digest' ? { digest } : await inTime(verdict(session, need, image, digest));
    } catch (cause) {
      if (isLate && cause instanceof TimedOut) return { digest, failure: LITTLE_TIME };
      const error = blamePile(cause, piles.get(digest));
      return { digest, failure: reasonOf(error), isUnavailable: error instanceof Unavailable };
    }
  };

  return {
    source(deadline, review) {
      const time = { deadline, isLate: review !== undefined && now() > review.lateAfter };
      const begin = once(() => ({
        session: sessionFor(deadline, shared),
        tags: new Map<string, Promise<string>>(),
      }));
      return {
        known,
        async fetch(needs) {
          const earlier = (need: ImageNeed): ImageAnswer | undefined => review?.answers.get(questionOf(need));
          // No registry has failed here, so this is no outage.
          if (now() >= deadline) return needs.map((need) => earlier(need) ?? known(need) ?? TOO_LATE);

          const { session, tags } = begin();
          const ask = async (need: ImageNeed, spend: Spend): Promise<ImageAnswer> => {
            // `images.verify` would download any scan. So it waits for the newest one, if a policy asks for that too.
            const newest = needs.find((other) => asksForNewest(other, need));
            const implied = newest && inferVerdict(await askOnce(newest, spend));
            const image = implied && !implied.failure && parseImage(need.image);
            if (image) verdicts.set(keyOf(need, image, implied.digest), implied, LIFETIME_MS.statements);

            const found = implied ?? (await answer({ ...session, spend, attestor: need.attestor }, need, tags, time));
            review?.answers.set(questionOf(need), found);
            return found;
          };

          const asked = new Map<ImageNeed, ImageAnswer | Promise<ImageAnswer>>();
          const askOnce = (need: ImageNeed, spend: Spend): ImageAnswer | Promise<ImageAnswer> => {
            const found = asked.get(need) ?? earlier(need) ?? ask(need, spend);
            asked.set(need, found);
            return found;
          };
          return withDownloads(session.spend, (spend) => Promise.all(needs.map((need) => askOnce(need, spend))));
        },
      };
    },
    probe(attestors, deadline) {
      const session = sessionFor(deadline);
      const hosts = new Set(attestors.flatMap(registriesOf));
      return Promise.all(
        [...hosts].map((host) =>
          Promise.all([loadSigstore(), probeRegistry(session, host, attestors)]).then(
            ([, message]) => ({ host, isReached: true, message }),
            (error: unknown) => ({ host, isReached: false, message: reasonOf(error) }),
          ),
        ),
      );
    },
  };
}

const INVALID: ImageAnswer = { digest: '', failure: 'it is not a valid reference with a tag or a SHA-256 digest' };
const TOO_LATE: ImageAnswer = { digest: '', failure: 'no time was left to ask its registry' };

const LITTLE_TIME = 'too little time was left to ask its registry, because the store or the start was slow: try again';

async function resolve(session: Session, image: ImageRepository, tag: string): Promise<string> {
  const digest = await openRegistry(session, image).resolve(tag);
  if (digest === undefined) throw new ImageFailure(`${image.host} does not have this tag`);
  return digest;
}

/** Any other error is a bug, whose message could quote a credential. It must not become a 500, which can admit the image. */
function reasonOf(error: unknown): string {
  return error instanceof ImageFailure
    ? error.message
    : `internal error (${error instanceof Error ? error.name : typeof error})`;
}

const MAX_ATTESTORS = 64;

/** Numbers attestors by their content: a changed one finds nothing in the cache, and an unchanged one keeps it in a new bundle. */
function attestorIds(): (attestor: CompiledAttestor) => number {
  const byObject = new WeakMap<CompiledAttestor, number>();
  const byContent = memo<number>(MAX_ATTESTORS);
  let last = 0;
  return (attestor) => {
    const known = byObject.get(attestor);
    if (known !== undefined) return known;
    const id = byContent(JSON.stringify(attestor), () => ++last);
    byObject.set(attestor, id);
    return id;
  };
}
