/** When postern's field manager can give up its fields without a loss. */
import { expect, it } from 'vitest';
import { findLeftoverManager, summarizeAppliers } from '#cluster-client';

const WANTED = { webhooks: [{ name: 'a', rules: [{}], clientConfig: { url: 'https://function.example' } }] };
const FIELDS = { '.': {}, 'f:name': {}, 'f:rules': {}, 'f:clientConfig': { 'f:url': {} } };
const LABEL = { 'f:metadata': { 'f:labels': { 'f:owner': {} } } };
const webhook = (name, fields = FIELDS) => ({ [`k:{"name":"${name}"}`]: fields });

function sharedWith(manager, fieldsV1) {
  const own = { 'f:webhooks': { ...webhook('a', { ...FIELDS, 'f:matchConditions': {} }), ...webhook('dropped') } };
  const managedFields = [
    { manager: 'postern', operation: 'Apply', ...(fieldsV1 && { fieldsV1: own }) },
    { manager, operation: 'Apply', ...(fieldsV1 && { fieldsV1 }) },
  ];
  return { metadata: { managedFields } };
}

it.each([
  ['all that the files want', 'kustomize-controller', { 'f:webhooks': webhook('a') }, 'postern'],
  ['a label', 'kustomize-controller', LABEL, undefined],
  ['another webhook', 'kustomize-controller', { 'f:webhooks': webhook('b') }, undefined],
  [
    'all but the URL',
    'argocd-controller',
    { 'f:webhooks': webhook('a', { ...FIELDS, 'f:clientConfig': {} }) },
    undefined,
  ],
  ['unknown fields', 'argocd-controller', undefined, 'postern'],
  ['unknown fields', 'Terraform', undefined, undefined],
])('if the other applier owns %s, and is %s', (_, manager, fields, expected) => {
  expect(findLeftoverManager(sharedWith(manager, fields), WANTED)).toBe(expected);
});

it('a sender does not report a controller that has only set a label', () => {
  expect(summarizeAppliers(sharedWith('kustomize-controller', LABEL))).toEqual([]);
});

it('a wanted field that only a client-side apply owns rules the repair out', () => {
  const object = sharedWith('kustomize-controller', { 'f:webhooks': webhook('a') });
  object.metadata.managedFields.push({
    manager: 'kubectl',
    operation: 'Update',
    fieldsV1: { 'f:webhooks': webhook('b') },
  });

  expect(findLeftoverManager(object, WANTED)).toBe('postern');
  expect(findLeftoverManager(object, { webhooks: [...WANTED.webhooks, { name: 'b' }] })).toBeUndefined();
});
