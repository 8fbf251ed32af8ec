import { expect, it } from 'vitest';
import { missedByRules } from '#compiler/webhook';
import { compile, mutation, policy } from '../../support/fixtures/manifests.ts';

const PODS = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] };
const SCALERS = { apiGroups: ['autoscaling'], apiVersions: ['v2'], resources: ['horizontalpodautoscalers'] };
const WIDGETS = { apiGroups: ['example.com'], resources: ['widgets'] };

it.each([
  ['the same rule', {}, [{}], ''],
  ['no rule', {}, [], 'pods CREATE'],
  ['all operations', { operations: ['*'] }, [{}, { operations: ['DELETE'] }], 'pods UPDATE'],
  ['a subresource', { resources: ['pods', 'pods/eviction'] }, [{ resources: ['*'] }], 'pods/eviction CREATE'],
  ['all resources', { resources: ['*'] }, [{}], '* CREATE'],
  ['the right scope', {}, [{ scope: 'Namespaced' }], ''],
  ['the wrong scope', {}, [{ scope: 'Cluster' }], 'pods CREATE'],
  ['any version', { apiVersions: ['*'] }, [{}], ''],
  ['a version that is not served', {}, [{ apiVersions: ['v1beta1'] }], 'pods CREATE'],
  ['an equivalent version', SCALERS, [{ ...SCALERS, apiVersions: ['v1'] }], ''],
  ['one of two versions', SCALERS, [SCALERS], 'horizontalpodautoscalers.autoscaling CREATE', 'Exact'],
  ['two groups', { apiGroups: ['', 'apps'], resources: ['pods', 'deployments'] }, [{}], 'deployments.apps CREATE'],
  ['what no webhook gets', { apiGroups: ['admissionregistration.k8s.io'], resources: ['*'] }, [], ''],
  [
    'several resources, by name',
    { resources: ['secrets', 'pods'], operations: ['UPDATE'] },
    [{}],
    'pods UPDATE,secrets UPDATE',
  ],
  ['a connection', { resources: ['pods/exec'], operations: ['CONNECT'] }, [{}], 'pods/exec CONNECT'],
  ['a kind without a namespace', { resources: ['nodes'] }, [{ resources: ['nodes'], scope: 'Cluster' }], ''],
  ['a built-in name in a custom group', { apiGroups: ['example.com'] }, [{}], 'pods.example.com CREATE'],
  [
    'its scope, which is not known',
    { apiGroups: ['example.com'] },
    [{ apiGroups: ['example.com'], scope: 'Namespaced' }],
    'pods.example.com CREATE',
  ],
  ['a custom resource', WIDGETS, [WIDGETS], ''],
  ['an unknown scope', WIDGETS, [{ ...WIDGETS, scope: 'Cluster' }], 'widgets.example.com CREATE'],
])('%s', (_, ofPolicy, ofWebhook, expected, matchPolicy = 'Equivalent') => {
  const spec = { matchConstraints: { resourceRules: [{ ...PODS, ...ofPolicy }] } };
  const rules = ofWebhook.map((rule) => ({ ...PODS, ...rule }));
  const missed = missedByRules(compile([policy('any', 'true', { spec })]), 'validate', [{ rules, matchPolicy }]);

  expect(missed.map(({ resource, operations }) => `${resource} ${operations}`).join()).toBe(expected);
});

it('one of several webhooks is enough, and only the policies of the phase count', () => {
  const compiled = compile([mutation('a', undefined, { resources: ['pods', 'secrets'] }), policy('b')]);

  expect(missedByRules(compiled, 'mutate', [{}, { rules: [PODS] }])).toEqual([
    { resource: 'secrets', operations: ['CREATE'] },
  ]);
});
