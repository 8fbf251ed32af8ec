/** Finds what is filed for an image, in both of cosign's formats. Nothing here is verified yet. */
import { isObject, type Json, type JsonObject, objectsAt, stringAt } from '#engine/values';
import { excerpt, ImageFailure, LimitExceeded } from './failure.ts';
import { jsonOf } from './http.ts';
import { MAX_BODY_BYTES, MAX_SIGNATURE_BYTES, MAX_SIGNATURES, SMALL_BLOB_BYTES } from './limits.ts';
import type { Registry } from './registry.ts';
import { BEGINNING_BYTES, statedType } from './stated-type.ts';
import { parseTime } from './statement-time.ts';

export type Evidence =
  | { readonly kind: 'bundle'; readonly bundle: Json }
  /** A layer in the legacy format: its descriptor, and its content. */
  | { readonly kind: 'sig' | 'att'; readonly layer: JsonObject; readonly content: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'notation' }
  /** Something that may be filed for the image could not be read, and trying again will probably not help. */
  | { readonly kind: 'gap'; readonly reason: string };

/** A step that costs much, and so waits until the cheaper ones have found nothing. */
export interface Postponed {
  readonly kind: 'postponed';
  readonly until: 'beginnings' | 'downloads';
  readonly read: EvidenceCandidate;
}

/** A step towards something whose manifest says when it was filed. That date is not signed. */
export interface Dated {
  readonly kind: 'dated';
  /** Milliseconds since the epoch. */
  readonly filedAt: number;
  readonly read: EvidenceCandidate;
}

/** Fetches one piece, or a manifest that lists further ones. `undefined` when it is something else. Rejects with `ImageFailure`. */
export type EvidenceCandidate = () => Promise<Evidence | Postponed | Dated | (EvidenceCandidate | Dated)[] | undefined>;

/** The type of the statement that a signature is in the bundle format. */
export const SIGNATURE_TYPE = 'https://sigstore.dev/cosign/sign/v1';

const BUNDLE = 'application/vnd.dev.sigstore.bundle';
const NOTATION = 'application/vnd.cncf.notary.signature';
/** Some clients copy the type of the config into the fallback tag, instead of that of the artifact. */
const UNTYPED = ['', 'application/vnd.oci.empty.v1+json'];

/** What `--registry-referrers-mode=oci-1-1` gives a manifest in the legacy format. */
const legacyType = (predicateType: string): string =>
  `application/vnd.dev.cosign.artifact.${legacyKind(predicateType)}.v1+json`;
const legacyKind = (predicateType: string): 'sig' | 'att' => (predicateType === SIGNATURE_TYPE ? 'sig' : 'att');

/** Noted in place of the type of a referrer that is too large for a signature. A predicate type is never empty. */
const NO_SIGNATURE = '';

const DELETED: Evidence = {
  kind: 'gap',
  reason: 'its registry lists a signature or attestation that it does not have',
};

/** The places where statements of a type can be: the referrers of the image, and its legacy tag. */
export function candidatesFor(registry: Registry, digest: string, predicateType: string): EvidenceCandidate[] {
  return [
    () => referrersOf(registry, digest, predicateType),
    async () => {
      const found = await registry.tagged(`${digest.replace(':', '-')}.${legacyKind(predicateType)}`);
      return layersOf(registry, found?.manifest, predicateType);
    },
  ];
}

async function referrersOf(registry: Registry, digest: string, predicateType: string): ReturnType<EvidenceCandidate> {
  const canFit = (one: Json): boolean => {
    const type = stringAt(one, 'artifactType');
    // cosign 3.0 labels its attestations as signatures.
    const stated = stringAt(one, 'annotations', 'dev.sigstore.bundle.predicateType');
    return (
      (type.startsWith(BUNDLE) || [NOTATION, legacyType(predicateType), ...UNTYPED].includes(type)) &&
      ['', SIGNATURE_TYPE, predicateType].includes(stated)
    );
  };
  const isRuledOut = (referrer: JsonObject): boolean => {
    const { type } = registry.known(stringAt(referrer, 'digest'));
    return type === NO_SIGNATURE ? predicateType === SIGNATURE_TYPE : type !== undefined && type !== predicateType;
  };

  const readManifest = async (name: string): ReturnType<EvidenceCandidate> => {
    const bytes = await registry.content('manifests', name);
    if (!bytes) return DELETED;
    const manifest = jsonOf(bytes);
    if (!isObject(manifest) || !canFit(manifest)) return undefined;
    const types = [stringAt(manifest, 'artifactType'), stringAt(manifest, 'config', 'mediaType')];
    if (types.includes(legacyType(predicateType))) return layersOf(registry, manifest, predicateType);

    const layer = objectsAt(manifest, 'layers').find((one) => stringAt(one, 'mediaType').startsWith(BUNDLE));
    if (!layer) return undefined;
    const read: EvidenceCandidate = () =>
      readLayer(registry, layer, predicateType, {
        toEvidence: (content) => ({ kind: 'bundle', bundle: jsonOf(content) }),
        onType: (type) => registry.note(name, { type }),
      });

    const filedAt = filingDateOf(manifest);
    if (filedAt === undefined) return read();
    registry.note(name, { filedAt });
    return { kind: 'dated', filedAt, read };
  };

  // Under the fallback tag, cosign lists no annotations. The date is then known only once the manifest was read.
  const stepOf = (referrer: JsonObject): EvidenceCandidate | Dated => {
    if (referrer['artifactType'] === NOTATION) return async () => ({ kind: 'notation' });
    const name = stringAt(referrer, 'digest');
    const read: EvidenceCandidate = () => readManifest(name);
    const filedAt = filingDateOf(referrer) ?? registry.known(name).filedAt;
    return filedAt === undefined ? read : { kind: 'dated', filedAt, read };
  };

  const { descriptors, gap } = await registry.referrers(digest);
  const steps = fromBothEnds(descriptors.filter((referrer) => canFit(referrer) && !isRuledOut(referrer))).map(stepOf);
  return gap === undefined ? steps : [...steps, async () => ({ kind: 'gap', reason: gap })];
}

