/** The command that `postern suspend` prints makes Kubernetes' own controllers try again. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { connect } from '../../compiler/webhook/api-client.ts';
import { policy } from '../../support/fixtures/manifests.ts';
import { CONTROLLERS_VERSION, startWithControllers } from '../harness/controllers.ts';
import { listOf, openProject } from '../harness/project.ts';
import { programsOf } from '../harness/releases.ts';
import { soon } from '../harness/soon.ts';

const workload = (kind) => {
  const labels = { app: kind.toLowerCase() };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'app:1' }] } };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name: labels.app },
    spec: { selector: { matchLabels: labels }, template },
  };
};
const NODE = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node' } };

/** The pause begins with 5 ms and doubles, so it is at its longest after 18 failures. */
const FAILURES = 30;

it.skipIf(!(await programsOf(CONTROLLERS_VERSION)))(
  'denied workloads get their Pods after the printed command',
  async () => {
    const cluster = await startWithControllers(
      { 'disable-admission-plugins': 'ServiceAccount,TaintNodesByCondition' },
      { controllers: '*,-nodelifecycle' },
    );
    const client = connect({ url: cluster.url, token: 'admin' });
    onTestFinished(() => {
      client.close();
      return cluster.stop();
    });
    const { run, declare, setPolicies } = await openProject({ prod: cluster });
    await declare({ prod: {} });
    await setPolicies(policy('no-pods', 'false', { resources: ['pods'] }));
    await run('postern sync');

    const tryPod = () => cluster.kubectl(['run', 'trial', '--image=app:1', '--dry-run=server']).catch(String);
    await soon(async () => expect(await tryPod()).toContain('denied request'));
    await cluster.kubectl(
      ['create', '-f', '-'],
      listOf([NODE, ...['Deployment', 'StatefulSet', 'DaemonSet'].map(workload)]),
    );

    // Each change of a workload is one more failure, which spares this test minutes of waiting.
    const replicaSet = await soon(() =>
      cluster.kubectl(['get', 'replicasets', '-o=jsonpath={.items[0].metadata.name}']),
    );
    for (let failure = 0; failure < FAILURES; failure++) {
      for (const path of [`replicasets/${replicaSet}`, 'statefulsets/statefulset', 'daemonsets/daemonset'])
        await client.send('PATCH', `apis/apps/v1/namespaces/default/${path}`, {
          metadata: { annotations: { failure: `${failure}` } },
        });
      await tryPod();
    }

    const advice = await run('postern suspend prod --policy no-pods --for 10m');
    await soon(async () => expect(await tryPod()).toContain('created'));
    const [find, retry] = advice.match(/(?<=^ {2})kubectl .*/gm);
    expect(await run(`${find} --context prod`)).toMatch(/default .*FailedCreate +replicaset\/deployment-/);
    await run(`${retry.replace('<namespace>', 'default')} --context prod`);

    const owners = () => cluster.kubectl(['get', 'pods', '-o=jsonpath={.items[*].metadata.labels.app}']);
    await vi.waitFor(async () => expect(await owners()).toBe('daemonset deployment statefulset'), {
      timeout: 60_000,
      interval: 500,
    });
  },
);
