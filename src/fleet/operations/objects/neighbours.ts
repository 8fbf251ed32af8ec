/** What else mutates objects in a cluster, and where that changes the results of postern's mutations. */

import { oneLine, someOf } from '#authoring/output';
import type { ClusterReader } from '#cluster-client';
import { queryExpressions } from '#compiler/compile';
import { footprintOf, pathsOverlap, type WebhookConfiguration } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import type { NamedRule } from '#engine/kubernetes';
import { type CompiledPolicies, expressionsOf } from '#engine/policy';
import { objectsAt, stringAt } from '#engine/values';
import { commonRule, EVERYTHING } from '#engine/webhook';
import type { Neighbour } from '#runtime/report-schemas';
import {
  callsPostern,
  earlyConfigurations,
  FIRST,
  type Installed,
  isLate,
  isMutatingConfiguration,
} from './installed.ts';

export const ORDER_PAGE = 'docs/reference/webhooks.md#the-order-of-mutations';

type PosternWebhooks = Pick<Installed, 'configurations'>;

/** Picks postern's neighbours: the mutating webhook configurations of other tools. A sender reports the result. */
export function neighboursAmong(all: readonly WebhookConfiguration[]): readonly Neighbour[] {
  return all
    .filter((configuration) => isMutatingConfiguration(configuration) && !callsPostern(configuration))
    .map((configuration) => ({ name: configuration.metadata.name, rules: configurationRules(configuration) }));
}

function configurationRules({ webhooks = [] }: WebhookConfiguration): Neighbour['rules'] {
  return webhooks.flatMap(({ rules = [] }) => rules);
}

function sharedResources(rules: readonly NamedRule[], others: readonly NamedRule[]): readonly string[] {
  return [...new Set(rules.flatMap((rule) => others.flatMap((other) => commonRule(rule, other)?.resources ?? [])))];
}

/**
 * Returns a warning for each foreign configuration that mutates some of the same resources before postern does. The API
 * server calls configurations in the order of their names. `mutateFirst` is the setting in postern.yaml.
 */
export function earlierWebhooks(
  neighbours: readonly Neighbour[],
  postern: PosternWebhooks,
  mutateFirst = false,
): readonly string[] {
  const [first] = earlyConfigurations(postern);
  if (!first) return [];

  const advice = mutateFirst
    ? '`mutateFirst` changes that once a sync has switched this cluster'
    : 'to mutate first, as native policies do, set `mutateFirst: true` in postern.yaml';
  return neighbours.flatMap(({ name, rules }) => {
    const resources = name < first.metadata.name ? sharedResources(configurationRules(first), rules) : [];
    if (resources.length === 0) return [];

    const fix = name < FIRST ? `its name sorts before ${FIRST}, so \`mutateFirst\` does not change that` : advice;
    return oneLine(
      `the webhook ${name} mutates ${someOf(resources, 'resources')} before postern, and can miss its patches: ${fix} (${ORDER_PAGE})`,
    );
  });
}

/** The shipped mutations that write into containers. As shipped, each tests for the image `auto`. */
const CONTAINER_MUTATIONS: ReadonlySet<string> = new Set([
  'default-resource-requests',
  'image-mirror',
  'image-pinning',
  'secure-defaults',
  'security-context-defaults',
]);

/**
 * Warns of the project's copies of shipped mutations that do not skip the image `auto`. Use it for a cluster with
 * `mutateFirst`: mutations then run before Istio's webhook has replaced its placeholder container, which has that
 * image.
 *
 * It searches the expressions, because in a rollback there are no files that tell which release a copy is from.
 */
export function placeholderWarnings({ mutating }: CompiledPolicies): readonly Diagnostic[] {
  return mutating
    .filter(({ name, bindings }) => CONTAINER_MUTATIONS.has(name) && bindings.length > 0)
    .filter((policy) => !queryExpressions(expressionsOf(policy)).listStrings().includes('auto'))
    .map(({ name }) => ({
      severity: 'warning',
      code: 'changes-placeholder',
      message: `this copy of ${name} does not skip containers with \`image: auto\`, so with \`mutateFirst\` it changes Istio's placeholder, which can break gateways and sidecars`,
      help: `run \`postern add --update\`, and sync; until then, you can suspend the policy: ${ORDER_PAGE}`,
    }));
}

const NEW_PODS: NamedRule = { ...EVERYTHING, operations: ['CREATE'], apiGroups: [''], resources: ['pods'] };

/**
 * Whether another webhook mutates new Pods before one of postern's does. postern can then see an injected sidecar
 * before the API server's plugins, such as LimitRanger, have given it their defaults.
 */
export function seesFreshSidecars(neighbours: readonly Neighbour[], postern: PosternWebhooks): boolean {
  // A prefilter can add a second, "late" mutating configuration, which runs after the webhooks of others.
  const last = postern.configurations.find(isLate) ?? earlyConfigurations(postern)[0];
  if (!last || sharedResources(configurationRules(last), [NEW_PODS]).length === 0) return false;

  return neighbours.some(
    ({ name, rules }) => name < last.metadata.name && sharedResources(rules, [NEW_PODS]).length > 0,
  );
}

/** The LimitRanges that give containers defaults, as `<namespace>/<name>`. Throws `InputError`. */
export async function defaultingLimitRanges(client: ClusterReader): Promise<readonly string[]> {
  // k8s: the API server fills in `defaultRequest` from `default`, `max` or `min`.
  return (await client.list({ resource: 'limitranges' }))
    .filter((range) => objectsAt(range, 'spec', 'limits').some((limit) => limit['defaultRequest'] !== undefined))
    .map((range) => `${stringAt(range, 'metadata', 'namespace')}/${stringAt(range, 'metadata', 'name')}`);
}

/**
 * Returns the names of the bound policies that fill in containers' resources: those that both read and can write them.
 */
export function resourceDefaulters({ mutating }: CompiledPolicies): readonly string[] {
  const resources = ['spec', 'containers', '*', 'resources'];

  return mutating.flatMap((policy) => {
    const { reads, writes } = footprintOf(policy);
    // Reading a whole container does not count: the path must name the field.
    const explicitReads = reads.filter((path) => path.includes('resources'));
    const fillsIn = pathsOverlap(explicitReads, [resources]) && pathsOverlap(writes, [resources]);
    return policy.bindings.length > 0 && fillsIn ? policy.name : [];
  });
}