function filingDateOf(manifestOrDescriptor: JsonObject): number | undefined {
  return parseTime(stringAt(manifestOrDescriptor, 'annotations', 'org.opencontainers.image.created'));
}

/**
 * Orders descriptors as oldest, newest, second oldest, and so on. Signatures and provenance are filed at the build, or
 * else lately, and scans pile up in between.
 */
function fromBothEnds(descriptors: readonly JsonObject[]): readonly JsonObject[] {
  const byDate = [...descriptors].sort((left, right) => (filingDateOf(left) ?? 0) - (filingDateOf(right) ?? 0));
  return byDate.map((same, index) => byDate.at(index % 2 === 0 ? index / 2 : -(index + 1) / 2) ?? same);
}

/** The layers of a manifest in the legacy format that can have a statement of this type. */
function layersOf(registry: Registry, manifest: JsonObject | undefined, predicateType: string): EvidenceCandidate[] {
  const kind = legacyKind(predicateType);
  const layers = objectsAt(manifest, 'layers').filter((layer) =>
    ['', predicateType].includes(stringAt(layer, 'annotations', 'predicateType')),
  );
  if (kind === 'sig' && layers.length > MAX_SIGNATURES) throw tooMany(predicateType);

  return fromBothEnds(layers).map(
    (layer) => () => readLayer(registry, layer, predicateType, { toEvidence: (content) => ({ kind, layer, content }) }),
  );
}

interface LayerReader {
  toEvidence(content: Uint8Array<ArrayBuffer>): Evidence;
  /** Gets the predicate type that the blob states, or `NO_SIGNATURE`. */
  onType?(type: string): void;
}

/** Reads the blob of a layer. One that is not small takes two more steps: its beginning, and the rest if it can fit. */
async function readLayer(
  registry: Registry,
  layer: JsonObject,
  predicateType: string,
  { toEvidence, onType }: LayerReader,
): ReturnType<EvidenceCandidate> {
  const [digest, size] = [stringAt(layer, 'digest'), Number(layer['size'])];
  const typeIn = (beginning: Uint8Array | undefined): string | undefined => {
    const stated = beginning && statedType(beginning);
    if (stated !== undefined) onType?.(stated);
    return stated;
  };

  const download: EvidenceCandidate = async () => {
    const content = await registry.content('blobs', digest);
    typeIn(content?.subarray(0, BEGINNING_BYTES));
    return content ? toEvidence(content) : DELETED;
  };

  const peek: EvidenceCandidate = async () => {
    const stated =
      typeIn(await registry.beginning(digest, SMALL_BLOB_BYTES)) ??
      typeIn(await registry.beginning(digest, BEGINNING_BYTES));
    if (stated !== undefined && stated !== predicateType) return undefined;
    if (size <= MAX_BODY_BYTES) return { kind: 'postponed', until: 'downloads', read: download };

    const reason = `it has an attestation of more than ${MAX_BODY_BYTES} bytes`;
    if (stated === undefined) return { kind: 'gap', reason };
    throw new ImageFailure(reason);
  };

  if (!(size > SMALL_BLOB_BYTES)) return download();
  if (size <= MAX_SIGNATURE_BYTES || predicateType !== SIGNATURE_TYPE)
    return { kind: 'postponed', until: 'beginnings', read: peek };

  onType?.(NO_SIGNATURE);
  return undefined;
}

export function tooMany(predicateType: string): LimitExceeded {
  const what = predicateType === SIGNATURE_TYPE ? 'signatures' : `attestations of type ${excerpt(predicateType)}`;
  return new LimitExceeded(`it has more than ${MAX_SIGNATURES} ${what}`);
}
