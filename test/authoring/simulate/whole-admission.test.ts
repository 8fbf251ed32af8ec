import { expect, it } from 'vitest';
import { decideThroughPhases } from '#authoring/simulate/whole-admission.ts';
import { loadEngine } from '#runtime/admission';
import { compile, mutation, object, policy, requestOf } from '../../support/fixtures/manifests.ts';

it('validating policies get the object as the mutating ones left it', async () => {
  const engine = loadEngine(compile([mutation('mark'), policy('unmarked', '!has(object.metadata.annotations)')]));
  const { outcome } = await decideThroughPhases(engine, requestOf(object('ConfigMap', 'a')), undefined);
  expect(outcome.verdict.allowed).toBe(false);
});
