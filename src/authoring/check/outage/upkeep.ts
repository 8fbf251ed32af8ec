/** The requests besides creations and restarts that keep a cluster running: those of a drain, and of scaling. */
import { type NamedRule, resourceCovers } from '#engine/kubernetes';
import { type JsonObject, stringAt, valueAt } from '#engine/values';
import type { ObjectToJudge } from '../results.ts';
import { controllerOf } from '../stored/workloads.ts';

/** The built-in resources with the subresource `scale`, and their API versions. */
const SCALABLE: ReadonlyMap<string, string> = new Map([
  ['deployments', 'apps/v1'],
  ['replicasets', 'apps/v1'],
  ['statefulsets', 'apps/v1'],
  ['replicationcontrollers', 'v1'],
]);

/** Lists such requests for a stored object, each in the form of a test case. A manifest has none. */
export function upkeepOf({ object, resource = '' }: ObjectToJudge): readonly { action: string; request: JsonObject }[] {
  const metadata = { name: stringAt(object, 'metadata', 'name'), namespace: stringAt(object, 'metadata', 'namespace') };

  if (resource === 'pods' && object['apiVersion'] === 'v1') {
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata };
    return [
      { action: 'eviction', request: { object: eviction, resource, subResource: 'eviction' } },
      // That is how a controller scales down.
      { action: 'deletion', request: { oldObject: object } },
    ];
  }

  // A controller does not use the subresource for what it owns.
  if (SCALABLE.get(resource) !== object['apiVersion'] || controllerOf(object)) return [];
  const replicas = Number(valueAt(object, 'spec', 'replicas') ?? 1);
  const scale = (count: number) => ({
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata,
    spec: { replicas: count },
  });
  const request = { object: scale(replicas + 1), oldObject: scale(replicas), resource, subResource: 'scale' };
  return [{ action: 'scaling', request }];
}

/** Turns the rules for evictions and for `scale` into rules for the objects, so that a cluster lists those. */
export function rulesForUpkeep(rules: readonly NamedRule[]): readonly NamedRule[] {
  const subresources = [['pods', 'eviction'], ...[...SCALABLE.keys()].map((resource) => [resource, 'scale'])];
  return rules.map((rule) => ({
    ...rule,
    resources: subresources.flatMap(([resource = '', subresource = '']) =>
      rule.resources?.some((entry) => resourceCovers(entry, resource, subresource)) ? [resource] : [],
    ),
  }));
}
