/** Bundles for Kubernetes 1.38, and functions that know only 1.37. */
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { syncFleet } from '#fleet/operations';
import { decodeBundle, encodeBundle } from '#runtime/bundle';
import { createWorld } from '../fleet/operations/world.ts';
import { compile, NOT_BAD, policy } from '../support/fixtures/manifests.ts';

const WITH_MASK = "cidr('10.0.0.0/8').isMask() && object.metadata.name != 'bad'";

async function buildFor138(expression) {
  const compiled = compile(policy('names', expression), { kubernetes: '1.38' });
  return { compiled, bundle: await encodeBundle({ compiled }) };
}

it('a bundle says 1.37 where older readers look, and 1.38 to this one', async () => {
  const { bytes, digest } = (await buildFor138(NOT_BAD)).bundle;

  expect(JSON.parse(String(gunzipSync(bytes)))).toMatchObject({ bundle: 1, compiled: { kubernetes: '1.37' } });
  expect((await decodeBundle(bytes, digest)).compiled.kubernetes).toBe('1.38');
});

it.each([
  ['this function', undefined, WITH_MASK, undefined],
  ['0.8.0', { status: 200, text: '{"documents":9}' }, NOT_BAD, undefined],
  ['0.8.0', { status: 200, text: '{"documents":9}' }, WITH_MASK, 'It lacks `isMask`'],
  ['a function that is down', { status: 503, text: '' }, WITH_MASK, 'add --deployed'],
])('with %s (%j), a sync of `%s` is refused with: %s', async (_, formats, expression, refusal) => {
  const world = await createWorld({ prod: {} });
  world.cluster('prod').kubernetes = '1.38';
  const { call } = world.fleet();
  const fleet = world.fleet({
    call: (path, options) => (path === '/formats' && formats ? Promise.resolve(formats) : call(path, options)),
  });

  const synced = syncFleet(fleet, { ...(await buildFor138(expression)), allowRemoval: true });

  if (refusal) await expect(synced).rejects.toThrow(refusal);
  else {
    expect((await synced).clusters[0].failure).toBeUndefined();
    expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  }
});
