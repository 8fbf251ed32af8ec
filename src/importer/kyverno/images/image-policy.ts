/**
 * Translates an ImageValidatingPolicy of `policies.kyverno.io`. Its CEL keeps its text, with postern's functions in
 * place of Kyverno's: `verifyImageSignatures(i, [attestors.a])` becomes
 * `((images.verify(i, '<name of a>').verified ? 1 : 0))`.
 */
import {
  authored,
  authoredAnnotations,
  authoredChecks,
  authoredConditions,
  authoredList,
  type Rewrite,
  replaceInCode,
} from '../../authored.ts';
import { type ImportInventory, readSpec } from '../../entry.ts';
import { withValidatingErrors } from '../../errors/kyverno-errors.ts';
import { type Input, type NoteDifference, refuse } from '../../input.ts';
import { type ManifestFields, type PolicyDraft, withoutEmptyFields } from '../../native.ts';
import { baseDraft, SHARED } from '../cel/policy.ts';
import { celExceptionConditions } from '../exceptions/exceptions.ts';
import {
  attestorsFor,
  imageDrafts,
  NOTES,
  newImages,
  readAttestorString,
  scopeAttestor,
  signedAnnotations,
  transparencyLog,
  UNSUPPORTED,
} from './attestors.ts';
import { imageGlobs } from './image-references.ts';

const OWN_FIELDS = [
  'validations',
  'auditAnnotations',
  'validationActions',
  'matchImageReferences',
  'attestors',
  'attestations',
  'validationConfigurations',
  'credentials',
] as const;
const IMAGE_LIST = /(?<![\w.])images\.(containers|initContainers|ephemeralContainers)\b/g;
/**
 * Matches a call that counts signatures. Its groups are the image, the attestation if there is one, and the attestors.
 */
const VERIFY =
  /\bverify(?:Image|Attestation)Signatures\(\s*([\w.]+)\s*,\s*(?:attestations\.(\w+)\s*,\s*)?\[([\w.,\s]+)\]\s*\)/g;

/**
 * Returns the validating draft, and perhaps one that pins digests. Throws `Unsupported`, also for a policy on anything
 * but Pods.
 */
export function fromImageValidatingPolicy(
  policy: Input,
  inventory: ImportInventory,
  note: NoteDifference,
): readonly PolicyDraft[] {
  const spec = readSpec(policy).fields([...SHARED, ...OWN_FIELDS]);
  const base = baseDraft(policy, spec);
  for (const rule of spec.matchConstraints.at('resourceRules').items()) {
    const resources = rule.at('resources').strings();
    if (!resources.every((resource) => /^pods(\/ephemeralcontainers)?$/.test(resource)))
      rule.refuse('image signatures: only rules for Pods have a translation');
  }
  note(NOTES.scope);
  if (!spec.credentials.isEmpty) note(NOTES.credentials);

  // Map the names that the author's CEL uses to CEL literals: the names of our attestors, and the types of
  // attestations.
  const attestors = attestorsFor(base.name, imageGlobs(spec.matchImageReferences), spec.failurePolicy.value);
  const names = new Map(
    spec.attestors.items().map((item) => [`attestors.${item.at('name').string()}`, attestors.add(attestorOf(item))]),
  );
  const types = new Map(
    spec.attestations.items().map((item) => {
      const { name, intoto } = item.fields(['name', 'intoto']);
      return [name.string(), JSON.stringify(intoto.fields(['type']).type.string())];
    }),
  );

  const countSignatures = (_: string, image: string, attestation: string | undefined, list: string): string => {
    const type = attestation ? `, ${types.get(attestation) ?? refuse(`it has no attestation ${attestation}`)}` : '';
    const terms = (list.match(/[\w.]+/g) ?? []).map(
      (attestor) =>
        `(images.verify(${image}, ${names.get(attestor) ?? refuse(`it has no ${attestor}`)}${type}).verified ? 1 : 0)`,
    );
    return `(${terms.join(' + ')})`;
  };
  const rewrite: Rewrite = (cel) => {
    if (cel.includes('extractPayload('))
      refuse('image signatures: write conditions on a predicate with `images.attestations`');
    return replaceInCode(cel.replace(VERIFY, countSignatures), IMAGE_LIST, (_, list) =>
      newImages(`'${list}'`, scopeAttestor(attestors.documents)),
    );
  };

  const options = spec.validationConfigurations.fields(['mutateDigest', 'verifyDigest', 'required']);
  const proofs = [...names.values()].flatMap((name) => [
    name,
    ...[...types.values()].map((type) => `${name}, ${type}`),
  ]);
  // Most policies name `images.containers` only, and leave the other lists to `required`.
  const required = {
    expression: authored(
      `variables.newImages.all(i, ${proofs.map((args) => `images.verify(i, ${args}).verified`).join(' ||\n  ')})`,
    ),
    fields: { message: 'every image must be verified by an attestor' },
  };

  const variables = authoredList(spec.variables, rewrite);
  const draft = {
    ...base,
    spec: { ...base.spec, matchConstraints: spec.matchConstraints.value },
    conditions: [
      ...authoredConditions(spec.matchConditions, variables, rewrite),
      ...celExceptionConditions(policy, inventory),
    ],
    variables,
    validations: [...authoredChecks(spec.validations, rewrite), ...(options.required.boolean(true) ? [required] : [])],
    auditAnnotations: authoredAnnotations(spec.auditAnnotations, rewrite),
    bindings: base.bindings.map((binding) => ({
      validationActions: spec.validationActions.value ?? ['Deny'],
      ...binding,
    })),
  };
  return imageDrafts(withValidatingErrors(draft, readSpec(policy), note), attestors, options);
}

/**
 * Converts a Cosign attestor to the `spec` of an Attestor. Refuses Notary, certificates, and a key that is not in the
 * policy.
 */
function attestorOf(attestor: Input): ManifestFields {
  const { cosign, notary } = attestor.fields(['cosign', 'notary'], ['name']);
  const { key, keyless, certificate, ctlog, source, annotations } = cosign.fields([
    'key',
    'keyless',
    'certificate',
    'ctlog',
    'source',
    'annotations',
  ]);
  if (notary.isGiven || certificate.isGiven) attestor.refuse(UNSUPPORTED.notation);

  const { data, hashAlgorithm, ...external } = key.fields(['data', 'hashAlgorithm', 'kms', 'secretRef', 'expression']);
  if (Object.values(external).some((field) => !field.isEmpty)) key.refuse(UNSUPPORTED.external);

  hashAlgorithm.choice(['sha256'], 'sha256');
  const { url, insecureIgnoreTlog } = ctlog.fields(['url', 'insecureIgnoreTlog'], ['insecureIgnoreSCT']);
  const identities = keyless.fields(['identities']).identities.items();

  return {
    key: readAttestorString(data),
    identities: identities.map((identity) =>
      withoutEmptyFields(
        Object.fromEntries(identity.entries().map(([name, value]) => [name, readAttestorString(value)])),
      ),
    ),
    transparencyLog: transparencyLog(url, insecureIgnoreTlog),
    signatureRepository: readAttestorString(source.fields(['repository']).repository),
    annotations: signedAnnotations(annotations),
  };
}
