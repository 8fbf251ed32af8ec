/** What `lint` says of a `postern/clusters` that does not fit the clusters of postern.yaml. */
import { expect, it } from 'vitest';
import { fleetSlips } from '#authoring/lint/fleet-slips.ts';
import { loadManifests } from '#compiler/manifest';
import { NOT_BAD, policy } from '../../support/fixtures/manifests.ts';

const DECLARED = { prod: { labels: { env: 'production' } }, lab: {}, gpu: { labels: { gpu: 'true' } } };

function slipsOf(clusters) {
  const [, binding] = policy('p', NOT_BAD, { clusters });
  const { documents } = loadManifests([{ name: 'a.json', text: JSON.stringify(binding) }]);
  return fleetSlips(documents, DECLARED)
    .filter(({ code }) => code === 'unknown-cluster')
    .map(({ message, help }) => `${message}; ${help}`);
}

it.each([
  ['prod', /`prod` is the name of a cluster.*needs a label selector.*`env=production`/],
  ['!prod', /needs a label selector/],
  ['lab,prod', /give it `labels: {cluster: lab}`/],
  ['tier=web', /selects no cluster; compare it with the `labels`/],
])('warns of %s', (selector, warning) => {
  expect(slipsOf(selector)).toEqual([expect.stringMatching(warning)]);
});

it('accepts a label that has the name of a cluster', () => {
  expect(slipsOf('gpu')).toEqual([]);
});
