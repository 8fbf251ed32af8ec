/** A denied update has the code 422 by default, and `kubectl apply --force` answers that by deleting the object. */
import { type NamedRule, splitResource } from '#engine/kubernetes';
import { canDenyApply, resourceRulesOf, validationsOf } from './denied-updates.ts';
import type { Trap } from './trap.ts';

/** The resources whose deletion loses data, each with its API group and what a forced apply would delete. */
const HOLDING_DATA = [
  ['', 'persistentvolumeclaims', 'the claim, and with it the data of its volume'],
  ['', 'persistentvolumes', 'the volume'],
  ['', 'namespaces', 'the namespace, with all of its objects'],
  ['', 'secrets', 'the Secret, with its values'],
  ['', 'configmaps', 'the ConfigMap, with its data'],
  ['apps', 'statefulsets', 'the StatefulSet with its Pods, and its claims if its retention policy says so'],
  ['apiextensions.k8s.io', 'customresourcedefinitions', 'the definition, with all objects of its kind'],
] as const;

export const forcedApply: Trap = {
  code: 'deleted-by-force',
  find: (policy) => {
    const index = validationsOf(policy).findIndex(({ reason }) => !reason || reason === 'Invalid');
    const [loss] = resourceRulesOf(policy).flatMap(lossesBy);
    if (index < 0 || loss === undefined || !canDenyApply(policy)) return [];

    return [
      {
        place: ['spec', 'validations', index],
        message: `an update is denied with 422 Invalid, and \`kubectl apply --force\` or Flux with \`force\` then deletes ${loss}`,
        help: 'give each validation `reason: Forbidden` (docs/guides/policies.md#denied-updates)',
      },
    ];
  },
};

/** Lists what a forced apply would delete after a denial of an update that the rule matches. */
function lossesBy({ operations = [], apiGroups = [], resources = [] }: NamedRule): readonly string[] {
  if (!operations.includes('UPDATE') && !operations.includes('*')) return [];

  // An apply updates only the resource itself.
  const names = resources
    .map(splitResource)
    .filter(({ subresource }) => subresource === '' || subresource === '*')
    .map(({ resource }) => resource);
  if (names.includes('*')) return ['the object, of whatever kind it is'];

  return HOLDING_DATA.filter(
    ([group, resource]) => names.includes(resource) && (apiGroups.includes(group) || apiGroups.includes('*')),
  ).map(([, , loss]) => loss);
}
