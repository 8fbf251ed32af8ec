/** Describes each way in which something is exempt from policies, in one shape. */
import type { CompiledException, CompiledPolicies } from '#engine/policy';
import type { PolicySuspension } from '#runtime/bundle';

/** `report --exemptions -o json` prints these fields, so they must keep their names. */
export interface Exemption {
  readonly kind: 'Exception' | 'PolicyException' | 'excluded namespace' | 'suspension';
  /** Absent for a namespace and a suspension. */
  readonly name?: string;
  /** The policies that it is exempt from, or `*` for all. */
  readonly policies: readonly string[];
  /** What is exempt, as phrases that must all hold, like `namespaces: shop, blog`. Empty for all requests. */
  readonly scope: readonly string[];
  readonly owner?: string | undefined;
  readonly reason?: string;
  /** RFC 3339. Absent if it has no end. */
  readonly expires?: string;
}

type Policy = CompiledPolicies['validating' | 'mutating'][number];

/** `import` names the match condition of a PolicyException `except-<name>`. */
const IMPORTED = 'except-';

/** Kubernetes allows 64 match conditions, so `import` joins all further ones under this name. */
const SURPLUS = 'others';

/** Returns the exemptions in a cluster's view. Those from policies without a binding there have no effect, and are left out. */
export function exemptionsInView({ validating, mutating, activeExceptions = [] }: CompiledPolicies): Exemption[] {
  const isBound = ({ bindings }: Policy): boolean => bindings.length > 0;
  const [validations, mutations] = [validating.filter(isBound), mutating.filter(isBound)];

  const written = activeExceptions.flatMap((exception): Exemption[] => {
    const { name, owner, reason, expires } = exception;
    const policies = [...namesAmong(validations, exception.policies), ...namesAmong(mutations, exception.mutations)];
    if (policies.length === 0) return [];
    return [{ kind: 'Exception', name, policies, scope: scopeOf(exception), owner, reason, expires }];
  });

  return [...written, ...[...validations, ...mutations].flatMap(importedExceptions)];
}

export function ofExcludedNamespace(namespace: string): Exemption {
  return { kind: 'excluded namespace', policies: ['*'], scope: [`namespaces: ${namespace}`] };
}

export function ofSuspension({ policy, author, until }: PolicySuspension): Exemption {
  return { kind: 'suspension', policies: [policy], scope: [], owner: author, expires: until };
}

function namesAmong(policies: readonly Policy[], names: readonly string[] = []): readonly string[] {
  return names.filter((name) => policies.some((policy) => policy.name === name));
}

function scopeOf(exception: CompiledException): readonly string[] {
  const { namespaces, objects, checks, containers, images, containerValues, matchConditions = [] } = exception;
  const lists = {
    namespaces,
    objects: objects?.map(({ kind, name }) => `${kind} ${name}`),
    checks,
    containers,
    images,
    capabilities: containerValues?.capabilities,
    'host ports': containerValues?.hostPorts,
  };

  return [
    ...Object.entries(lists).flatMap(([label, items]) => (items ? [`${label}: ${items.join(', ') || 'none'}`] : [])),
    ...matchConditions.map(({ expression }) => `if: ${onOneLine(expression.source)}`),
  ];
}

/** The condition of a PolicyException holds for the requests that the policy judges, so the others are exempt. */
function importedExceptions({ name: policy, matchConditions }: Policy): readonly Exemption[] {
  const hasImported = matchConditions.some(({ name }) => name.startsWith(IMPORTED));

  return matchConditions
    .filter(({ name }) => name.startsWith(IMPORTED) || (hasImported && name === SURPLUS))
    .map(({ name, expression }) => ({
      kind: 'PolicyException',
      name: name === SURPLUS ? '(all further ones)' : name.slice(IMPORTED.length),
      policies: [policy],
      scope: [`unless: ${onOneLine(expression.source)}`],
    }));
}

function onOneLine(cel: string): string {
  return cel.trim().replace(/\n\s*/g, ' ');
}
