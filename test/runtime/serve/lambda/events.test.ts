/** Lambda events that are no HTTP requests. */
import { expect, it } from 'vitest';
import { isHttpEvent, refuseBareReview } from '#runtime/serve/lambda/events.ts';

const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: { uid: '1' } };

it.each([review, JSON.stringify(review), { body: JSON.stringify(review) }])('%j gets an error', (event) => {
  expect(isHttpEvent(event)).toBe(false);
  expect(() => refuseBareReview(event)).toThrow('the event of a Lambda function URL');
});

it.each([{}, { source: 'aws.events' }, '', null, undefined])('%j only keeps the function warm', (event) => {
  expect(isHttpEvent(event)).toBe(false);
  expect(() => refuseBareReview(event)).not.toThrow();
});
