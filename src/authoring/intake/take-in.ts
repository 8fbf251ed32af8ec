/** What the API server makes of a manifest: the objects that mutating and validating admission get. */
import {
  builtinResource,
  exactVersion,
  type KnownVersion,
  linkNative,
  nativeStruct,
  parseApiVersion,
  readManifest,
  versionRulesOf,
  withApiDefaults,
} from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { editAt, type JsonObject, objectAt, own, stringAt, withMember } from '#engine/values';
import { withPluginChanges, withServiceAccount } from './admission-plugins.ts';
import { accountOf, type FindStoredObjects, withClusterDefaults, withLimitRanges } from './cluster-defaults.ts';
import { converted } from './conversions.ts';
import { definedVersion, preparedCustom, takeInCustom, takeInUndefined } from './custom-resource.ts';
import { madeUpUid } from './made-up-uid.ts';
import { type Generated, prepared } from './strategies.ts';
import { preparedUpdate, type UpdatedKind } from './updates.ts';

export interface IntakeOptions {
  /** CustomResourceDefinitions. Of an object of an unknown kind, only the metadata is read. */
  readonly definitions?: readonly JsonObject[];
  /** The other objects of the cluster. Default: none. */
  readonly lookup?: FindStoredObjects | undefined;
  readonly generated?: Generated;
  /** Whether Pods get their service account and the volume with its token. Default: true. */
  readonly hasServiceAccounts?: boolean;
  /** Keeps unknown fields, for a cluster that is newer than postern's types. They still get their warnings. */
  readonly keepsUnknownFields?: boolean;
}

/** Made-up values for what the API server makes up. */
const GENERATED: Omit<Generated, 'uid'> = {
  now: '2026-01-01T00:00:00Z',
  suffix: 'x7k2p',
  clusterIP: '10.96.0.10',
  nodePort: 30_080,
};

export interface Intake {
  /**
   * What mutating admission gets when a manifest is created. `namespace` is that of the request. Kinds without namespaces have none.
   */
  create(manifest: JsonObject, namespace: string): Taken | ManifestRefusal;
  /** What validating admission gets: the object after the mutating policies, with what the API server generates. */
  prepare(object: JsonObject): JsonObject;
  /** The same for an update of `stored`. `subResource` is empty for one of the object itself. */
  prepareUpdate(object: JsonObject, stored: JsonObject, subResource: string): JsonObject;
}

export interface Taken {
  readonly object: JsonObject;
  /** An entry for each unknown field. The API server drops it and warns; `kubectl apply` refuses the manifest. */
  readonly warnings: readonly string[];
}

/** The API server refuses the manifest before admission. */
export interface ManifestRefusal {
  readonly error: string;
}

export function createIntake(
  version: KnownVersion,
  { definitions = [], lookup = () => [], generated, hasServiceAccounts = true, keepsUnknownFields }: IntakeOptions = {},
): Intake {
  const schema = linkNative(builtinNative(version), versionRulesOf({ kubernetes: version }));
  const withAccount = (pod: JsonObject): JsonObject =>
    hasServiceAccounts ? withServiceAccount(pod, (generated ?? GENERATED).suffix, accountOf(pod, lookup)) : pod;
  const versionOf = (kind: Parameters<typeof isOf>[1]): JsonObject | undefined => {
    const definition = definitions.find((candidate) => isOf(candidate, kind));
    return definition && definedVersion(definition, kind.apiVersion);
  };

  return {
    create(manifest, namespace) {
      const kind = { apiVersion: stringAt(manifest, 'apiVersion'), kind: stringAt(manifest, 'kind') };
      const known = readManifest(schema, kind, manifest);
      if ('error' in known) return known;

      const whole = keepsUnknownFields ? readManifest(schema, kind, manifest, () => true) : known;
      const read = { ...known, ...whole, warnings: known.warnings };
      const name = `${kind.apiVersion}/${kind.kind}`;
      const definition = definitions.find((one) => isOf(one, kind));
      const isNamespaced = definition
        ? stringAt(definition, 'spec', 'scope') !== 'Cluster'
        : (builtinResource({ ...(parseApiVersion(kind.apiVersion) ?? { group: '', version: '' }), kind: kind.kind })
            ?.namespaced ?? namespace !== '');
      const placed = editAt(read.object, ['metadata'], (metadata) =>
        withMember(metadata, 'namespace', isNamespaced ? namespace : undefined),
      );
      const custom = definition && objectAt(definedVersion(definition, kind.apiVersion), 'schema', 'openAPIV3Schema');
      if (custom) {
        const taken = takeInCustom(placed, custom, schema);
        return 'error' in taken ? taken : { ...read, ...taken };
      }
      if (!nativeStruct(schema, kind)) return { ...read, object: takeInUndefined(placed, schema) };

      const decoded = converted(name, withApiDefaults(schema, kind, placed), manifest);
      const object = withClusterDefaults(name, withPluginChanges(name, decoded), lookup);
      return { ...read, object: name === 'v1/Pod' ? withAccount(object) : object };
    },
    prepare(object) {
      const kind = { apiVersion: stringAt(object, 'apiVersion'), kind: stringAt(object, 'kind') };
      const empty = readManifest(schema, kind, { metadata: {} });
      const status = 'error' in empty ? undefined : own(empty.object, 'status');
      const name = `${kind.apiVersion}/${kind.kind}`;
      // k8s: the plugins run again after a mutation, so an injected container gets their defaults too.
      const result = prepared(
        name,
        name === 'v1/Pod' ? withAccount(withLimitRanges(object, lookup)) : object,
        exactVersion(version),
        generated ?? { ...GENERATED, uid: madeUpUid(object) },
        status,
      );

      return nativeStruct(schema, kind) ? result : preparedCustom(result, versionOf(kind));
    },
    prepareUpdate(object, stored, subResource) {
      const kind = { apiVersion: stringAt(object, 'apiVersion'), kind: stringAt(object, 'kind') };
      const status = nativeStruct(schema, kind) ? 'own' : customStatus(versionOf(kind));
      return preparedUpdate({ name: `${kind.apiVersion}/${kind.kind}`, status }, object, stored, subResource);
    },
  };
}

function customStatus(version: JsonObject | undefined): UpdatedKind['status'] {
  if (!version) return 'unknown';
  return objectAt(version, 'subresources', 'status') ? 'subresource' : 'plain';
}

function isOf(
  definition: JsonObject,
  { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
): boolean {
  const spec = objectAt(definition, 'spec');
  return stringAt(spec, 'names', 'kind') === kind && apiVersion.startsWith(`${stringAt(spec, 'group')}/`);
}
