/**
 * What the API server makes of an update after the mutating policies, before the validating ones. It raises the
 * generation, and takes from the stored object what the request may not change, such as the status.
 *
 * API server: pkg/registry/<group>/<resource>/strategy.go (PrepareForUpdate), and BeforeUpdate in registry/rest.
 */
import {
  editAt,
  filled,
  goJson,
  type Json,
  type JsonObject,
  objectAt,
  stringAt,
  valueAt,
  withMember,
} from '#engine/values';
import { withAllocatedValues, withoutStaleServiceFields } from './service-updates.ts';
import { TEMPLATE_GENERATION } from './strategies.ts';

/** The part of an object whose change raises its generation. */
type Counted = (object: JsonObject) => Json;

const field =
  (...path: readonly string[]): Counted =>
  (object) =>
    valueAt(object, ...path) ?? null;

const withoutMetadata: Counted = (object) => withMember(object, 'metadata', undefined);

/** By `<apiVersion>/<kind>`. In other built-in kinds that have a generation, it is `spec`. */
const COUNTED: Readonly<Record<string, Counted>> = {
  'v1/PodTemplate': field('template'),
  'admissionregistration.k8s.io/v1/MutatingWebhookConfiguration': field('webhooks'),
  'admissionregistration.k8s.io/v1/ValidatingWebhookConfiguration': field('webhooks'),
  // The controller copies the annotations to the ReplicaSet.
  'apps/v1/Deployment': (object) => [field('spec')(object), objectAt(object, 'metadata', 'annotations') ?? {}],
  'discovery.k8s.io/v1/EndpointSlice': (object) => [
    withoutMetadata(object),
    objectAt(object, 'metadata', 'labels') ?? {},
  ],
};

/** It has no generation when it is new, but counts its updates. */
const COUNTED_FROM_ZERO = 'storage.k8s.io/v1/CSIDriver';

type Step = (object: JsonObject, stored: JsonObject) => JsonObject;

/** What single kinds do besides. */
const STEPS: Readonly<Record<string, Step>> = {
  'v1/Namespace': (object, stored) => taken({ spec: {}, ...object }, stored, 'spec', 'finalizers'),
  'v1/Service': withoutStaleServiceFields,
  'apps/v1/DaemonSet': countTemplate,
  'certificates.k8s.io/v1/CertificateSigningRequest': (object, stored) => taken(object, stored, 'spec'),
};

export interface UpdatedKind {
  /** `<apiVersion>/<kind>` */
  readonly name: string;
  /**
   * `own` for a built-in kind. For a custom one, whether its definition has the subresource `status`, or `unknown`
   * without a definition.
   */
  readonly status: 'own' | 'subresource' | 'plain' | 'unknown';
}

/**
 * The object that validating admission gets. `subResource` is empty for the object itself.
 *
 * The API server also discards what an update of a subresource changes outside it, such as a new `spec` beside a status.
 * Here that stays: tests that earlier releases have shipped are written so, and teams' copies of them must go on passing.
 */
export function preparedUpdate(
  kind: UpdatedKind,
  object: JsonObject,
  stored: JsonObject,
  subResource: string,
): JsonObject {
  const updated = withStoredIdentity(subResource === '' ? allowedChanges(kind, object, stored) : object, stored);

  const before = valueAt(stored, 'metadata', 'generation') ?? (kind.name === COUNTED_FROM_ZERO ? 0 : undefined);
  const counted = countedPart(kind);
  const isCounted = before !== undefined && subResource !== 'status';
  const isRaised = isCounted && goJson(counted(updated)) !== goJson(counted(stored));
  const generation = Number(before ?? 0) + (isRaised ? 1 : 0);
  return editAt(updated, ['metadata'], (metadata) => withMember(metadata, 'generation', generation || undefined));
}

function countedPart({ name, status }: UpdatedKind): Counted {
  if (status === 'own') return COUNTED[name] ?? field('spec');
  // Most definitions have the subresource, so a status of an unknown kind is taken to have come through that.
  return status === 'plain' ? withoutMetadata : (object) => withoutMetadata(withMember(object, 'status', undefined));
}

/** The request's object, without the changes that the API server ignores. */
function allowedChanges({ name, status }: UpdatedKind, object: JsonObject, stored: JsonObject): JsonObject {
  const withStatus = status === 'own' || status === 'subresource' ? taken(object, stored, 'status') : object;
  return STEPS[name]?.(withStatus, stored) ?? withStatus;
}

/** An update cannot remove these, nor begin or end a deletion. */
export function withStoredIdentity(object: JsonObject, stored: JsonObject): JsonObject {
  const kept = Object.entries(objectAt(stored, 'metadata') ?? {}).filter(([key]) => IDENTITY.includes(key));
  return editAt(object, ['metadata'], (metadata) => ({ ...metadata, ...Object.fromEntries(kept) }));
}

const IDENTITY: readonly string[] = ['uid', 'creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds'];

/** `object`, with what `source` has at a path, or without it if that has nothing there. */
function taken(object: JsonObject, source: JsonObject, ...path: readonly string[]): JsonObject {
  const [last = ''] = path.slice(-1);
  return editAt(object, path.slice(0, -1), (parent) => withMember(parent, last, valueAt(source, ...path)));
}

/** A DaemonSet counts the changes of its template in an annotation. */
function countTemplate(object: JsonObject, stored: JsonObject): JsonObject {
  const template = field('spec', 'template');
  const isChanged = goJson(template(object)) !== goJson(template(stored));
  const count = Number(stringAt(stored, 'metadata', 'annotations', TEMPLATE_GENERATION)) + (isChanged ? 1 : 0);

  return editAt(object, ['metadata'], (metadata) => ({
    ...metadata,
    annotations: { ...objectAt(metadata, 'annotations'), [TEMPLATE_GENERATION]: String(count) },
  }));
}

/**
 * Gives a manifest what the API server has generated for the stored object, where the manifest leaves that out: the
 * selector of a Job, the addresses and node ports of a Service. Taken in as a new object, it would get other values.
 */
export function withGeneratedValues(manifest: JsonObject, stored: JsonObject): JsonObject {
  const name = `${stringAt(manifest, 'apiVersion')}/${stringAt(manifest, 'kind')}`;
  if (name === 'v1/Service') return withAllocatedValues(manifest, stored);
  if (name !== 'batch/v1/Job' || valueAt(manifest, 'spec', 'manualSelector') === true) return manifest;

  const labels = Object.entries(objectAt(stored, 'spec', 'template', 'metadata', 'labels') ?? {});
  const generated = Object.fromEntries(labels.filter(([key]) => key.endsWith('controller-uid')));
  const selecting = editAt(manifest, ['spec'], (spec) =>
    filled(spec, { selector: objectAt(stored, 'spec', 'selector') ?? {} }),
  );
  return editAt(selecting, ['spec', 'template'], (template) => ({
    ...template,
    metadata: {
      ...objectAt(template, 'metadata'),
      labels: { ...generated, ...objectAt(template, 'metadata', 'labels') },
    },
  }));
}
