/** An exception names its namespaces. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { lintAll } from '#authoring/lint/lint-sources.ts';
import { lacksNamespaces } from '#compiler/compile/exceptions/missing-namespaces.ts';
import { compilation, compile, exception, policy } from '../../../support/fixtures/manifests.ts';

const PODS = policy('pods', "object.spec.containers.all(c, c.image != 'bad')", { resources: ['*'] });
const named = (...kinds) => ({ objects: kinds.map((kind) => ({ kind, name: 'agent' })) });
const withException = (spec) => [
  PODS,
  exception('agent', { policies: ['pods'], namespaces: undefined, expires: '2099-01-01', ...spec }),
];
const definition = (kind, scope) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${kind.toLowerCase()}s.example.com` },
  spec: {
    group: 'example.com',
    scope,
    names: { kind, plural: `${kind.toLowerCase()}s` },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
});
const DEFINITIONS = [definition('Pipeline', 'Namespaced'), definition('Tenant', 'Cluster')];

const FAILS = ['error exception-without-namespaces'];

it.each([
  ['a DaemonSet', named('DaemonSet'), FAILS],
  ['a ClusterRole and a Role', named('ClusterRole', 'Role'), FAILS],
  ['containers', { containers: ['agent'] }, FAILS],
  ['a DaemonSet with an image', { ...named('DaemonSet'), images: ['example.com/agent'] }, FAILS],
  ['a namespaced custom kind', named('Pipeline'), FAILS],
  ['a kind of unknown scope', named('Gadget'), ['warning exception-of-unknown-scope']],
  ['kinds without a namespace', named('ClusterRole', 'Namespace', 'Tenant'), []],
  ['a DaemonSet in a namespace', { ...named('DaemonSet'), namespaces: ['shop'] }, []],
  ['a DaemonSet in all namespaces on purpose', { ...named('DaemonSet', 'Gadget'), namespaces: ['*'] }, []],
  [
    'a DaemonSet with a condition',
    { ...named('DaemonSet'), matchConditions: [{ name: 'a', expression: 'true' }] },
    FAILS,
  ],
  ['everything', {}, FAILS],
  ['an image', { images: ['busybox'] }, FAILS],
  ['a condition', { matchConditions: [{ name: 'a', expression: 'true' }] }, FAILS],
  ['containers of a kind of unknown scope', { ...named('Gadget'), containers: ['agent'] }, FAILS],
  ['containers of a kind without a namespace', { ...named('Tenant'), containers: ['agent'] }, []],
  ['everything on purpose', { namespaces: ['*'] }, []],
  ['`*` beside a namespace', { namespaces: ['shop', '*'] }, ['error pattern-matches-everything']],
])('what `lint` says of an exception for %s', (_, spec, expected) => {
  const objects = [...withException(spec).flat(), ...DEFINITIONS];
  const text = objects.map((object) => JSON.stringify(object)).join('\n---\n');

  const { found } = lintAll([{ name: 'all.yaml', text }], undefined);

  const aboutExceptions = found.filter(({ code }) => /^(exception-|pattern-|impossible-)/.test(code));
  expect(aboutExceptions.map(({ severity, code }) => `${severity} ${code}`)).toEqual(expected);
});

it('it still compiles, with a warning, so that an old commit can be published', () => {
  const { compiled, diagnostics } = compilation(withException(named('DaemonSet')));

  expect(compiled?.exceptions).toHaveLength(1);
  expect(diagnostics).toContainEqual(
    expect.objectContaining({ severity: 'warning', code: 'exception-without-namespaces' }),
  );
});

it('`["*"]` compiles as the absent field does, and so extends a custom kind to no Pod', () => {
  const compiledWith = (more) => JSON.stringify(compile(withException({ ...named('Gadget'), ...more })));

  expect(compiledWith({ namespaces: ['*'] })).toBe(compiledWith({}));
});

it('no exception in the README of a shipped policy lacks its namespaces', () => {
  const exceptions = readdirSync('policies', { recursive: true })
    .filter((path) => path.endsWith('README.md'))
    .flatMap((path) => [
      ...readFileSync(`policies/${path}`, 'utf8').matchAll(/```yaml\n([^`]*kind: Exception\n[^`]*)```/g),
    ])
    .flatMap(([, text]) => text.split(/^---$/m).map((document) => parse(document)));

  expect(exceptions.length).toBeGreaterThan(30);
  expect(exceptions.filter(({ spec }) => lacksNamespaces(spec)).map(({ metadata }) => metadata.name)).toEqual([]);
});
