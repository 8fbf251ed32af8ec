/**
 * Reads the objects of both engines, and the native policies, from a cluster. The engines' kinds come from what the
 * cluster defines or serves, so that a new kind is not missed.
 */

import type { Io } from '#authoring/output';
import { type ClusterClient, type DiscoveredResource, hasCode, kubectlClient, type Query } from '#cluster-client';
import { type Manifest, manifestOf } from '#compiler/manifest';
import { groupResourceText, parseApiVersion } from '#engine/kubernetes';
import { groupsOf, type JsonObject, objectAt, stringAt, stringifyJson } from '#engine/values';
import { identityOf } from './folder/source.ts';
import { IGNORE_LABEL } from './gatekeeper/match.ts';
import { CONTROLLER_LABEL, isController } from './kyverno/exceptions/exception-flags.ts';
import { isSettings } from './kyverno/settings.ts';
import { ENGINE_GROUP, NO_POLICY } from './translate.ts';

type Lister = Pick<ClusterClient, 'list'>;

/**
 * Reads a cluster's CustomResourceDefinitions, and with `withPolicies` all policies too. Throws `InputError` if any
 * kind cannot be listed: an incomplete list must not say that the old engine can go.
 */
export async function readClusterOriginals(
  io: Io,
  context: string,
  withPolicies: boolean,
): Promise<readonly Manifest[]> {
  const client = kubectlClient(io, context);
  const definitions = await client.list({ resource: 'customresourcedefinitions' });
  const policies = withPolicies
    ? [...(await engineObjects(client, definedResources(definitions))), ...(await nativeObjects(client))]
    : [];
  return manifestsOf([...definitions, ...policies], context);
}

/** What an import has before it reads a cluster. */
export interface KnownObjects {
  /** The originals that its folder has saved for the cluster. */
  readonly saved: readonly Manifest[];
  /** The ConfigMaps among the project's policies. */
  readonly copies: readonly JsonObject[];
}

/** Reads all that an import of a cluster needs. Throws `InputError`. */
export async function readWholeCluster(io: Io, context: string, known: KnownObjects): Promise<readonly Manifest[]> {
  return withConfigMaps(io, context, await readClusterOriginals(io, context, true), known);
}

/** Adds Kyverno's settings and flags to what was `read`, unless it has them, and the ConfigMaps that the project has copied. */
export async function withConfigMaps(
  io: Io,
  context: string,
  read: readonly Manifest[],
  { saved, copies }: KnownObjects,
): Promise<readonly Manifest[]> {
  const client = kubectlClient(io, context);
  const lacksSettings = [...read, ...saved].some(isKyvernos) && !read.some(isSettings);
  const settings = lacksSettings ? await readSettings(client, context) : [];
  const controller = read.some(isController) ? [] : await readController(client, context, [...read, ...saved]);
  return withCopiedConfigMaps(client, context, [...read, ...settings, ...controller], copies);
}

export function isKyvernos({ apiVersion }: Manifest): boolean {
  return apiVersion.includes('kyverno.io/');
}

/**
 * Adds the cluster's version of each ConfigMap among `copies` that a policy of Kyverno may read. One that is missing or
 * forbidden is left out, and the steps then keep its original. Throws `InputError`.
 */
export async function withCopiedConfigMaps(
  client: Lister,
  context: string,
  read: readonly Manifest[],
  copies: readonly JsonObject[],
): Promise<readonly Manifest[]> {
  const policies = stringifyJson(read.filter(isKyvernos).map(({ object }) => object['spec'] ?? null));
  // A `paramRef` can select by labels.
  const mayBeRead = ({ kind, name }: Manifest): boolean =>
    kind === 'ConfigMap' && (policies.includes(name) || policies.includes('"paramRef"'));

  const found: JsonObject[] = [];
  for (const [{ namespace, name }] of groupsOf(manifestsOf(copies, context).filter(mayBeRead), identityOf)) {
    try {
      found.push(...(await client.list({ resource: 'configmaps', namespace: namespace || 'default', name })));
    } catch (error) {
      if (!hasCode(error, 'forbidden')) throw error;
    }
  }

  const live = new Map(manifestsOf(found, context).map((manifest) => [identityOf(manifest), manifest]));
  return [...read.filter((manifest) => !live.has(identityOf(manifest))), ...live.values()];
}

/** Reads the objects and settings of both engines. `served` is what the cluster serves. Throws `InputError`. */
export async function readEngines(
  client: Lister,
  context: string,
  served: readonly DiscoveredResource[],
): Promise<readonly Manifest[]> {
  const resources = engineResources(served).map(groupResourceText);
  const manifests = manifestsOf(await engineObjects(client, resources), context);
  const hasKyverno = resources.some((name) => name.endsWith('.kyverno.io'));
  if (!hasKyverno) return manifests;
  return [
    ...manifests,
    ...(await readSettings(client, context)),
    ...(await readController(client, context, manifests)),
  ];
}

