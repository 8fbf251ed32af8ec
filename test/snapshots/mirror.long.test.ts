/** How a sender in a Pod reads its cluster: one listing, then watches. No failure may read as "no objects". */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { podApi, podClient } from '#cluster-client';
import { startMirrors } from '#snapshots';
import { listsOf } from '#snapshots/lists.ts';
import { startApiServer, status } from '../sender/api-server.ts';
import { object } from '../support/fixtures/manifests.ts';
import { documentOf } from './mirrored.ts';

const TIMES = { watchSeconds: 600, retryMs: 20, graceMs: 0, tooLargeRetryMs: 60_000, firstListingMs: 60_000 };
const lookupOf = (fields, more = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  resource: 'pods',
  namespaced: true,
  verb: 'list',
  fields,
  ...more,
});
const LABELS = lookupOf([['metadata', 'labels', '**']]);
const pod = (name, labels = {}, spec = { nodeName: 'a' }) => ({
  ...object('Pod', name),
  metadata: { name, namespace: 'default', labels },
  spec,
});
const soon = (check) => expect.poll(check, { timeout: 30_000, interval: 10 });

const nextMoment = () => sleep(5).then(() => Date.now());

async function start(pods = [pod('a'), pod('b')], times = {}, now = Date.now) {
  const api = await startApiServer();
  api.put(...pods);
  const [stop, onChange] = [new AbortController(), vi.fn()];
  onTestFinished(() => stop.abort());
  const options = { signal: stop.signal, now, maxBytes: 2 ** 25, times: { ...TIMES, ...times } };
  const mirrors = startMirrors(podApi(api.env), podClient(podApi(api.env)), options);
  const { client, dropUnused } = mirrors;
  void client.watch({}, onChange, stop.signal);
  const scopeOf = (lookups, narrowing) => ({ namespaces: false, access: false, params: [], lookups, narrowing });
  const read = (lookups = [LABELS], narrowing = undefined) => documentOf(mirrors, scopeOf(lookups, narrowing));
  /** The names in a snapshot, or why they are old or absent. */
  const names = async (lookup = LABELS) => {
    const { document, contents } = await read([lookup]);
    return contents[0].error?.message ?? document.objects[0].map(({ metadata }) => metadata.name).join();
  };
  const confirmedAt = async () => (await read()).contents[0].confirmedAt;
  const watched = () => soon(() => api.watches().length).toBe(1);
  const confirm = async (since) => (await mirrors.read(listsOf(scopeOf([LABELS])), since))[0];
  return { api, confirm, onChange, dropUnused, confirmedAt, read, names, watched };
}

it('lists once, in pages, and keeps only the fields that policies read', async () => {
  const { api, read, names, onChange, watched } = await start(Array.from({ length: 600 }, (_, at) => pod(`p${at}`)));
  expect((await names()).split(',')).toHaveLength(600);
  const [first] = (await read()).document.objects[0];
  expect(first).toEqual({ metadata: { name: 'p0', namespace: 'default', labels: {} } });
  await watched();
  onChange.mockClear();
  api.put(pod('p0', {}, { nodeName: 'b' }), pod('new'));
  api.delete(pod('p1'));
  await soon(names).toMatch(/^new,p0,p10,/);
  expect([onChange.mock.calls.length, api.listings]).toEqual([2, ['pods']]);
});

it('a plain watch starts from a listing, and rejects at an error event', async () => {
  const api = await startApiServer();
  api.put(pod('a'));
  const onChange = vi.fn();
  const watching = podClient(podApi(api.env)).watch({ resource: 'pods' }, onChange, new AbortController().signal);
  await soon(() => api.watches().length).toBe(1);
  api.watches()[0].end(JSON.stringify({ type: 'ERROR', object: status(500, 'no progress') }));
  await expect(watching).rejects.toThrow('no progress');
  expect([api.listings, onChange.mock.calls.length]).toEqual([[], 1]);
});

