/** Which manager owns what a command writes. test/cluster/delivery shows the effects with Flux and Argo CD. */
import { expect, it } from 'vitest';
import { managerFor, ownershipPatch, withLastApplied } from '#cluster-client/field-ownership.ts';

const entry = (manager, field, more = {}) => ({
  manager,
  operation: 'Apply',
  fieldsV1: { 'f:metadata': { 'f:labels': { [`f:${manager}`]: {} } }, 'f:spec': { [`f:${field}`]: {} } },
  ...more,
});
const stored = (kind, ...managedFields) => ({ apiVersion: 'v1', kind, metadata: { name: 'a', managedFields } });
const WEBHOOKS = 'ValidatingWebhookConfiguration';

it.each([
  [[], 'kubectl-postern'],
  [[stored(WEBHOOKS, entry('postern', 'a'))], 'kubectl-postern'],
  [[stored(WEBHOOKS, entry('postern', 'a'), entry('kustomize-controller', 'a'))], 'kustomize-controller'],
  [[stored(WEBHOOKS, entry('argocd-controller', 'a'))], 'argocd-controller'],
  [[stored(WEBHOOKS, entry('argocd-controller', 'a', { operation: 'Update' }))], 'kubectl-postern'],
  // Under Flux's name, the apply would remove what the team's patches have added, such as the role of an account.
  [[stored('ServiceAccount', entry('kustomize-controller', 'a'))], 'kubectl-postern'],
  [[WEBHOOKS, 'ServiceAccount'].map((kind) => stored(kind, entry('kustomize-controller', 'a'))), 'kubectl-postern'],
])('the manager for %j is %s', (existing, manager) => {
  expect(managerFor(existing)).toBe(manager);
});

it.each([
  [WEBHOOKS, ['f:a', 'f:b', 'f:c'], []],
  ['Deployment', ['f:a', 'f:b'], ['autoscaler']],
  ['ServiceAccount', ['f:a'], ['kustomize-controller', 'autoscaler']],
])('of a %s, a command takes over %j and leaves %j', (kind, fields, others) => {
  const object = stored(kind, entry('postern', 'a'), entry('kustomize-controller', 'b'), entry('autoscaler', 'c'));
  const [own, ...kept] = ownershipPatch(object, 'kubectl-postern').metadata.managedFields;

  expect([own.manager, Object.keys(own.fieldsV1['f:spec'])]).toEqual(['kubectl-postern', fields]);
  expect(own.fieldsV1['f:metadata']).toEqual({ 'f:labels': { 'f:postern': {} } });
  expect(kept.map(({ manager }) => manager)).toEqual(others);
});

it('takes nothing over from itself, but keeps the labels of Flux out of an apply under its name', () => {
  const status = entry('controller', 'b', { subresource: 'status' });
  expect(ownershipPatch(stored(WEBHOOKS, entry('kubectl-postern', 'a'), status), 'kubectl-postern')).toBeUndefined();

  const { metadata } = ownershipPatch(stored(WEBHOOKS, entry('kustomize-controller', 'a')), 'kustomize-controller');
  expect(metadata.managedFields.map(({ fieldsV1 }) => fieldsV1)).toEqual([{ 'f:spec': { 'f:a': {} } }]);
});

it.each([
  [WEBHOOKS, 245_000, true],
  ['ValidatingAdmissionPolicy', 10, true],
  ['ValidatingAdmissionPolicy', 245_000, false],
  ['Deployment', 10, true],
  ['Secret', 10, false],
  ['ServiceAccount', 10, false],
])('a %s of %i bytes gets the annotation of a client-side apply: %s', (kind, size, isAnnotated) => {
  const { metadata } = withLastApplied({ kind, metadata: { annotations: { own: 'a' } }, text: 'x'.repeat(size) });
  expect(Object.keys(metadata.annotations)).toHaveLength(isAnnotated ? 2 : 1);
});
