/** A plan reads a cluster's webhooks and native policies with one call of kubectl. */
import { expect, it } from 'vitest';
import { ClusterError } from '#cluster-client';
import { NATIVE, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';
import { createWorld } from '../world.ts';

const POLICIES = [policy('maps'), policy('copied', NOT_BAD, NATIVE)];

/** Returns the reads of an unchanged sync that would start kubectl, and the sync's result. */
async function readsOfSecondSync({ kubernetes = '1.36', mayListPolicies = true }) {
  const world = await createWorld({ prod: {} });
  const cluster = Object.assign(world.cluster('prod'), { kubernetes });
  const { list, get } = cluster.client;
  const reads = [];
  cluster.client.list = async (query) => {
    reads.push(query.resource);
    if (!mayListPolicies && query.resource.includes('admissionpolicies')) throw new ClusterError('forbidden', 'no');
    return list(query);
  };
  cluster.client.get = (references) => {
    if (references.length > 0) reads.push('by name');
    return get(references);
  };

  await world.sync(POLICIES);
  reads.length = 0;
  const [{ actions, enforcing }] = (await world.sync(POLICIES)).clusters;
  return { reads, actions, enforcing };
}

it('an unchanged sync lists kube-system and the admission objects once, and gets its own namespace', async () => {
  expect(await readsOfSecondSync({})).toEqual({
    reads: ['namespaces', expect.stringMatching(/webhookconfigurations,validatingadmissionpolicies/), 'by name'],
    actions: [],
    enforcing: 1,
  });
});

it.each([
  ['an account may not list policies', { mayListPolicies: false }],
  ['the cluster is too old to serve them', { kubernetes: '1.29' }],
])('if %s, the sync lists the policies by themselves', async (_, cluster) => {
  expect(await readsOfSecondSync(cluster)).toEqual({
    reads: expect.arrayContaining(['validatingadmissionpolicies,validatingadmissionpolicybindings']),
    actions: [],
    enforcing: 1,
  });
});
