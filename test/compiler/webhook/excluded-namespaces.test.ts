/** A binding for excluded namespaces still matches objects without a namespace, as it does in the API server. */
import { expect, it } from 'vitest';
import { planRouting, uncoveredBindings, webhookConfigurations } from '#compiler/webhook';
import { createWorld } from '../../fleet/operations/world.ts';
import { compile, NOT_BAD, object, policy } from '../../support/fixtures/manifests.ts';

const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } };
const onlySystem = (...resources) =>
  policy('system', NOT_BAD, { resources, binding: { matchResources: { namespaceSelector } } });

it.each([{}, { prefilter: true }])('with %j, a violator without a namespace is denied', async (settings) => {
  const world = await createWorld({ prod: settings });
  await world.sync([
    onlySystem('configmaps', 'persistentvolumes'),
    policy('other', NOT_BAD, { resources: ['secrets'] }),
  ]);
  const isAllowed = async (sent) => (await world.cluster('prod').create(sent)).allowed;
  const volume = (name) => ({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name } });

  expect(await isAllowed(volume('bad'))).toBe(false);
  expect(await isAllowed(volume('good'))).toBe(true);
  expect(await isAllowed(object('ConfigMap', 'bad', 'kube-system'))).toBe(true);
  expect(await isAllowed(object('ConfigMap', 'bad'))).toBe(true);
});

it.each([
  ['persistentvolumes', ['Cluster']],
  ['*', ['Cluster']],
  ['configmaps', []],
  ['namespaces', []],
])('a rule for %s is sent with the scopes %j, and gets a warning', (resource, scopes) => {
  const compiled = compile([onlySystem(resource)]);
  const { documents, diagnostics } = webhookConfigurations(compiled, { url: 'https://postern.example.com/v1' });
  const rules = documents.flatMap((document) => document.object.webhooks ?? []).flatMap((webhook) => webhook.rules);

  expect(rules.map(({ scope }) => scope)).toEqual(scopes);
  const { message } = diagnostics.find(({ code }) => code === 'matches-nothing');
  expect(message.endsWith('except for any objects without a namespace')).toBe(scopes.length > 0);
});

it('webhooks that do not send those objects do not cover the binding', () => {
  const { routing } = planRouting([compile([policy('other')])], {});
  expect(uncoveredBindings(routing, compile([onlySystem('persistentvolumes')]))).toEqual(['system']);
});
