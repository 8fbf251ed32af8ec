/** The library API. test/dist/install.long.test.ts runs the examples of docs/guides/library.md. */
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import jsonPatch from 'fast-json-patch';
import { Hono } from 'hono';
import { mount } from 'hono/mount';
import { expect, it, onTestFinished, vi } from 'vitest';
import * as library from '#apps/api';
import * as inWorker from '#apps/api/worker.ts';
import { createSigningKey, readSigningKey } from '#runtime/bundle';
import { fileStore } from '#runtime/store/fs.ts';
import { createWorld } from '../../fleet/operations/world.ts';
import {
  add,
  exception,
  inEnv,
  mutation,
  NOT_BAD,
  namespace,
  object,
  patching,
  policy,
  requestOf,
  withParam,
} from '../../support/fixtures/manifests.ts';
import { shippedDenying } from '../../support/fixtures/workloads.ts';
import { attestorOf } from '../../support/images/documents.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const { compile, createWebhook, InputError, UndecidedError } = library;
const yaml = (...manifests) =>
  manifests
    .flat()
    .map((one) => `---\n${JSON.stringify(one)}\n`)
    .join('');
const [good, bad] = [object('ConfigMap', 'good'), object('ConfigMap', 'bad')];
const review = JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: requestOf(bad) });

it('exports the names that its types declare', () => {
  const declared = readFileSync('src/apps/api/api.d.ts', 'utf8').match(/(?<=^export (?:function|class|const) )\w+/gm);
  expect(Object.keys(library).sort()).toEqual(declared.sort());
});

it('mutates, then validates', async () => {
  const { decide } = compile(yaml(policy('names'), mutation('team')));
  expect(await decide(good)).toMatchObject({ allowed: true, object: { metadata: { annotations: { team: 'x' } } } });
  expect(await decide(bad)).toMatchObject({ allowed: false, message: expect.stringContaining("'names'") });
  expect(await decide(bad, { oldObject: bad })).toMatchObject({ allowed: true });
});

it('decides a deletion, whose policies get the manifest as `oldObject`', async () => {
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['DELETE'], resources: ['configmaps'] }];
  const expression = "object == null && oldObject.metadata.name != 'bad'";
  const { decide } = compile(yaml(policy('keep', expression, { spec: { matchConstraints: { resourceRules } } })));

  expect(await decide(bad, { operation: 'DELETE' })).toMatchObject({ allowed: false });
  expect(await decide(good, { operation: 'DELETE' })).toMatchObject({ allowed: true });
  expect(await decide(bad, { operation: 'CREATE' })).toMatchObject({ allowed: true });
  for (const operation of ['update', 'Patch', 'apply', null, ''])
    expect(await decide(good, { operation, oldObject: good })).toMatchObject({ allowed: true });
  for (const operation of [
    'delete',
    'DELETED',
    'deletecollection',
    'DELETE ',
    'destroy',
    'Remove',
    'prune',
    'uninstall',
    3,
    'UPDATE',
    'update',
    'CONNECT',
  ])
    await expect(decide(bad, { operation })).rejects.toThrow('`operation` must be');
});

it('gives the patch of a decision, and none with a denial', async () => {
  const { decide } = compile(yaml(policy('names'), mutation('team')));
  expect((await decide(good)).patch).toEqual([{ op: 'add', path: '/metadata/annotations', value: { team: 'x' } }]);
  expect((await decide(bad)).patch).toEqual([]);
});

it('gives the object to which its patch applies', async () => {
  const requests = add('/spec/containers/0/resources/requests', "{'cpu': '1'}");
  const { decide } = compile(yaml(patching('requests', requests, { resources: ['pods'] })));
  const decision = await decide({ ...object('Pod', 'web'), spec: { containers: [{ name: 'app', image: 'app:1' }] } });

  expect(decision.defaulted.spec.containers[0].resources).toEqual({});
  expect(jsonPatch.applyPatch(decision.defaulted, decision.patch, true).newDocument).toEqual(decision.object);
});

