/** Describes each way in which something is exempt from policies, in one shape. */

import { importedExceptionsOf, variablesReading } from '#compiler/compile';
import type { CompiledException, CompiledPolicies, CompiledPolicy } from '#engine/policy';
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

/** An imported policy can have all match conditions after the 63rd joined under this name, exceptions among them. */
const SURPLUS = 'others';

/** Returns the exemptions in a cluster's view. Those from policies without a binding there have no effect, and are left out. */
export function exemptionsInView({ validating, mutating, activeExceptions = [] }: CompiledPolicies): Exemption[] {
  const isBound = ({ bindings }: CompiledPolicy): boolean => bindings.length > 0;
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

function namesAmong(policies: readonly CompiledPolicy[], names: readonly string[] = []): readonly string[] {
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

function importedExceptions(policy: CompiledPolicy): readonly Exemption[] {
  const marked = importedExceptionsOf(policy);
  const surplus = policy.matchConditions
    .filter(({ name }) => marked.length > 0 && name === SURPLUS)
    .map(({ expression }) => ({ name: '(all further ones)', scope: conditionScope(expression.source) }));

  const named = marked.map(({ name, form, marker, source, scope }) => ({
    name,
    scope: scope ?? (form === 'condition' ? conditionScope(source) : variableScope(marker, source, policy)),
  }));
  return [...named, ...surplus].map(({ name, scope }) => ({
    kind: 'PolicyException',
    name,
    policies: [policy.name],
    scope,
  }));
}

/** A match condition holds for the requests that the policy judges, so the others are exempt. */
function conditionScope(source: string): readonly string[] {
  return source.trim() === 'false' ? [] : [`unless: ${onOneLine(source)}`];
}

/**
 * A variable holds for the exempt requests. If `import` has put it into the variable `applies`, they are exempt from the
 * whole policy. Otherwise the variables that read it show from which controls, or for which images or values.
 */
function variableScope(marker: string, source: string, policy: CompiledPolicy): readonly string[] {
  const readers = variablesReading(marker, policy);
  const part = `only the controls, images or values that the policy names in: ${readers.join(', ') || 'its validations'}`;
  return [`if: ${onOneLine(source)}`, ...(readers.includes('applies') ? [] : [part])];
}

function onOneLine(cel: string): string {
  return cel.trim().replace(/\n\s*/g, ' ');
}
