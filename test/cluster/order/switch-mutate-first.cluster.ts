/** A running project switches `mutateFirst` on and off in the way of each delivery, beside an injector and under traffic. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { connect } from '../../compiler/webhook/api-client.ts';
import { add, NATIVE, namespace, policy } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { clusterPrograms, SERVER_PROGRAMS } from '../harness/programs.ts';
import { listOf, openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { kustomization } from '../production/flux.ts';
import { startNeighbours } from './neighbours.ts';
import { APP, ofPods, podWith } from './scenes.ts';

await clusterPrograms(console.log, [...SERVER_PROGRAMS, 'flux']);
const [cluster, others] = await Promise.all([borrowCluster(), startNeighbours()]);
const client = connect({ url: cluster.url, token: 'admin' });
afterAll(async () => {
  client.close();
  await cluster.stop();
  others.stop();
});

const CONFIGURATIONS = 'apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
const resourceRules = [
  {
    apiGroups: ['admissionregistration.k8s.io'],
    apiVersions: ['v1'],
    operations: ['*'],
    resources: ['mutatingwebhookconfigurations'],
  },
];
const POLICIES = [
  ofPods('join-mesh', add('/metadata/labels/mesh', "'true'")),
  policy('nobody-first', "request.?name.orValue('').find('^0') == ''", {
    ...NATIVE,
    spec: { matchConstraints: { resourceRules } },
  }),
];

async function createPod() {
  return JSON.parse((await client.send('POST', 'api/v1/namespaces/default/pods?dryRun=All', podWith([APP]))).text);
}

/** The result stops the traffic, and gives all answers. */
function startTraffic() {
  const answers = [];
  let isStopped = false;
  const running = (async () => {
    for (; !isStopped; await sleep(100)) answers.push(await createPod());
    return answers;
  })();
  const stop = () => {
    isStopped = true;
    return running;
  };
  onTestFinished(stop);
  return stop;
}

const isActive = ({ metadata, webhooks }) => metadata.name.endsWith('postern') && webhooks !== undefined;

async function presentState() {
  const { items, metadata } = JSON.parse((await client.send('GET', CONFIGURATIONS)).text);
  return { names: items.filter(isActive).map((item) => item.metadata.name), version: metadata.resourceVersion };
}

/** Traffic can miss a gap of milliseconds. So this gives each set of postern's configurations that had webhooks during `change`. */
async function statesDuring(change) {
  const before = await presentState();
  await change();
  const after = await presentState();

  // On a busy machine, the watch can end before its last event.
  return soon(async () => {
    const { text } = await client.send(
      'GET',
      `${CONFIGURATIONS}?watch&timeoutSeconds=1&resourceVersion=${before.version}`,
    );
    const active = new Set(before.names);
    const states = [before.names.join()];
    for (const { type, object } of text.split('\n').filter(Boolean).map(JSON.parse)) {
      active[type !== 'DELETED' && isActive(object) ? 'add' : 'delete'](object.metadata.name);
      states.push([...active].sort().join());
    }

    expect(states.at(-1)).toBe(after.names.join());
    return states.filter((state, index) => state !== states[index - 1]);
  });
}

it('no request misses its mutation, and one configuration is left', async () => {
  const project = await openProject({ prod: cluster });
  const declare = (mutateFirst) => project.declare({ prod: { mutateFirst, timeoutSeconds: 30 } });
  await client.create(CONFIGURATIONS, others.configuration('istio-sidecar-injector', 'istio'));
  await project.setPolicies(...POLICIES);
  await declare(false);
  for (const command of ['sync', 'doctor'])
    expect(await project.run(`postern ${command}`)).toMatch(/istio-sidecar-injector\s+mutates\s+pods.*mutateFirst/s);
  await soon(async () => expect((await createPod()).metadata.labels.mesh).toBe('true'));
  const stopTraffic = startTraffic();

  async function switchBy(deliver) {
    for (const [mutateFirst, from, to] of [
      [true, 'postern', '0-postern'],
      [false, '0-postern', 'postern'],
    ]) {
      await declare(mutateFirst);
      expect(await statesDuring(deliver)).toEqual([from, '0-postern,postern', to]);
      await soon(async () => expect((await createPod()).spec.containers).toHaveLength(mutateFirst ? 2 : 1));
    }
  }

  // By `sync`. With the role of 0.7.0, it changes nothing.
  await switchBy(async () => {
    const role = await cluster.kubectl(['get', 'clusterrole', 'postern-sync', '-o=json']);
    const { rules } = JSON.parse(role);
    const setRules = (text) => cluster.kubectl(['patch', 'clusterrole', 'postern-sync', '-p', `{"rules": ${text}}`]);
    await setRules(JSON.stringify(rules).replace(/,"0-postern"|"0-postern",/, ''));
    const refused = async () => expect(await project.run('KUBECONFIG+=sync postern sync', 1)).toContain('--roles sync');
    expect(await statesDuring(refused)).toHaveLength(1);

    await setRules(JSON.stringify(rules));
    expect(await project.run('KUBECONFIG+=sync postern sync')).toMatch(/join-mesh\s+can\s+then\s+run\s+twice/);
  });

  // By hand, which prunes nothing.
  await switchBy(() => project.run('postern connect prod && kubectl --context prod apply -f prod-webhooks.yaml'));

  // As Argo CD does. It prunes first. Within a wave it promises no order, so this takes the worst.
  await switchBy(async () => {
    await project.run('postern sync --out clusters');
    const [, token] = /POSTERN_TOKEN: "?(\w+)/.exec(await project.run('cat .postern/clusters/prod.yaml'));
    const text = (await project.run('cat clusters/prod/webhooks.yaml')).replace(/\$\{POSTERN_TOKEN\}/g, token);
    const wanted = parseAllDocuments(text).map((document) => document.toJS());
    for (const name of ['0-postern', 'postern'])
      if (!wanted.some(({ kind, metadata }) => kind.startsWith('Mutating') && metadata.name === name))
        await client.send('DELETE', `${CONFIGURATIONS}/${name}`);

    const waveOf = ({ metadata }) => Number(metadata.annotations?.['argocd.argoproj.io/sync-wave'] ?? 0);
    await cluster.kubectl(
      ['apply', '-f', '-'],
      listOf(wanted.sort((a, b) => waveOf(a) - waveOf(b) || isActive(a) - isActive(b))),
    );
  });

  // By Flux's own libraries, which apply by name and prune last.
  await client.create('api/v1/namespaces', namespace('flux-system'));
  await project.run('kubectl --context prod apply -f .postern/clusters/prod.yaml');
  const postBuild = { substituteFrom: [{ kind: 'Secret', name: 'postern-token' }] };
  const status = { inventory: [] };
  const reconcile = async () => {
    await project.run('postern sync --out clusters');
    await project.write('flux.json', JSON.stringify({ ...kustomization('postern', './prod', { postBuild }), status }));
    const flux = `rm -rf source && cp -r clusters source && KUBECONFIG=${cluster.kubeconfig} flux "$PWD/source" < flux.json > inventory`;
    await project.run(flux);
    status.inventory = JSON.parse(await project.run('cat inventory'));
  };
  await reconcile();
  await switchBy(reconcile);

  expect(await project.run('postern status')).toContain('enforcing');
  const answers = await stopTraffic();
  expect(answers.length).toBeGreaterThan(20);
  expect(answers.filter(({ metadata }) => metadata.labels?.mesh !== 'true')).toEqual([]);
});