it.each([
  [{ username: 'ci', groups: ['deployers'] }, true],
  [{ username: 'ci', groups: ['others'] }, false],
  [{ username: 'jane', groups: ['deployers'] }, false],
])('decides for the user %j', async (user, allowed) => {
  const onlyCi = policy('ci', "request.userInfo.username == 'ci' && 'deployers' in request.userInfo.groups");
  expect((await compile(yaml(onlyCi)).decide(good, { user })).allowed).toBe(allowed);
});

it.each([
  ['1.31', false],
  ['1.36', true],
])('decides as Kubernetes %s, where a search beyond the end of a text passes: %s', async (kubernetes, allowed) => {
  const { decide } = compile(yaml(policy('search', "object.metadata.name.indexOf('x', 9) < 0")), { kubernetes });
  expect((await decide(good)).allowed).toBe(allowed);
});

it('advises no flag of the command for an image that it cannot verify', async () => {
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });
  const attestor = attestorOf({ images: ['example.com/*'], key, transparencyLog: false }, 'ours');
  const policies = compile(yaml(attestor, policy('signed', "images.verify('example.com/app:1', 'ours').verified")));

  await expect(policies.decide(good)).rejects.toThrow('but `createWebhook` does');
  await expect(policies.review(review, 'validate')).rejects.toThrow('but `createWebhook` does');
});

it('answers a review as text, as bytes and parsed alike', async () => {
  const policies = compile(yaml(policy('names')));
  const text = await policies.review(review, 'validate');

  expect(text).toContain('"allowed":false');
  expect(await policies.review(Buffer.from(review), 'validate')).toBe(text);
  expect(await policies.review(JSON.parse(review), 'validate')).toEqual(JSON.parse(text));
});

it.each([
  ['PersistentVolumeClaim', 'Namespaced'],
  ['Node', 'Cluster'],
  ['Namespace', 'Cluster'],
])('judges a new status of a %s only through the subresource', async (kind, scope) => {
  const [definition, binding] = policy('phases', "object.?status.?phase.orValue('') != 'Lost'");
  const resources = [`${kind.toLowerCase()}s`, `${kind.toLowerCase()}s/status`];
  definition.spec.matchConstraints = {
    resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources, scope }],
  };
  const { decide } = compile(yaml(definition, binding));

  const oldObject = { apiVersion: 'v1', kind, metadata: { name: 'a' } };
  const changed = { ...oldObject, status: { phase: 'Lost' } };
  expect((await decide(changed, { oldObject })).allowed).toBe(true);
  expect((await decide(changed, { oldObject, subResource: 'status' })).allowed).toBe(false);
});

it('in a Worker, names the binding or the argument that is missing', async () => {
  const { publicKey: POSTERN_PUBLIC_KEYS } = await readSigningKey(await createSigningKey());
  await expect(inWorker.createWebhook({ POSTERN_PUBLIC_KEYS })).rejects.toThrow('bound as BUNDLES');

  const BUNDLES = { get: async () => null };
  await expect(inWorker.createWebhook({ BUNDLES })).rejects.toThrow('POSTERN_PUBLIC_KEYS');

  const webhook = await inWorker.createWebhook({ BUNDLES, POSTERN_PUBLIC_KEYS });
  await expect(webhook.fetch(new Request('http://localhost/healthz'))).rejects.toThrow('all three arguments');
});

it("takes a cluster's view, and ends an exception on time", async () => {
  const expires = '2099-01-01T00:00:00Z';
  const sources = yaml(
    policy('names', NOT_BAD, { clusters: 'env=prod' }),
    exception('old', { policies: ['names'], namespaces: ['default'], expires }),
    exception('longer', { policies: ['names'], namespaces: ['other'], expires: '2099-06-01T00:00:00Z' }),
  );
  const [prod, dev] = ['env=prod', 'env=dev'].map((cluster) => compile(sources, { cluster }));
  expect((await prod.decide(bad)).allowed).toBe(true);
  vi.setSystemTime(expires);
  onTestFinished(vi.useRealTimers);
  expect([(await prod.decide(bad)).allowed, (await dev.decide(bad)).allowed]).toEqual([false, true]);
});

