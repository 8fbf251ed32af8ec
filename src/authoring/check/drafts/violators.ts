/** What an exception has to name for an object, so that it also holds for the next release and the next replica. */
import { MAX_GENERATE_NAME, type NamedObject, workloadsOf } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { canExist, type DraftName, exactName, generatedNames } from './names.ts';

/**
 * Returns what an exception has to name to cover an object. That is its workload if it has one, such as the Deployment
 * of a Pod, and otherwise the object itself. `creator` is the owner for which a simulated controller makes the object.
 */
export function namesToExcept(object: JsonObject, creator?: JsonObject): readonly DraftName[] {
  const itself = kindAndName(object);
  const isControllersClaim = creator !== undefined && itself.kind === 'PersistentVolumeClaim';
  if (!isControllersClaim) {
    const workloads = workloadsOf(object, itself.kind, stringAt(object, 'metadata', 'namespace') !== '');
    // Nothing validates an owner reference, so it can name what cannot exist, such as the Job `*`.
    return [exactName(workloads.findLast(canExist) ?? itself)];
  }

  const owner = kindAndName(creator);
  // A claim that a Pod owns is an ephemeral volume, which the exception for that Pod's workload covers.
  if (owner.kind === 'Pod') return namesToExcept(creator);

  // A StatefulSet's claim is named `<template>-<set>-<ordinal>`. With a dash in the template that is ambiguous, so the
  // exception must name the claim too. See `claimPattern` in the engine.
  const template = itself.name.slice(0, itself.name.lastIndexOf(`-${owner.name}-`));
  return (template.includes('-') ? [owner, itself] : [owner]).map(exactName);
}

/**
 * Replaces a generated name with a pattern such as `migrate-*`, because the next object gets another name. That is done
 * only if the violator is the object itself. If the object has neither a name nor a `generateName`, the name is empty.
 */
export function withGeneratedName<Named extends DraftName>(violator: Named, object: JsonObject): Named {
  const { kind, name } = kindAndName(object);
  const prefix = generateNameOf(object);
  const hasFixedName = name !== '' && prefix === '';
  if (violator.kind !== kind || hasFixedName) return violator;

  const { nameCondition: _, ...rest } = violator;
  return { ...rest, ...(prefix === '' ? { name: '' } : generatedNames(kind, prefix)) } as Named;
}

/** k8s: the number of random characters that the API server adds to `generateName`, after cutting it to length. */
const RANDOM_LENGTH = 5;

/**
 * Returns the prefix from which the object's name was or will be generated, cut as the API server cuts it. Empty if the
 * name is not generated: an object can have both `name` and `generateName`, and then `name` wins.
 */
export function generateNameOf(object: JsonObject): string {
  const name = stringAt(object, 'metadata', 'name');
  const prefix = stringAt(object, 'metadata', 'generateName');
  const kept = prefix.slice(0, MAX_GENERATE_NAME);
  return name === '' || name.slice(0, -RANDOM_LENGTH) === kept ? kept : '';
}

/**
 * Whether an object is labelled as a built-in role or binding.
 * k8s: the API server gives this label to those that it writes at each start (rbac/bootstrappolicy).
 */
export function isBootstrapped(object: JsonObject): boolean {
  return (
    stringAt(object, 'apiVersion').startsWith('rbac.authorization.k8s.io/') &&
    stringAt(object, 'metadata', 'labels', 'kubernetes.io/bootstrapping') === 'rbac-defaults'
  );
}

function kindAndName(object: JsonObject): NamedObject {
  return { kind: stringAt(object, 'kind'), name: stringAt(object, 'metadata', 'name') };
}
