/**
 * Names the workload that a request's object belongs to, such as `Deployment/web` for one of its Pods. The log and the
 * records use that to count the Pods of one workload together. It is inferred from the object alone.
 */

import type { AdmissionRequest } from '#engine/kubernetes';
import { isNamedAfter, withSampleSuffix, workloadsOf } from '#engine/policy';
import { DAY_MS, memo } from '#engine/values';
import { cutText, type ReviewSubject } from './log.ts';

/** Returns the object's topmost known controller as a field to spread, or no field if it has none. */
export function workloadIn({ object, oldObject, kind }: AdmissionRequest): Pick<ReviewSubject, 'workload'> {
  const [controller, owner] = workloadsOf(object ?? oldObject ?? null, kind.kind, true);
  if (!controller) return {};

  // The owner is inferred from the controller's name. Any Job's name can end in a number, so check that for a CronJob.
  const isOwnerPlausible = owner && (owner.kind !== 'CronJob' || isScheduled(controller.name));
  const top = isOwnerPlausible ? owner : controller;
  return { workload: cutText(`${top.kind}/${top.name}`) };
}

/** Kubernetes 1.21 began to name the Jobs of a CronJob by minutes. */
const EARLIEST_RUN_MS = Date.UTC(2021, 3);
/** Room for a wrong clock. */
const LATEST_RUN_AHEAD_MS = 30 * DAY_MS;

/**
 * Whether a Job's name shows that a CronJob has made it, which a Pod can tell in no other way. Such a name ends in the
 * minutes since 1970 (k8s: getJobName in pkg/controller/cronjob). The plain Job `migrate-20270108` would be of 2008,
 * which is too early.
 */
function isScheduled(job: string): boolean {
  const time = Number(/-(\d+)$/.exec(job)?.[1]) * 60_000;
  return time >= EARLIEST_RUN_MS && time <= Date.now() + LATEST_RUN_AHEAD_MS;
}

/** Caches `hasUsualName`. Each patched Pod asks, and those of one workload mostly have the same `<generateName>*`. */
const usualNames = memo<boolean>(500);

/**
 * Whether a Pod's name shows that it may belong to `workload`, such as `Deployment/web`. `postern why` finds a
 * workload's records by that. An operator can give its Pods any name.
 */
export function hasUsualName(workload: string, pod: string): boolean {
  return usualNames(`${workload} ${pod}`, () => {
    const [kind = '', name = ''] = workload.split('/');
    return isNamedAfter([{ kind, name }], 'pods', withSampleSuffix(pod));
  });
}
