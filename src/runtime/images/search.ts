/**
 * Goes through what is filed for an image, the cheapest steps first, and stops as soon as the answer is known.
 *
 * cosign 3.0 labels attestations as signatures, so after a year of nightly scans one signature is among hundreds of
 * referrers that look alike. Only their manifests, and then the beginnings of their blobs, tell them apart.
 */
import type { Dated, Evidence, EvidenceCandidate, Postponed } from './evidence.ts';
import { ImageFailure, LimitExceeded, TimedOut, Unavailable } from './failure.ts';

export interface EvidenceSearch {
  /** Whether all evidence must be seen. Otherwise large blobs are downloaded one at a time. */
  readonly needsAll: boolean;
  /** Examines one piece of evidence. A rejection counts as an error of the search. */
  examine(evidence: Evidence): Promise<void>;
  isDone(): boolean;
  /** Gets the length of each list of candidates that is longer than a few. */
  onPile(length: number): void;
}

/** What a search has verified. Unless there are `errors` or a `gap`, it has missed nothing that was asked for. */
export interface SearchFindings {
  readonly statements: ReadonlySet<string>;
  readonly errors: readonly unknown[];
  readonly gap?: string | undefined;
}

/** How many candidates are read at a time: first, and from then on. Most images have no more than the first wave. */
export const FIRST_WAVE = 16;
export const WAVE = 100;
/** An image with a signature, provenance, an SBOM and a scan has no pile. */
export const FEW = 4;

/** Resolves to the errors that occurred. Unless there are some or `isDone`, every candidate was examined. */
export async function searchEvidence(
  first: readonly EvidenceCandidate[],
  search: EvidenceSearch,
): Promise<readonly unknown[]> {
  const errors: unknown[] = [];
  const postponed: Record<Postponed['until'], EvidenceCandidate[]> = { beginnings: [], downloads: [] };
  // After one error, another candidate can still prove the image. After a wave of them, the registry is failing.
  const hasEnded = (): boolean =>
    search.isDone() || errors.length >= FIRST_WAVE || errors.some((error) => error instanceof LimitExceeded);

  const follow = async (step: EvidenceCandidate | Dated): Promise<void> => {
    const found = await (typeof step === 'function' ? step() : step.read());
    if (!found || search.isDone()) return;

    if (Array.isArray(found)) await followList(found);
    else if (found.kind === 'dated') await follow(found);
    else if (found.kind === 'postponed') postponed[found.until].push(found.read);
    else await search.examine(found);
  };

  const followList = async (steps: readonly (EvidenceCandidate | Dated)[]): Promise<void> => {
    if (steps.length > FEW) search.onPile(steps.length);
    await inWaves(steps.slice(0, FIRST_WAVE), FIRST_WAVE);
    // If the pile is of the type that is asked for, its first wave has the answer.
    if (!search.needsAll && steps.length > FIRST_WAVE) await followPostponed();
    await inWaves(steps.slice(FIRST_WAVE), WAVE);
  };

  const followPostponed = async (): Promise<void> => {
    await inWaves(postponed.beginnings.splice(0), FIRST_WAVE, WAVE);
    await inWaves(postponed.downloads.splice(0), search.needsAll ? FIRST_WAVE : 1);
  };

  const inWaves = async (
    steps: readonly (EvidenceCandidate | Dated)[],
    firstSize: number,
    laterSize = firstSize,
  ): Promise<void> => {
    for (let start = 0, size = firstSize; start < steps.length && !hasEnded(); start += size, size = laterSize) {
      const wave = steps.slice(start, start + size);
      await Promise.all(wave.map((step) => follow(step).catch((error: unknown) => errors.push(error))));
    }
  };

  await inWaves(first, FIRST_WAVE);
  await followPostponed();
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
