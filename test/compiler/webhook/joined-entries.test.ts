/** Mutating entries that would cost many calls are joined, and their requests are split by namespace. */
import { describe, expect, it } from 'vitest';
import { configurationsOf, planRouting, uncoveredBindings } from '#compiler/webhook';
import { isCoveredBySelectors, isSatisfiable, subtractSelector } from '#compiler/webhook/label-sets.ts';
import { selectorMatches } from '#engine/kubernetes';
import { policiesOfEntry } from '#engine/webhook';
import { scopeOf } from '#runtime/facts';
import { add, compile, inEnv, patching } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';

const POOL = add('/data/pool', "'x'");
const AGAIN = { spec: { reinvocationPolicy: 'IfNeeded' } };
const withLabel = (key) => ({ binding: { matchResources: { namespaceSelector: { matchLabels: { [key]: 'on' } } } } });

/** Mutations of one field, named `a`, `b` and so on. */
const row = (...settings) => settings.map((more, index) => patching(String.fromCharCode(97 + index), POOL, more));
const ALTERNATING = row({}, inEnv('prod'), {}, inEnv('prod'), {});

const routingOf = (manifests, options) => planRouting([compile(manifests)], { mutateFirst: true, ...options }).routing;

/** Like `env In: a b (Never)`, for each webhook. */
function webhooksFor(manifests, options) {
  const compiled = compile(manifests);
  return routingOf(manifests, options).entries.map(({ name, checks, webhook, share }) => {
    const selector = checks.namespace.map(({ key, operator }) => `${key} ${operator}`).join(', ');
    const policies = policiesOfEntry(compiled, 'mutate', name).mutating.map((policy) => policy.name);
    return `${share?.scope === 'Cluster' ? 'no namespace' : selector}: ${policies.join(' ')} (${webhook.reinvocationPolicy})`;
  });
}

describe('the webhooks', () => {
  it('have disjoint selectors, and need no facts', () => {
    expect(webhooksFor(ALTERNATING)).toEqual(['env In: a b c d e (Never)', 'env NotIn: a c e (Never)']);

    for (const { name } of routingOf(ALTERNATING).entries)
      expect(scopeOf(policiesOfEntry(compile(ALTERNATING), 'mutate', name)).namespaces).toBe(false);
  });

  it('stay as they are for three calls, and without `mutateFirst`', () => {
    expect(webhooksFor(ALTERNATING.slice(0, 3))).toEqual([': a (Never)', 'env In: b (Never)', ': c (Never)']);
    expect(webhooksFor(row({}, ...[...'wxyz'].map(withLabel)), { mutateFirst: false })).toHaveLength(5);
  });

  it('join a selector whose mutations depend on others, before selectors whose mutations do not', () => {
    const independent = [...'12345'].map((key) =>
      patching(`0${key}`, add(`/data/k${key}`, "'x'"), withLabel(`k${key}`)),
    );
    const withB = webhooksFor([...independent, ...ALTERNATING]).filter((webhook) => / b /.test(webhook));

    expect(withB).not.toEqual([]);
    expect(withB.filter((webhook) => !webhook.includes('a b c d e'))).toEqual([]);
  });

  it('repeat only the policies with IfNeeded, also if the first call has made their conditions false', () => {
    const lacksPool = { name: 'lacks-pool', expression: '!has(object.data)' };
    const notAdmin = { name: 'not-admin', expression: "request.userInfo.username != 'admin'" };
    const conditional = { spec: { ...AGAIN.spec, matchConditions: [lacksPool, notAdmin] } };
    const manifests = row({}, conditional, {}, conditional, {});

    expect(webhooksFor(manifests)).toEqual([': a b c d e (Never)', ': b d (IfNeeded)']);
    expect(routingOf(manifests).entries[1].webhook.matchConditions.map(({ name }) => name)).toEqual(['not-admin']);
  });

  it('give an object without a namespace one webhook, in which all selectors hold', () => {
    const resources = ['configmaps', 'persistentvolumes'];
    const manifests = row({}, { ...inEnv('prod'), resources }, {}, { ...inEnv('dev'), resources }, {});

    const rules = routingOf(manifests).entries.flatMap(({ webhook }) => webhook.rules);
    const scopes = rules.filter((rule) => rule.resources.includes('persistentvolumes')).map(({ scope }) => scope);
    expect(scopes).toEqual(['Namespaced', 'Namespaced', 'Cluster']);
    expect(webhooksFor(manifests).at(-1)).toBe('no namespace: a b c d e (Never)');
  });

  it('leave a selector apart that would need facts, or that a patch of a Namespace can change', () => {
    const [policy, binding] = patching('z', POOL);
    const second = { ...binding, metadata: { name: 'z-prod' }, spec: { ...binding.spec, ...inEnv('prod').binding } };
    const ofNamespaces = patching('z', POOL, { ...inEnv('prod'), resources: ['namespaces'] });

    for (const more of [[policy, binding, second], ofNamespaces])
      expect(routingOf([...ALTERNATING, more]).entries.filter(({ share }) => share)).toEqual([]);
  });

  it('are at most 16 for one call, and fewer if the configuration would get too large', () => {
    const sharesOf = (keys, caBundleLength) => {
      const { entries } = routingOf(row({}, ...[...keys].map(withLabel)), { caBundleLength });
      return entries.filter(({ share }) => share).length;
    };

    expect([sharesOf('wxyz', 0), sharesOf('vwxyz', 0), sharesOf('wxyz', 7_000)]).toEqual([16, 16, 8]);
  });

  it('have different names', () => {
    const twoLabels = { matchLabels: { tier: 'gold', zone: 'eu' } };
    const selected = { binding: { matchResources: { namespaceSelector: twoLabels } } };
    const [{ object }] = configurationsOf(routingOf(row({}, selected, {}, selected, {})), { url: 'https://a.test' });

    expect(new Set(object.webhooks.map(({ name }) => name)).size).toBe(3);
  });
});

