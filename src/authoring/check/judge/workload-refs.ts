/**
 * A Rollout of Argo can take its Pod template from another object, which it names in `workloadRef`. This finds that
 * object among the checked files, and builds the Rollout as its controller sees it.
 */
import { typeOf } from '#authoring/simulate';
import { findTemplateKind } from '#engine/kubernetes';
import { editAt, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { Judged, ObjectToJudge } from '../results.ts';

export const ROLLOUT_TYPE = 'argoproj.io/v1alpha1/Rollout';

/** The types that a `workloadRef` can name (argo-rollouts: rollout/templateref.go). */
export const REFERABLE_TYPES: readonly string[] = ['apps/v1/Deployment', 'apps/v1/ReplicaSet', 'v1/PodTemplate'];

/** Returns the kind and name in the `workloadRef` of a Rollout. `undefined` for any other object. */
export function workloadRefOf(object: JsonObject): { readonly kind: string; readonly name: string } | undefined {
  const isRollout = typeOf(object) === ROLLOUT_TYPE;
  const reference = objectAt(object, 'spec', 'workloadRef');
  const hasOwnTemplate = objectsAt(object, 'spec', 'template', 'spec', 'containers').length > 0;
  if (!isRollout || !reference || hasOwnTemplate) return undefined;
  return { kind: stringAt(reference, 'kind'), name: stringAt(reference, 'name') };
}

/**
 * Finds the object that a Rollout refers to. Two overlays or folders can have the same name, so the one whose
 * kustomization or file is nearest to the Rollout's is preferred. Among equals, the last one counts.
 */
export function findReferenced(
  rollout: ObjectToJudge,
  candidates: readonly ObjectToJudge[],
): ObjectToJudge | undefined {
  const { kind, name } = workloadRefOf(rollout.object) ?? {};

  const named = candidates
    .filter(({ object }) => object['kind'] === kind && stringAt(object, 'metadata', 'name') === name)
    .filter((candidate) => namespaceOf(candidate.object) === namespaceOf(rollout.object));
  return named.toSorted((first, second) => nearness(first, rollout) - nearness(second, rollout)).at(-1);
}

function namespaceOf(object: JsonObject): string {
  return stringAt(object, 'metadata', 'namespace') || 'default';
}

/** Counts the leading parts that the paths of two objects share. An object without a file has none. */
function nearness(subject: ObjectToJudge, other: ObjectToJudge): number {
  // An empty part ends the folder, so that a file in the same folder is nearer than one in a subfolder.
  const partsOf = ({ place }: ObjectToJudge): readonly string[] =>
    (place?.kustomization ?? place?.file)?.split(/[\\/]/).toSpliced(-1, 0, '') ?? [];
  const [parts, otherParts] = [partsOf(subject), partsOf(other)];

  const differing = parts.findIndex((part, index) => part !== otherParts[index]);
  return differing < 0 ? parts.length : differing;
}

/** Returns the Rollout with the template of the referenced object, and with its selector unless it has one itself. */
export function withReferencedTemplate(rollout: JsonObject, referenced: JsonObject): JsonObject {
  const template = objectAt(referenced, ...(findTemplateKind(stringAt(referenced, 'kind'))?.templatePath ?? [])) ?? {};
  const selector = objectAt(rollout, 'spec', 'selector') ?? objectAt(referenced, 'spec', 'selector') ?? {};
  return editAt(rollout, ['spec'], (spec) => ({ ...spec, template, selector }));
}

/** A Rollout, by its name, and the object whose template it takes. */
export interface WorkloadReference {
  readonly rollout: string;
  readonly namespace: string;
  readonly kind: string;
  readonly name: string;
}

/** Returns the reference of a Rollout, or `undefined` for any other object. */
export function referenceOf(object: JsonObject): WorkloadReference | undefined {
  const target = workloadRefOf(object);
  return target && { rollout: stringAt(object, 'metadata', 'name'), namespace: namespaceOf(object), ...target };
}

/** Adds to each denial of a workload without replicas that a Rollout uses its template. */
export function explainingReference(
  result: Judged,
  workload: JsonObject,
  references: readonly WorkloadReference[],
): Judged {
  if (Number(valueAt(workload, 'spec', 'replicas') ?? 1) !== 0) return result;

  const [kind, name] = [stringAt(workload, 'kind'), stringAt(workload, 'metadata', 'name')];
  const reference = references.find(
    (other) => other.kind === kind && other.name === name && other.namespace === namespaceOf(workload),
  );
  if (!reference) return result;

  const explanation = `this ${kind} has no replicas, but the Rollout ${reference.rollout} takes its template by workloadRef: an exception must name both`;
  const findings = result.findings.map((finding) =>
    finding.action === 'Deny' ? { ...finding, message: `${finding.message} (${explanation})` } : finding,
  );
  return { ...result, findings };
}
