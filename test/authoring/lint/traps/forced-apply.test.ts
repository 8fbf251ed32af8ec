/** Denials after which a forced apply deletes data. */
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { policy } from '../../../support/fixtures/manifests.ts';

it.each([
  [{}, true],
  [{ resources: ['namespaces'], operations: ['*'], reason: 'Invalid' }, true],
  [{ apiGroups: ['*'], resources: ['customresourcedefinitions'] }, true],
  [{ apiGroups: ['apps'], resources: ['*'] }, true],
  [{ resources: ['secrets'] }, true],
  [{ resources: ['configmaps'] }, true],
  [{ apiGroups: ['apps'], resources: ['statefulsets'] }, true],
  [{ apiGroups: ['apps'], resources: ['deployments', 'statefulsets/scale'] }, false],
  [{ reason: 'Forbidden' }, false],
  [{ action: 'Warn' }, false],
  [{ operations: ['CREATE'] }, false],
  [{ resources: ['persistentvolumeclaims/status', 'services'] }, false],
  [{ apiGroups: ['example.com'], resources: ['namespaces'] }, false],
])('a rule for updates of claims, with %j', ({ action = 'Deny', reason, ...rule }, warns) => {
  const resourceRules = [
    { apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['persistentvolumeclaims'], ...rule },
  ];
  const spec = {
    matchConstraints: { resourceRules },
    validations: [{ expression: 'false', ...(reason && { reason }) }],
  };
  const manifests = policy('p', '', { spec, binding: { validationActions: [action] } });

  const found = findTraps(manifests.flatMap((manifest) => manifestOf(manifest).documents));

  expect(found.some(({ code }) => code === 'deleted-by-force')).toBe(warns);
});
