/** Answers `images.verify` for a type by what `images.newestAttestations` has found, which saves a second search. */
import type { ImageAnswer, ImageNeed } from '#engine/policy';

/** Whether `need` asks for the newest of the attestations of which `verification` needs any. */
export function asksForNewest(need: ImageNeed, verification: ImageNeed): boolean {
  return (
    verification.asks === 'attestation' &&
    need.timeField !== undefined &&
    need.image === verification.image &&
    need.predicateType === verification.predicateType &&
    need.attestor.name === verification.attestor.name
  );
}

/**
 * Returns whether the image has an attestation, by the answer about its newest ones. `undefined` if the newest is
 * faulty, because an older one can still count.
 */
export function inferVerdict({ statements, ...verdict }: ImageAnswer): ImageAnswer | undefined {
  return statements || verdict.isUnavailable ? verdict : undefined;
}
