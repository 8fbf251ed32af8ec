/** What the library leaves to its caller: who signed, for which image, and saying what. */
import { cachingRegexpCompiler } from '#engine/cel/runtime.ts';
import type { CompiledAttestor } from '#engine/policy';
import { isObject, objectAt, objectsAt, stringAt, unbounded } from '#engine/values';
import { SIGNATURE_TYPE } from './evidence.ts';
import { excerpt } from './failure.ts';
import { jsonOf } from './http.ts';
import type { CertifiedSigner, Signed } from './sigstore.ts';

/** Why a valid signature does not count; `undefined` when it does. */
export function objection(
  signed: Signed,
  attestor: CompiledAttestor,
  digest: string,
  predicateType: string,
): string | undefined {
  const { payload, payloadType, signer } = signed;
  if (signer && !isTrusted(signer, attestor)) {
    const source = signer.sourceRepository && ` for ${excerpt(signer.sourceRepository)}`;
    return `it was made by ${excerpt(signer.subject)}${source} (issuer ${excerpt(signer.issuer)})`;
  }
  const claim = jsonOf(payload);
  const isStatement = payloadType !== undefined;
  if (!isObject(claim) || (isStatement && payloadType !== 'application/vnd.in-toto+json'))
    return 'it is not about an image';
  if ((isStatement ? claim['predicateType'] : SIGNATURE_TYPE) !== predicateType) return 'it has another predicate type';
  const subject = objectsAt(claim, 'subject').find((one) => `sha256:${stringAt(one, 'digest', 'sha256')}` === digest);
  if (isStatement ? !subject : stringAt(claim, 'critical', 'image', 'docker-manifest-digest') !== digest)
    return 'it is for another digest';
  if (predicateType !== SIGNATURE_TYPE) return undefined;
  const annotations = isStatement ? objectAt(subject, 'annotations') : objectAt(claim, 'optional');
  const missing = Object.entries(attestor.annotations ?? {}).find(
    ([name, value]) => stringAt(annotations, name) !== value,
  );
  return missing && `it lacks the annotation ${missing.join('=')}`;
}

export function isTrusted(signer: CertifiedSigner, { identities }: Pick<CompiledAttestor, 'identities'>): boolean {
  return identities.some(
    (one) =>
      fits(signer.issuer, one.issuer, one.issuerRegExp) &&
      fits(signer.subject, one.subject, one.subjectRegExp) &&
      fits(signer.sourceRepository, one.sourceRepository),
  );
}

const compile = cachingRegexpCompiler();

/** As in cosign, a pattern matches anywhere. */
function fits(text: string, exact: string | undefined, pattern?: string): boolean {
  if (pattern === undefined) return exact === undefined || exact === text;
  const regexp = compile(pattern, unbounded());
  return !('error' in regexp) && regexp.test(text, unbounded());
}
