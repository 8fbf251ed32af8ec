import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { configurationsOf, inversionsIn, inWebhookOrder, planRouting, uncoveredBindings } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import { policiesOfEntry } from '#engine/webhook';
import { add, compile, exception, inEnv, mutation, patching } from '../../../support/fixtures/manifests.ts';
import { random } from '../../../support/random.ts';

const FIRST = { mutateFirst: true, failClosed: true };
const AGAIN = { spec: { reinvocationPolicy: 'IfNeeded' } };
const POOL = add('/data/pool', "'x'");
const routingOf = (compiled, options = FIRST) => planRouting([compiled], options).routing;

/** Like `a c | b`: the policies of each call. */
function callsOf(manifests, options) {
  const compiled = compile(manifests);
  const namesIn = ({ name }) => policiesOfEntry(compiled, 'mutate', name).mutating.map((policy) => policy.name);
  // Of the webhooks that share a call, the first has the namespaces in which all selectors hold.
  const calls = routingOf(compiled, options).entries.filter(
    ({ share }, index, entries) => !share || entries[index - 1]?.share?.call !== share.call,
  );
  return calls.map((entry) => namesIn(entry).join(' ')).join(' | ');
}

describe('whether the order of two mutations matters', () => {
  const label = (key) =>
    `(has(object.metadata.labels) ? [] : ${add('/metadata/labels', '{}')}) + ${add(`/metadata/labels/${key}`, "'x'")}`;
  const at = (path) => `[JSONPatch{op: 'add', path: ${path}, value: 'x'}]`;

  it.each([
    ['both write a field', POOL, POOL, true],
    ['other keys of a map', POOL, add('/data/disk', "'x'"), false],
    ['both create the missing parent', label('a'), label('b'), false],
    ['one empties the parent', add('/metadata/labels', '{}'), label('b'), true],
    ['one empties a parent that exists', `has(object.data) ? ${add('/data', '{}')} : []`, POOL, true],
    ['one may empty it', `has(object.data) && !request.dryRun ? [] : ${add('/data', '{}')}`, POOL, true],
    ['the second needs the parent that the first creates', label('a'), add('/metadata/labels/b', "'x'"), true],
    ['the first only creates the parent', `!has(object.data) ? ${add('/data', '{}')} : []`, POOL, true],
    [
      'one empties the parent before it fills it',
      `(has(object.metadata.labels) ? ${add('/metadata/labels', '{}')} : []) + ${label('a')}`,
      label('b'),
      true,
    ],
    ['the second reads', POOL, add('/data/copy', 'object.data.pool'), true],
    ['the first reads', add('/data/copy', "object.?data[?'pool'].orValue('')"), POOL, true],
    ['a test of the parent', POOL, add('/immutable', 'has(object.data)'), true],
    ...[
      'has(object.metadata.labels) && !has(object.metadata.labels.b)',
      "!has(object.metadata.labels) || 'b' in object.metadata.labels",
      "object.metadata.?labels.hasValue() && !('b' in object.metadata.labels)",
    ].map((test) => [`the first creates the parent in ${test}`, label('a'), add('/immutable', test), true]),
    ['a loop over the parent', POOL, add('/immutable', "object.data.exists(key, key != '')"), true],
    ['the old object', POOL, add('/data/copy', 'oldObject.data.pool'), false],
    ['a copy', POOL, "[JSONPatch{op: 'copy', from: '/data/pool', path: '/data/copy'}]", true],
    ['an escaped key', add('/data/a~1b', "'x'"), add('/data/copy', "object.data['a/b']"), true],
    ['a computed key', POOL, at("'/data/' + jsonpatch.escapeKey(request.name)"), true],
    ['a computed key elsewhere', POOL, at("'/binaryData/' + request.name"), false],
    ['a computed pointer', POOL, at("request.name + '/disk'"), true],
    ['a loop over other keys', POOL, `['a', 'b'].map(key, ${at("'/data/' + key")}[0])`, false],
    ['a loop over that key', POOL, `['a', 'pool'].map(key, ${at("'/data/' + key")}[0])`, true],
    ['one of two pointers', POOL, at("request.dryRun ? '/data/disk' : '/data/pool'"), true],
    [
      'an insertion shifts items',
      add('/spec/containers/0', "{'name': 'a'}"),
      add('/spec/containers/1/tty', 'true'),
      true,
    ],
    [
      'a limit becomes a request',
      add('/spec/resources/limits/cpu', "'1'"),
      add('/spec/resources/requests/cpu', "'2'"),
      true,
    ],
  ])('%s', (_, first, second, matters) => {
    expect(callsOf([patching('a', first, inEnv('prod')), patching('b', second)])).toBe(matters ? 'a | b' : 'b | a');
  });

  it('follows an ApplyConfiguration, variables and match conditions', () => {
    const reading = (key) =>
      [
        {
          variables: [
            { name: 'all', expression: 'object.metadata.annotations' },
            { name: 'own', expression: `variables.all.${key}` },
          ],
        },
        { matchConditions: [{ name: 'marked', expression: `has(object.metadata.annotations.${key})` }] },
      ].map((spec) => callsOf([mutation('a', "'x'", inEnv('prod')), mutation('b', "'x'", { spec })]));

    expect([reading('a'), reading('other')]).toEqual([
      ['a | b', 'a | b'],
      ['b | a', 'b | a'],
    ]);
  });

  it.each([
    ['/metadata/ownerReferences', 'a | b'],
    ['/metadata/generateName', 'a | b'],
    ['/metadata/labels/job-name', 'a | b'],
    ['/metadata/labels/pod-template-hash', 'a | b'],
    ['/metadata/labels/velero.io~1restore-name', 'a | b'],
    ['/metadata/labels/team', 'b | a'],
  ])('an exception for a workload reads what tells its objects: %s', (path, calls) => {
    const objects = [{ kind: 'Job', name: 'backup' }];
    const spared = exception('backup', { mutations: ['b'], objects, expires: '2099-01-01' });
    const view = viewOf(compile([patching('a', add(path, "'x'"), inEnv('prod')), patching('b', POOL), spared]), {
      cluster: 'prod',
      labels: {},
      now: 0,
    });
    const namesIn = ({ name }) => policiesOfEntry(view, 'mutate', name).mutating.map((policy) => policy.name);

    expect(routingOf(view).entries.map(namesIn).join(' | ')).toBe(calls);
  });

  it('an ApplyConfiguration creates the parent that a patch needs', () => {
    const after = (path) => callsOf([mutation('a', "'x'", inEnv('prod')), patching('b', add(path, "'x'"))]);
    expect(['/metadata/annotations/b', '/metadata/generateName'].map(after)).toEqual(['a | b', 'b | a']);
  });

  it.each([
    [{ resources: ['secrets'] }, 'b | a'],
    [inEnv('dev'), 'b | a'],
    [inEnv('dev', 'prod'), 'a | b'],
  ])('only if one request can match both: %j', (more, calls) => {
    expect(callsOf([patching('a', POOL, { ...inEnv('prod'), ...AGAIN }), patching('b', POOL, more)])).toBe(calls);
  });

  it.each([
    ['persistentvolumes', 'a | b'],
    ['*', 'a | b'],
    ['namespaces', 'b | a'],
  ])('disjoint namespace selectors both match an object without a namespace: %s', (resource, calls) => {
    const labelling = (name, more) => patching(name, label('pool'), { resources: [resource], ...more });
    expect(callsOf([labelling('a', { ...inEnv('prod'), ...AGAIN }), labelling('b', inEnv('dev'))])).toBe(calls);
  });
});

