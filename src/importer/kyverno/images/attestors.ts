/** What `verifyImages` and ImageValidatingPolicy share: their attestors, the images of a Pod, and the policy that pins digests. */
import { isImageGlob } from '#engine/policy';
import { type Json, type JsonObject, stringAt } from '#engine/values';
import { authored } from '../../authored.ts';
import { type Input, refuse } from '../../input.ts';
import { compact, type Draft, type Fields, slug } from '../../native.ts';

export const UNSUPPORTED = {
  notation: 'image signatures: Notation and certificates are not supported',
  external: 'image signatures: the key must be in the policy; export it with `cosign public-key --key <address>`',
};

export const NOTES = {
  scope: 'it verifies the new images of Pods, not the templates of workloads, and only the function can run it',
  credentials: 'the function reads no pull secrets: give it POSTERN_REGISTRY_AUTH',
};

export interface Attestors {
  readonly documents: readonly JsonObject[];
  /** Adds one, and returns its name as a CEL literal. */
  add(spec: Fields): string;
}

/**
 * The attestors of one policy. All are for the same images. With `failurePolicy: Ignore`, Kyverno admits an image while its registry
 * cannot be reached.
 */
export function attestorsFor(policy: string, references: readonly Input[], failurePolicy: Json): Attestors {
  if (references.length === 0)
    refuse('image signatures: it names no images, and the function calls only registries that are named');
  const images = references.map((reference) => {
    const glob = constantOf(reference)?.replace(/[:@]\*$/, '') ?? '';
    return isImageGlob(glob)
      ? glob
      : reference.refuse('image signatures: the images need a host without wildcards, and no tag');
  });
  const documents: JsonObject[] = [];
  return {
    documents,
    add(spec) {
      const name = `${slug(policy, 240)}-key-${documents.length + 1}`;
      documents.push({
        apiVersion: 'postern.dev/v1',
        kind: 'Attestor',
        metadata: { name },
        spec: compact({ images, ...spec, onUnavailable: failurePolicy === 'Ignore' ? 'Allow' : undefined }),
      });
      return `'${name}'`;
    },
  };
}

/** Puts `replacement` wherever a text has an attestor's name, in either kind of quotes or in a message. */
export function replaceAttestor(text: string, name: string, replacement: string): string {
  // The only special character that a name can have is the dot.
  return text.replace(new RegExp(`(?<![\\w.-])${name.replaceAll('.', '\\.')}(?![\\w.-])`, 'g'), () => replacement);
}

/** `undefined` for an empty string. */
export function constantOf(input: Input): string | undefined {
  if (input.string().includes('{{')) input.refuse('image signatures: an attestor cannot have variables');
  return input.string() || undefined;
}

export function signedAnnotations(...inputs: readonly Input[]): JsonObject | undefined {
  const entries = inputs.flatMap((input) => input.entries()).map(([name, value]) => [name, constantOf(value) ?? '']);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** The value of `transparencyLog`; `undefined` for its default. */
export function transparencyLog(url: Input, isIgnored: Input): false | undefined {
  if (isIgnored.boolean(false)) return false;
  if (!/^(?:https:\/\/rekor\.sigstore\.dev\/?)?$/.test(url.string()))
    url.refuse('image signatures: a private Sigstore needs an Attestor with a TrustedRoot');
  return undefined;
}

export const CONTAINERS = "['containers', 'initContainers', 'ephemeralContainers']";

/** CEL: whether the container `c` of a list has a new image for the attestor. */
function isNew(list: string, attestor: string): string {
  return `has(c.image) && images.inScope(c.image, ${attestor}) &&\n  (oldObject == null || !oldObject.spec[?${list}].orValue([]).exists(old, old.name == c.name && old.image == c.image))`;
}

/** CEL: those images. */
export function newImages(list: string, attestor: string): string {
  return `object.spec[?${list}].orValue([]).map(c, ${isNew(list, attestor)}, string(c.image))`;
}

interface DigestOptions {
  readonly mutateDigest: Input;
  readonly verifyDigest: Input;
}

/** The policy with its attestors, the variable `newImages` and the test for digests; and the policy that adds digests. */
export function imageDrafts(
  draft: Draft,
  { documents }: Attestors,
  { mutateDigest, verifyDigest }: DigestOptions,
): readonly Draft[] {
  const attestor = scopeAttestor(documents);
  const hasDigests = {
    expression: authored("variables.newImages.all(i, i.contains('@'))"),
    messageExpression: authored("'missing digest for ' + variables.newImages.filter(i, !i.contains('@')).join(', ')"),
  };
  const all = authored(`${CONTAINERS}.map(list,\n  ${newImages('list', attestor)}).flatten()`);
  const verifying: Draft = {
    ...draft,
    attestors: documents,
    variables: [{ name: 'newImages', expression: all }, ...(draft.variables ?? [])],
    validations: [...(draft.validations ?? []), ...(verifyDigest.boolean(true) ? [hasDigests] : [])],
  };
  if (!mutateDigest.boolean(true)) return [verifying];
  const hasTag = `${isNew('list', attestor)} && !c.image.contains('@')`;
  // A manifest that is applied again has the bare tag. It keeps the digest that the Pod runs, so its container is not restarted.
  const running = `(oldObject == null ? [] : oldObject.spec[?list].orValue([]))
    .map(old, old.name == c.name && old.image.startsWith(c.image + '@'), string(old.image))`;
  const patch = `${CONTAINERS}.map(list, object.spec[?list].orValue([]).transformList(i, c,
  ${hasTag},
  ${running}[?0]
    .or(images.digest(c.image).optMap(digest, string(c.image) + '@' + digest))
    .optMap(image, [JSONPatch{op: 'replace', path: '/spec/' + list + '/' + string(i) + '/image', value: image}])
    .orValue([])).flatten()).flatten()`;
  const condition = authored(`${CONTAINERS}.exists(list, object.spec[?list].orValue([]).exists(c,\n  ${hasTag}))`);
  const pinning: Draft = {
    name: `${draft.name}-digests`,
    spec: { ...draft.spec, reinvocationPolicy: 'IfNeeded' },
    conditions: [...(draft.conditions ?? []), { name: 'has-a-new-tag', expression: condition }],
    mutations: [{ patchType: 'JSONPatch', expression: authored(patch) }],
    bindings: draft.bindings.map((binding) => ({ ...binding, validationActions: undefined })),
  };
  return [verifying, pinning];
}

/** The name of one of them, as a CEL literal. */
export function scopeAttestor([first]: readonly JsonObject[]): string {
  return first ? `'${stringAt(first, 'metadata', 'name')}'` : refuse('image signatures: it has no attestor');
}
