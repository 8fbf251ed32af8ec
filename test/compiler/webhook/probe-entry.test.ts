import { expect, it } from 'vitest';
import { probeObject, probeWebhook } from '#compiler/webhook/probe-entry.ts';

it.each(['installed', 'preflight'])('the webhook of the probe %s selects its object, and fails closed', (kind) => {
  expect(probeWebhook(kind, { url: 'https://postern.test/token', routing: 'abc' })).toMatchObject({
    clientConfig: { url: 'https://postern.test/token/validate/routing-abc.probe' },
    objectSelector: { matchLabels: probeObject(kind).metadata.labels },
    failurePolicy: 'Fail',
  });
});

it.each([
  [undefined, undefined],
  ['postern/facts', { 'postern/facts': 'true' }],
])('the question %s gives the annotations %j', (question, annotations) => {
  expect(probeObject('installed', question).metadata.annotations).toEqual(annotations);
});
