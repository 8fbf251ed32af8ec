/** Says how an older violator can lose its finalizers, without opening its policy for more than the advice says. */
import { nativeStruct } from '#engine/kubernetes';
import { fieldsRead } from './coverage.ts';
import { resourceRulesOf } from './denied-updates.ts';
import type { TrapPolicy } from './trap.ts';

/** An update cannot change these. */
const FIXED_FIELDS = ['kind', 'apiVersion', 'metadata', 'metadata.name', 'metadata.namespace', 'metadata.generateName'];

const ALLOW_CONTROLLER =
  'allow the controller that removes the finalizer, by its user name. Sparing all updates, or objects that are being deleted, would let anybody edit them';

/**
 * Advises a condition that skips the updates which leave the checked fields alone. That is safe only for a rule about
 * the content of an object. One that asks who writes, that reads nothing which can change, or that matches no creation
 * may be there to forbid just those updates.
 */
export function adviseOnFinalizers(policy: TrapPolicy): string {
  const operations = resourceRulesOf(policy).flatMap((rule) => rule.operations ?? []);
  const matches = (operation: string): boolean => operations.includes(operation) || operations.includes('*');
  const asksForUser = policy.query.selects('userInfo') || policy.query.reads('authorizer');
  const parts = listParts(fieldsRead(policy));
  if (asksForUser || parts.length === 0 || !matches('CREATE')) return ALLOW_CONTROLLER;

  // Otherwise a violator could be created without the selected label, and then get it.
  const compared = new Set(selectsByLabels(policy) ? [...parts, 'metadata.labels'] : parts);
  const changes = [...compared]
    .sort()
    .map((part) => (part === 'spec' && alwaysHasSpec(policy) ? part : part.replace(/\w+$/, '?$&')))
    .map((part) => `object.${part} != oldObject.${part}`);

  // On DELETE, `object` is null, so the comparison would fail.
  const isNoUpdate = matches('DELETE') ? "request.operation != 'UPDATE'" : 'oldObject == null';
  return `to admit each update that leaves the checked fields alone, add the matchCondition \`${[isNoUpdate, ...changes].join(' || ')}\``;
}

/**
 * Lists each changeable part that the policy reads: with only `spec`, a policy for labels would let an update
 * remove them. Empty if the name of a part is computed.
 */
function listParts(fields: readonly string[]): readonly string[] {
  if (fields.some((field) => /^(?:metadata\.)?\*/.test(field))) return [];

  const parts = fields.flatMap((field) => /^(?:metadata\.)?\w+/.exec(field)?.[0] ?? []);
  return parts.filter((part) => !FIXED_FIELDS.includes(part));
}

function selectsByLabels({ spec, bindings }: TrapPolicy): boolean {
  const matches = [spec.matchConstraints, ...bindings.map(({ matchResources }) => matchResources)];
  return matches.some((match) => Object.keys(match?.objectSelector ?? {}).length > 0);
}

function alwaysHasSpec({ matched, native }: TrapPolicy): boolean {
  return matched.complete && matched.kinds.every((kind) => nativeStruct(native, kind)?.fields.has('spec'));
}
