/** The fields of `tests.yaml` (docs/guides/testing.md). Unknown ones are refused, so that a test with a misspelt expectation does not pass. */
import * as v from 'valibot';
import { WRITTEN_IMAGES } from '#authoring/simulate';
import { described } from '#engine/schema';
import { isObject, type Json, type JsonObject } from '#engine/values';

/** Passed on as it is: Valibot's own objects accept lists, and drop fields like `constructor`. */
export const ANY_OBJECT = v.custom<JsonObject>((value) => isObject(value as Json), 'an object');
const STRINGS = v.array(v.string());
const LOWER_CASE = v.pipe(v.string(), v.regex(/^[a-z0-9-]*$/, 'a name of lower-case letters, digits and dashes'));
const USER = v.strictObject({
  username: v.nullish(v.string()),
  uid: v.nullish(v.string()),
  groups: v.nullish(STRINGS),
  extra: v.nullish(ANY_OBJECT),
});

const optional = <Schema extends v.GenericSchema>(description: string, schema: Schema) =>
  v.exactOptional(described(description, schema));
/** `null` means the same as leaving it out. */
const nullable = <Schema extends v.GenericSchema>(description: string, schema: Schema) =>
  optional(description, v.nullable(schema));

const EXPECTATION = v.strictObject({
  allowed: optional('Whether the request is admitted.', v.boolean()),
  message: optional('A part of the message of the denial, or a `/regular expression/`.', v.string()),
  code: optional('The HTTP status code of the denial.', v.number()),
  reason: optional('The reason of the denial, such as `Invalid`.', v.string()),
  violations: optional(
    'The messages of all failed validations in order, whatever their bindings do: each as a part or a `/regular expression/`.',
    STRINGS,
  ),
  warnings: optional('All warnings in order, each as a part or a `/regular expression/`.', STRINGS),
  auditAnnotations: optional('These audit annotations, by `<policy>/<key>`.', v.record(v.string(), v.string())),
  patched: optional('Fields that the final object must have. Lists must be complete.', ANY_OBJECT),
  object: optional('The whole final object.', ANY_OBJECT),
  unchanged: optional('The policies do not change the object.', v.literal(true)),
  idempotent: optional('`false`: a second run of the mutating policies may change the object again.', v.boolean()),
  error: optional('The request cannot be decided; a part of the reason.', v.string()),
});
export type Expectation = Readonly<v.InferOutput<typeof EXPECTATION>>;

/** Those of a test replace those of its file. */
const FACTS = {
  namespaces: nullable('Namespace objects of the cluster.', v.array(ANY_OBJECT)),
  params: nullable(
    'Param objects: a list, or lists by `<apiVersion>/<Kind>`.',
    v.union([v.array(ANY_OBJECT), ANY_OBJECT], 'a list of objects'),
  ),
  access: nullable('What the authorizer answers, see docs/guides/facts.md.', ANY_OBJECT),
  images: nullable('What registries answer, see docs/guides/images.md.', WRITTEN_IMAGES),
};

export const TEST = v.strictObject({
  name: described('What the test shows.', v.pipe(v.string(), v.nonEmpty('at least one character'))),
  object: nullable('The object after the change, as a manifest.', ANY_OBJECT),
  oldObject: nullable('The object before the change, as a manifest.', ANY_OBJECT),
  operation: nullable(
    'By default CREATE with only `object`, UPDATE with both objects, DELETE with only `oldObject`.',
    v.picklist(['CREATE', 'UPDATE', 'DELETE', 'CONNECT'], 'CREATE, UPDATE, DELETE or CONNECT'),
  ),
  subResource: nullable('`status`, `scale`, `eviction`, `exec`, …', LOWER_CASE),
  resource: nullable(
    'The plural name, for kinds that are neither built in nor defined next to the policies.',
    LOWER_CASE,
  ),
  namespace: nullable('By default that of the object, or `default`.', LOWER_CASE),
  user: nullable(
    'A name, or a whole user. By default `tester`.',
    v.union([v.string(), USER], 'a name, or an object with `username` and `groups`'),
  ),
  dryRun: nullable('Whether the request is a dry run.', v.boolean()),
  options: nullable('The options of the request, such as CreateOptions.', ANY_OBJECT),
  raw: nullable('`true`: policies get the objects as they are written here, without defaults.', v.boolean()),
  request: nullable('Instead of all these: an AdmissionRequest as the API server sends it.', ANY_OBJECT),
  expect: described(
    'What must happen. What is not written is not checked.',
    v.pipe(EXPECTATION, v.minEntries(1, 'an object with at least one field')),
  ),
  ...FACTS,
});

/** Its tests are read one by one, because `--update` takes those that have no `expect` yet. */
export const TEST_FILE = v.strictObject({
  policies: nullable('Files and folders of policies, relative to this file. By default its own folder.', STRINGS),
  cluster: optional(
    'Whose bindings, params and exceptions count: a cluster of postern.yaml, or labels like `env=prod`.',
    v.string('a name, or labels like `env=prod`'),
  ),
  time: optional(
    'The time that decides which exceptions hold. By default now.',
    v.pipe(
      v.string(),
      v.check((text) => !Number.isNaN(Date.parse(text)), 'like 2027-03-31'),
    ),
  ),
  tests: v.array(ANY_OBJECT, 'a list of tests'),
  ...FACTS,
});
