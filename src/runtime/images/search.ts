/**
 * Goes through what is filed for an image, the cheapest steps first, and stops as soon as the answer is known.
 *
 * cosign 3.0 labels attestations as signatures, so after a year of nightly scans one signature is among hundreds of
 * referrers that look alike. Only their manifests, and then the beginnings of their blobs, tell them apart.
 */
import type { Candidate, Evidence, Postponed } from './evidence.ts';
import { ImageFailure, LimitExceeded, TimedOut, Unavailable } from './failure.ts';

export interface Search {
  /** Whether all evidence must be seen. Otherwise large blobs are downloaded one at a time. */
  readonly needsAll: boolean;
  /** May reject, which counts as an error of the search. */
  examine(evidence: Evidence): Promise<void>;
  isDone(): boolean;
  /** Gets the length of each list of candidates that is longer than a few. */
  onPile(length: number): void;
}

/** How many candidates are read at a time: first, and from then on. Most images have no more than the first wave. */
const FIRST_WAVE = 16;
const WAVE = 100;
/** An image with a signature, provenance, an SBOM and a scan has no pile. */
const FEW = 4;

/** Resolves to the errors that occurred. Unless there are some or `isDone`, every candidate was examined. */
export async function searchEvidence(first: readonly Candidate[], search: Search): Promise<readonly unknown[]> {
  const errors: unknown[] = [];
  const postponed: Record<Postponed['until'], Candidate[]> = { beginnings: [], downloads: [] };
  // After one error, another candidate can still prove the image. After a wave of them, the registry is failing.
  const hasEnded = (): boolean =>
    search.isDone() || errors.length >= FIRST_WAVE || errors.some((error) => error instanceof LimitExceeded);

  const follow = async (candidate: Candidate): Promise<void> => {
    const found = await candidate();
    if (!found || search.isDone()) return;

    if (Array.isArray(found)) {
      if (found.length > FEW) search.onPile(found.length);
      await inWaves(found, FIRST_WAVE, WAVE);
    } else if (found.kind === 'postponed') postponed[found.until].push(found.read);
    else await search.examine(found);
  };

  const inWaves = async (candidates: readonly Candidate[], firstSize: number, laterSize: number): Promise<void> => {
    for (let start = 0, size = firstSize; start < candidates.length && !hasEnded(); start += size, size = laterSize) {
      const wave = candidates.slice(start, start + size);
      await Promise.all(wave.map((candidate) => follow(candidate).catch((error: unknown) => errors.push(error))));
    }
  };

  await inWaves(first, FIRST_WAVE, WAVE);
  await inWaves(postponed.beginnings, FIRST_WAVE, WAVE);
  const downloadsAtOnce = search.needsAll ? FIRST_WAVE : 1;
  await inWaves(postponed.downloads, downloadsAtOnce, downloadsAtOnce);
  return errors;
}

/**
 * Returns the failure with its cause and its remedy, if a pile of this length explains it.
 *
 * Anybody who can push to the repository can attach many signatures, and so cause a timeout or throttling. That must not
 * count as an outage of the registry, because `onUnavailable: Allow` would then admit the image.
 */
export function blamePile(error: unknown, length = 0): unknown {
  const isExplained =
    (error instanceof LimitExceeded && length > FEW) ||
    (error instanceof TimedOut && length > FIRST_WAVE) ||
    (error instanceof Unavailable && length > WAVE);
  if (!isExplained) return error;

  const cause = `its ${length} signatures and attestations are too many to read (${error.message})`;
  return new ImageFailure(`${cause}: delete the old ones from the registry, as docs/guides/images.md says`);
}
