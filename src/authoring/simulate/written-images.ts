/** Written answers in place of registries, for tests and the playground (docs/guides/images.md). */
import * as v from 'valibot';
import { type ImageAnswer, type ImageNeed, parseImage } from '#engine/policy';
import { described, type Read } from '#engine/schema';
import { type Json, parseJson, stringifyJson } from '#engine/values';
import { OFFLINE_IMAGES } from '#runtime/admission';
import type { ImageSource } from '#runtime/facts';
import { missingTimeText, timeOfStatement } from '#runtime/images/statement-time.ts';

export const WRITTEN_IMAGES = v.array(
  v.strictObject({
    image: described(
      'A reference. With a tag and a digest, the tag resolves to that digest.',
      v.pipe(
        v.string(),
        v.check((text) => parseImage(text) !== undefined, 'like ghcr.io/shop/api:1.2@sha256:<64 digits>'),
      ),
    ),
    signedBy: v.exactOptional(described('The attestors that verify its signature.', v.array(v.string()))),
    attestations: v.exactOptional(
      v.array(v.strictObject({ attestor: v.string(), predicateType: v.string(), predicate: v.exactOptional(v.any()) })),
    ),
    unavailable: v.exactOptional(described('Its registry is down.', v.boolean())),
  }),
);
export type WrittenImages = Read<typeof WRITTEN_IMAGES>;

/** That of an image that is written without one. */
const SOME_DIGEST = `sha256:${'0'.repeat(64)}`;

/** A question about an image that is not written cannot be decided. */
export function writtenImages(written: WrittenImages): ImageSource {
  return {
    known(need) {
      const asked = parseImage(need.image);
      for (const entry of written) {
        const { host, repository, tag, digest = SOME_DIGEST } = parseImage(entry.image) ?? {};
        if (!asked || host !== asked.host || repository !== asked.repository) continue;
        if (asked.digest ? asked.digest !== digest : asked.tag !== tag) continue;
        if (!entry.unavailable) return answerOf(entry, digest, need);
        return { digest: asked.digest ?? '', failure: `${host} cannot be reached`, isUnavailable: true };
      }
      return OFFLINE_IMAGES.known(need);
    },
  };
}

function answerOf(
  { image, signedBy = [], attestations = [] }: WrittenImages[number],
  digest: string,
  { asks, attestor, predicateType, timeField }: ImageNeed,
): ImageAnswer {
  if (asks === 'digest') return { digest };
  if (asks === 'signature')
    return signedBy.includes(attestor.name) ? { digest } : { digest, failure: 'it has no signature' };
  const subject = [{ name: image, digest: { sha256: digest.slice('sha256:'.length) } }];
  const statements = attestations
    .filter((one) => one.attestor === attestor.name && one.predicateType === predicateType)
    .map(({ predicate = {} }) =>
      stringifyJson({ _type: 'https://in-toto.io/Statement/v1', subject, predicateType, predicate: predicate as Json }),
    );
  if (statements.length === 0) return { digest, statements, failure: `it has no attestation of type ${predicateType}` };
  if (timeField === undefined) return { digest, statements };

  const times = statements.flatMap((text) => timeOfStatement(parseJson(text), timeField) ?? []);
  if (times.length < statements.length) return { digest, failure: missingTimeText(timeField) };
  const newest = Math.max(...times);
  return { digest, statements: statements.filter((_, index) => times[index] === newest) };
}