it.each([
  ['ends', (watch) => watch.end()],
  ['loses its connection', (watch) => watch.destroy()],
  ['is cut off within an event', (watch) => watch.end('{"type":"DELETED","object":{"metadata":{"name":"a"')],
])('after a watch that %s it lists again, with a renewed token', async (_, drop) => {
  const { api, names, watched } = await start();
  await names();
  await watched();
  await writeFile(join(api.folder, 'token'), 'second\n');
  api.token = 'second';
  drop(api.watches()[0]);
  api.fault = () => status(503);
  await soon(names).toContain('503');
  api.put(pod('c'));
  api.fault = () => undefined;
  await soon(names).toBe('a,b,c');
  expect(api.listings).toEqual(['pods', 'pods']);
});

it('a watch that stalls confirms nothing, and ends', async () => {
  const { api, names, confirmedAt, watched } = await start(undefined, { watchSeconds: 1 });
  await names();
  const listedAt = await confirmedAt();
  await soon(confirmedAt).toBeGreaterThan(listedAt + 900);
  await watched();
  api.isStalled = true;
  api.fault = ({ searchParams }) => (searchParams.has('watch') ? undefined : status(503));
  const stalledAt = Date.now();
  api.put(pod('c'));
  // A copy that lacks the Pod never claims a later time.
  await soon(async () => {
    const [time, seen] = [await confirmedAt(), await names()];
    return seen === 'a,b' && time > stalledAt ? 'wrong' : seen;
  }).not.toBe('a,b');
  expect(await names()).toMatch(/has stalled|503/);
  Object.assign(api, { isStalled: false, fault: () => undefined });
  await soon(names).toBe('a,b,c');
});

it('after a 410 it lists again, and no reader sees a part of that', async () => {
  const { api, names, watched } = await start(Array.from({ length: 100 }, (_, at) => pod(`p${at}`)));
  const all = await names();
  await watched();
  api.watches()[0].end(`${JSON.stringify({ type: 'ERROR', object: status(410) })}\n`);
  const seen = new Set();
  while (api.listings.length < 2 || api.watches().length === 0) {
    seen.add(await names());
    await new Promise(setImmediate);
  }
  expect([...seen]).toEqual([all]);
});

it.each([
  ['is down', (_, response) => response.destroy(), 'cannot reach the API server'],
  ['answers 503', () => status(503), '503'],
  ['refuses the account', () => status(403, 'pods is forbidden'), 'pods is forbidden'],
  ['is behind a proxy that answers 404', () => status(404), '404'],
  ['is behind a proxy that answers 200', () => ({}), /is no API|is not a list/],
  ['has lost the path', ({ pathname }) => (pathname.endsWith('pods') ? status(404) : undefined), '404'],
  ['lets the second page expire', ({ search }) => (search.includes('continue') ? status(410) : undefined), '410'],
])('an API that %s gives an error, and later the objects', async (_, fault, expected) => {
  const { api, names } = await start(Array.from({ length: 30 }, (_, at) => pod(`p${at}`)));
  api.fault = fault;
  expect(await names()).toMatch(expected);
  api.fault = () => undefined;
  await soon(names).toMatch(/^(p\d+,){29}p9$/);
});

it.each([
  ['is refused', () => status(403, 'cannot watch'), 'cannot watch'],
  ['ends at once', (response) => response.end().destroy(), /ended early|cannot reach/],
  ['is answered with a list', () => ({ items: [] }), 'no event'],
])('a copy whose watch %s does not count', async (_, fault, expected) => {
  const { api, names } = await start();
  api.fault = ({ searchParams }, response) => (searchParams.has('watch') ? fault(response) : undefined);
  await soon(names).toMatch(expected);
});

it('while it may list and not watch, it lists less and less often', async () => {
  const { api, names } = await start();
  const times = [];
  api.fault = ({ searchParams }) => {
    if (searchParams.has('limit')) times.push(performance.now());
    return searchParams.has('watch') ? status(403) : undefined;
  };
  await names();
  await soon(() => times.length).toBeGreaterThan(5);
  expect(times[5] - times[4]).toBeGreaterThan(14 * TIMES.retryMs);
});

it('while its listings fail, it lists less and less often', async () => {
  const { api, names } = await start();
  const times = [];
  api.fault = ({ searchParams }) =>
    searchParams.has('limit') ? times.push(performance.now()) && status(500) : undefined;

  await names();
  await soon(() => times.length).toBeGreaterThan(5);

  expect(times[5] - times[4]).toBeGreaterThan(14 * TIMES.retryMs);
});

