/** The labels and annotations of any kind can be absent. */
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { policy } from '../../../support/fixtures/manifests.ts';

it.each([
  ['guests', "'a' in object.metadata.annotations", ['metadata.annotations']],
  ['guests', "object.metadata.labels.team == 'a'", ['metadata.labels']],
  ['guests', "has(object.metadata.labels) && object.metadata.labels.team == 'a'", ['metadata.labels.team']],
  ['*', "object.metadata.labels.exists(key, key == 'a')", ['metadata.labels']],
  ['guests', "has(object.metadata.annotations) && 'a' in object.metadata.annotations", []],
  ['guests', "object.metadata.?labels.?team.orValue('') == 'a'", []],
  ['guests', "object.metadata.name == 'a' && object.spec.labels.team == 'a'", []],
])('in the custom resource %s, `%s` can fail for %j', (resource, expression, fields) => {
  const resourceRules = [
    { apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] },
  ];
  const manifests = policy('p', expression, { spec: { matchConstraints: { resourceRules } } });

  const found = findTraps(manifests.flatMap((manifest) => manifestOf(manifest).documents));

  expect(found.filter(({ code }) => code === 'absent-field').map(({ message }) => message)).toEqual(
    fields.map((field) => `an object without \`${field}\` is denied with an error`),
  );
});
