/**
 * Builds what the imports of `verifyImages` and of an ImageValidatingPolicy share: their Attestor documents, the CEL
 * for the new images of a Pod, and the policy that pins digests. The CEL here is written as text, and not in the IR.
 */
import { isImageGlob } from '#engine/policy';
import { type Json, type JsonObject, stringAt } from '#engine/values';
import { authored } from '../../authored.ts';
import { type Input, refuse } from '../../input.ts';
import { hasAction, type ManifestFields, type PolicyDraft, slug, withoutEmptyFields } from '../../native.ts';

export const UNSUPPORTED = {
  notation: 'image signatures: Notation and certificates are not supported',
  external: 'image signatures: the key must be in the policy; export it with `cosign public-key --key <address>`',
};

export const NOTES = {
  scope: 'it verifies the new images of Pods, not the templates of workloads, and only the function can run it',
  credentials: 'the function reads no pull secrets: give it POSTERN_REGISTRY_AUTH',
};

export interface ImportedAttestors {
  /** The documents so far. `add` appends to this list. */
  readonly documents: readonly JsonObject[];
  /** Adds an Attestor with this `spec`, and returns its name as a CEL literal. */
  add(spec: ManifestFields): string;
}

/**
 * Starts the empty list of a policy's attestors. All will be for the images of `references`, which need a constant host
 * and no tag. With `failurePolicy: Ignore` they admit an image while its registry cannot be reached, as Kyverno does.
 * Throws `Unsupported`.
 */
export function attestorsFor(policy: string, references: readonly Input[], failurePolicy: Json): ImportedAttestors {
  if (references.length === 0)
    refuse('image signatures: it names no images, and the function calls only registries that are named');

  const images = references.map((reference) => {
    const glob = readAttestorString(reference)?.replace(/[:@]\*$/, '') ?? '';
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
        spec: withoutEmptyFields({ images, ...spec, onUnavailable: failurePolicy === 'Ignore' ? 'Allow' : undefined }),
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

/** Returns a string of an attestor, or `undefined` if it is empty. Refuses one with a variable. */
export function readAttestorString(input: Input): string | undefined {
  if (input.string().includes('{{')) input.refuse('image signatures: an attestor cannot have variables');
  return input.string() || undefined;
}

/** Merges the annotations that a signature must have, where later maps win. Returns `undefined` if there are none. */
export function signedAnnotations(...inputs: readonly Input[]): JsonObject | undefined {
  const entries = inputs
    .flatMap((input) => input.entries())
    .map(([name, value]) => [name, readAttestorString(value) ?? '']);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/**
 * Returns the value of `transparencyLog`: false if the log is ignored, and `undefined` for its default. Refuses a
 * private Rekor.
 */
export function transparencyLog(url: Input, isIgnored: Input): false | undefined {
  if (isIgnored.boolean(false)) return false;
  if (!/^(?:https:\/\/rekor\.sigstore\.dev\/?)?$/.test(url.string()))
    url.refuse('image signatures: a private Sigstore needs an Attestor with a TrustedRoot');
  return undefined;
}

export const CONTAINER_LISTS_CEL = "['containers', 'initContainers', 'ephemeralContainers']";

/**
 * Writes the CEL that tests whether the container `c` has an image in the attestor's scope, and did not have it in the
 * old object. `list` is CEL for the name of its list.
 */
function isNew(list: string, attestor: string): string {
  return `has(c.image) && images.inScope(c.image, ${attestor}) &&\n  (oldObject == null || !oldObject.spec[?${list}].orValue([]).exists(old, old.name == c.name && old.image == c.image))`;
}

/** Writes the CEL for the images of one list of containers for which `isNew` holds. */
export function newImages(list: string, attestor: string): string {
  return `object.spec[?${list}].orValue([]).map(c, ${isNew(list, attestor)}, string(c.image))`;
}

interface DigestOptions {
  readonly mutateDigest: Input;
  readonly verifyDigest: Input;
}

/**
 * Completes a draft whose validations read `variables.newImages`: it adds that variable, the attestors, and with
 * `verifyDigest` the test for digests. With `mutateDigest` it also returns a mutating policy that adds digests. Both
 * options are on by default.
 */
export function imageDrafts(
  draft: PolicyDraft,
  { documents }: ImportedAttestors,
  { mutateDigest, verifyDigest }: DigestOptions,
): readonly PolicyDraft[] {
  const attestor = scopeAttestor(documents);
  const hasDigests = {
    expression: authored("variables.newImages.all(i, i.contains('@'))"),
    messageExpression: authored("'missing digest for ' + variables.newImages.filter(i, !i.contains('@')).join(', ')"),
  };

  const all = authored(`${CONTAINER_LISTS_CEL}.map(list,\n  ${newImages('list', attestor)}).flatten()`);
  const verifying: PolicyDraft = {
    ...draft,
    attestors: documents,
    variables: [{ name: 'newImages', expression: all }, ...(draft.variables ?? [])],
    validations: [...(draft.validations ?? []), ...(verifyDigest.boolean(true) ? [hasDigests] : [])],
  };
  if (!mutateDigest.boolean(true)) return [verifying];

  const hasTag = `${isNew('list', attestor)} && !c.image.contains('@')`;
  // A manifest that is applied again has the bare tag. It keeps the digest that the Pod runs, so its container is not
  // restarted.
  const running = `(oldObject == null ? [] : oldObject.spec[?list].orValue([]))
    .map(old, old.name == c.name && old.image.startsWith(c.image + '@'), string(old.image))`;

  const patch = `${CONTAINER_LISTS_CEL}.map(list, object.spec[?list].orValue([]).transformList(i, c,
  ${hasTag},
  ${running}[?0]
    .or(images.digest(c.image).optMap(digest, string(c.image) + '@' + digest))
    .optMap(image, [JSONPatch{op: 'replace', path: '/spec/' + list + '/' + string(i) + '/image', value: image}])
    .orValue([])).flatten()).flatten()`;

  const condition = authored(
    `${CONTAINER_LISTS_CEL}.exists(list, object.spec[?list].orValue([]).exists(c,\n  ${hasTag}))`,
  );
  // An error in a mutation would deny, which a rule that only audits must not.
  const onlyAudits = !draft.bindings.some((binding) => hasAction(binding, 'Deny'));
  const pinning: PolicyDraft = {
    name: `${draft.name}-digests`,
    spec: { ...draft.spec, ...(onlyAudits && { failurePolicy: 'Ignore' }), reinvocationPolicy: 'IfNeeded' },
    conditions: [...(draft.conditions ?? []), { name: 'has-a-new-tag', expression: condition }],
    mutations: [{ patchType: 'JSONPatch', expression: authored(patch) }],
    bindings: draft.bindings.map((binding) => ({ ...binding, validationActions: undefined })),
  };

  return [verifying, pinning];
}

/**
 * Returns the name of the first attestor as a CEL literal. All have the same images, so any can tell which are in
 * scope.
 */
export function scopeAttestor([first]: readonly JsonObject[]): string {
  return first ? `'${stringAt(first, 'metadata', 'name')}'` : refuse('image signatures: it has no attestor');
}
