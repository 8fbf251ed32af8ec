/**
 * Translates a rule with `verifyImages`. Each of its items gives a validating policy, its Attestors, and by default a
 * policy that pins digests (attestors.ts). An item with one key gets the validation
 * `variables.newImages.all(i, images.verify(i, '<attestor>').verified)`.
 */
import { authored, authoredList } from '../../authored.ts';
import type { Input } from '../../input.ts';
import { hasWildcard } from '../../ir/strings.ts';
import { resourceRules } from '../../kinds.ts';
import { type DraftValidation, type ManifestFields, type PolicyDraft, withoutEmptyFields } from '../../native.ts';
import { exceptionConditions } from '../exceptions/exceptions.ts';
import { precondition } from '../mutate/mutate.ts';
import { annotationsOf } from '../policy-metadata.ts';
import { type KyvernoRule, narrowToOperations, ruleScopeOf, ruleViewOf, selectionConditionsOf } from '../rule.ts';
import { variantsOf } from '../validate/actions.ts';
import {
  attestorsFor,
  type ImportedAttestors,
  imageDrafts,
  NOTES,
  readAttestorString,
  signedAnnotations,
  transparencyLog,
  UNSUPPORTED,
} from './attestors.ts';

const ITEM_FIELDS = [
  'type',
  'imageReferences',
  'attestors',
  'attestations',
  'annotations',
  'repository',
  'mutateDigest',
  'verifyDigest',
  'imageRegistryCredentials',
] as const;

type Item = Record<(typeof ITEM_FIELDS)[number], Input>;

/**
 * Returns the drafts for all items. `name` is that of the first, and the others get a number. Throws `Unsupported`,
 * also for a rule on anything but Pods.
 */
export function fromVerifyImages(given: KyvernoRule, name: string): readonly PolicyDraft[] {
  const { fields, spec, note } = given;
  const rule = narrowToOperations(given, (operation) => operation === 'CREATE' || operation === 'UPDATE');
  if (rule.resources.some(({ kind }) => kind !== 'Pod'))
    fields.match.refuse('image signatures: only rules for Pods have a translation');

  for (const other of [fields.context, fields.validate, fields.mutate])
    if (!other.isEmpty) other.refuse('image signatures: it has no translation beside `verifyImages`');
  // This only refuses `One`.
  spec.applyRules.choice(['All'], 'All');
  note(NOTES.scope);
  const view = ruleViewOf(rule);

  const conditions = [
    ...authoredList(spec.webhookConfiguration.at('matchConditions')),
    ...selectionConditionsOf(rule, view),
    ...exceptionConditions(rule, view),
    { name: 'preconditions', expression: precondition(fields.preconditions, ruleScopeOf(rule)) },
  ];

  const matchConstraints = withoutEmptyFields({
    resourceRules: resourceRules(rule.resources, true),
    namespaceSelector: rule.namespaceSelector?.value,
  });

  return fields.verifyImages.items().flatMap((input, index) => {
    const item = input.fields(ITEM_FIELDS, ['failureAction', 'required', 'useCache']);
    if (item.type.choice(['Cosign', 'SigstoreBundle', 'Notary'], 'Cosign') === 'Notary')
      item.type.refuse(UNSUPPORTED.notation);
    if (!item.imageRegistryCredentials.isEmpty) note(NOTES.credentials);

    // An item has its `failureAction` where `validate` has it.
    return variantsOf({ ...rule, fields: { ...fields, validate: input } }, view).flatMap(
      ({ suffix, condition, bindings }) => {
        const policyName = `${name}${index === 0 ? '' : `-${index + 1}`}${suffix}`;
        const attestors = attestorsFor(policyName, item.imageReferences.items(), rule.failurePolicy);
        const draft = {
          name: policyName,
          annotations: annotationsOf(rule.policy),
          spec: { failurePolicy: rule.failurePolicy, matchConstraints },
          conditions: [...conditions, { name: 'failure-action', expression: condition }],
          validations: checksOf(item, attestors),
          bindings,
        };

        return imageDrafts(draft, attestors, item);
      },
    );
  });
}

/** Builds a validation for each set of attestors of an item: first for its signatures, then for its attestations. */
function checksOf(item: Item, attestors: ImportedAttestors): readonly DraftValidation[] {
  const ofAttestations = item.attestations.items().flatMap((attestation) => {
    const {
      type,
      predicateType,
      attestors: sets,
      conditions,
    } = attestation.fields(['type', 'predicateType', 'attestors', 'conditions'], ['name']);
    if (!conditions.isEmpty)
      conditions.refuse('image signatures: write conditions on a predicate with `images.attestations`');
    if (sets.isEmpty) attestation.refuse('image signatures: an attestation needs its own attestors');

    const wanted =
      readAttestorString(type) ?? readAttestorString(predicateType) ?? attestation.refuse('it has no type');
    return sets.items().map((set) => checkOf(set, item, attestors, wanted));
  });
  return [...item.attestors.items().map((set) => checkOf(set, item, attestors)), ...ofAttestations];
}

