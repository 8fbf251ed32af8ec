/**
 * A team that moves from native policies can leave the originals in the cluster. The API server runs those whatever postern decides, so
 * they overrule its exceptions and rollbacks.
 */

import { shellCommand, someOf } from '#authoring/output';
import { type ClusterReader, hasCode } from '#cluster-client';
import { replacementBy } from '#compiler/webhook';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { isList, type JsonObject, objectAt, objectsAt, stringAt, valueAt } from '#engine/values';
import type { Archive, View } from '../bundles/archive.ts';
import { isOwn } from './objects.ts';

export interface NativeTwins {
  /** Native policies that the user can delete. Each has a sentence with the command. */
  readonly found: readonly string[];
  /** Native policies that must stay, because the copy does not replace them. Each has a sentence with the reason. */
  readonly needed: readonly string[];
  /** A sentence for each kind of native policy that the user may not list. */
  readonly unchecked: readonly string[];
}

/**
 * The foreign native policies that deny or patch, and have the name or the expressions of one that the cluster is served. Throws
 * `InputError`, `StoreError` or `BundleError`.
 */
export async function nativeTwins(
  client: ClusterReader,
  archive: Archive,
  served: View & { readonly routing: string },
): Promise<NativeTwins> {
  const compiled = viewOf(await archive.policies(served.digest), served);
  const found: string[] = [];
  const needed: string[] = [];
  const unchecked: string[] = [];
  for (const phase of ['validating', 'mutating'] as const) {
    if (compiled[phase].length === 0) continue;
    const resources = [`${phase}admissionpolicies`, `${phase}admissionpolicybindings`];
    const listed = await nativeObjects(client, resources);
    if (!listed) {
      unchecked.push(
        `not checked whether a native ${phase} policy overrules one of postern's: that needs the right to list ${resources.join(' and ')}`,
      );
      continue;
    }
    const objects = listed.filter((one) => !isOwn(one));
    const enforced = objects.filter(isEnforcingBinding).map((one) => stringAt(one, 'spec', 'policyName'));
    for (const policy of objects.filter((one) => stringAt(one, 'kind').endsWith('Policy'))) {
      const [kind, name] = [stringAt(policy, 'kind'), stringAt(policy, 'metadata', 'name')];
      const twin = compiled[phase].find((one) => one.name === name) ?? withValidationsOf(policy, compiled);
      if (!twin || !enforced.includes(name)) continue;
      const routing = await archive.routing(served.routing);
      const copy = replacementBy(twin.name, phase === 'mutating' ? 'mutate' : 'validate', compiled, routing);
      if (copy.obstacle !== undefined) needed.push(`keep the native ${kind} ${name}: postern's ${copy.obstacle}`);
      else
        found.push(
          `the native ${kind} ${name}, which postern did not make, overrules the exceptions and rollbacks of ${twin.name}: ${howToDelete(policy, routing.excluded, copy.isSkippedInOutage)}`,
        );
    }
  }
  return { found, needed, unchecked };
}

/** Tells the user how to delete a native policy. It also says where postern does not enforce the copy, such as in `kube-system`. */
function howToDelete(policy: JsonObject, excluded: readonly string[], isSkippedInOutage: boolean): string {
  const command = shellCommand([
    'kubectl',
    'delete',
    stringAt(policy, 'kind').toLowerCase(),
    stringAt(policy, 'metadata', 'name'),
  ]);
  const rules = objectsAt(objectAt(policy, 'spec', 'matchConstraints'), 'resourceRules');
  const hasWildcard = rules.some(
    ({ resources }) => isList(resources) && resources.some((one) => String(one).startsWith('*')),
  );
  const gaps = [
    ...(excluded.length > 0 ? [`in ${someOf(excluded, 'namespaces')}`] : []),
    ...(hasWildcard
      ? ['for what its wildcard does not send, such as nodes and leases (docs/reference/limits.md#what-is-never-sent)']
      : []),
    ...(isSkippedInOutage ? ['while the function is down (docs/guides/fail-modes.md)'] : []),
  ];
  const after = gaps.length > 0 ? `. Then nothing enforces it ${gaps.join(', or ')}` : '';
  return `run \`${command}\`, and delete its bindings${after}`;
}

/** Older clusters do not serve them. `undefined` without the right to list them, which must not stop a sync. */
function nativeObjects(
  client: ClusterReader,
  resources: readonly string[],
): Promise<readonly JsonObject[] | undefined> {
  return client.list({ resource: resources.join() }).catch((error: unknown) => {
    if (hasCode(error, 'not-served')) return [];
    if (hasCode(error, 'forbidden')) return undefined;
    throw error;
  });
}

function isEnforcingBinding(object: JsonObject): boolean {
  const actions = [valueAt(object, 'spec', 'validationActions') ?? 'Deny'].flat();
  return stringAt(object, 'kind').endsWith('Binding') && actions.includes('Deny');
}

/** A policy that was renamed on its way to postern. */
function withValidationsOf(
  policy: JsonObject,
  { validating }: CompiledPolicies,
): { readonly name: string } | undefined {
  const sources = objectsAt(objectAt(policy, 'spec'), 'validations').map((one) => stringAt(one, 'expression'));
  const textOf = (expressions: readonly string[]): string => JSON.stringify(expressions.map((one) => one.trim()));
  if (sources.length === 0 || sources.includes('false')) return undefined;
  return validating.find(
    ({ validations }) => textOf(validations.map(({ expression }) => expression.source)) === textOf(sources),
  );
}
