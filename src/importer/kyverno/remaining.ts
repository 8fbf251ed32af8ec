/** The policies that Kyverno keeps after a move: the originals, with only what generates, cleans up or mutates existing objects. */
import type { Manifest } from '#compiler/manifest';
import { editAt, type Json, type JsonObject, objectAt, objectsAt, valueAt } from '#engine/values';
import type { Entry } from '../entry.ts';
import { Input } from '../input.ts';
import { compact } from '../native.ts';

export const REMAINING_FOLDER = 'stays-in-kyverno';

export interface Remaining {
  readonly source: Manifest;
  /** Ready to apply. It has the name of the original, so Kyverno keeps what its rules have generated. */
  readonly object: JsonObject;
  /** The rules that were left out for another reason. Applying `object` removes them from the cluster. */
  readonly lostRules: readonly string[];
}

export function remainingPolicies(entries: readonly Entry[]): readonly Remaining[] {
  const sources = new Set(entries.map(({ source }) => source.manifest));
  return [...sources].flatMap((source) => {
    const spec = /(?:^|\.)kyverno\.io\//.test(source.apiVersion) ? remainingSpec(source) : undefined;
    if (!spec) return [];

    const kept = objectsAt(spec, 'rules').map(({ name }) => name);
    const lostRules = entries.flatMap(({ source: { manifest }, rule, refusal }) =>
      manifest === source && refusal && rule !== undefined && !kept.includes(rule) ? rule : [],
    );
    const { apiVersion, kind } = source;
    return [{ source, object: { apiVersion, kind, metadata: metadataToApply(source), spec }, lostRules }];
  });
}

function remainingSpec(source: Manifest): JsonObject | undefined {
  const { kind, object } = source;
  // As for the translation: an API server gives each rule an empty `generate`.
  const isFilled = (value: Json | undefined): boolean => !new Input(source, [], value ?? null).isEmpty;
  const spec = objectAt(object, 'spec');
  if (!spec || /(?:Generating|Cleanup|Deleting)Policy$/.test(kind)) return spec;

  if (kind.endsWith('MutatingPolicy')) {
    if (isFilled(spec['targetMatchConstraints'])) return spec;
    if (valueAt(spec, 'evaluation', 'mutateExisting', 'enabled') !== true) return undefined;
    // The imported policy patches at admission.
    return editAt(spec, ['evaluation'], (evaluation) => ({ ...evaluation, admission: { enabled: false } }));
  }

  const rules = objectsAt(spec, 'rules').filter(
    (rule) => isFilled(rule['generate']) || isFilled(valueAt(rule, 'mutate', 'targets')),
  );
  return rules.length > 0 ? { ...spec, rules } : undefined;
}

/** Without what an API server and kubectl have added. */
function metadataToApply({ object, name, namespace }: Manifest): JsonObject {
  const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...annotations } =
    objectAt(object, 'metadata', 'annotations') ?? {};
  return compact({
    name,
    namespace: namespace || undefined,
    labels: objectAt(object, 'metadata', 'labels'),
    annotations: Object.keys(annotations).length > 0 ? annotations : undefined,
  });
}

/** Below the folder of the import. Policies of two kinds or namespaces can have one name. */
export function remainingFile({ source: { kind, namespace, name } }: Remaining): string {
  const stem = [kind.toLowerCase(), namespace, name].filter(Boolean).join('_');
  return `${REMAINING_FOLDER}/${encodeURIComponent(stem)}.yaml`;
}
