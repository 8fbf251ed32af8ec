/** Reads everything of both engines, and the native policies, from a cluster. Their kinds come from its definitions, so that a new kind is not missed. */

import type { Io } from '#authoring/output';
import { getObjects, hasCode } from '#cluster-client';
import { type Manifest, manifestOf } from '#compiler/manifest';
import { parseApiVersion } from '#engine/kubernetes';
import { groupsOf, type JsonObject, objectAt, stringAt } from '#engine/values';
import { IGNORE_LABEL } from './gatekeeper/match.ts';
import { isSettings } from './kyverno/settings.ts';
import { ENGINE_GROUP, NO_POLICY } from './translate.ts';

/** Throws `InputError` if any kind cannot be listed: an incomplete list must not say that the old engine can go. */
export async function readCluster(io: Io, context: string, withPolicies: boolean): Promise<readonly Manifest[]> {
  const definitions = await getObjects(io, context, 'customresourcedefinitions');
  const policies = withPolicies
    ? [...(await engineObjects(io, context, definitions)), ...(await nativeObjects(io, context))]
    : [];
  const objects = [...definitions, ...policies];
  return objects.flatMap((object) => manifestOf(object, context).documents);
}

async function engineObjects(
  io: Io,
  context: string,
  definitions: readonly JsonObject[],
): Promise<readonly JsonObject[]> {
  const resources = definitions
    .filter((one) => {
      const kind = `${stringAt(one, 'spec', 'group')}/${stringAt(one, 'spec', 'names', 'kind')}`;
      return ENGINE_GROUP.test(kind) && !NO_POLICY.test(kind);
    })
    .map((one) => stringAt(one, 'metadata', 'name'));
  if (resources.length === 0) return [];
  const policies = await getObjects(io, context, resources.join(','), '--all-namespaces');
  const hasGatekeeper = resources.some((name) => name.endsWith('.gatekeeper.sh'));
  const exempt = hasGatekeeper ? await getObjects(io, context, 'namespaces', `--selector=${IGNORE_LABEL}`) : [];
  return [...policies, ...exempt];
}

/** The API's own policies, their bindings, and the objects among which those choose params. Secrets are not read. */
async function nativeObjects(io: Io, context: string): Promise<readonly JsonObject[]> {
  const ifServed = (resource: string, ...flags: readonly string[]): Promise<readonly JsonObject[]> =>
    getObjects(io, context, resource, ...flags).catch((error: unknown) => {
      if (hasCode(error, 'not-served')) return [];
      throw error;
    });
  const objects: JsonObject[] = [];
  for (const phase of ['validating', 'mutating'])
    objects.push(...(await ifServed(`${phase}admissionpolicies,${phase}admissionpolicybindings`)));
  const places = objects.flatMap((binding) => {
    const isItsPolicy = (one: JsonObject): boolean =>
      `${stringAt(one, 'kind')}Binding` === stringAt(binding, 'kind') &&
      stringAt(one, 'metadata', 'name') === stringAt(binding, 'spec', 'policyName');
    const paramKind = objectAt(objects.find(isItsPolicy), 'spec', 'paramKind');
    if (!paramKind || !objectAt(binding, 'spec', 'paramRef') || stringAt(paramKind, 'kind') === 'Secret') return [];
    const { group = '', version = '' } = parseApiVersion(stringAt(paramKind, 'apiVersion')) ?? {};
    const resource = `${stringAt(paramKind, 'kind')}.${version}.${group}`;
    return [[resource, `--namespace=${stringAt(binding, 'spec', 'paramRef', 'namespace') || 'default'}`] as const];
  });
  for (const [place] of groupsOf(places, String)) objects.push(...(await ifServed(...place)));
  return objects;
}

/** Kyverno's ConfigMap, by the label of its chart. Throws `InputError`. */
export async function readSettings(io: Io, context: string): Promise<readonly Manifest[]> {
  const objects = await getObjects(
    io,
    context,
    'configmaps',
    '--all-namespaces',
    '--selector=app.kubernetes.io/component=config',
  );
  return objects.flatMap((object) => manifestOf(object, context).documents).filter(isSettings);
}
