import { expect, it, onTestFinished } from 'vitest';
import { openListeners } from '#apps/cli/serve/listeners.ts';
import { factsDocument } from '#authoring/simulate/facts-document.ts';
import { freePort } from '../../cluster/cluster.ts';
import { policies, validating, validation } from '../../engine/policy/policy-fixtures.ts';

it('when `url` is no longer a loopback address, `serve` listens on all addresses of the same port', async () => {
  const port = await freePort();
  const listeners = await openListeners({ fetch: () => new Response('here') }, { host: '127.0.0.1', port }, undefined);
  onTestFinished(() => listeners.stop());

  await listeners.add({ host: '', port });
  expect(await (await fetch(`http://127.0.0.2:${port}`)).text()).toBe('here');
  expect(await listeners.add({ host: '127.0.0.1', port })).toBeUndefined();
});

it.each([
  ['curl', true, ['default']],
  ['a real cluster', false, []],
])('the facts of files for %s assume only what is safe', (_, assumesNamespaces, names) => {
  const { compiled } = policies(validating({ spec: validation('has(namespaceObject.metadata.labels.env)') }));
  expect(factsDocument(compiled, [], assumesNamespaces).namespaces.map(({ metadata }) => metadata.name)).toEqual(names);
});
