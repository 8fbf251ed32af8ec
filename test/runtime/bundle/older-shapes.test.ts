import { expect, it } from 'vitest';
import { normalizeBundle, normalizeChannel, normalizeCluster } from '#runtime/bundle/older-shapes.ts';

it.each([
  { name: 'an unsigned store', stored: { pointer: '{"revision":2,"previous":"x"}' } },
  { name: 'a later store', stored: { revision: 2 } },
])('the channel of $name opens', ({ stored }) => {
  expect(normalizeChannel(stored)).toEqual({ revision: 2 });
});

const narrowing = { annotations: ['team'] };
const suspensions = [{ policy: 'p' }];

it.each([
  { name: 'an empty connection', stored: { connection: {} }, cluster: { connection: {} } },
  { name: 'only suspensions in its connection', stored: { connection: { suspensions } }, cluster: { suspensions } },
  {
    name: 'suspensions beside a setting',
    stored: { connection: { url: 'u', suspensions } },
    cluster: { connection: { url: 'u' }, suspensions },
  },
  {
    name: 'a narrowing for one of two routings',
    stored: {
      routings: [{ routing: 'a' }, { routing: 'b', facts: { access: true } }],
      connection: { url: 'u', narrowings: { b: narrowing } },
    },
    cluster: {
      routings: [{ routing: 'a' }, { routing: 'b', facts: { access: true, narrowing } }],
      connection: { url: 'u' },
    },
  },
  {
    name: 'patterns of namespaces',
    stored: { connection: { excludedNamespaces: ['a'], excludedPatterns: ['a', 'b-*'] } },
    cluster: { connection: { excludedNamespaces: ['a', 'b-*'] } },
  },
])("a cluster with $name gets today's shape, and keeps that", ({ stored, cluster }) => {
  expect(normalizeCluster(stored)).toStrictEqual(cluster);
  expect(normalizeCluster(cluster)).toStrictEqual(cluster);
});

it.each([
  { stored: { compiled: { kubernetes: '1.37' }, kubernetes: '1.38' }, kubernetes: '1.38' },
  { stored: { compiled: { kubernetes: '1.37' } }, kubernetes: '1.37' },
])('the bundle $stored is for $kubernetes', ({ stored, kubernetes }) => {
  expect(normalizeBundle(stored)).toEqual({ compiled: { kubernetes } });
});
