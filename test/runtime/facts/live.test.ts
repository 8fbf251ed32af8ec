/** Facts from the API of a cluster. `test/cluster/fleet/fleet.cluster.ts` asks a real one. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Needs, ParamNeed } from '#engine/policy';
import { type ApiCall, createLiveCache, liveSource } from '#runtime/facts';
import { liveSources } from '#runtime/serve/decider/fact-sources.ts';

const needs = (some: Partial<Needs>): Needs => ({ kind: 'needs', namespaces: [], params: [], access: [], ...some });
const param = (need: Partial<ParamNeed>): Needs =>
  needs({ params: [{ key: 'k', apiVersion: 'v1', kind: 'ConfigMap', resource: 'configmaps', ...need }] });

/** An API server that has these paths. Time passes when a test says so. */
function server(replies: Readonly<Record<string, readonly [status: number, body: object | string]>>) {
  const calls: ApiCall[] = [];
  let time = 1000;
  const cache = createLiveCache(() => time);
  const source = () =>
    liveSource(
      async (call) => {
        calls.push(call);
        const [status, body] = replies[call.path] ?? [404, missing];
        return { status, text: typeof body === 'string' ? body : JSON.stringify(body) };
      },
      cache,
      () => time,
      time + 3000,
    );
  const wait = (milliseconds: number): void => {
    time += milliseconds;
  };
  return { source, calls, wait };
}

const one = { kind: 'ConfigMap', metadata: { name: 'one' } };
const shop = { kind: 'Namespace', metadata: { name: 'shop' } };
const missing = { kind: 'Status', reason: 'NotFound', details: { name: 'some' } };

it.each<readonly [string, Partial<ParamNeed>, string]>([
  ['a name', { name: 'one', namespace: 'shop' }, '/api/v1/namespaces/shop/configmaps/one'],
  [
    'a cluster-scoped kind',
    { apiVersion: 'example.com/v1', resource: 'limits', name: 'one' },
    '/apis/example.com/v1/limits/one',
  ],
  [
    'a selector',
    {
      namespace: 'shop',
      selector: {
        matchLabels: { a: 'b' },
        matchExpressions: [
          { key: 'c', operator: 'NotIn', values: ['d', 'e'] },
          { key: 'f', operator: 'DoesNotExist' },
        ],
      },
    },
    `/api/v1/namespaces/shop/configmaps?labelSelector=${encodeURIComponent('a in (b),c notin (d,e),!f')}`,
  ],
])('params by %s', async (_, need, path) => {
  const isList = path.includes('?');
  const { source } = server({ [path]: [200, isList ? { items: [one] } : one] });
  const { params } = await source().answer(param(need));
  const value = isList ? [{ apiVersion: 'v1', ...one }] : [one];
  expect(params.get('k')).toEqual({ kind: 'found', value });
});

it('what the API does not find is absent', async () => {
  const { source } = server({});
  const { namespaces, params } = await source().answer({ ...param({ name: 'x' }), namespaces: ['gone'] });
  expect([namespaces.get('gone'), params.get('k')]).toEqual([{ kind: 'absent' }, { kind: 'absent' }]);
});

it('an answer is used for five seconds, also by other requests', async () => {
  const { source, calls, wait } = server({ '/api/v1/namespaces/shop': [200, shop] });
  await source().answer(needs({ namespaces: ['shop'] }));
  wait(4_999);
  await source().answer(needs({ namespaces: ['shop'] }));
  expect(source().atHand?.('shop').namespaces.get('shop')).toEqual({ kind: 'found', value: shop });
  expect(calls).toHaveLength(1);
  wait(1);
  await source().answer(needs({ namespaces: ['shop'] }));
  expect(calls).toHaveLength(2);
  wait(-3_600_000); // the clock was set back
  await source().answer(needs({ namespaces: ['shop'] }));
  expect(calls).toHaveLength(3);
});

it('a call has the time that is left to the request', async () => {
  const { source, calls, wait } = server({});
  const early = source();
  wait(2_000);
  await early.answer(needs({ namespaces: ['shop'] }));
  expect(calls[0]?.timeoutMs).toBe(1_000);
});

