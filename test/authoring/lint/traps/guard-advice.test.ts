/** The fix that `absent-field` suggests guards the whole path. */
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';
import { policy } from '../../../support/fixtures/manifests.ts';

function helpFor(expression, resources = ['pods']) {
  const [manifest] = policy('p', expression, { resources });
  const { documents } = loadManifests([{ name: 'a.json', text: JSON.stringify(manifest) }]);
  return findTraps(documents).find(({ code }) => code === 'absent-field')?.help;
}

const LABEL = ['object.metadata.?labels.?team', 'has(object.metadata.labels) && has(object.metadata.labels.team)'];

it.each([
  ["object.metadata.labels.team == 'a'", ...LABEL],
  ["object.metadata.labels.?team.orValue('') == 'a'", ...LABEL],
  [
    "object.metadata.labels['example.com/team'] == 'a'",
    'object.metadata.?labels[?"example.com/team"]',
    'has(object.metadata.labels) && "example.com/team" in object.metadata.labels',
  ],
  [
    "object.metadata.labels['in'] == 'a'",
    'object.metadata.?labels[?"in"]',
    'has(object.metadata.labels) && "in" in object.metadata.labels',
  ],
  [
    "object.spec.securityContext.seccompProfile.type == 'a'",
    'object.spec.securityContext.?seccompProfile.type',
    'has(object.spec.securityContext.seccompProfile)',
  ],
  [
    "object.spec.initContainers.all(c, c.workingDir == '/')",
    'object.spec.?initContainers',
    'has(object.spec.initContainers)',
  ],
])('for %s', (expression, optional, test) => {
  expect(helpFor(expression)).toBe(`write \`${optional}.orValue(…)\`, or test it first: \`${test}\``);
  expect(helpFor(`${optional}.hasValue()`)).toBeUndefined();
  expect(helpFor(test)).toBeUndefined();
});

it('begins after an item of a list', () => {
  expect(helpFor('object.spec.containers.all(c, c.securityContext.privileged)')).toContain(
    '`….?securityContext.?privileged.orValue(…)`',
  );
});

it('a ReplicationController has a template, like the other workloads', () => {
  expect(helpFor('object.spec.template.spec.hostNetwork == false', ['replicationcontrollers'])).toContain(
    'object.spec.template.spec.?hostNetwork',
  );
});
