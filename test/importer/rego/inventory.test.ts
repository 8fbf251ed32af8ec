import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type JsonObject, stringifyJson } from '#engine/values';
import { WIDGETS } from '../../fuzz/kyverno-objects.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { clusterPolicy, document, pod, yaml } from '../documents.ts';
import { engineFor } from '../imported-engine.ts';
import { imported, messagesOf, regoDocuments } from '../rego-documents.ts';

const syncing = (rows: string) =>
  document('config.gatekeeper.sh/v1alpha1', 'Config', `sync: {syncOnly: [${rows}]}`, 'config');
const INGRESSES = '{group: networking.k8s.io, version: v1, kind: Ingress}';

function ingress(name: string, ...hosts: readonly string[]): JsonObject {
  const spec = { rules: hosts.map((host) => ({ host })) };
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name, namespace: 'shop' }, spec };
}

const OWN_HOSTS = regoDocuments(
  `violation[{"msg": sprintf("%v/%v has %v", [namespace, name, host])}] {
    host := input.review.object.spec.rules[_].host
    data.inventory.namespace[namespace][_].Ingress[name].spec.rules[_].host == host
    name != input.review.name
  }`,
  { kinds: ['networking.k8s.io/Ingress'] },
);

const KYVERNO_HOSTS = clusterPolicy(`match: {any: [{resources: {kinds: [Ingress]}}]},
  context: [{name: used, apiCall: {urlPath: /apis/networking.k8s.io/v1/ingresses, jmesPath: "items[].spec.rules[].host"}}],
  validate: {message: taken, deny: {conditions: [{key: "{{request.object.spec.rules[].host}}", operator: AnyIn, value: "{{used}}"}]}}`);

it.each([
  ['Gatekeeper', [...OWN_HOSTS, syncing(INGRESSES)], ['shop/i7 has h7.example.com'], []],
  ['Kyverno', [KYVERNO_HOSTS], ['taken'], ['taken']],
])('a uniqueness rule of %s judges 8 hosts among 10,000 Ingresses', (_, documents, forTaken, forWildcard) => {
  const params = Array.from({ length: 10_000 }, (_, index) => ingress(`i${index}`, `h${index}.example.com`));
  const free = Array.from({ length: 8 }, (_, index) => `free${index}.example.com`);
  const engine = engineFor(documents);
  const messages = (...hosts: readonly string[]) =>
    messagesOf(
      engine('validate', {
        object: ingress('new', ...hosts),
        params: [...params, ingress('any', '*.wild.example.com')],
      }),
    );
  expect(stringifyJson(imported(documents).spec)).not.toContain('resource.List(');
  expect(messages(...free)).toEqual([]);
  expect(messages(...free, 'h7.example.com')).toEqual(forTaken);
  expect(messages('a.b.wild.example.com')).toEqual(forWildcard);
});

it("Kyverno's rule for unique root paths judges among 10,000 Ingresses, with wildcards on both sides", () => {
  const paths = 'items[].spec.rules[].http.paths[].path';
  const root = `"/{{request.object.spec.rules[].http.paths[].path | [0] | to_string(@) | split(@, '/') | [1]}}"`;
  const documents = [
    clusterPolicy(`match: {any: [{resources: {kinds: [Ingress]}}]},
      context: [
        {name: everywhere, apiCall: {urlPath: /apis/networking.k8s.io/v1/ingresses, jmesPath: "${paths}"}},
        {name: here, apiCall: {urlPath: "/apis/networking.k8s.io/v1/namespaces/{{request.namespace}}/ingresses", jmesPath: "${paths}"}}],
      validate: {message: taken, deny: {conditions: [
        {key: ${root}, operator: AnyIn, value: "{{everywhere}}"}, {key: ${root}, operator: AnyNotIn, value: "{{here}}"}]}}`),
  ];
  const withPath = (namespace: string, name: string, path: string): JsonObject => ({
    ...ingress(name),
    metadata: { name, namespace },
    spec: { rules: [{ http: { paths: [{ path }] } }] },
  });
  const params = [
    ...Array.from({ length: 10_000 }, (_, index) => withPath('blog', `i${index}`, `/app${index}`)),
    withPath('blog', 'pattern', '/wild*d'),
    withPath('shop', 'own', '/app8'),
  ];
  const engine = engineFor(documents);
  const messages = (path: string) => messagesOf(engine('validate', { object: withPath('shop', 'new', path), params }));
  expect(stringifyJson(imported(documents).spec)).not.toContain('resource.List(');
  expect(['/free/a', '/app8/a', '/wilder'].map(messages)).toEqual([[], [], []]);
  expect(['/app7/a', '/wildcard', '/app77?'].map(messages)).toEqual([['taken'], ['taken'], ['taken']]);
});

const onPods = (body: string) => regoDocuments(`violation[{"msg": "no"}] { ${body} }`);
const NEEDS_SETTINGS = onPods('not data.inventory.namespace[input.review.namespace].v1.ConfigMap.settings');
const SETTINGS = yaml('apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}');

