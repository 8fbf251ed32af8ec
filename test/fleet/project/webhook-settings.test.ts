import { expect, it } from 'vitest';
import { CONNECT_DEFAULTS, missingDefaults, storedWebhookSettings, webhookSettingsOf } from '#fleet/project';

const ON = { failClosed: true, prefilter: true, mutateFirst: true };
const OFF = { failClosed: false, prefilter: false, mutateFirst: false };

it.each([
  ['all are on if nothing is written', {}, {}, ON],
  ['all are on without a project', undefined, undefined, ON],
  ['a cluster can turn each off', {}, OFF, OFF],
  [
    'the project decides for a silent cluster',
    { prefilter: false, mutateFirst: false },
    {},
    { ...OFF, failClosed: true },
  ],
  ['a cluster overrides the project', { prefilter: false, mutateFirst: false }, ON, ON],
])('%s', (_, project, cluster, expected) => {
  expect(webhookSettingsOf(project, cluster)).toEqual(expected);
});

it('`connect` gives a prefilter only if it is written', () => {
  expect(webhookSettingsOf({}, {}, CONNECT_DEFAULTS)).toEqual({ ...ON, prefilter: false });
  expect(webhookSettingsOf({ prefilter: true }, {}, CONNECT_DEFAULTS)).toEqual(ON);
});

it('what a stored connection leaves out is off', () => {
  expect(storedWebhookSettings({ prefilter: true })).toEqual({ ...OFF, prefilter: true });
});

it('a default is missing only where the user has written nothing, and the cluster lacks it', () => {
  expect(missingDefaults({}, {}, OFF)).toEqual(['failClosed', 'prefilter', 'mutateFirst']);
  expect(missingDefaults({ prefilter: true }, { failClosed: false }, OFF)).toEqual(['mutateFirst']);
  expect(missingDefaults({}, {}, ON)).toEqual([]);
});
