/** Checks the evidence that a search finds for one digest, and keeps the reasons why some of it does not count. */
import { type CompiledAttestor, rootOriginOf } from '#engine/policy';
import { type Json, stringAt, valueAt } from '#engine/values';
import { objection } from './claims.ts';
import { type Evidence, tooMany } from './evidence.ts';
import { excerpt } from './failure.ts';
import { legacyBundle } from './legacy.ts';
import { MAX_SIGNATURES } from './limits.ts';
import type { Session } from './login.ts';
import type * as Sigstore from './sigstore.ts';

/** A signature or an attestation that anybody may have filed. */
export interface Unverified {
  /** The statement that it claims to have; `undefined` if it has none that can be read. */
  readonly claim: Json | undefined;
  /** Returns the signed text if it counts for the attestor. Throws `LimitExceeded`. */
  verify(): string | undefined;
}

export interface Examiner {
  /** Resolves to `undefined` for what cannot count. A statement of another type is not even named in a denial. */
  open(evidence: Exclude<Evidence, { kind: 'gap' }>): Promise<Unverified | undefined>;
  readonly objections: ReadonlySet<string>;
}

export function createExaminer(
  { verifyBundle }: typeof Sigstore,
  { attestor, spend }: Session,
  digest: string,
  predicateType: string,
): Examiner {
  const objections = new Set<string>();
  const checked = { bundle: 0, sig: 0, att: 0 };

  const open: Examiner['open'] = async (evidence) => {
    if (evidence.kind === 'notation') return void objections.add('it is by Notation, which is not supported');

    const bundle = evidence.kind === 'bundle' ? evidence.bundle : await legacyBundle(evidence).catch(() => null);
    const claim = claimOf(bundle);
    if (claim !== undefined && valueAt(claim, 'predicateType') !== predicateType) return undefined;

    const verify = (): string | undefined => {
      if (++checked[evidence.kind] > MAX_SIGNATURES) throw tooMany(predicateType);
      spend('signature checks');
      try {
        const signed = verifyBundle(bundle, evidence.kind === 'sig' ? evidence.content : undefined, attestor);
        const found = objection(signed, attestor, digest, predicateType);
        if (found === undefined) return new TextDecoder().decode(signed.payload);
        objections.add(found);
      } catch (error) {
        objections.add(whyInvalid(error, attestor));
      }
      return undefined;
    };
    return { claim, verify };
  };

  return { open, objections };
}

function claimOf(bundle: Json): Json | undefined {
  try {
    return JSON.parse(atob(stringAt(bundle, 'dsseEnvelope', 'payload'))) ?? undefined;
  } catch {
    return undefined;
  }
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