/**
 * Builds the validation for a set of attestors, and adds them to `attestors`. `type` is that of an attestation. `count`
 * entries of a set must verify an image; by default all. Each key of an entry counts as an entry.
 */
function checkOf(set: Input, item: Item, attestors: ImportedAttestors, type?: string): DraftValidation {
  const { count, entries } = set.fields(['count', 'entries']);
  const names = entries
    .items()
    .flatMap((entry) => specsOf(entry, item))
    .map(attestors.add);
  if (names.length === 0) set.refuse('image signatures: it has no attestor');

  const needed = Number(count.value) || names.length;
  if (!Number.isInteger(needed) || needed < 1) count.refuse('expected a number above 0');

  const call = (name: string): string =>
    `images.verify(i, ${name}${type === undefined ? '' : `, ${JSON.stringify(type)}`})`;
  const tests = names.map((name) => `${call(name)}.verified`);
  const holds =
    needed === names.length ? tests.join(' && ') : `size([${tests.join(', ')}].filter(ok, ok)) >= ${needed}`;
  const reasons = names.map(
    (name) => `(${call(name)}.verified ? '' : ', attestor ${name.slice(1, -1)}: ' + ${call(name)}.reason)`,
  );

  return {
    expression: authored(`variables.newImages.all(i, ${holds})`),
    messageExpression: authored(
      `variables.newImages.map(i, !(${holds}),\n  'image ' + i + ' is not verified' +\n  ${reasons.join(' +\n  ')}).join('; ')`,
    ),
  };
}

/** Converts an entry to the `spec` of an Attestor for each of its public keys, or to one for a keyless identity. */
function specsOf(entry: Input, item: Item): readonly ManifestFields[] {
  const { keys, keyless, certificates, annotations, repository, signatureAlgorithm } = entry.fields([
    'keys',
    'keyless',
    'certificates',
    'annotations',
    'repository',
    'signatureAlgorithm',
  ]);
  if (certificates.isGiven) certificates.refuse(UNSUPPORTED.notation);

  for (const algorithm of [signatureAlgorithm, keys.at('signatureAlgorithm')]) algorithm.choice(['sha256'], 'sha256');
  const { url, ignoreTlog } = (keys.isGiven ? keys : keyless).at('rekor').fields(['url', 'ignoreTlog']);
  const shared = {
    transparencyLog: transparencyLog(url, ignoreTlog),
    signatureRepository: readAttestorString(repository) ?? readAttestorString(item.repository),
    annotations: signedAnnotations(item.annotations, annotations),
  };
  if (!keys.isGiven) return [{ identities: [withoutEmptyFields(identityOf(keyless))], ...shared }];

  const { publicKeys, kms, secret } = keys.fields(
    ['publicKeys', 'kms', 'secret'],
    ['rekor', 'ctlog', 'signatureAlgorithm'],
  );

  const found = readAttestorString(publicKeys)?.match(/-----BEGIN PUBLIC KEY-----[^-]+-----END PUBLIC KEY-----/g);
  if (!found || !kms.isEmpty || !secret.isEmpty) return keys.refuse(UNSUPPORTED.external);
  return found.map((key) => ({ key: `${key}\n`, ...shared }));
}

/**
 * Converts a keyless identity. Kyverno's `subject` and `issuer` have the wildcards `*` and `?`, so such a value becomes
 * a regular expression.
 */
function identityOf(keyless: Input): ManifestFields {
  const fields = keyless.fields(['subject', 'subjectRegExp', 'issuer', 'issuerRegExp'], ['rekor']);
  const part = (name: 'subject' | 'issuer'): ManifestFields => {
    const text = readAttestorString(fields[name]);
    const pattern = readAttestorString(fields[`${name}RegExp`]);
    if (text === undefined || pattern !== undefined || !hasWildcard(text))
      return { [name]: text, [`${name}RegExp`]: pattern };

    const escaped = text.replace(/[\\^$.+()[\]{}|]/g, '\\$&');
    return { [`${name}RegExp`]: `^${escaped.replaceAll('?', '.').replaceAll('*', '.*')}$` };
  };
  return { ...part('issuer'), ...part('subject') };
}