/** Reads the cluster's CustomResourceDefinitions. Throws `InputError`. */
export function readClusterDefinitions(io: Io, context: string): Promise<readonly Manifest[]> {
  return readClusterOriginals(io, context, false);
}

/** Picks the resources of the engines' policies, and of what these use, from those that a cluster serves. */
export function engineResources(served: readonly DiscoveredResource[]): readonly DiscoveredResource[] {
  const isKyvernosOwn = ({ group, resource }: DiscoveredResource): boolean =>
    group === 'kyverno.io' && /(?:requests|reports)$/.test(resource);
  return served.filter(
    (candidate) =>
      ENGINE_GROUP.test(`${candidate.group}/`) && !NO_POLICY.test(candidate.group) && !isKyvernosOwn(candidate),
  );
}

/** Like `engineResources`, from definitions. Returns names such as `clusterpolicies.kyverno.io`. */
function definedResources(definitions: readonly JsonObject[]): readonly string[] {
  return definitions
    .filter((definition) => {
      const kind = `${stringAt(definition, 'spec', 'group')}/${stringAt(definition, 'spec', 'names', 'kind')}`;
      return ENGINE_GROUP.test(kind) && !NO_POLICY.test(kind);
    })
    .map((definition) => stringAt(definition, 'metadata', 'name'));
}

/**
 * Lists the objects of these resources, and the Namespaces that Gatekeeper exempts by their label. The objects have
 * their `managedFields`.
 */
async function engineObjects(client: Lister, resources: readonly string[]): Promise<readonly JsonObject[]> {
  if (resources.length === 0) return [];
  const policies = await client.list({ resource: resources.join(',') });
  const hasGatekeeper = resources.some((name) => name.endsWith('.gatekeeper.sh'));
  const exempt = hasGatekeeper ? await client.list({ resource: 'namespaces', selector: IGNORE_LABEL }) : [];
  return [...policies, ...exempt];
}

function manifestsOf(objects: readonly JsonObject[], context: string): readonly Manifest[] {
  return objects.flatMap((object) => manifestOf(object, context).documents);
}

/** Reads the native policies, their bindings, and the objects among which those choose params. Secrets are not read. */
async function nativeObjects(client: Lister): Promise<readonly JsonObject[]> {
  const ifServed = (query: Query): Promise<readonly JsonObject[]> =>
    client.list(query).catch((error: unknown) => {
      if (hasCode(error, 'not-served')) return [];
      throw error;
    });

  const objects: JsonObject[] = [];
  for (const phase of ['validating', 'mutating'])
    objects.push(...(await ifServed({ resource: `${phase}admissionpolicies,${phase}admissionpolicybindings` })));

  // For each binding with params: the resource and the namespace to list.
  const places = objects.flatMap((binding) => {
    const isItsPolicy = (policy: JsonObject): boolean =>
      `${stringAt(policy, 'kind')}Binding` === stringAt(binding, 'kind') &&
      stringAt(policy, 'metadata', 'name') === stringAt(binding, 'spec', 'policyName');
    const paramKind = objectAt(objects.find(isItsPolicy), 'spec', 'paramKind');
    if (!paramKind || !objectAt(binding, 'spec', 'paramRef') || stringAt(paramKind, 'kind') === 'Secret') return [];

    const { group = '', version = '' } = parseApiVersion(stringAt(paramKind, 'apiVersion')) ?? {};
    const resource = `${stringAt(paramKind, 'kind')}.${version}.${group}`;
    return { resource, namespace: stringAt(binding, 'spec', 'paramRef', 'namespace') || 'default' };
  });

  for (const [place] of groupsOf(places, stringifyJson)) objects.push(...(await ifServed(place)));
  return objects;
}

/** Finds Kyverno's ConfigMap by the label of its chart. Throws `InputError`. */
async function readSettings(client: Lister, context: string): Promise<readonly Manifest[]> {
  const objects = await client.list({ resource: 'configmaps', selector: 'app.kubernetes.io/component=config' });
  return manifestsOf(objects, context).filter(isSettings);
}

/**
 * Finds the Deployment that has Kyverno's flags, if the `manifests` have a PolicyException. Without the right to list
 * Deployments, the flags stay unknown. Throws `InputError`.
 */
async function readController(
  client: Lister,
  context: string,
  manifests: readonly Manifest[],
): Promise<readonly Manifest[]> {
  if (!manifests.some(({ kind }) => kind === 'PolicyException')) return [];

  const objects = await client
    .list({ resource: 'deployments.apps', selector: CONTROLLER_LABEL.join('=') })
    .catch((error: unknown) => (hasCode(error, 'forbidden') ? [] : Promise.reject(error)));
  return manifestsOf(objects, context).filter(isController);
}
