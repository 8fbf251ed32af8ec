/**
 * A snapshot keeps only the annotations and the looked-up objects that policies can read, and no verdict changes by
 * that.
 */
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { factsKey } from '#runtime/bundle';
import { inEnv, namespace, object, policy, withParam } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';
import { createWorld } from '../world.ts';

const annotations = { a: 'text-a', b: 'text-b', c: 'text-c' };
const ANNOTATED = { ...namespace('default'), metadata: { ...namespace('default').metadata, annotations } };
const OF_NAMESPACE = 'namespaceObject.metadata.annotations';
const PARAM = object('ConfigMap', 'keys', 'default', { data: { keys: 'a, b' } });
const BOUND = withParam({ name: 'keys', namespace: 'default' });

/**
 * Denies the ConfigMap that is named like the annotation's value. It admits that if the snapshot lacks the annotation.
 */
const reading = (key) => [policy('names', `object.metadata.name != ${OF_NAMESPACE}[?'${key}'].orValue('')`)];
const verdictOf = (world, key) => world.verdict('prod', 'ConfigMap', `text-${key}`);

/** The letters of the texts in the snapshot. */
async function keptIn({ bucket }) {
  const bytes = Buffer.from((await bucket.get(factsKey('prod'))).bytes);
  const text = gunzipSync(bytes.subarray(bytes.indexOf('\n') + 1)).toString();
  return [...new Set(text.match(/(?<=text-)\w/g))].sort().join('');
}

async function worldWith(...objects) {
  const world = await createWorld({ prod: { facts: 'snapshot' } });
  world.cluster('prod').put(...objects);
  return world;
}

it.each([
  ["params.data.keys != ''", []],
  ['has(params.metadata.managedFields)', ['managedFields']],
  ["params.metadata.?resourceVersion.orValue('') == '7'", ['resourceVersion']],
  ["params.metadata.exists(key, key == 'generation') || true", ['generation', 'managedFields', 'resourceVersion']],
  ["{'x': params}.x.data.keys != ''", ['generation', 'managedFields', 'resourceVersion']],
])('for %s, a param keeps these of the fields that change with each write: %j', async (expression, kept) => {
  const metadata = { ...PARAM.metadata, generation: 2, managedFields: [{ manager: 'tool' }], resourceVersion: '7' };
  const world = await worldWith({ ...PARAM, metadata });
  await world.sync([
    policy('reader', expression.replace('params.metadata.exists', 'dyn(params.metadata).exists'), BOUND),
  ]);

  const bytes = Buffer.from((await world.bucket.get(factsKey('prod'))).bytes);
  const [param] = JSON.parse(gunzipSync(bytes.subarray(bytes.indexOf('\n') + 1))).params['v1/ConfigMap'];
  expect(
    Object.keys(param.metadata)
      .filter((key) => !key.startsWith('name'))
      .sort(),
  ).toEqual(kept);
});

