import { expect, it, onTestFinished } from 'vitest';
import { openListeners } from '#apps/cli/serve/listeners.ts';
import { factsDocument } from '#authoring/simulate/facts-document.ts';
import { readSnapshot } from '#runtime/facts';
import { snapshotSource } from '#runtime/serve/decider/snapshot-source.ts';
import { freePort } from '../../../cluster/harness/cluster.ts';
import { policies, validating, validation } from '../../../support/fixtures/policies.ts';

it('when `url` is no longer a loopback address, `serve` listens on all addresses of the same port', async () => {
  const port = await freePort();
  const listeners = await openListeners({ fetch: () => new Response('here') }, { host: '127.0.0.1', port }, undefined);
  onTestFinished(() => listeners.stop());

  await listeners.add({ host: '', port });
  expect(await (await fetch(`http://127.0.0.2:${port}`)).text()).toBe('here');
  expect(await listeners.add({ host: '127.0.0.1', port })).toBeUndefined();
});

it.each([
  ['curl has no labels of its own', true, { 'kubernetes.io/metadata.name': 'shop' }],
  ['a real cluster is unknown', false, 'not-covered'],
])('with the facts of files, another namespace in a request of %s', async (_, assumesNamespaces, expected) => {
  const { compiled } = policies(validating({ spec: validation('has(namespaceObject.metadata.labels.env)') }));
  const snapshot = readSnapshot({ time: '2027-01-01T00:00:00Z', ...factsDocument(compiled, [], assumesNamespaces) });

  const answering = snapshotSource({ reference: {}, snapshot, now: 0 }, () => false).answer({
    namespaces: ['shop'],
    params: [],
    access: [],
  });
  const labels = answering.then(({ namespaces }) => namespaces.get('shop').value.metadata.labels);
  expect(await labels.catch(({ code }) => code)).toEqual(expected);
});
