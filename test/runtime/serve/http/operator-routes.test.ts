import { expect, it } from 'vitest';
import { STATUS_TOKEN, testApp } from '../../../support/fixtures/served.ts';

it.each([
  { path: '/status', authorization: `Bearer ${STATUS_TOKEN}`, status: 200 },
  { path: '/metrics', authorization: `Bearer ${STATUS_TOKEN}`, status: 200 },
  { path: '/status', authorization: STATUS_TOKEN, status: 404 },
  { path: '/metrics', authorization: 'Bearer guess', status: 404 },
  { path: '/health', authorization: '', status: 200 },
])('$path with "$authorization" is $status', async ({ path, authorization, status }) => {
  expect((await (await testApp()).get(path, { authorization })).status).toBe(status);
});

it.each([
  { clusters: [], status: 200, text: 'ok' },
  { clusters: ['prod'], status: 200, text: 'ok' },
  { clusters: ['prod', 'unknown'], status: 503, text: '1 of 2 clusters have no bundle' },
])('an instance for $clusters is ready: $status', async ({ clusters, status, text }) => {
  const response = await (await testApp({ clusters })).get('/ready');
  expect({ status: response.status, text: await response.text() }).toEqual({
    status,
    text: expect.stringContaining(text),
  });
});

it.each([
  { name: 'knows', address: '203.0.113.7', says: {} },
  { name: 'does not know', address: undefined, says: { sourceAddress: false } },
])("a function that $name its callers' addresses tells commands $says", async ({ address, says }) => {
  const { get } = await testApp({ platform: { sourceAddress: () => address, limits: { maxFactsBytes: 7 } } });
  const formats = { documents: 12, kubernetes: expect.any(String), maxFactsBytes: 7 };
  expect(await (await get('/formats')).json()).toEqual({ ...formats, ...says });
});

it.each([
  { query: '', head: undefined },
  { query: '?head', head: '' },
])('/formats$query reads the store only if it is asked for its head', async ({ query, head }) => {
  expect((await (await (await testApp()).get(`/formats${query}`)).json()).head).toBe(head);
});
