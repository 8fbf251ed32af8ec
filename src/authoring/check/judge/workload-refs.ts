/**
 * A Rollout of Argo can take its Pod template from another object, which it names in `workloadRef`. This finds that
 * object among the checked files, and builds the Rollout as its controller sees it.
 */
import { findTemplateKind } from '#engine/kubernetes';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import type { ObjectToJudge } from '../results.ts';

export const ROLLOUT_TYPE = 'argoproj.io/v1alpha1/Rollout';

/** The types that a `workloadRef` can name (argo-rollouts: rollout/templateref.go). */
export const REFERABLE_TYPES: readonly string[] = ['apps/v1/Deployment', 'apps/v1/ReplicaSet', 'v1/PodTemplate'];

/** Returns the kind and name in the `workloadRef` of a Rollout. `undefined` for any other object. */
export function workloadRefOf(object: JsonObject): { readonly kind: string; readonly name: string } | undefined {
  const isRollout = `${stringAt(object, 'apiVersion')}/${stringAt(object, 'kind')}` === ROLLOUT_TYPE;
  const reference = objectAt(object, 'spec', 'workloadRef');
  const hasOwnTemplate = objectsAt(object, 'spec', 'template', 'spec', 'containers').length > 0;
  if (!isRollout || !reference || hasOwnTemplate) return undefined;
  return { kind: stringAt(reference, 'kind'), name: stringAt(reference, 'name') };
}

/**
 * Finds the object that a Rollout refers to. Two overlays can render the same name, so one from the Rollout's own
 * kustomization or file is preferred. Otherwise the last one counts.
 */
export function findReferenced(
  rollout: ObjectToJudge,
  candidates: readonly ObjectToJudge[],
): ObjectToJudge | undefined {
  const { kind, name } = workloadRefOf(rollout.object) ?? {};
  const namespaceOf = ({ object }: ObjectToJudge): string => stringAt(object, 'metadata', 'namespace') || 'default';
  const sourceOf = ({ place }: ObjectToJudge): string | undefined => place?.kustomization ?? place?.file;

  const named = candidates
    .filter(({ object }) => object['kind'] === kind && stringAt(object, 'metadata', 'name') === name)
    .filter((candidate) => namespaceOf(candidate) === namespaceOf(rollout));
  return named.findLast((candidate) => sourceOf(candidate) === sourceOf(rollout)) ?? named.at(-1);
}

/** Returns the Rollout with the template of the referenced object, and with its selector unless it has one itself. */
export function withReferencedTemplate(rollout: JsonObject, referenced: JsonObject): JsonObject {
  const template = objectAt(referenced, ...(findTemplateKind(stringAt(referenced, 'kind'))?.templatePath ?? [])) ?? {};
  const selector = objectAt(rollout, 'spec', 'selector') ?? objectAt(referenced, 'spec', 'selector') ?? {};
  return editAt(rollout, ['spec'], (spec) => ({ ...spec, template, selector }));
}