it.each([
  ['listing', 'limit'],
  ['watch', 'watch'],
])('when a %s gets 429, the next one waits for Retry-After', async (_, parameter) => {
  const { api, names } = await start();
  const times = [];
  api.fault = ({ searchParams }, response) => {
    if (!searchParams.has(parameter) || times.push(performance.now()) > 1) return undefined;
    response.setHeader('retry-after', '1');
    return status(429);
  };

  await soon(names).toBe('a,b');

  expect(times[1] - times[0]).toBeGreaterThan(990);
});

it('with selectors, other Pods are no change, and a Pod that loses its label leaves the copy', async () => {
  const { api, read, onChange, watched } = await start([pod('a', { exec: 'false' }), pod('b')]);
  const list = async () => (await read([LABELS], { 'v1/pods': ['exec=false', 'tier=db'] })).document.objects[0];
  expect(await list()).toMatchObject([{ metadata: { name: 'a' } }]);
  await watched();
  onChange.mockClear();

  api.put(pod('c'), pod('d', { exec: 'true' }), pod('a'));

  await soon(list).toEqual([]);
  expect(onChange).toHaveBeenCalledOnce();
});

it('only discovery can say that a resource is not served', async () => {
  const { api, names } = await start();
  const lookup = (resource) => lookupOf([], { apiVersion: 'example.com/v1', resource });
  expect(await names(lookup('widgets'))).toBe('');
  api.fault = () => status(404);
  expect(await names(lookup('gadgets'))).toContain('404');
});

it('look-ups share a listing, and one that is too large leaves the other, until it fits again', async () => {
  const spec = { nodeName: 'x'.repeat(1_000_000) };
  const { api, read, watched } = await start([pod('a', {}, spec)], { watchSeconds: 1, tooLargeRetryMs: 0 });
  const lookups = [LABELS, lookupOf([['spec', '**']])];
  const counts = async () => (await read(lookups)).document.objects.map(({ length }) => length);
  expect([await counts(), api.listings[0]]).toEqual([[1, 1], 'pods']);
  await watched();

  const large = Array.from({ length: 12 }, (_, at) => pod(`p${at}`, {}, spec));
  api.put(...large);
  await soon(counts).toEqual([13, 0]);

  for (const one of large) api.delete(one);
  await soon(counts).toEqual([1, 1]);
});

it('a list that fails keeps its last state, and counts as failing only after the grace period', async () => {
  const { api, read, onChange, watched } = await start(undefined, { graceMs: 3_000 });
  await read();
  await watched();

  api.fault = vi.fn(() => status(500, 'conversion webhook failed'));
  api.watches()[0].end();
  await soon(() => api.fault.mock.calls.length).toBeGreaterThan(1);
  expect((await read()).contents[0].error).toBeUndefined();

  onChange.mockClear();
  await soon(() => onChange.mock.calls.length).toBe(1);
  const { document, contents } = await read();
  expect([document.objects[0].length, contents[0].error.message]).toEqual([2, expect.stringContaining('conversion')]);
});

it('a list is not failing while it is read again after a lost connection', async () => {
  const { api, names, watched } = await start(Array.from({ length: 30 }, (_, at) => pod(`p${at}`)));
  const all = await names();
  await watched();

  api.fault = (_, response) => response.destroy();
  api.watches()[0].destroy();
  await soon(names).toContain('cannot reach');

  // The second page never comes.
  api.fault = ({ search }, response) =>
    search.includes('continue') ? Object.assign(response, { destroyed: true }) : undefined;
  await soon(names).toBe(all);
  expect(api.watches()).toEqual([]);
});

it('a page is asked for again with fewer objects when it has too many bytes', async () => {
  const { api, names } = await start(
    Array.from({ length: 10 }, (_, at) => pod(`p${at}`, {}, { nodeName: 'x'.repeat(1e6) })),
  );
  const limits = [];
  api.fault = ({ searchParams }) => void (searchParams.has('limit') && limits.push(searchParams.get('limit')));

  expect((await names()).split(',')).toHaveLength(10);
  expect(limits.slice(0, 2)).toEqual(['25', '4']);
});

it('stops watching what snapshots no longer need', async () => {
  const { api, names, dropUnused, watched } = await start();
  await names();
  dropUnused();
  await watched();
  dropUnused();
  await soon(() => api.watches().length).toBe(0);
});

