/** What `postern suspend` says about controllers whose requests were denied. */

/** Their controllers create objects, and look at a workload again as soon as it changes. */
const WORKLOADS = 'deployments,replicasets,statefulsets,daemonsets,jobs,cronjobs';

/**
 * k8s: a controller doubles its pause after each failure, up to 1,000 seconds (client-go util/workqueue). So a short
 * suspension can pass without a retry. `now` is in milliseconds since the epoch, and makes the annotation a new one.
 */
export function retryAdvice(now: number): readonly string[] {
  return [
    'a controller that was denied can wait up to 17 minutes before it tries again. To find such workloads, and make it try now:',
    '  kubectl get events --all-namespaces --field-selector reason=FailedCreate',
    `  kubectl annotate ${WORKLOADS} --all --overwrite postern/retry=${Math.floor(now / 1000)} -n <namespace>`,
  ];
}