describe('the entries', () => {
  const around = (start) => [
    patching(`${start}a`, POOL),
    patching(`${start}b`, POOL, AGAIN),
    patching(`${start}c`, POOL),
  ];

  it('are split only with the setting', () => {
    expect(callsOf(around('zone.z-'))).toBe('zone.z-a | zone.z-b | zone.z-c');
    expect(callsOf(around(''), {})).toBe('a c | b');
  });

  it('are not split by a name that no webhook can have, and still cover their policies', () => {
    const compiled = compile(around('x'.repeat(200)));
    const routing = routingOf(compiled);
    expect([inversionsIn(routing, compiled).length, uncoveredBindings(routing, compiled)]).toEqual([1, []]);
  });

  it('run each of seeded policies once, and those of one field by name', () => {
    const { pick } = random(1);
    for (let round = 0; round < 30; round++) {
      const fields = ['a', 'a-b', 'a.b', 'ab', 'z', 'zd', 'zz'].map((name) => [name, pick(['pool', 'disk'])]);
      const classes = [{}, AGAIN, inEnv('prod'), { spec: { failurePolicy: 'Ignore' } }];
      const run = callsOf(
        fields.map(([name, field]) => patching(name, add(`/data/${field}`, "'x'"), pick(classes))),
      ).split(/[ |]+/);

      for (const wanted of ['pool', 'disk']) {
        const names = fields.filter(([, field]) => field === wanted).map(([name]) => name);
        expect(run.filter((name) => names.includes(name))).toEqual(names);
      }
    }
  });

  it('match an object selector before its label is written', () => {
    const binding = { matchResources: { objectSelector: { matchLabels: { mesh: 'x' } } } };
    expect(
      callsOf([patching('a', add('/metadata/labels/mesh', "'x'")), patching('b', POOL, { ...AGAIN, binding })]),
    ).toBe('b | a');
  });

  it('are split for that, if the entry of the selector must also run later', () => {
    const binding = { matchResources: { objectSelector: { matchLabels: { mesh: 'x' } } } };
    const selecting = patching('c', add('/data/disk', "'x'"), { ...AGAIN, binding });
    expect(
      callsOf([
        patching('a', `${POOL} + ${add('/metadata/labels/mesh', "'x'")}`),
        patching('b', POOL, AGAIN),
        selecting,
      ]),
    ).toBe('c | a | b');
  });

  it('do not cover a revision that they would run out of order', () => {
    const [before, after] = [compile(around('').slice(0, 2)), compile(around(''))];
    expect([FIRST, {}].map((options) => uncoveredBindings(routingOf(before, options), after))).toEqual([['c'], []]);
  });

  it('do not cover a revision that writes a label before an object selector tests it', () => {
    const binding = { matchResources: { objectSelector: { matchLabels: { mesh: 'x' } } } };
    const [disk, label] = [add('/data/disk', "'x'"), add('/metadata/labels/mesh', "'y'")];
    const revision = (patch) => compile([patching('a', patch), patching('b', POOL, { ...AGAIN, binding })]);
    const uncovered = (before, after, options) =>
      uncoveredBindings(routingOf(revision(before), options), revision(after));

    expect([FIRST, {}].map((options) => uncovered(disk, label, options))).toEqual([['b'], []]);
    expect(uncovered(label, label)).toEqual([]);
    // `b` must follow `a` for the field that both write, so a sync would change nothing.
    expect(uncovered(POOL, `${POOL} + ${label}`)).toEqual([]);
    expect(routingOf(revision(`${POOL} + ${label}`)).keepsOrder).toBe(true);
  });

  it('give a prediction their order', () => {
    const namesBy = (options) =>
      inWebhookOrder(compile(around('')), options)
        .mutating.map(({ name }) => name)
        .join('');
    expect([FIRST, {}].map(namesBy)).toEqual(['abc', 'acb']);
  });

  it('of a late policy are followed by those that overwrite it', () => {
    const matchConditions = [{ name: 'has-data', expression: 'has(object.data)' }];
    const manifests = [
      patching('a', POOL, { spec: { ...AGAIN.spec, matchConditions } }),
      patching('b', POOL, { ...AGAIN, ...inEnv('prod') }),
    ];
    const routing = routingOf(compile(manifests), { mutateFirst: true, prefilter: true });

    const configurations = configurationsOf(routing, { url: 'https://postern.test' });
    expect(configurations.map(({ object }) => `${object.metadata.name} ${object.webhooks.length}`)).toEqual([
      '0-postern 2',
      'postern 0',
      'zzz-postern 2',
    ]);
  });

  it('of the shipped mutations for all namespaces are the same with the setting, so it costs no call', () => {
    const read = (name, file) => readFileSync(`policies/${name}/${file}.yaml`, 'utf8');
    const mutations = SHIPPED_NAMES.filter((name) => read(name, 'policy').includes('kind: MutatingAdmissionPolicy'));
    const names = mutations.filter((name) => !read(name, 'binding').includes('namespaceSelector'));
    const compiled = compile(names.map((name) => ['policy', 'binding'].map((file) => parse(read(name, file)))));

    const { entries } = routingOf(compiled, { prefilter: true, mutateFirst: true });
    expect(entries).not.toEqual([]);
    expect(entries).toEqual(routingOf(compiled, { prefilter: true }).entries);
  });
});
