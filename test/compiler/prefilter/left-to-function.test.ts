/** A variable named `posternUnfiltered…` stays out of the filter. */
import { expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { compile, judgeOf, policy } from './judge.ts';

const variables = [{ name: 'posternUnfilteredIsAgent', expression: "object.metadata.name == 'agent'" }];
const pod = (name, hostPID) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'shop' },
  spec: { hostPID, containers: [{ name: 'app', image: 'app:1' }] },
});

it.each([
  '!has(object.spec.hostPID) || variables.posternUnfilteredIsAgent',
  '!has(object.spec.hostPID) || !variables.posternUnfilteredIsAgent',
  'has(object.spec.hostPID) ? variables.posternUnfilteredIsAgent : true',
])('%s sends each request that depends on the variable, and counts as filtered', (expression) => {
  const judge = judgeOf(compile(policy('processes', expression, { variables })));
  const isSent = (object) => judge.sent(buildRequest({ object }, clusterKindsFor({}))).calls.length > 0;

  expect([pod('web', false), pod('web', true), pod('agent', true)].map(isSent)).toEqual([false, true, true]);
  expect(judge.obstacles).toEqual([]);
});
