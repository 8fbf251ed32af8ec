/** The objects by which Flux and Argo CD deliver postern, judged by the policies for add-ons on `Deny`. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { fluxObjects } from '#fleet/operations/join/flux.ts';
import { clusterWith, readyExceptionsOf } from './all-denying.ts';
import { patched, update } from './compliant-objects.ts';
import { ADD_ON_POLICIES } from './native.ts';

const plain = clusterWith(ADD_ON_POLICIES);
const excepted = clusterWith(ADD_ON_POLICIES, readyExceptionsOf('argo-projects'));
const isDenied = async (judge, request) => (await judge(request)).some(({ action }) => action !== 'Warn');

const set = parse(readFileSync('deploy/argo-cd.yaml', 'utf8'));
const ownedBy = (name) => ({
  metadata: { ownerReferences: [{ apiVersion: set.apiVersion, kind: set.kind, name, uid: '1', controller: true }] },
});
const application = {
  apiVersion: set.apiVersion,
  kind: 'Application',
  metadata: { name: 'postern-prod', namespace: set.metadata.namespace, ...ownedBy(set.metadata.name).metadata },
  spec: set.spec.template.spec,
};
const by = (account, request) => ({ ...request, user: `system:serviceaccount:argocd:${account}` });
const generated = (object) => by('argocd-applicationset-controller', { object });

it("Flux's objects need no exception", async () => {
  const { objects } = fluxObjects(
    { remote: 'https://git.example/a', branch: 'main', path: 'prod' },
    [],
    undefined,
    true,
  );

  expect(objects.map(({ kind }) => kind)).toContain('Kustomization');
  for (const object of objects) expect(await plain({ object })).toEqual([]);
});

it.each([
  ['the ApplicationSet', { object: set }],
  ['its Application', generated(application)],
])('%s for Argo CD needs the ready exception', async (_, request) => {
  expect([await isDenied(plain, request), await isDenied(excepted, request)]).toEqual([true, false]);
});

it("Argo CD can write that Application's status", async () => {
  const request = by('argocd-application-controller', update(application, { status: { sync: { status: 'Synced' } } }));

  expect(await excepted(request)).toEqual([]);
});

it.each([
  ['another set', { object: patched(set, { metadata: { name: 'shop' } }) }],
  [
    'another set that names it as its owner',
    { object: patched(patched(set, ownedBy('postern')), { metadata: { name: 'shop' } }) },
  ],
  ['an Application of that name from another set', generated(patched(application, ownedBy('shop')))],
  ['a copy of the Application by a user', { object: application, user: 'jane' }],
])('the ready exception does not admit %s', async (_, request) => {
  expect(await isDenied(excepted, request)).toBe(true);
});
