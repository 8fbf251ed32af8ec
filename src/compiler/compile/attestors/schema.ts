/** The fields of the documents `Attestor` and `TrustedRoot` (docs/guides/images.md). */
import * as v from 'valibot';
import { compileRegexp } from '#engine/cel/runtime.ts';
import { isImageGlob } from '#engine/policy';
import { described } from '#engine/schema';
import { unbounded } from '#engine/values';

const optional = <Schema extends v.GenericSchema>(description: string, schema: Schema) =>
  v.exactOptional(described(description, schema));
const some = <Item extends v.GenericSchema>(item: Item): v.GenericSchema<v.InferInput<Item>[], v.InferOutput<Item>[]> =>
  v.pipe(v.array(item), v.minLength(1, 'a list with at least one item'));
const matching = (pattern: RegExp, what: string) => v.pipe(v.string(), v.regex(pattern, what));
const satisfying = (test: (text: string) => boolean, what: string) => v.pipe(v.string(), v.check(test, what));

const text = matching(/\S/, 'a string that is not empty');
const regexp = satisfying(
  (one) => one.trim() !== '' && !('error' in compileRegexp(one, unbounded())),
  'an RE2 pattern',
);
const metadata = v.strictObject({
  name: matching(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'lower-case letters, digits, dots and dashes'),
  labels: v.exactOptional(v.record(v.string(), v.string())),
  annotations: v.exactOptional(v.record(v.string(), v.string())),
});

/** Finds each public key in a text. */
export const PEM_PUBLIC_KEY = /-----BEGIN PUBLIC KEY-----([A-Za-z0-9+/=\s]+)-----END PUBLIC KEY-----/g;

const key = v.pipe(
  v.string(),
  v.check(
    (one) => !/^\s*(?:\w+:\/\/|pkcs11:)/.test(one),
    'the public key itself, not its address in a KMS: export it with `cosign public-key --key <address>`',
  ),
  v.check(
    (one) => !one.includes('BEGIN CERTIFICATE'),
    'a public key: certificates and Notation are not supported, sign with cosign',
  ),
  v.check(
    (one) => one.trim() !== '' && one.replace(PEM_PUBLIC_KEY, '').trim() === '',
    'the content of cosign.pub, from -----BEGIN PUBLIC KEY----- to its end',
  ),
);

const identity = v.pipe(
  v.strictObject({
    issuer: optional('The OIDC issuer.', text),
    issuerRegExp: optional('A pattern for it.', regexp),
    subject: optional('The URL of the workflow, or the e-mail address.', text),
    subjectRegExp: optional('A pattern for it. It matches anywhere unless it has ^ and $.', regexp),
    sourceRepository: optional(
      'The repository that was built, as the certificate names it.',
      matching(/^https:\/\/[^\s*,]+[^\s*,/]$/, 'a URL like https://github.com/shop/api'),
    ),
  }),
  v.check((one) => !one.issuer !== !one.issuerRegExp, 'an identity with either `issuer` or `issuerRegExp`'),
  v.check(
    (one) => (one.subject ? !one.subjectRegExp : Boolean(one.subjectRegExp ?? one.sourceRepository)),
    'an identity with either `subject` or `subjectRegExp`, or with `sourceRepository`',
  ),
);

export const ATTESTOR_SCHEMA = v.strictObject({
  apiVersion: v.literal('postern.dev/v1'),
  kind: v.literal('Attestor'),
  metadata,
  spec: v.pipe(
    v.strictObject({
      images: described(
        'The repositories that it is for. `*` matches any part of a path.',
        some(
          satisfying(
            isImageGlob,
            'like ghcr.io/shop/* or docker.io/library/*: a host without wildcards, a path, and no tag',
          ),
        ),
      ),
      key: optional('Public keys in PEM. A signature by any of them counts.', key),
      identities: optional('Keyless signers. A signature by any of them counts.', some(identity)),
      trustedRoot: optional("The name of a TrustedRoot. By default `sigstore`, Sigstore's public instance.", text),
      transparencyLog: optional('Whether a signature needs an entry in Rekor. By default true.', v.boolean()),
      signatureRepository: optional(
        'Where the signatures are, if not beside the images (COSIGN_REPOSITORY).',
        satisfying((one) => isImageGlob(one) && !one.includes('*'), 'a repository like ghcr.io/shop/signatures'),
      ),
      annotations: optional(
        'What a signature must say (cosign sign -a).',
        v.pipe(
          v.record(matching(/\D/, 'a name with its value, not an item of a list'), text),
          v.minEntries(1, 'an object with at least one field'),
        ),
      ),
      onUnavailable: optional(
        'What happens to an image while its registry is down. By default Deny.',
        v.picklist(['Deny', 'Allow'], 'Deny or Allow'),
      ),
      tokenHosts: optional(
        "Other hosts that issue tokens for the registries. They get the registry's credentials.",
        some(matching(/^[a-z0-9][a-z0-9.-]*(:\d+)?$/, 'a host like auth.example.com')),
      ),
      redirectHosts: optional(
        'Other hosts that the registries redirect to. They get no credentials.',
        some(matching(/^(\*\.)?[a-z0-9][a-z0-9.-]*(:\d+)?$/, 'a host like blobs.example.com or *.example.com')),
      ),
    }),
    v.check((spec) => !spec.key !== !spec.identities, 'an object with either `key` or `identities`'),
  ),
});

const base64 = matching(/^[A-Za-z0-9+/]+=*$/, 'base64');
const time = satisfying((one) => !Number.isNaN(Date.parse(one)), 'a time like 2027-03-31T12:00:00Z');
/** Without a start, the verifier would trust a key since 1970. */
const validFor = v.strictObject({ start: time, end: v.exactOptional(v.nullable(time)) });
const logs = v.array(
  v.looseObject({ publicKey: v.looseObject({ rawBytes: base64, validFor }), logId: v.looseObject({ keyId: base64 }) }),
);
const authorities = v.array(
  v.looseObject({ certChain: v.looseObject({ certificates: some(v.looseObject({ rawBytes: base64 })) }), validFor }),
);

/** Its `spec` is Sigstore's trusted_root.json (protobuf-specs, sigstore_trustroot.proto). */
export const TRUSTED_ROOT_SCHEMA = v.strictObject({
  apiVersion: v.literal('postern.dev/v1'),
  kind: v.literal('TrustedRoot'),
  metadata,
  spec: v.strictObject({
    mediaType: matching(/^application\/vnd\.dev\.sigstore\.trustedroot/, 'that of a Sigstore trusted root'),
    tlogs: v.exactOptional(logs),
    ctlogs: v.exactOptional(logs),
    certificateAuthorities: v.exactOptional(authorities),
    timestampAuthorities: v.exactOptional(authorities),
  }),
});
