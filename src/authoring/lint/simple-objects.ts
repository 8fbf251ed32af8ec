/** Small objects that a mutation and a validation both match, and that lack what the mutation may write. */

import { withAddedMetadata } from '#authoring/simulate';
import { BARE_POD, listMirroredImages, listPodVariants, usualImages, wrapTemplate } from '#authoring/simulate/samples';
import { queryExpressions } from '#compiler/compile';
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  type NamedRule,
  POD_KIND,
  resourceCovers,
  WORKLOAD_KINDS,
} from '#engine/kubernetes';
import { allPolicies, type CompiledMutatingPolicy, type CompiledPolicies } from '#engine/policy';
import { editAt, isList, isObject, type Json, type JsonObject } from '#engine/values';
import { requirementsOf } from '#engine/webhook';

/** A field with `*` for any index or key. */
type Path = readonly string[];

/** These bound the trials. Each takes about a millisecond. */
const MOST_KINDS = 3;
const MOST_VARIANTS = 150;
const MOST_PATCHED = 4;

const WITH_PODS = [POD_KIND, ...WORKLOAD_KINDS];

const RESOURCES = { requests: { cpu: '100m', memory: '128Mi' }, limits: { cpu: '100m', memory: '128Mi' } };

/** It meets the usual rules for Pods. Without one field, it breaks only the rule about that. */
const HARDENED_POD: JsonObject = {
  ...BARE_POD,
  spec: {
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 1_000, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'app',
        image: 'registry.example.com/app:1',
        resources: RESOURCES,
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
      },
    ],
  },
};

/**
 * `pair` has one policy of each kind. `fields` are those through which the mutation may repair a violation, and `special`
 * gives the result of `podsPatchedBy`.
 */
export function* simpleObjects(
  pair: CompiledPolicies,
  fields: readonly Path[],
  special: () => readonly JsonObject[],
): Generator<JsonObject> {
  const policies = allPolicies(pair);
  const kinds = BUILTIN_RESOURCES.filter(({ group, resource }) =>
    policies.every(({ matchConstraints }) =>
      matchConstraints?.resourceRules?.some((rule) => creates(rule, group, resource)),
    ),
  );
  const chosen = kinds.toSorted((a, b) => rankOf(a.kind) - rankOf(b.kind)).slice(0, MOST_KINDS);
  const labels = selectedLabels(pair);

  for (const row of chosen) {
    const kind = WITH_PODS.find((candidate) => candidate.kind === row.kind);
    const metadata = { name: 'trial' };

    for (const pod of kind ? podsFor(pair, fields, kind === POD_KIND ? special : () => []) : [BARE_POD]) {
      const { metadata: _, ...template } = pod;
      const head = { apiVersion: apiVersionOf(row), kind: row.kind, metadata };
      const ofWorkload = kind ? wrapTemplate(kind, template, metadata) : head;
      const named = kind === POD_KIND ? { ...head, ...pod } : ofWorkload;
      const object = Object.keys(labels).length > 0 ? withAddedMetadata(named, 'labels', labels) : named;

      if (pod === HARDENED_POD) yield* withoutFields(object, fields);
      else yield object;
      // A JSON Patch that adds a label or an annotation needs the map.
      if (pod === BARE_POD)
        yield withAddedMetadata(withAddedMetadata(object, 'labels', { app: 'trial' }), 'annotations', {
          note: 'trial',
        });
    }
  }
}

function creates(
  { operations = [], apiGroups = [], resources = [] }: NamedRule,
  group: string,
  resource: string,
): boolean {
  return (
    operations.some((operation) => operation === 'CREATE' || operation === '*') &&
    apiGroups.some((entry) => entry === group || entry === '*') &&
    resources.some((entry) => resourceCovers(entry, resource, ''))
  );
}

/** Pods come first, then their workloads. */
function rankOf(kind: string): number {
  const index = WITH_PODS.findIndex((row) => row.kind === kind);
  return index < 0 ? WITH_PODS.length : index;
}

function* podsFor(
  pair: CompiledPolicies,
  fields: readonly Path[],
  special: () => readonly JsonObject[],
): Generator<JsonObject> {
  const withImages = [...usualImages(pair), ...listMirroredImages(pair)].map((image) => ({
    ...BARE_POD,
    spec: { containers: [{ name: 'app', image }] },
  }));

  yield* [BARE_POD, ...withImages, HARDENED_POD];
  yield* special();

  // Only a Pod with limits of its own gets the requests of its containers.
  const resources = { limits: { memory: '1Gi' } };
  const limited = fields.some((field) => field[1] === 'resources') ? [BARE_POD, ...special()] : [];
  yield* limited.map((pod) => editAt(pod, ['spec'], (spec) => ({ ...spec, resources })));
}

/** A few Pods that a mutation patches, each with one field that it names. It may be only for Pods with an annotation. */
export function podsPatchedBy(
  { matchConditions, variables }: CompiledMutatingPolicy,
  isPatched: (manifest: JsonObject) => boolean,
): readonly JsonObject[] {
  const query = queryExpressions([...matchConditions, ...variables].map(({ expression }) => expression));
  const found: JsonObject[] = [];

  for (const { pod } of listPodVariants(query).slice(0, MOST_VARIANTS)) {
    if (found.length < MOST_PATCHED && isPatched({ apiVersion: 'v1', kind: 'Pod', ...pod })) found.push(pod);
  }
  return found;
}

/** The labels that the object selectors of the policies and their bindings ask for. */
function selectedLabels(compiled: CompiledPolicies): JsonObject {
  const requirements = allPolicies(compiled)
    .flatMap(({ matchConstraints, bindings }) => [matchConstraints, bindings[0]?.matchResources])
    .flatMap((match) => requirementsOf(match?.objectSelector))
    .filter(({ operator }) => operator === 'In' || operator === 'Exists');
  return Object.fromEntries(requirements.map(({ key, values }) => [key, values?.[0] ?? 'true']));
}

/** The object without all of the fields, and without each. A missing request becomes its limit, so that goes too. */
function withoutFields(object: JsonObject, fields: readonly Path[]): readonly JsonObject[] {
  const cpu = fields
    .filter((field) => field.includes('requests'))
    .map((field) => [...field.slice(0, field.indexOf('requests')), '*', 'cpu']);
  const removals = [fields, ...[...fields, ...cpu].map((field) => [field])];
  return removals.map((paths) => paths.reduce<Json>(without, object) as JsonObject);
}

function without(value: Json, [step, ...rest]: Path): Json {
  if (isList(value)) return value.map((item) => without(item, rest));
  if (!isObject(value) || step === undefined) return value;

  const entries = Object.entries(value).flatMap(([key, member]) => {
    if (step !== '*' && step !== key) return [[key, member] as const];
    return rest.length > 0 ? [[key, without(member, rest)] as const] : [];
  });
  return Object.fromEntries(entries);
}
