/** The bounds of image verification. Beyond any of them an image is not verified, also with `onUnavailable: Allow`. */
import { ImageFailure, LimitExceeded } from './failure.ts';

/** Signatures, or attestations of one type, of one image in one format. */
export const MAX_SIGNATURES = 100;
export const MAX_PAGES = 20;
export const MAX_REDIRECTS = 3;
/** The size limit of a manifest, a signature or an attestation. */
export const MAX_BODY_BYTES = 4 * 2 ** 20;
/** A larger bundle is an attestation, such as an SBOM, and is not fetched for a signature. */
export const MAX_SIGNATURE_BYTES = 256 * 1024;

/** A blob up to this size is downloaded whole. Of a larger one, so much is read first, to learn its type. */
export const SMALL_BLOB_BYTES = 16 * 1024;

const PER_REVIEW = { requests: 1_000, bytes: 12 * 2 ** 20, 'signature checks': 256 };

/** Counts what one review uses. Throws `ImageFailure`. */
export type Spend = (what: keyof typeof PER_REVIEW, amount?: number) => void;

export function reviewBudget(): Spend {
  const left = { ...PER_REVIEW };
  return (what, amount = 1) => {
    left[what] -= amount;
    if (left[what] < 0)
      throw new LimitExceeded(`the images of this request need more than ${PER_REVIEW[what]} ${what}`);
  };
}

/** Does some work, whose bytes count for the whole instance until it ends. */
export type WithDownloads = <T>(spend: Spend, work: (spend: Spend) => Promise<T>) => Promise<T>;

/** Bounds the downloads of all reviews under way: an instance that runs out of memory answers none, which can admit their images. */
export function downloadLimit(maxBytes: number): WithDownloads {
  let total = 0;
  return async (spend, work) => {
    let own = 0;
    let isOpen = true;
    try {
      return await work((what, amount = 1) => {
        spend(what, amount);
        if (what !== 'bytes' || !isOpen) return;
        if (total + amount > Math.max(maxBytes, PER_REVIEW.bytes))
          throw new ImageFailure('too many large attestations are being fetched: try again');
        total += amount;
        own += amount;
      });
    } finally {
      isOpen = false;
      total -= own;
    }
  };
}
