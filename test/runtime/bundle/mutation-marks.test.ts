import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { decodeBundle, encodeBundle } from '#runtime/bundle';
import { compile } from '../../support/fixtures/manifests.ts';
import { defaulting } from '../../support/fixtures/marked-mutations.ts';

const encode = (more) =>
  encodeBundle({ compiled: compile([defaulting('a', { annotations: {} }), defaulting('b', more)]) });
const documentOf = ({ bytes }) => JSON.parse(gunzipSync(bytes));

it('a mark changes neither the format nor `compiled`, and is read back', async () => {
  const [plain, marked] = await Promise.all([encode({ annotations: {} }), encode({})]);
  expect(documentOf(marked)).toEqual({ ...documentOf(plain), copiedMutations: ['b'], testedMutations: [] });
  expect(documentOf(plain)).not.toHaveProperty('copiedMutations');

  const { compiled } = await decodeBundle(marked.bytes, marked.digest);
  expect(compiled.mutating.map(({ backstop }) => backstop)).toEqual([undefined, true]);
  expect((await encodeBundle({ compiled })).digest).toBe(marked.digest);
});

it.each([[[{ name: 'b', result: 'done' }]], [undefined]])(
  'the results of tests are read back as %j',
  async (results) => {
    const { testedMutations: _, ...marked } = compile([defaulting('b')]);
    const bundle = await encodeBundle({ compiled: { ...marked, ...(results && { testedMutations: results }) } });
    const { compiled } = await decodeBundle(bundle.bytes, bundle.digest);

    expect(documentOf(bundle).compiled).not.toHaveProperty('testedMutations');
    expect(compiled.testedMutations).toEqual(results);
  },
);
