/**
 * Runs one Pod of each Deployment in the namespace `postern`. Its volumes follow their objects. It restarts only when it exits, or when
 * its template changes: then the old Pod stays until the new one is ready.
 */
import { callApi, startLoop } from './api.ts';
import { fillVolumes, isReady, startPod } from './pod.ts';

const DEPLOYMENTS = '/apis/apps/v1/namespaces/postern/deployments';

export function startDeployments(world, cluster) {
  /** Each has the `name` of its Deployment. The oldest comes first. */
  const pods = new Set();
  /** `<Deployment>: <log>` of each Pod that exited by itself. */
  const crashes = [];
  /** The Deployments that get no Pod for now. */
  const held = new Set();
  const podsOf = (name) => [...pods].filter((pod) => pod.name === name);

  async function end(pod) {
    pods.delete(pod);
    pod.child.kill('SIGKILL');
    await pod.ended;
  }

  async function reconcile(deployment) {
    const { metadata, spec, status } = deployment;
    const { name, generation } = metadata;
    if (held.has(name)) return;

    const current =
      podsOf(name).find(({ template }) => template === JSON.stringify(spec.template)) ??
      Object.assign(await startPod(world, cluster, spec.template), { name });
    pods.add(current);
    await fillVolumes(cluster, current.home, spec.template.spec.volumes);
    const count = (await isReady(current)) ? spec.replicas : 0;
    if (count > 0) for (const pod of podsOf(name)) if (pod !== current) await end(pod);
    if ((status.readyReplicas ?? 0) === count && status.observedGeneration === generation) return;
    const counts = {
      replicas: spec.replicas,
      updatedReplicas: spec.replicas,
      readyReplicas: count,
      availableReplicas: count,
    };
    // `helm --wait` reads these.
    const conditions = [
      { type: 'Available', status: count > 0 ? 'True' : 'False' },
      { type: 'Progressing', status: 'True', reason: count > 0 ? 'NewReplicaSetAvailable' : 'ReplicaSetUpdated' },
    ];
    const reported = { ...deployment, status: { ...counts, conditions, observedGeneration: generation } };
    await callApi(cluster, `${DEPLOYMENTS}/${name}/status`, reported, 'PUT');
  }

  const loop = startLoop(async () => {
    const { items } = await callApi(cluster, DEPLOYMENTS);
    for (const pod of pods) {
      if (pod.child.exitCode !== null) crashes.push(`${pod.name}: ${pod.log}`);
      if (pod.child.exitCode !== null || !items.some(({ metadata }) => metadata.name === pod.name)) await end(pod);
    }
    await Promise.all(items.map(reconcile));
  });
  return {
    crashes,
    /** The Pod that serves for a Deployment. */
    podOf: (name) => podsOf(name)[0],
    /** Kills the Pods of a Deployment. The result lets it have one again. */
    async hold(name) {
      held.add(name);
      await Promise.all(podsOf(name).map(end));
      return () => held.delete(name);
    },
    logs: () =>
      [loop.problem, crashes.at(-1), ...[...pods].map(({ name, log }) => `${name}: ${log.slice(-2_000)}`)].join('\n'),
    /** Rejects while a Deployment has no ready Pod of its present template. */
    async check() {
      for (const { metadata, status } of (await callApi(cluster, DEPLOYMENTS)).items)
        if (!status.readyReplicas || status.observedGeneration !== metadata.generation)
          throw new Error(`${metadata.name} is not ready`);
    },
    async stop() {
      await loop.stop();
      await Promise.all([...pods].map(end));
    },
  };
}