describe('annotations', () => {
  it.each([
    ['', "namespaceObject.metadata.labels.all(key, key != '')"],
    ['', "has(@) && !('other' in @)"],
    ['a', "@.a == 'text-a'"],
    ['a', ".@['a'] == 'text-a'"],
    ['b', 'has(@.b)'],
    ['c', "'c' in @"],
    ['c', "[namespaceObject].all(item, item.metadata.annotations.c != '')"],
    ['ac', "['a', 'c'].all(key, @[key] != '')"],
    ['ab', "@[object.metadata.name == 'x' ? 'a' : 'b'] != ''"],
    ['ab', "params.data.keys.split(',').map(key, key.trim()).all(key, key in @)"],
    ['abc', "@['' + 'a'] != ''"],
    ['abc', "@[object.metadata.name] != ''"],
    ['abc', "['a'].all(key, [object.metadata.name].all(key, key in @))"],
    ['abc', "{'c': 'a'}.all(key, key in @)"],
    ['abc', 'params.data.all(key, !(key in @))'],
    ['abc', 'size(@) == 3'],
    ['abc', "@.exists(key, key == 'c')"],
    ['abc', '@ != {}'],
    ['abc', "{'x': namespaceObject}.x.metadata.annotations.c != ''"],
    ['abc', "{'x': namespaceObject.metadata}.x.annotations.c != ''"],
  ])('"%s" are kept for %s, which stays true', async (kept, expression) => {
    const world = await worldWith(ANNOTATED);
    await world.sync([policy('reader', expression.replaceAll('@', OF_NAMESPACE), BOUND), PARAM]);

    expect(await keptIn(world)).toBe(kept);
    expect(await world.verdict('prod', 'ConfigMap', 'c')).toBe('admitted');
  });

  it('all are kept if a param of the cluster names them, because that can change at any time', async () => {
    const world = await worldWith(ANNOTATED, PARAM);
    await world.sync([...reading('a'), policy('reader', `params.data.keys in ${OF_NAMESPACE}`, BOUND)]);
    expect(await keptIn(world)).toBe('abc');
  });

  it('of a param are cut too, and a namespace selector reads none', async () => {
    const world = await worldWith(ANNOTATED, object('ConfigMap', 'keys', 'default', { annotations }));
    await world.sync([
      policy('reader', 'has(params.metadata.annotations.b)', BOUND),
      policy('env', 'true', inEnv('x')),
    ]);
    expect(await keptIn(world)).toBe('b');
  });

  it('a rollback finds those of the previous revision, without a new snapshot', async () => {
    const world = await worldWith(ANNOTATED);
    for (const key of 'ab') await world.sync(reading(key));
    await world.move({ kind: 'rollback' });
    world.tick();

    expect(await verdictOf(world, 'a')).toBe('denied');
  });

  it('a canary that reads another one waits for a sync, and then finds it', async () => {
    const world = await worldWith(ANNOTATED);
    await world.sync(reading('a'));
    await world.publish(reading('b'), { candidate: { percent: 100 } });
    world.tick();
    expect(await verdictOf(world, 'a')).toBe('denied');

    await world.connect('prod');
    world.tick();
    expect(await verdictOf(world, 'b')).toBe('denied');
    expect(await keptIn(world)).toBe('ab');
  });

  it('with GitOps, the old revision decides until the sender has sent the new one', async () => {
    const fleet = await exportedFleet();
    fleet.prod.put(ANNOTATED);
    await fleet.join();
    for (const _ of ['sender', 'webhooks']) await fleet.sync(reading('a')).then(() => fleet.deliver());

    await fleet.sync(reading('b'));
    await fleet.apply();
    expect(await verdictOf(fleet.world, 'a')).toBe('denied');

    await fleet.report();
    await fleet.sync(reading('b'));
    await fleet.apply();
    expect(await verdictOf(fleet.world, 'b')).toBe('denied');
    expect(await keptIn(fleet.world)).toBe('ab');
  });
});

describe('looked-up Pods', () => {
  const PODS = [...'abc'].map((tier) => object('Pod', `text-${tier}`, 'default', { labels: { tier } }));
  const listing = (labels) => `size(resource.List('v1', 'pods', request.namespace, ${labels}).items) > 0`;
  const warningsOf = ({ clusters }) => clusters[0].diagnostics.filter(({ code }) => code === 'all-pods');

  it.each([
    ['a', [listing("{'tier': 'a'}")]],
    ['ab', [listing("{'tier': 'a'}"), listing("{'tier': 'b'}")]],
    ['abc', [listing("{'tier': 'a'}"), listing('{}')]],
    ['abc', [listing("{'tier': object.metadata.name}")]],
    ['abc', [`${listing("{'tier': 'a'}")} && resource.Find('v1', 'pods', 'default', 'text-c') != null`]],
  ])('"%s" are kept for %j, and the plan warns if that is all', async (kept, expressions) => {
    const world = await worldWith(...PODS);
    const synced = await world.sync(expressions.map((expression, index) => policy(`pods-${index}`, expression)));

    expect(await keptIn(world)).toBe(kept);
    expect(warningsOf(synced)).toHaveLength(kept === 'abc' ? 1 : 0);
    expect(await world.verdict('prod', 'ConfigMap', 'c')).toBe('admitted');
  });

  it('all stay for a rollback, until the step that the plan names', async () => {
    const world = await worldWith(...PODS);
    await world.sync([policy('pods', listing('{}'))]);
    const narrow = [policy('pods', listing("{'tier': 'a'}"))];
    expect(warningsOf(await world.sync(narrow))).toMatchObject([
      { help: expect.stringContaining('--forget-previous') },
    ]);

    for (const _ of [1, 2]) await world.sync(narrow, { forgets: true });
    expect(await keptIn(world)).toBe('a');
  });
});
