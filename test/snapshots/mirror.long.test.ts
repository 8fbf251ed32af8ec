/** How a sender in a Pod reads its cluster: one listing, then watches. No failure may read as "no objects". */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { podApi, podClient } from '#cluster-client';
import { mirroredClient, readFacts } from '#snapshots';
import { object } from '../fleet/operations/manifests.ts';
import { startApiServer, status } from '../sender/api-server.ts';

const TIMES = { watchSeconds: 600, retryMs: 20, tooLargeRetryMs: 60_000 };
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

async function start(pods = [pod('a'), pod('b')], times = {}) {
  const api = await startApiServer();
  api.put(...pods);
  const [stop, onChange] = [new AbortController(), vi.fn()];
  onTestFinished(() => stop.abort());
  const options = { signal: stop.signal, now: Date.now, times: { ...TIMES, ...times } };
  const { client, dropUnused, confirmedAt } = mirroredClient(podApi(api.env), podClient(podApi(api.env)), options);
  void client.watch({}, onChange, stop.signal);
  const read = (...lookups) => readFacts(client, { namespaces: false, access: false, params: [], lookups }, 'gke');
  /** The names in a snapshot, or why it has none. */
  const names = async (lookup = LABELS) => {
    const { document, failures } = await read(lookup);
    return failures[0]?.message ?? document.objects[0].map(({ metadata }) => metadata.name).join();
  };
  const watched = () => soon(() => api.watches().length).toBe(1);
  return { api, client, onChange, dropUnused, confirmedAt, read, names, watched };
}

it('lists once, in pages, and keeps only the fields that policies read', async () => {
  const { api, client, names, onChange, watched } = await start(Array.from({ length: 600 }, (_, at) => pod(`p${at}`)));
  expect((await names()).split(',')).toHaveLength(600);
  const [first] = await client.list({ resource: 'pods', lookup: LABELS });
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
  expect([api.listings, onChange.mock.calls.length]).toEqual([['pods'], 1]);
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

it('only a watch that lasts its time confirms the copy, and one that stalls ends it', async () => {
  const { api, names, confirmedAt, watched } = await start(undefined, { watchSeconds: 1 });
  await names();
  const listedAt = confirmedAt();
  await soon(confirmedAt).toBeGreaterThan(listedAt + 900);
  await watched();
  api.isStalled = true;
  api.fault = ({ searchParams }) => (searchParams.has('watch') ? undefined : status(503));
  const stalledAt = Date.now();
  api.put(pod('c'));
  // A copy that lacks the Pod never claims a later time.
  await soon(async () => {
    const [time, seen] = [confirmedAt(), await names()];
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
  api.fault = ({ searchParams }) =>
    searchParams.has('watch') ? times.push(performance.now()) && status(403) : undefined;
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
  const { api, client, onChange, watched } = await start([pod('a', { exec: 'false' }), pod('b')]);
  const list = () => client.list({ resource: 'pods', lookup: LABELS, anySelector: ['exec=false', 'tier=db'] });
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

it('look-ups share a listing, and one that is too large leaves the other', async () => {
  const spec = { nodeName: 'x'.repeat(1_000_000) };
  const { api, read, watched } = await start([pod('a', {}, spec)]);
  const wide = lookupOf([['spec', '**']]);
  expect([(await read(LABELS, wide)).read.lookups, api.listings]).toEqual([[LABELS, wide], ['pods']]);
  await watched();
  api.put(...Array.from({ length: 12 }, (_, at) => pod(`p${at}`, {}, spec)));
  await soon(async () => (await read(LABELS, wide)).read.lookups).toEqual([LABELS]);
  // Each has then tried a listing of its own.
  expect(api.listings).toEqual(['pods', 'pods', 'pods']);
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
