/**
 * Leaves out of the drafts what the cluster has only ever refused.
 *
 * For example, somebody tries a privileged Deployment. A shipped policy warns of it, so it is stored, but its Pods are
 * denied. An exception for that Deployment would turn the attempt into a right.
 */
import { isNamedAfter, type NamedObject } from '#engine/policy';
import { groupBy, groupsOf } from '#engine/values';
import type { Violation } from '#runtime/bundle';
import type { Violator } from '../results.ts';
import { workloadText } from '../stored/workloads.ts';
import type { ObjectsByNamespace } from './recorded-violators.ts';

/**
 * Drops the records of the objects that were never stored. A warning does not prove that its object was, because one
 * policy can warn of a request that another denies.
 *
 * An object whose creation was denied is kept only if each denying check has also warned of it. That shows a time when
 * the check did not deny yet.
 */
export function ofAdmittedObjects(records: readonly Violation[]): readonly Violation[] {
  const byObject = groupsOf(records, ({ resource, namespace, name }) => `${resource} ${namespace} ${name}`);

  return byObject.flatMap((ofObject) => {
    const warnedEarlier = ({ policy, check }: Violation): boolean =>
      ofObject.some((other) => other.action === 'Warn' && other.policy === policy && other.check === check);
    return ofObject.filter(isRefusedCreation).every(warnedEarlier) ? ofObject : [];
  });
}

/**
 * Leaves out the violators of each workload whose Pods were denied, unless one of its Pods exists or was admitted.
 * `note` gets a line for each workload with denied Pods, whether it is left out or kept.
 */
export function withoutRefused(
  violators: readonly Violator[],
  records: readonly Violation[],
  existing: ObjectsByNamespace,
  note: (line: string) => void,
): readonly Violator[] {
  const ofPods = records.filter(({ resource }) => resource === 'pods');
  const refused = groupBy(ofPods.filter(isRefusedCreation), ({ namespace = '' }) => namespace);
  const admitted = groupBy(ofAdmittedObjects(ofPods), ({ namespace = '' }) => namespace);

  return groupsOf(violators, workloadText).flatMap((ofWorkload) => {
    const [workload] = ofWorkload;
    const { namespace, kind } = workload;
    const isItsPod = ({ name = '' }: Pick<Violation | NamedObject, 'name'>): boolean =>
      isNamedAfter([workload], 'pods', name);
    if (kind === 'Pod' || !refused.get(namespace)?.some(isItsPod)) return ofWorkload;

    const running = existing.get(namespace)?.filter((object) => object.kind === 'Pod') ?? [];
    if (running.some(isItsPod) || admitted.get(namespace)?.some(isItsPod)) {
      note(`some of its Pods were denied, so make sure that you want its exception: ${workloadText(workload)}`);
      return ofWorkload;
    }

    note(
      `its Pods were only ever denied, so it gets no exception; draft from its manifest if it needs one: ${workloadText(workload)}`,
    );
    return [];
  });
}

function isRefusedCreation({ action, operation }: Violation): boolean {
  return action === 'Deny' && operation === 'CREATE';
}