describe('a later revision', () => {
  const extra = (more) => patching('x', POOL, more);
  const volumes = { resources: ['persistentvolumes'] };
  const namespaces = { resources: ['namespaces'] };
  const onlySelected = row(inEnv('prod'), inEnv('prod', 'dev'), inEnv('prod'), inEnv('prod', 'dev'));

  it.each([
    ['the same policies', [ALTERNATING, extra(AGAIN)], [], []],
    ['another mutation for the selector', [ALTERNATING], extra(inEnv('prod')), []],
    ['another one with IfNeeded', [ALTERNATING, patching('w', POOL, AGAIN)], extra(AGAIN), []],
    ['the first one with IfNeeded', [ALTERNATING], extra(AGAIN), ['x']],
    [
      'IfNeeded for further namespaces',
      [ALTERNATING, patching('w', POOL, { ...AGAIN, ...inEnv('prod') })],
      extra(AGAIN),
      ['x'],
    ],
    [
      'the first one with Never',
      [row(AGAIN, { ...AGAIN, ...inEnv('prod') }, AGAIN, { ...AGAIN, ...inEnv('prod') })],
      extra({}),
      ['x'],
    ],
    ['namespaces that have no webhook', [onlySelected], extra({}), ['x']],
    ['objects without a namespace', [ALTERNATING], extra(volumes), ['x']],
    [
      'Namespaces with the selector',
      [ALTERNATING, patching('w', POOL, namespaces)],
      extra({ ...namespaces, ...inEnv('prod') }),
      ['x'],
    ],
    ['Namespaces without it', [ALTERNATING, patching('w', POOL, namespaces)], extra(namespaces), []],
  ])('with %s', (_, before, added, uncovered) => {
    const routing = routingOf(before.flat());
    expect(routing.entries.every(({ share }) => share)).toBe(true);
    expect(uncoveredBindings(routing, compile([...before.flat(), added]))).toEqual(uncovered);
  });

  it('with another fail mode', () => {
    const ignoring = extra({ spec: { failurePolicy: 'Ignore' } });
    const routing = routingOf(ALTERNATING, { failClosed: true });
    expect(uncoveredBindings(routing, compile([...ALTERNATING, ignoring]))).toEqual(['x']);
  });
});

it('seeded selectors are subtracted as the API server matches them', () => {
  const { int, pick } = random(1);
  const requirement = () => {
    const operator = pick(['In', 'NotIn', 'Exists', 'DoesNotExist']);
    return {
      key: pick(['a', 'b']),
      operator,
      ...(operator.endsWith('In') && { values: pick([['1'], ['2'], ['1', '2']]) }),
    };
  };
  const selector = () => Array.from({ length: int(4) }, requirement);
  const values = [undefined, '1', '2', '3'];
  const all = values.flatMap((a) => values.map((b) => JSON.parse(JSON.stringify({ a, b }))));
  const selected = (requirements) =>
    all.filter((labels) =>
      selectorMatches({ requirements: requirements.map((one) => ({ values: [], ...one })) }, labels),
    );

  for (let round = 0; round < 300; round++) {
    const [whole, removed] = [selector(), selector()];
    const expected = selected(whole).filter((labels) => !selected(removed).includes(labels));
    const parts = subtractSelector(whole, removed).flatMap(selected);

    expect(parts.toSorted((a, b) => all.indexOf(a) - all.indexOf(b))).toEqual(expected);
    expect(isSatisfiable(whole)).toBe(selected(whole).length > 0);
    expect(isCoveredBySelectors(whole, [removed])).toBe(expected.length === 0);
  }
});
