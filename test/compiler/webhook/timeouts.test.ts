/** The warning for calls whose timeouts exceed the 34 seconds that the API server gives a request. */
import { expect, it } from 'vitest';
import { lintWebhooks } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { timeoutWarnings, webhookConfigurations } from '#compiler/webhook';
import { SPARED } from '#compiler/webhook/parts.ts';
import { add, compile, inEnv, patching, policy } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';
import { entry, has, is, rule, term, times } from './fixtures.ts';

const POOL = add('/data/pool', "'x'");
const AGAIN = { spec: { reinvocationPolicy: 'IfNeeded' } };
const ADDRESS = { url: 'https://postern.test/v1/clusters/prod/token', routing: 'a'.repeat(24) };
const withLabel = (key) => ({ binding: { matchResources: { namespaceSelector: { matchLabels: { [key]: 'on' } } } } });

const row = (...settings) => settings.map((more, index) => patching(`m${index + 10}`, POOL, more));
const warningOf = ({ diagnostics }) => diagnostics.find(({ code }) => code === 'timeouts-add-up');
const generate = (manifests, options) => webhookConfigurations(compile(manifests), { ...ADDRESS, ...options });

const INDEPENDENT = row({}, ...[...'uvwxyz'].map(withLabel));

it.each([
  ['one validating call', [policy('v')], { timeoutSeconds: 30 }, undefined],
  [
    'validating calls run together',
    [policy('v'), policy('w', 'false', inEnv('prod'))],
    { timeoutSeconds: 30 },
    undefined,
  ],
  [
    'a mutation and a validation',
    [...row({}), policy('v')],
    { timeoutSeconds: 17 },
    'configmaps can wait for 2 calls of 17',
  ],
  ['the same, just in time', [...row({}), policy('v')], { timeoutSeconds: 16 }, undefined],
  ['for other resources', [...row({ resources: ['secrets'] }), policy('v')], { timeoutSeconds: 30 }, undefined],
  ['independent selectors', INDEPENDENT, {}, '7 calls of 5 seconds because of m11, m12, m13, m14, m15, m16, but'],
  ['the same, joined', INDEPENDENT, { mutateFirst: true }, undefined],
  [
    'selectors that exclude each other',
    row(...[...'uvwxyz'].map((env) => inEnv(env))),
    { timeoutSeconds: 30 },
    undefined,
  ],
  [
    'the same without a namespace',
    row(...[...'yz'].map((env) => ({ ...inEnv(env), resources: ['nodes'] }))),
    { timeoutSeconds: 30 },
    'nodes',
  ],
  ['a reinvocation', row(AGAIN), { timeoutSeconds: 20 }, 'hangs and another webhook changes the object'],
  ['the first call fails closed', [...row({}), policy('v')], { timeoutSeconds: 30, failClosed: true }, undefined],
  ['mutations that fail closed', INDEPENDENT, { failClosed: true }, 'if the function is slow'],
  [
    'one that runs once among others',
    [...row(AGAIN, AGAIN, {}), policy('v')],
    { timeoutSeconds: 10, mutateFirst: true },
    'because of m12, but',
  ],
])('%s', (_, manifests, options, text) => {
  expect(warningOf(generate(manifests, options))?.message).toEqual(text && expect.stringContaining(text));
});

it('the remedy that it names ends it', () => {
  const { help } = warningOf(generate(INDEPENDENT, {}));
  const timeoutSeconds = Number(/timeoutSeconds: (\d+)/.exec(help)[1]);

  expect([timeoutSeconds, warningOf(generate(INDEPENDENT, { timeoutSeconds }))]).toEqual([4, undefined]);
});

it('so does that for a selector of a mutation of Namespaces', () => {
  const alternating = row(...Array.from({ length: 8 }, (_, index) => (index % 2 ? inEnv('prod') : {})));
  const warningWith = (matchResources) => {
    const ofNamespaces = patching('n', add('/metadata/labels/a', "'x'"), {
      resources: ['namespaces'],
      binding: { matchResources },
    });
    return warningOf(generate([...alternating, ofNamespaces], { mutateFirst: true }));
  };
  const { namespaceSelector } = inEnv('prod').binding.matchResources;

  expect(warningWith({ namespaceSelector }).help).toContain('with an `objectSelector`');
  expect(warningWith({ objectSelector: namespaceSelector })).toBeUndefined();
});

const timed = (timeoutSeconds, { webhook, ...more } = {}) =>
  entry({ phase: 'mutate', webhook: { failurePolicy: 'Ignore', timeoutSeconds, ...webhook }, ...more });