it('an object with a known name is read alone', () => {
  expect(stringifyJson(imported(NEEDS_SETTINGS).spec)).toContain('resource.Find');
  expect(messagesOf(engineFor(NEEDS_SETTINGS)('validate', { object: pod() }))).toEqual(['no']);
  expect(messagesOf(engineFor(NEEDS_SETTINGS)('validate', { object: pod(), params: [SETTINGS] }))).toEqual([]);
});

it('a value that is computed from the request is looked up only where it is defined', () => {
  const documents = onPods(`not taken }
    taken { data.inventory.namespace[_].v1.ConfigMap[_].metadata.name == trim_space(input.review.object.metadata.labels.home)`);
  const messages = (metadata: string) =>
    messagesOf(engineFor(documents)('validate', { object: pod(metadata), params: [SETTINGS] }));
  expect(stringifyJson(imported(documents).spec)).toContain('resource.ListBy(');
  expect(['labels: {home: settings}', 'labels: {home: other}', ''].map(messages)).toEqual([[], ['no'], ['no']]);
});

it('the empty namespace has no objects, although it means all in a look-up', () => {
  const documents = onPods('data.inventory.namespace[input.review.object.metadata.labels.home].v1.ConfigMap[_]');
  const messages = (home: string) =>
    messagesOf(engineFor(documents)('validate', { object: pod(`labels: {home: "${home}"}`), params: [SETTINGS] }));
  expect([messages('shop'), messages('')]).toEqual([['no'], []]);
});

describe('a part of the inventory with several kinds', () => {
  const synced = syncing(`${INGRESSES}, {group: "", version: v1, kind: ConfigMap}`);
  const elsewhere = yaml('apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: blog}');
  const stored = [[SETTINGS], [ingress('web')], [elsewhere]];
  const own = 'data.inventory.namespace[input.review.namespace]';

  // As in OPA, the part is undefined where it has no object.
  it.each([
    [`all := ${own}; all.v1.ConfigMap.settings`, [true, false, false]],
    [`all := ${own}; not all.v1.ConfigMap.settings`, [false, true, false]],
    [
      `all := ${own}; all[version][kind][name]; [version, kind, name] == ["v1", "ConfigMap", "settings"]`,
      [true, false, false],
    ],
    [`core := ${own}.v1; core.ConfigMap[name]; name == "settings"`, [true, false, false]],
    [`not ${own}`, [false, false, true]],
    [`not ${own}.v1`, [false, true, true]],
    [`count(object.get(${own}, ["v1", "ConfigMap"], {})) == 0`, [false, true, false]],
  ])('%s', (body, expected) => {
    const engine = engineFor([...onPods(body), synced]);
    const found = stored.map((params) => messagesOf(engine('validate', { object: pod(), params })));
    expect(found).toEqual(expected.map((isViolated) => (isViolated ? ['no'] : [])));
  });
});

it('a kind that Gatekeeper does not sync gets a note', () => {
  expect(imported([...NEEDS_SETTINGS, syncing(INGRESSES)]).notes.join()).toContain('does not sync ConfigMap');
});

it.each([
  ['data.inventory.namespace[_].v1.Secret[_]', [], 'line 2: Secrets cannot be looked up'],
  ['data.inventory.namespace[_][_].Ingress[_]', [], "give Gatekeeper's Config or SyncSet too"],
  ['data.inventory.cluster["example.com/v1"].Gadget[_]', [], 'give its CustomResourceDefinition too'],
  ['count(data.inventory.cluster) > 0', [], 'must go as far as the kind'],
  ['all := data.inventory.namespace[_]; all.v1', [syncing(INGRESSES)], 'must go as far as the kind'],
  ['count(data.inventory.namespace.shop) > 0', [syncing(INGRESSES)], 'must go as far as the kind'],
  [
    'data.inventory.namespace[_][_][input.review.object.metadata.labels.kind][_]',
    [syncing('{group: example.com, version: v1, kind: Widget}'), WIDGETS],
    'the request chooses the kind',
  ],
])('%s is left out', (body, others, reason) => {
  expect(imported([...onPods(body), ...others]).refusal).toContain(reason);
});

it('a suite of gator becomes tests, with its inventory', async () => {
  const folder = temporaryFolder('gator');
  const suite = yaml(`apiVersion: test.gatekeeper.sh/v1alpha1, kind: Suite, metadata: {name: s},
    tests: [{name: t, template: template.yaml, constraint: constraint.yaml, cases: [
      {name: without, object: pod.yaml, assertions: [{violations: 1}]},
      {name: with, object: pod.yaml, inventory: [settings.yaml], assertions: [{violations: 0}]}]}]`);
  const [template, constraint] = NEEDS_SETTINGS;
  for (const [name, object] of Object.entries({ template, constraint, suite, pod: pod(), settings: SETTINGS }))
    await writeFile(join(folder, `${name}.yaml`), stringifyJson(object));
  const out = join(folder, 'out');
  expect((await runPostern(['import', folder, '--out', out])).code).toBe(0);
  expect(await readFile(join(out, 'rules-p', 'tests.yaml'), 'utf8')).toMatch(/name: without.*name: with\n/s);
  const { code, out: stdout, err } = await runPostern(['test', out]);
  expect(code, stdout + err).toBe(0);
});
