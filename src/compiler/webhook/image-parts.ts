/**
 * Rules out pairs of shipped policies that use different parts of one image. In `ghcr.io/shop/api:1.2@sha256:…`, a mirror
 * replaces the start and pinning adds the end. The analysis of fields sees only that both policies use `image`, and it
 * cannot follow parts of a string through regular expressions. So a table states the part for each shipped policy.
 *
 * It finds a policy by a digest of its CEL, and not by its name, so it claims nothing about an edited copy. Like that
 * analysis, it is about creations.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type { KnownParams } from '#compiler/compile';
import type { CompiledMutatingPolicy, CompiledValidatingPolicy } from '#engine/policy';
import { own, stringifyJson } from '#engine/values';

/** The `start` of an image is its registry and path, and the `end` its tag and digest. */
type ImagePart = 'start' | 'end';

/**
 * The only part that a policy changes or depends on, by the digest of its logic. If you change one of these policies,
 * `test/policies/patch-dependencies.long.test.ts` fails: check that its row still holds, and add its new digest.
 */
const PARTS: ReadonlyMap<string, ImagePart> = new Map([
  // image-mirror keeps all from the last slash on.
  ['f4cdf00a5131d493', 'start'],
  // image-registries compares prefixes. One without `@` matches an image with a digest only if it does so without.
  ['43b2b4b09945f4ef', 'start'],
  // image-pinning appends `@` and a digest.
  ['609b9a9b9e3e2fa2', 'end'],
  // image-digests looks for `@sha256:` or `@sha512:`.
  ['03105cfe243e1708', 'end'],
  // latest-tag looks for `@`, and at what follows the last slash.
  ['c7b8828f5aedc499', 'end'],
]);

export function useOtherImageParts(
  mutation: CompiledMutatingPolicy,
  validation: CompiledValidatingPolicy,
  params: Readonly<Record<'mutation' | 'validation', KnownParams>>,
): boolean {
  const [changed, judged] = [PARTS.get(logicDigest(mutation)), PARTS.get(logicDigest(validation))];
  if (changed === undefined || judged === undefined || changed === judged) return false;

  // With `@` in a mirror or a prefix, the start of an image would reach into its digest.
  return Object.values(params).every((known) => known?.every((param) => !hasAtSign(param)));
}

function hasAtSign(param: NonNullable<KnownParams>[number]): boolean {
  return stringifyJson(own(param, 'data') ?? null).includes('@');
}

/**
 * Digests the variables, and the validations or mutations. Teams edit the match conditions to exempt namespaces, so those
 * count only if they mention images.
 */
function logicDigest(policy: CompiledMutatingPolicy | CompiledValidatingPolicy): string {
  const conditions = policy.matchConditions.filter(({ expression }) => expression.source.includes('image'));
  const steps = 'mutations' in policy ? policy.mutations : policy.validations;
  const sources = [...conditions, ...policy.variables, ...steps].map(({ expression }) => expression?.source);

  return bytesToHex(sha256(utf8ToBytes(JSON.stringify(sources)))).slice(0, 16);
}
