/**
 * Finds the violators that the function recorded, and that the cluster no longer has. An example is the Job of a Helm
 * hook: it is deleted once it has run, and comes back with the next upgrade.
 */
import { BUILTIN_RESOURCES, groupResourceText } from '#engine/kubernetes';
import {
  type CompiledPolicies,
  type CompiledValidatingPolicy,
  checkOf,
  checksOf,
  exemptsByName,
  isNamedAfter,
  type NamedObject,
  workloadByName,
} from '#engine/policy';
import type { Violation } from '#runtime/bundle';
import type { Violator } from '../results.ts';
import { dependsOnWriter } from '../stored/writers.ts';
import { canExist, exactName, impossibleName } from './names.ts';

/** The objects of each namespace that the cluster has now; the key of cluster-scoped ones is empty. */
export type ObjectsByNamespace = ReadonlyMap<string, readonly NamedObject[]>;

/**
 * Turns the records of objects that the cluster no longer has into violators. `note` gets a line for each record that
 * is left out, or that cannot be excepted narrowly.
 */
export function goneViolators(
  records: readonly Violation[],
  existing: ObjectsByNamespace,
  compiled: CompiledPolicies,
  note: (line: string) => void,
): readonly Violator[] {
  const { validating, customResources, activeExceptions = [] } = compiled;
  const kinds = new Map([...BUILTIN_RESOURCES, ...customResources].map((row) => [groupResourceText(row), row]));

  const gone = records.filter(wasStored).flatMap((record) => {
    const { namespace = '', name = '' } = record;
    const [resource = ''] = record.resource.split('.');

    // Leave out what still exists, is excepted already, or belongs to a policy or a check that is gone.
    const policy = validating.find((candidate) => candidate.name === record.policy && candidate.bindings.length > 0);
    if (!policy || isNamedAfter(existing.get(namespace) ?? [], resource, name)) return [];

    const check = record.check ?? checkByMessage(policy, record.message);
    const isExcepted = activeExceptions.some((exception) =>
      exemptsByName(exception, { policy: policy.name, check, namespace, resource, name }),
    );
    if (isExcepted || (check !== undefined && !checksOf(policy).includes(check))) return [];

    // Say why an exception cannot be drafted, or is wider than usual.
    const served = kinds.get(record.resource);
    const subject = `${record.resource} ${namespace && `${namespace}/`}${name}`;
    if (dependsOnWriter(compiled, { policy: policy.name, ...(check && { check }) })) {
      note(`recorded, but ${policy.name} depends on the writer, so it gets no exception: ${subject}`);
      return [];
    }
    if (served === undefined || name === '') {
      note(`recorded, but its kind or name is not known, so it gets no exception from ${policy.name}: ${subject}`);
      return [];
    }
    const { kind } = served;
    if (!couldBeSent(served, namespace, name)) {
      note(`recorded, but no API server would have sent it, so it gets no exception from ${policy.name}: ${subject}`);
      return [];
    }

    if (check === undefined && policy.validations.length > 1)
      note(`recorded without its check, so its exception is for all of ${policy.name}: ${subject}`);
    return [{ policy: policy.name, ...(check === undefined ? {} : { check }), namespace, resource, kind, name }];
  });

  return namedAfterWorkloads(gone);
}

/**
 * Gives each violator the kind and name that its exception must have. An object that is named after another gone one
 * is taken to belong to it. So the Pod `migrate-x2k9z` gets the exception of the Job `migrate`.
 */
function namedAfterWorkloads(gone: readonly (Violator & { readonly resource: string })[]): readonly Violator[] {
  const owners = gone.filter(({ kind }) => kind !== 'Pod');
  return gone.map(({ resource, ...violator }) => {
    const owner = owners.find(
      (candidate) =>
        candidate.namespace === violator.namespace &&
        candidate.kind !== violator.kind &&
        isNamedAfter([candidate], resource, violator.name),
    );
    const exact = exactName(owner ?? violator);
    return { ...violator, ...exact, ...workloadByName(exact) };
  });
}

/**
 * Whether an API server could have sent a request with this kind, namespace and name. A cluster's users know its token,
 * so they can send any review, and a ConfigMap without a namespace would get an exception for all namespaces.
 * k8s: the request for a Namespace has its own name as the namespace.
 */
function couldBeSent(
  { kind, namespaced }: { readonly kind: string; readonly namespaced: boolean },
  namespace: string,
  name: string,
): boolean {
  if (!canExist({ kind, name })) return false;
  if (namespaced) return impossibleName('namespace', [namespace]) === undefined;
  return namespace === '' || (kind === 'Namespace' && namespace === name);
}

/**
 * Whether a record is of a creation or an update, not of a subresource, that its policy let through. Only those get an
 * exception: a denied request should stay denied, and no release repeats an `exec` or a deletion.
 */
function wasStored({ action, operation, resource }: Violation): boolean {
  return ['Warn', 'Audit'].includes(action) && ['CREATE', 'UPDATE'].includes(operation) && !resource.includes('/');
}

/**
 * Finds a violation's check by its message, for a record that does not name the check. Returns
 * `undefined` unless the policy has several validations, and exactly one has that message.
 */
function checkByMessage({ validations }: CompiledValidatingPolicy, message: string): string | undefined {
  const found = validations.filter((validation) => validation.message?.trim() === message);
  return validations.length > 1 && found.length === 1 && found[0] ? checkOf(found[0]) : undefined;
}
