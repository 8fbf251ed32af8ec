import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { SHIPPED_PARAMS } from '#authoring/lint/traps/param-formats.ts';
import { found } from './found.ts';

const pathOf = (name, file) => new URL(`../../../../policies/${name}/${file}.yaml`, import.meta.url);
const read = (name, file) => readFileSync(pathOf(name, file), 'utf8');

function warnings(name, data, edit = (policy) => policy, code = 'shipped-param') {
  const typed = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'kube-system' }, data };
  const params = data ? JSON.stringify(typed) : read(name, 'params');
  return found(code, [edit(read(name, 'policy')), read(name, 'binding'), params].join('\n---\n'));
}

it('each shipped policy with params has their formats, and its own params fit them', () => {
  const names = SHIPPED_NAMES.filter((name) => existsSync(pathOf(name, 'params')));

  expect([...SHIPPED_PARAMS.keys()]).toEqual(names);
  expect(names.flatMap((name) => warnings(name))).toEqual([]);
});

it.each([
  ['a list with commas', 'required-labels', { labels: 'team, owner' }, 'one on each line'],
  ['a folded list', 'service-types', { NodePort: 'shop tools\n' }, 'one on each line'],
  ['groups with a comma', 'pod-exec', { groups: 'ops,dev' }, 'one on each line'],
  ['a space at the end of a line', 'pod-exec', { groups: 'ops \ndev' }, 'write `ops`'],
  ['the dashes of YAML', 'rbac-secrets', { roles: '- flux-*\n' }, 'write `flux-*`'],
  ['a scheme', 'image-registries', { registries: 'https://ghcr.io/shop/' }, 'write `ghcr.io/shop/`'],
  ['a wildcard', 'image-registries', { registries: 'ghcr.io/shop/*' }, 'write `ghcr.io/shop/`'],
  ['capitals in a path', 'image-mirror', { 'quay.io': 'mirror.example.com/Hub' }, 'write `mirror.example.com/hub`'],
  ['another name of Docker Hub', 'image-mirror', { 'index.docker.io': 'mirror.example.com' }, '`docker.io`'],
  ['capitals in a domain', 'ingress-hosts', { 'Shop.example.com': 'shop' }, 'write `shop.example.com`'],
  ['a type in lower case', 'service-types', { nodeport: '' }, '`NodePort`'],
  ['a kind in lower case', 'cluster-admins', { subjects: 'user:jane' }, '`User:jane`'],
  ['an account with a colon', 'cluster-admins', { subjects: 'ServiceAccount:ci:deploy' }, '<namespace>/<name>'],
  ['a range of addresses', 'external-ips', { addresses: '192.0.2.0/24' }, 'not an IP address'],
  ['a wildcard in a prefix', 'external-secret-keys', { vault: 'teams/{namespace}/*' }, 'write `teams/{namespace}/`'],
  ['another placeholder', 'external-secret-keys', { vault: 'teams/{{namespace}}/' }, 'its only placeholder'],
  ['a relative folder', 'host-path-volumes', { folders: 'mnt/disks' }, 'absolute path'],
  ['a unit that Kubernetes lacks', 'resource-limits', { maxMemory: '32GB' }, '"32GB" is not a quantity'],
  ['a number with a line end', 'replicas', { min: '2\n' }, 'write `2`'],
  ['a key that the object has too', 'argo-projects', { project: 'default' }, 'write `projects`'],
  ['a push without its space', 'external-secret-keys', { vault: 'push:shared/' }, 'how a key begins'],
  ['a key in another case', 'resource-limits', { maxCPU: '4' }, 'write `maxCpu`'],
])('%s is named', (_, name, data, advice) => {
  expect(warnings(name, data)).toEqual([expect.stringContaining(advice)]);
});

it.each([
  ['a mirror as a URL', 'image-mirror', { 'docker.io': 'https://mirror.example.com:5000/hub/\n' }],
  ['spaces that the policy trims', 'image-registries', { registries: ' ghcr.io/shop/ \n\n' }],
  ['prefixes of keys', 'external-secret-keys', { vault: 'teams/{namespace}/\nShared items/\npush: scratch/' }],
  ['a group of LDAP', 'pod-exec', { groups: 'CN=Site Ops,OU=groups' }],
  ['a folder with a final slash', 'host-path-volumes', { folders: '/mnt/disks/' }],
  ['an address of IPv6', 'external-ips', { addresses: '2001:db8::1' }],
])('%s works', (_, name, data) => {
  expect(warnings(name, data)).toEqual([]);
});

it('an older copy of image-mirror, which pastes a final slash into images, gets a warning', () => {
  const older = (policy) => policy.replaceAll('variables.mirrors', 'params.data');

  expect(warnings('image-mirror', { 'docker.io': 'mirror.example.com/' }, older)).toEqual([
    expect.stringContaining('write `mirror.example.com`'),
  ]);
});

it.each([
  ['a copy that splits at commas', (policy) => policy.replaceAll("split('\\n')", "split(',')")],
  ['an own policy with the same name', (policy) => policy.replace(/ +postern\/kubernetes.*\n/, '')],
])('%s is left alone', (_, edit) => {
  expect(warnings('required-labels', { labels: 'team,owner' }, edit)).toEqual([]);
});

const emptyParams = (name, data) => warnings(name, data, undefined, 'empty-param');

it('the policies that ship switched off are named', () => {
  expect([...SHIPPED_PARAMS.keys()].filter((name) => emptyParams(name).length > 0)).toEqual([
    'certificate-issuers',
    'external-secret-keys',
    'image-mirror',
    'ingress-classes',
    'ingress-hosts',
    'pull-secrets',
  ]);
});

it.each([
  ['argo-projects', { projects: '\n' }, ['lists no project, so the policy admits every project']],
  ['argo-projects', { project: 'default' }, ['lists no project']],
  ['service-types', {}, ['lists no type, so the policy admits everything']],
  ['certificate-issuers', { public: '' }, []],
  ['namespace-labels', { annotations: 'owner' }, []],
])('%s with the params %j is reported as switched off: %j', (name, data, texts) => {
  expect(emptyParams(name, data)).toEqual(texts.map((text) => expect.stringContaining(text)));
});