it("does not guess a cluster's labels", async () => {
  const sources = yaml(policy('names', NOT_BAD, { clusters: 'env=prod' }));
  expect(() => compile(sources, { cluster: 'prod' })).toThrow('depends on the labels of `prod`');
  const allowed = async (labels) => (await compile(sources, { cluster: 'prod', labels }).decide(bad)).allowed;
  expect([await allowed({ env: 'prod' }), await allowed({})]).toEqual([false, true]);
});

it('warns where a missing fact could change a warning, and throws where it could deny or patch', async () => {
  const decide = (...items) => compile(yaml(items.flat())).decide(good);
  const needsNamespace = [
    expect.stringMatching(/^p: not checked: the sources lack the labels of the namespace default/),
  ];
  const selected = { binding: inEnv('prod').binding };
  const guessing = policy('p', 'has(namespaceObject.metadata.labels.env)', {
    binding: { validationActions: ['Warn'] },
  });

  await expect(decide(mutation('p', "'x'", selected))).rejects.toThrow('the sources lack the labels of the namespace');
  expect(await decide(guessing)).toMatchObject({ allowed: true, warnings: needsNamespace });
  expect(await decide(mutation('p', "'x'", selected), namespace('default'))).toMatchObject({ patch: [], warnings: [] });

  const reading = policy('p', 'true', withParam({ name: 'limits' }));
  const param = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'limits' } };
  await expect(decide(reading, param)).rejects.toThrow('the sources lack the ConfigMap default/limits');
  expect(await decide(reading, object('ConfigMap', 'limits'))).toMatchObject({ allowed: true, warnings: [] });
});

it('allows no object by a list of which the sources have nothing', async () => {
  const ingress = (namespace, host) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web', namespace },
    spec: { rules: [{ host }] },
  });
  const denying = shippedDenying(['unique-ingress-hosts']);
  const warning = denying.map((one) =>
    one.spec?.validationActions ? { ...one, spec: { ...one.spec, validationActions: ['Warn'] } } : one,
  );
  const decide = (...items) => compile(yaml(items.flat())).decide(ingress('blog', 'blog.example.com'));

  await expect(decide(denying)).rejects.toThrow(UndecidedError);
  expect(await decide(denying, ingress('shop', 'shop.example.com'))).toMatchObject({ allowed: true, warnings: [] });
  expect(await decide(warning)).toMatchObject({ allowed: true, warnings: [expect.stringContaining('not checked')] });
});

it('needs no Namespace for a policy that reads only its name', async () => {
  const decideWith = (expression) => compile(yaml(policy('p', expression))).decide(good);

  expect(await decideWith("namespaceObject.metadata.name != 'prod'")).toMatchObject({ allowed: true });
  expect(await decideWith("namespaceObject.metadata.name == 'prod'")).toMatchObject({ allowed: false });
  await expect(
    decideWith("namespaceObject.metadata.name != 'prod' && !('a' in namespaceObject.metadata.labels)"),
  ).rejects.toThrow(UndecidedError);
});

it('does not guess a fact', async () => {
  const inProd = policy('names', NOT_BAD, inEnv('prod'));
  await expect(compile(yaml(inProd)).review(review, 'validate')).rejects.toThrow(UndecidedError);
  expect(await compile(yaml(inProd, namespace('default', { env: 'prod' }))).review(review, 'validate')).toContain(
    '"allowed":false',
  );
  const asks = policy('asks', "authorizer.group('').resource('pods').check('get').allowed()");
  await expect(compile(yaml(asks)).decide(good, { user: { username: 'ci' } })).rejects.toThrow(UndecidedError);
});