it.each<readonly [string, readonly [number, object | string], RegExp]>([
  ['no right', [403, {}], /may not read \/api\/v1\/namespaces\/shop in the cluster \(403\); `postern sync`/],
  ['a failure', [400, {}], /answered 400/],
  ['something else', [200, '<html>'], /not JSON/],
  ['a page of a proxy', [200, { message: 'please log in' }], /by something else/],
  ['a 404 of a proxy', [404, { message: 'no backend' }], /does not serve \/api\/v1\/namespaces\/shop \(404\)/],
  ['a 404 for the whole path', [404, { kind: 'Status', reason: 'NotFound', details: {} }], /does not serve/],
])('%s is an error, and is not remembered', async (_, reply, message) => {
  const { source, calls } = server({ '/api/v1/namespaces/shop': reply });
  for (const count of [1, 2]) {
    await expect(source().answer(needs({ namespaces: ['shop'] }))).rejects.toThrowError(message);
    expect(calls).toHaveLength(count);
  }
});

it('an invalid selector is an error of the binding, and is not sent', async () => {
  const { source, calls } = server({});
  const { params } = await source().answer(param({ selector: { matchExpressions: [{ key: 'a', operator: 'In' }] } }));
  expect([params.get('k')?.kind, calls]).toEqual(['error', []]);
});

it('a bug is not passed off as a missing fact', async () => {
  await expect(
    server({})
      .source()
      .answer(param({ selector: { matchExpressions: [null] } })),
  ).rejects.toThrow(TypeError);
});

it('a call that is always throttled ends after five retries', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { source, calls } = server({ '/api/v1/namespaces/shop': [429, {}] });
  const answer = source()
    .answer(needs({ namespaces: ['shop'] }))
    .catch(String);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(await answer).toContain('answered 429');
  expect(calls).toHaveLength(6);
});

const REVIEWS = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
const access = (what) => needs({ access: [{ key: 'k', user: { username: 'jane' }, verb: 'list', ...what }] });

it.each([
  [
    { allowed: true, reason: 'a role' },
    { decision: 'Allow', reason: 'a role' },
  ],
  [
    { allowed: false, denied: true },
    { decision: 'Deny', reason: '' },
  ],
  [
    { allowed: false, evaluationError: 'no role' },
    { decision: 'NoOpinion', reason: '', error: 'no role' },
  ],
])('an access review with the status %j', async (status, value) => {
  const { source, calls } = server({ [REVIEWS]: [201, { status }] });
  const facts = await source().answer(access({ resource: { resource: 'pods', labelSelector: 'a=b' } }));
  expect(facts.access.get('k')).toEqual({ kind: 'found', value });
  expect(JSON.parse(calls[0].body).spec).toEqual({
    user: 'jane',
    resourceAttributes: { verb: 'list', resource: 'pods', labelSelector: { rawSelector: 'a=b' } },
  });
});

it('an access review that is refused gives no decision', async () => {
  const { source } = server({ [REVIEWS]: [403, {}] });
  await expect(source().answer(access({ path: '/metrics' }))).rejects.toThrow('may not create subjectaccessreviews');
});

it.each(['{}', '{"status": {"allow'])('the answer %s to an access review is no decision', async (body) => {
  const { source } = server({ [REVIEWS]: [201, body] });
  await expect(source().answer(access({ path: '/metrics' }))).rejects.toThrow('has no decision');
});

it.each(['server', 'certificate', 'token'])(
  'a cluster with another %s gets a new connection and cache',
  async (field) => {
    const connect = vi.fn(() => async () => ({ status: 200, text: JSON.stringify(shop) }));
    const sources = liveSources(connect, () => 1000);
    const ask = (facts) => sources('prod', facts, 4000, {}).answer(needs({ namespaces: ['shop'] }));
    const first = { source: 'live', server: 'https://one.test', certificate: 'one', token: 'one' };

    await ask(first);
    await ask({ ...first });
    expect(connect).toHaveBeenCalledTimes(1);

    await ask({ ...first, [field]: 'https://other.test' });
    expect(connect).toHaveBeenCalledTimes(2);
  },
);
