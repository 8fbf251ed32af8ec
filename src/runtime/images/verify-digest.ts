/** Verifies one digest for one attestor. */
import { type ImageAnswer, type ImageNeed, parseImage } from '#engine/policy';
import { candidatesFor, type Evidence, type EvidenceCandidate, SIGNATURE_TYPE } from './evidence.ts';
import { createExaminer, type Examiner } from './examiner.ts';
import { excerpt, ImageFailure, Unavailable } from './failure.ts';
import type { ImageRepository, Session } from './login.ts';
import { openRegistry } from './registry.ts';
import { type EvidenceSearch, type SearchFindings, searchEvidence } from './search.ts';
import { searchNewest } from './search-newest.ts';

/** As long as the longest review. Those that join a search must learn of its pile too. */
const PILE_MS = 30_000;

/** Loads the Sigstore library. Rejects with `ImageFailure` where it cannot run. */
export function loadSigstore(): Promise<typeof import('./sigstore.ts')> {
  return import('./sigstore.ts').catch((error: unknown) => {
    throw new ImageFailure(
      `the function cannot load sigstore.mjs (${excerpt(error)}): deploy it with the function; for a Worker, \`postern init --upgrade\` adds it to wrangler.toml`,
      { cause: error },
    );
  });
}

/**
 * Verifies the signature or the attestations of an image's digest. Rejects with `ImageFailure` when the answer depends
 * on something that could not be read. `now` is in milliseconds since the epoch.
 */
export async function verifyDigest(
  session: Session,
  image: ImageRepository,
  digest: string,
  need: ImageNeed,
  now: number,
): Promise<ImageAnswer> {
  const { asks, timeField } = need;
  const type = asks === 'signature' ? SIGNATURE_TYPE : need.predicateType;
  const registry = openRegistry(session, parseImage(session.attestor.signatureRepository ?? '') ?? image);
  const examiner = createExaminer(await loadSigstore(), session, digest, type);
  const candidates = candidatesFor(registry, digest, type);
  const onPile = (length: number): void => session.piles.set(digest, length, PILE_MS);

  // One signature is enough. A policy that reads attestations must see all, or none: it may look for a bad one.
  const needsAll = asks === 'attestations';
  const { statements, errors, gap } =
    timeField === undefined
      ? await collect(candidates, examiner, { needsAll, onPile })
      : await searchNewest(candidates, { timeField, examiner, now, onPile });

  if (!needsAll && statements.size > 0) return { digest };
  if (errors.length > 0) throw errors.find((error) => !(error instanceof Unavailable)) ?? errors[0];
  // With a gap, a statement that was found still proves itself. But nobody may take those that were found for all.
  const found = gap === undefined ? { digest, statements: [...statements].sort() } : { digest, gap };
  if (statements.size > 0) return found;

  const what = asks === 'signature' ? 'signature' : `attestation of type ${excerpt(type)}`;
  const why = [...examiner.objections].sort().slice(0, 3).join(', or ');
  const failure = why === '' ? `it has no ${what}` : `its ${what} does not count: ${why}`;
  return { ...found, failure: gap === undefined ? failure : `${failure}, as far as could be read: ${gap}` };
}

/** Collects the statements that count: all of them, or else just the first. */
async function collect(
  candidates: readonly EvidenceCandidate[],
  examiner: Examiner,
  { needsAll, onPile }: Pick<EvidenceSearch, 'needsAll' | 'onPile'>,
): Promise<SearchFindings> {
  const statements = new Set<string>();
  const gaps: string[] = [];
  const isDone = (): boolean => !needsAll && statements.size > 0;

  const examine = async (evidence: Evidence): Promise<void> => {
    if (evidence.kind === 'gap') return void gaps.push(evidence.reason);
    const unverified = await examiner.open(evidence);
    const statement = isDone() ? undefined : unverified?.verify();
    if (statement !== undefined) statements.add(statement);
  };

  const errors = await searchEvidence(candidates, { needsAll, examine, isDone, onPile });
  return { statements, errors, gap: gaps.sort()[0] };
}
