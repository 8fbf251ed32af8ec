import { expect, it } from 'vitest';
import { channelFormatOf, clusterFormatOf } from '#runtime/bundle/older-formats/oldest-format.ts';

it.each([
  { name: 'nothing new', channel: {}, format: 1 },
  { name: 'pins', channel: { pins: [] }, format: 2 },
  { name: 'labels', channel: { pins: [], labels: [] }, format: 3 },
  { name: 'a newer bundle', channel: { pins: [], labels: [], bundleFormat: 8 }, format: 8 },
])('a channel with $name states format $format, the oldest that can read it', ({ channel, format }) => {
  expect(channelFormatOf(channel)).toBe(format);
});

it.each([
  { name: 'nothing new', cluster: { keys: undefined }, format: 1 },
  { name: 'routings', cluster: { routings: [{ before: {}, facts: {} }], connection: {} }, format: 2 },
  { name: 'a prefilter', cluster: { routings: [], connection: { prefilter: true } }, format: 3 },
  { name: 'earlier labels in one routing', cluster: { routings: [{}, { before: { labels: {} } }] }, format: 3 },
  { name: 'look-ups in one routing', cluster: { routings: [{}, { facts: { lookups: [] } }] }, format: 3 },
  { name: 'its own keys', cluster: { routings: [], keys: ['k'] }, format: 5 },
])('a cluster with $name states format $format, the oldest that can read it', ({ cluster, format }) => {
  expect(clusterFormatOf(cluster)).toBe(format);
});
