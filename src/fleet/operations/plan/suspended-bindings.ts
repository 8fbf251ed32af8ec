/** Finds the native bindings that a delivery with `keepsSuspensions` must not create. */

import { objectReferenceText, referenceOf } from '#cluster-client';
import { viewOf } from '#engine/policy';
import { isInEffect } from '#runtime/bundle';
import type { ClusterTarget } from '../diff/sides.ts';
import { copiedBindings } from '../publish/native-policies.ts';
import type { PlanBasis } from './plan.ts';

/** Lists the native bindings of suspended policies that the cluster lacks. `suspend --policy` advises to delete them. */
export function listSuspendedBindings(
  { input, present }: PlanBasis,
  { nativeCopies }: ClusterTarget,
): readonly string[] {
  const {
    documents: { before },
    views: { wanted },
  } = input.published;
  const suspensions = (before?.suspensions ?? []).filter((suspension) => isInEffect(suspension, input.now));
  const absent = nativeCopies.objects.filter((object) => !present.objects?.has(objectReferenceText(object)));

  const view = viewOf(wanted.compiled, wanted);
  const references = absent.map(referenceOf);
  return suspensions.flatMap(({ policy }) => [
    ...copiedBindings(view, policy, references, 'mutate'),
    ...copiedBindings(view, policy, references, 'validate'),
  ]);
}
