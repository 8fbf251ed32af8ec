/** A custom kind as `add --kind` takes it: `<resource>.<group>`, such as `rollouts.argoproj.io`. */
import { CUSTOM_WORKLOAD_KINDS } from '#authoring/simulate';
import { InputError } from '#engine/diagnostics';
import { dns1035Label, dns1123Subdomain, hasGoTypes, type NamedRule, resourceCovers } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';

/** The kinds for which the shipped policies are tested. */
const TESTED_KINDS: readonly string[] = ['rollouts.argoproj.io', 'clonesets.apps.kruise.io'];

const EXAMPLE = 'such as `rollouts.argoproj.io`; `kubectl get crd` lists them';

export function splitKind(kind: string): { readonly resource: string; readonly group: string } {
  const [resource = '', ...group] = kind.split('.');
  return { resource, group: group.join('.') };
}

/** Throws `InputError` unless `kind` can be the name of a CustomResourceDefinition. */
export function requireCustomKind(kind: string): void {
  const { resource, group } = splitKind(kind);
  if (group !== '' && hasGoTypes(group))
    throw new InputError(`--kind: \`${kind}\` is built in. For Deployments and the like, use --enforce --workloads`);

  const known = [...TESTED_KINDS, ...CUSTOM_WORKLOAD_KINDS.map((row) => `${row.resource}.${row.group}`)];
  const plural = known.find((name) => name === `${resource.toLowerCase()}s.${group}`);
  if (plural) throw new InputError(`--kind needs the plural name of the resource: write \`${plural}\``);

  const isValid = dns1035Label(resource).length === 0 && dns1123Subdomain(kind).length === 0 && group.includes('.');
  if (!isValid) throw new InputError(`--kind: \`${kind}\` is not the name of a CustomResourceDefinition, ${EXAMPLE}`);
}

/** Builds the resource rule for all versions of a kind. */
export function ruleForKind(kind: string, operations: readonly string[]): JsonObject {
  const { resource, group } = splitKind(kind);
  return { apiGroups: [group], apiVersions: ['*'], operations, resources: [resource] };
}

/** Whether a rule matches an operation on a kind, for some names or for all. */
export function ruleCovers(
  { apiGroups, operations, resources = [] }: NamedRule,
  kind: string,
  operation: string,
): boolean {
  const { resource, group } = splitKind(kind);
  const has = (list: readonly string[] = [], wanted = ''): boolean => list.includes(wanted) || list.includes('*');
  return (
    has(apiGroups, group) &&
    has(operations, operation) &&
    resources.some((entry) => resourceCovers(entry, resource, ''))
  );
}

/** Lists what a user must know before relying on kinds: whether they are tested, and what an outage does to them. */
export function kindCaveats(kinds: readonly string[]): readonly string[] {
  const outage = [
    `The prefilter cannot evaluate the Pod template of ${kinds.join(' or ')}, so a new or changed template calls the function.`,
    'Where a binding denies them, an outage refuses such a request even if it is compliant. Other updates go on.',
  ];
  return [...kinds.filter((kind) => !TESTED_KINDS.includes(kind)).flatMap(untestedCaveats), ...outage];
}

function untestedCaveats(kind: string): readonly string[] {
  const untested = `The policies assume that ${kind} have a Pod template at spec.template. That is untested, so let them warn first: where they are denied, set the validationActions of their own bindings to [Warn, Audit].`;

  const known = CUSTOM_WORKLOAD_KINDS.find(({ resource, group }) => `${resource}.${group}` === kind);
  if (!known || 'spec.template' in known.templates) return [untested];

  const paths = Object.keys(known.templates).join(' and ');
  return [untested, `warning: a ${known.kind} has none there, so each passes. \`postern check\` reads its ${paths}.`];
}
