import { expect, it } from 'vitest';
import { noteTemplateGaps } from '#importer/kyverno/template-gaps.ts';

it.each([
  {
    validate: { pattern: { metadata: { name: 'web-*', namespace: '!default' } } },
    fields: ['metadata.name', 'metadata.namespace'],
  },
  { validate: { anyPattern: [{}, { '=(spec)': { serviceAccountName: '?*' } }] }, fields: ['spec.serviceAccountName'] },
  { validate: { pattern: { metadata: { '=(name)': 'web-*', '(namespace)': 'shop' } } }, fields: [] },
  { validate: { pattern: { metadata: { labels: { name: '?*' } } } }, fields: [] },
  { validate: { deny: { conditions: [{ key: '{{ request.object.metadata.namespace }}' }] } }, fields: [] },
])('the rule $validate needs $fields, which a Pod template can lack', ({ validate, fields }) => {
  const notes = [];
  noteTemplateGaps({ value: { validate } }, (note) => notes.push(/`([^`]*)`/.exec(note)[1]));
  expect(notes).toEqual(fields);
});