it('a dry run gives the warnings and the error, without a token', async () => {
  const api = await startApiServer();
  api.fault = (_, response) => {
    response.setHeader('warning', ['299 - "first \\"quoted\\""', '299 - "second"']);
    return status(500, 'Post "https://postern.test/v1/clusters/prod/secret/validate": EOF');
  };
  const probe = { apiVersion: 'networking.k8s.io/v1', kind: 'IngressClass', metadata: { name: 'probe' } };
  expect(await podClient(podApi(api.env)).dryRun(probe)).toEqual({
    isAdmitted: false,
    text: 'Warning: first "quoted"\nWarning: second\nError from server: Post "https://postern.test/v1/clusters/prod/<token>/validate": EOF',
  });
});

it('a kubeconfig comes before the service account', () => {
  expect(podApi({ KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: '1', KUBECONFIG: 'a' })).toBe(
    undefined,
  );
});

it('gets a confirmation when asked, long before its watch ends, and without a listing', async () => {
  const { api, confirm, names, watched } = await start(undefined, { confirmMs: 600_000 });
  await names();
  await watched();
  const since = await nextMoment();

  expect((await confirm(since)).confirmedAt).toBeGreaterThanOrEqual(since);

  api.put(pod('c'));
  await soon(names).toBe('a,b,c');
  expect(api.listings).toEqual(['pods']);
});

it('a confirmation that comes too late counts as a change', async () => {
  const { confirm, names, watched, onChange } = await start(undefined, { confirmMs: 0 });
  await names();
  await watched();
  onChange.mockClear();
  const since = await nextMoment();

  expect((await confirm(since)).confirmedAt).toBeLessThan(since);
  await soon(() => onChange.mock.calls.length).toBe(1);
});

it('asks again at once for a list that was refused', async () => {
  const { api, confirm, names } = await start(undefined, { retryMs: 600_000, confirmMs: 600_000 });
  api.fault = ({ pathname }) => (pathname.endsWith('pods') ? status(403, 'forbidden') : undefined);
  expect(await names()).toContain('forbidden');

  api.fault = () => undefined;
  expect((await confirm(await nextMoment())).error).toBeUndefined();
});

it.each([
  ['its regular turn', { watchSeconds: 1 }, false],
  ['a question, if it is quick to list', { quickListingMs: 600_000 }, true],
  ['a question, if it is slow to list', { watchSeconds: 2, quickListingMs: 0 }, true],
])(
  'a copy whose watches end on time with a backlog is confirmed only by a new listing, at %s',
  async (_, times, asks) => {
    const { api, confirm, names, watched } = await start(undefined, { confirmMs: 0, ...times });
    await names();
    await watched();

    api.hasBacklog = true;
    api.put(pod('c'));
    const since = await nextMoment();
    const objectsOnceConfirmed = async () => {
      const { confirmedAt, tables } = await confirm(asks ? since : 0);
      return confirmedAt >= since ? [...tables[0].entries()].length : undefined;
    };

    let objects: number | undefined;
    await soon(async () => (objects ??= await objectsOnceConfirmed())).toBeDefined();
    expect([objects, api.listings]).toEqual([3, ['pods', 'pods']]);
  },
);

it.each([
  ['quick', 600_000, ['pods', 'pods']],
  ['slow', 0, ['pods']],
])(
  'a list that never changes and is %s to list is confirmed, which is no change',
  async (_, quickListingMs, listings) => {
    const { api, confirm, names, watched, onChange } = await start(undefined, { quickListingMs, confirmMs: 600_000 });
    await names();
    await watched();
    onChange.mockClear();
    api.put(object('ConfigMap', 'other'));
    const since = await nextMoment();

    expect((await confirm(since)).confirmedAt).toBeGreaterThanOrEqual(since);
    expect([api.listings, onChange.mock.calls]).toEqual([listings, []]);
  },
);

it('a confirmation from before the clock was set back is not one of the present', async () => {
  let errorMs = 3_600_000;
  const { confirmedAt, names } = await start(undefined, {}, () => Date.now() + errorMs);
  await names();
  const correctedAt = await nextMoment();

  errorMs = 0;
  expect(await confirmedAt()).toBeLessThan(correctedAt);
});
