/** The facts about images of one review. They stay the same in all its rounds, whatever a cache forgets meanwhile. */
import { type ImageFact, type ImageNeed, parseImage } from '#engine/policy';
import type { ImageSource } from '#runtime/facts';

export interface ReviewImages {
  read(need: ImageNeed): ImageFact | undefined;
  fetch(needs: readonly ImageNeed[]): Promise<void>;
}

/**
 * Where no registry is called, a tag stays unresolved, so that the validating policies still run. `advice` says how the
 * caller's user can have an image verified.
 */
export function offlineImages(advice: string): ImageSource {
  return {
    known: ({ asks, image }) =>
      asks === 'digest'
        ? { digest: parseImage(image)?.digest ?? '' }
        : { unknown: `image ${image} was not verified: ${advice}` },
  };
}

export const OFFLINE_IMAGES: ImageSource = offlineImages(
  '`check` needs --verify-images, a test or the playground its answer in `images`',
);

export function reviewImages(source: ImageSource = OFFLINE_IMAGES): ReviewImages {
  const facts = new Map<string, ImageFact | undefined>();
  return {
    read(need) {
      const fact = facts.get(need.key) ?? source.known(need);
      facts.set(need.key, fact);
      return fact;
    },
    async fetch(needs) {
      const answers = await source.fetch?.(needs);
      for (const [index, { key }] of needs.entries()) facts.set(key, answers?.[index]);
    },
  };
}
