/** The JSON Schemas for editors, from the schemas that postern reads its documents with. */
import { toJsonSchema } from '@valibot/to-json-schema';
import * as v from 'valibot';
import { ANY_OBJECT, TEST, TEST_FILE } from '#authoring/testing/schema.ts';
import { ATTESTOR_SCHEMA } from '#compiler/compile/attestors/schema.ts';
import { EXCEPTION_SCHEMA } from '#compiler/compile/exceptions/exceptions.ts';
import { PROJECT_SCHEMA } from '#fleet/project/schema.ts';

/** Checks that JSON Schema cannot say are left to postern. */
const OPTIONS = { ignoreActions: ['check'] };

const { apiVersion, metadata, spec } = EXCEPTION_SCHEMA.entries;
const SOME_FIELDS = v.partial(spec);
const EXCEPTION_LIST = v.strictObject({
  apiVersion,
  kind: v.literal('ExceptionList'),
  metadata: v.exactOptional(v.partial(metadata)),
  shared: SOME_FIELDS,
  items: v.array(v.strictObject({ name: metadata.entries.name, ...SOME_FIELDS.entries })),
});

/** By the name of their file in docs/schemas. */
export const SCHEMAS: Readonly<Record<string, object>> = {
  postern: { title: 'Project of postern (postern.yaml)', ...toJsonSchema(PROJECT_SCHEMA, OPTIONS) },
  exception: { title: 'Exception of postern', ...toJsonSchema(EXCEPTION_SCHEMA, OPTIONS) },
  'exception-list': { title: 'ExceptionList of postern', ...toJsonSchema(EXCEPTION_LIST, OPTIONS) },
  attestor: { title: 'Attestor of postern', ...toJsonSchema(ATTESTOR_SCHEMA, OPTIONS) },
  tests: {
    title: 'Tests of postern (tests.yaml)',
    ...toJsonSchema(v.union([v.strictObject({ ...TEST_FILE.entries, tests: v.array(TEST) }), v.array(TEST)]), {
      ...OPTIONS,
      definitions: { test: TEST },
      overrideSchema: ({ valibotSchema }) => (valibotSchema.type === ANY_OBJECT.type ? { type: 'object' } : undefined),
    }),
  },
};