const NO_POLICIES = compile([]);
const CLOSED = { webhook: { failurePolicy: 'Fail' } };
const TWIN = { failurePolicy: 'Ignore', matchConditions: [{ name: SPARED, expression: 'true' }] };
const validatingIn = (env) =>
  timed(17, { phase: 'validate', webhook: { namespaceSelector: { matchExpressions: [is('env', env)] } } });

it.each([
  ['a late webhook', [timed(17, { parts: [{}, {}, { isLate: true }] })], /wait for 2 calls of 17 seconds/],
  [
    'validations with other selectors',
    [timed(17, { webhook: validatingIn('a').webhook }), validatingIn('b'), validatingIn('c')],
    /wait for 2 calls/,
  ],
  [
    'the twins for what no outage may refuse',
    times(2, () => timed(17, { parts: [CLOSED.webhook, TWIN] })),
    /is slow, .* can wait for 2 calls/,
  ],
  ['a slow mutation and a validation', [timed(17, CLOSED), timed(17, { ...CLOSED, phase: 'validate' })], undefined],
])('the warning for %s', (_, entries, pattern) => {
  expect(timeoutWarnings({ entries }, NO_POLICIES)[0]?.message).toEqual(pattern && expect.stringMatching(pattern));
});

const SELECTED = { checks: { namespace: [has('env')], access: [] } };
const OF_NAMESPACES = { terms: [term(rule('pods')), term(rule('namespaces'))] };

it.each([
  ['16 calls', times(16, () => timed(3)), undefined, /^set `timeoutSeconds: 2` .*, or let `mutateFirst/],
  ['17 calls, which only a second would fit', times(17, () => timed(2)), undefined, /^let `mutateFirst/],
  [
    'joined calls',
    [timed(17, SELECTED), timed(17, OF_NAMESPACES), timed(17, { ...SELECTED, ...OF_NAMESPACES, phase: 'validate' })],
    true,
    /fewer different selectors/,
  ],
  [
    'a selector of Namespaces',
    [timed(17), timed(17, { ...SELECTED, ...OF_NAMESPACES })],
    true,
    /give Namespaces a mutation/,
  ],
  [
    'entries that are all reinvoked',
    ['fail', 'ignore'].map((name) => timed(17, { name, webhook: AGAIN.spec })),
    true,
    /same API versions/,
  ],
  [
    'other entries',
    [timed(17, { name: 'never' }), timed(17, { name: 'ifneeded' })],
    true,
    /all mutations `reinvocationPolicy: IfNeeded`/,
  ],
  ['one reinvoked entry', [timed(17, { webhook: AGAIN.spec })], true, /`reinvocationPolicy: Never`/],
])('the remedy for %s', (_, entries, mutateFirst, pattern) => {
  expect(timeoutWarnings({ entries, mutateFirst }, NO_POLICIES)[0].help).toMatch(pattern);
});

it('`lint` finds nothing in seeded webhooks that the plan does not say', () => {
  const { chance, int, pick } = random(Number(process.env['POSTERN_TEST_SEED'] ?? 1));
  const selectors = [{}, {}, inEnv('prod'), inEnv('dev'), ...[...'xyz'].map(withLabel)];
  const mutation = () => ({
    ...pick(selectors),
    resources: pick([['configmaps'], ['configmaps'], ['secrets', 'persistentvolumes']]),
    spec: { reinvocationPolicy: pick(['Never', 'IfNeeded']), failurePolicy: chance(0.1) ? 'Ignore' : 'Fail' },
  });
  const found = [];

  for (let round = 0; round < 40; round++) {
    const manifests = [
      ...row(...Array.from({ length: 1 + int(12) }, mutation)),
      policy('v', undefined, pick(selectors)),
    ];
    const [mutateFirst, prefilter, failClosed] = [chance(0.7), chance(0.5), chance(0.3)];
    const generated = generate(manifests, { mutateFirst, prefilter, failClosed, timeoutSeconds: pick([3, 5, 9]) });

    const documents = generated.documents.flatMap(({ object }) => manifestOf(object).documents);
    const codes = lintWebhooks(documents).map(({ code }) => code);
    const allowed = warningOf(generated) ? ['timeouts-add-up'] : [];
    expect(
      codes.filter((code) => !allowed.includes(code)),
      `round ${round}`,
    ).toEqual([]);
    found.push(...codes);
  }

  expect(found).toContain('timeouts-add-up');
});