it.each([
  ['a.yaml:2', () => compile({ 'a.yaml': yaml(policy('a', '1 +')) })],
  ['b.yaml', () => compile({ 'a.yaml': yaml(policy('a')), 'b.yaml': 'a: [' })],
  ['no policy', () => compile('')],
  ['must be strings', () => compile(Buffer.from('a'))],
  ['kubernetes must be', () => compile('', { kubernetes: '2' })],
  ['kind', () => compile(yaml(policy('a'))).decide({})],
  ['to `review`', () => compile(yaml(policy('a'))).decide(JSON.parse(review))],
  ['to `review`', () => compile(yaml(policy('a'))).decide(undefined, { oldObject: JSON.parse(review) })],
  ['kind', () => compile(yaml(policy('a'))).decide(requestOf(bad))],
  ['not text', () => compile(yaml(policy('a'))).decide(JSON.stringify(bad), { oldObject: good })],
  ['`items`', () => compile(yaml(policy('a'))).decide({ apiVersion: 'a.io/v1', kind: 'AList', items: [bad] })],
  ['`oldObject`', () => compile(yaml(policy('a'))).decide(bad, { subResource: 'status' })],
  ['must be `status`', () => compile(yaml(policy('a'))).decide(bad, { oldObject: good, subResource: 'Status' })],
  ['not JSON', () => compile(yaml(policy('a'))).review({ size: 1n }, 'validate')],
  ['AdmissionReview', () => compile(yaml(policy('a'))).review(bad, 'validate')],
  ['needs a manifest', () => compile(yaml(policy('a'))).decide()],
  ['"_data"; correct it, or pass', () => compile(yaml(policy('a'))).decide({ ...good, _data: {} })],
  ['phase', () => compile(yaml(policy('a'))).review(review)],
  ['JSON', () => compile(yaml(policy('a'))).review('{', 'validate')],
])('refuses bad input: %s', async (message, call) => {
  const error = await Promise.resolve()
    .then(call)
    .catch((thrown) => thrown);
  expect(error).toBeInstanceOf(InputError);
  expect(error.message).toContain(message);
});

it("enforces a fleet's policies below a path of a Hono app", async () => {
  const world = await createWorld({ prod: {} }, Date.now());
  world.project.url += '/admission';
  world.app = new Hono().all('/admission/*', mount(world.app.fetch));
  await world.sync([policy('names')]);
  const folder = temporaryFolder('library');
  for (const key of await world.bucket.list(''))
    await fileStore(folder).putIfAbsent(key, (await world.bucket.get(key, { maxBytes: 1e6 })).bytes);
  const webhook = await createWebhook({ POSTERN_STORE: folder, POSTERN_PUBLIC_KEYS: world.project.publicKeys[0] });
  world.app = new Hono().all('/admission/*', mount(webhook.fetch));
  expect(await world.verdict('prod', 'ConfigMap', 'bad')).toBe('denied');
  expect(await world.verdict('prod', 'ConfigMap', 'good')).toBe('admitted');
});

it("a program's own subclasses of `UndecidedError` work with `instanceof`", () => {
  class Named extends UndecidedError {
    name = 'Named';
  }
  class Other extends UndecidedError {}
  const classesOf = (error) => [UndecidedError, Named, Other].filter((errorClass) => error instanceof errorClass);

  expect(classesOf(new Named())).toEqual([UndecidedError, Named]);
  expect(classesOf(new Other())).toEqual([UndecidedError, Other]);
  expect(classesOf(new UndecidedError())).toEqual([UndecidedError]);
  expect([new Error(), { name: 'UndecidedError' }].flatMap(classesOf)).toEqual([]);
});

it('decide does not guess the labels of a namespace that the sources lack', async () => {
  const inProd = policy('p', NOT_BAD, inEnv('prod'));
  const lacking = compile(yaml(inProd));

  await expect(lacking.decide(bad)).rejects.toThrow(UndecidedError);
  expect(await lacking.decide(good)).toMatchObject({ allowed: true });
  expect(await compile(yaml(inProd, policy('q', NOT_BAD))).decide(bad)).toMatchObject({ allowed: false });
  expect(await compile(yaml(inProd, namespace('default'))).decide(bad)).toMatchObject({ allowed: true });
});
