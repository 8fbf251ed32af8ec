/** Verifies one digest for one attestor. */
import { type CompiledAttestor, type ImageAnswer, type ImageNeed, parseImage, rootOriginOf } from '#engine/policy';
import { objection } from './claims.ts';
import { candidatesFor, type Evidence, hasOtherType, SIGNATURE_TYPE, tooMany } from './evidence.ts';
import { excerpt, ImageFailure, Unavailable } from './failure.ts';
import { legacyBundle } from './legacy.ts';
import { MAX_SIGNATURES } from './limits.ts';
import type { Repository, Session } from './login.ts';
import { openRegistry } from './registry.ts';
import { searchEvidence } from './search.ts';

/** As long as the longest review. Those that join a search must learn of its pile too. */
const PILE_MS = 30_000;

/** Rejects with `ImageFailure` where the library cannot run. */
export function loadSigstore(): Promise<typeof import('./sigstore.ts')> {
  return import('./sigstore.ts').catch((error: unknown) => {
    throw new ImageFailure(
      `the function cannot load sigstore.mjs (${excerpt(error)}): deploy it as docs/guides/images.md says`,
    );
  });
}

/** Rejects with `ImageFailure` when the answer depends on something that could not be read. */
export async function verifyDigest(
  session: Session,
  image: Repository,
  digest: string,
  need: ImageNeed,
): Promise<ImageAnswer> {
  const { attestor, spend } = session;
  const isSignature = need.asks === 'signature';
  const type = isSignature ? SIGNATURE_TYPE : need.predicateType;
  const registry = openRegistry(session, parseImage(attestor.signatureRepository ?? '') ?? image);
  const { verifyBundle } = await loadSigstore();
  const statements = new Set<string>();
  const objections = new Set<string>();
  const gaps = new Set<string>();
  const checked = { bundle: 0, sig: 0, att: 0 };
  // One signature is enough. A policy that reads attestations must see all, or none: it may look for a bad one.
  const needsAll = need.asks === 'attestations';
  const isDone = (): boolean => !needsAll && statements.size > 0;

  const examine = async (evidence: Evidence): Promise<void> => {
    if (evidence.kind === 'gap') return void gaps.add(evidence.reason);
    if (evidence.kind === 'notation') return void objections.add('it is by Notation, which is not supported');
    const bundle = evidence.kind === 'bundle' ? evidence.bundle : await legacyBundle(evidence).catch(() => null);
    if (isDone() || hasOtherType(bundle, type)) return;
    if (++checked[evidence.kind] > MAX_SIGNATURES) throw tooMany(type);
    spend('signature checks');
    try {
      const signed = verifyBundle(bundle, evidence.kind === 'sig' ? evidence.content : undefined, attestor);
      const found = objection(signed, attestor, digest, type);
      if (found === undefined) statements.add(new TextDecoder().decode(signed.payload));
      else objections.add(found);
    } catch (error) {
      objections.add(whyInvalid(error, attestor));
    }
  };
  const onPile = (length: number): void => session.piles.set(digest, length, PILE_MS);
  const errors = await searchEvidence(candidatesFor(registry, digest, type), { needsAll, examine, isDone, onPile });

  if (isDone()) return { digest };
  if (errors.length > 0) throw errors.find((error) => !(error instanceof Unavailable)) ?? errors[0];
  // With a gap, a statement that was found still proves itself. But nobody may take those that were found for all.
  const [gap] = [...gaps].sort();
  const found = gap === undefined ? { digest, statements: [...statements].sort() } : { digest, gap };
  if (statements.size > 0) return found;
  const what = isSignature ? 'signature' : `attestation of type ${excerpt(type)}`;
  const why = [...objections].sort().slice(0, 3).join(', or ');
  const failure = why === '' ? `it has no ${what}` : `its ${what} does not count: ${why}`;
  return { ...found, failure: gap === undefined ? failure : `${failure}, as far as could be read: ${gap}` };
}

/** What `@sigstore/verify` says when the trusted root lacks the log, the authority or the key that a signature names. */
const NOT_IN_ROOT =
  /^(?:inclusion promise could not|invalid checkpoint signature|Failed to verify certificate chain|SCT verification failed|timestamp could not)/;

function whyInvalid(error: unknown, attestor: CompiledAttestor): string {
  if (!(error instanceof Error) || error instanceof TypeError) return 'it is malformed';
  if (!NOT_IN_ROOT.test(error.message)) return excerpt(error.message);
  const fix = 'if that is out of date, renew it with `postern add --trusted-root`';
  return `${excerpt(error.message)} with the trusted root \`${rootOriginOf(attestor).name}\` (${fix})`;
}
