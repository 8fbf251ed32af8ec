import { expect, it } from 'vitest';
import { servedFor } from '#runtime/bundle/pins.ts';

const labels = { env: 'prod' };
const CHANNEL = { revision: 5, createdAt: 't5', digest: 'newest' };
const own = { routing: 'r', revision: 3, digest: 'of the cluster' };
const published = { routing: 'r', revision: 4, digest: 'of the channel', clusters: ['prod'] };
const pinnedFor = (revision) => ({ pinnedFor: { revision, createdAt: `t${revision}` } });

it.each([
  { name: 'its own pin, if the channel has none', cluster: { routings: [own] }, digest: 'of the cluster' },
  {
    name: 'its own pin, if that was chosen for this revision',
    channel: { pins: [published] },
    cluster: { routings: [{ ...own, routing: 'other', digest: 'other' }, own], ...pinnedFor(5) },
    digest: 'of the cluster',
  },
  {
    name: 'the pin of a later revision',
    channel: { pins: [published] },
    cluster: { routings: [own], ...pinnedFor(4) },
    digest: 'of the channel',
  },
  {
    name: 'no pin of another cluster or routing',
    channel: {
      pins: [
        { ...published, clusters: ['dev'] },
        { ...published, routing: 'other' },
      ],
    },
    cluster: { routings: [own] },
    digest: 'of the cluster',
  },
  { name: 'nothing, if its cluster does not list it', channel: { pins: [published] }, cluster: { routings: [] } },
  { name: 'nothing, if its cluster has no routings', channel: { pins: [published] }, cluster: {} },
])('a routing is answered by $name', ({ channel, cluster, digest }) => {
  expect(servedFor({ ...CHANNEL, ...channel }, 'prod', cluster, 'r')?.digest).toBe(digest);
});

it.each([
  { name: 'those of the cluster, in a channel before format 3', pin: published, expected: labels },
  { name: 'those of the channel', pin: { ...published, labels: { env: 'dev' } }, expected: { env: 'dev' } },
])('a published pin has labels: $name', ({ pin, expected }) => {
  const cluster = { routings: [{ ...own, labels }] };
  expect(servedFor({ ...CHANNEL, pins: [pin] }, 'prod', cluster, 'r').labels).toEqual(expected);
});

const legacyPins = { pins: [{ ...published, legacy: true }] };

it.each([
  { name: 'the channel', cluster: {}, served: { revision: 5, digest: 'newest' } },
  {
    name: 'the channel, with the labels of the newest routing',
    cluster: { routings: [own, own, { ...own, labels }] },
    served: { revision: 5, digest: 'newest', labels },
  },
  {
    name: 'a canary',
    channel: { candidate: { digest: 'canary', clusters: ['prod'] } },
    cluster: {},
    served: { revision: 5, digest: 'canary' },
  },
  {
    name: 'the channel, beside a shadow',
    channel: { candidate: { digest: 'trial', shadow: true } },
    cluster: {},
    served: { revision: 5, digest: 'newest', shadow: 'trial' },
  },
  { name: 'its pin, in a cluster of format 1', channel: legacyPins, cluster: {}, served: legacyPins.pins[0] },
  {
    name: 'the channel, once the cluster has left format 1',
    channel: legacyPins,
    cluster: { routings: [own] },
    served: { revision: 5, digest: 'newest' },
  },
])('a URL without a routing is answered by $name', ({ channel, cluster, served }) => {
  expect(servedFor({ ...CHANNEL, ...channel }, 'prod', cluster, undefined)).toStrictEqual(served);
});
