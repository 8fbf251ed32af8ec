/** Stands in for the kubelets: each Pod gets ready at once, and that of a Job succeeds. */
import { setTimeout as sleep } from 'node:timers/promises';

const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };

/** Returns how to stop it. */
export function startKubelet(client) {
  let isRunning = true;

  async function run() {
    while (isRunning) {
      const { items } = JSON.parse((await client.send('GET', 'api/v1/pods?fieldSelector=status.phase=Pending')).text);
      for (const { metadata, spec } of items) {
        const status = spec.restartPolicy === 'Always' ? READY : { phase: 'Succeeded' };
        await client.send('PATCH', `api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/status`, { status });
      }
      await sleep(300);
    }
  }

  const ended = run();
  return () => {
    isRunning = false;
    return ended;
  };
}
