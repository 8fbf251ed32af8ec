import { expect, it } from 'vitest';
import { annotationKey } from '#runtime/admission/annotation.ts';

it.each([
  { key: 'validation.policy.admission.k8s.io/validation_failure', sent: /^validation_failure$/ },
  { key: 'my-policy/high-replicas', sent: /^my-policy\.high-replicas$/ },
  { key: 'a'.repeat(63), sent: /^a{63}$/ },
  { key: 'a'.repeat(64), sent: /^a{54}\.[0-9a-f]{8}$/ },
])('the API server keeps the annotation $key', ({ key, sent }) => {
  expect(annotationKey(key)).toMatch(sent);
});

it('two long keys with one beginning stay apart', () => {
  expect(annotationKey(`${'a'.repeat(70)}1`)).not.toBe(annotationKey(`${'a'.repeat(70)}2`));
});
