/**
 * postern's image under a real kubelet, scheduler and containerd. Its Pods reach the function only through tinyproxy. Each test goes on
 * from the one before. The counts that it prints are those of docs/operate/pods.md.
 */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { inEnv, namespace, object, policy } from '../../support/fixtures/manifests.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { startS3Double } from '../../support/s3-double.ts';
import { POSTERN_IMAGE } from './images.ts';
import { API_ADDRESS, NODE_ADDRESS, OUTSIDE_HOST, TEST_PORT } from './network.ts';
import { createNode, nodePrograms, soon } from './node.ts';
import { MAX_PODS } from './settings.ts';
import { NAMESPACES, podOf, underStream, wrongVerdicts } from './stream.ts';

const programs = await nodePrograms();

const PROXY = `http://postern:secret@${NODE_ADDRESS}:3128`;
const RESTRICTED = { 'pod-security.kubernetes.io/enforce': 'restricted' };
const PRIVILEGED = { 'pod-security.kubernetes.io/enforce': 'privileged' };
const OWN_PODS = '/api/v1/namespaces/postern/pods';
const [COPY, SENDER] = ['postern', 'postern-facts'];
const NOT_BAD = "object.metadata.?labels.app.orValue('') != 'bad'";
const FAILS_OPEN = { ...inEnv('open'), spec: { failurePolicy: 'Ignore' } };
const POD_POLICIES = [
  policy('open', NOT_BAD, { resources: ['pods'], ...FAILS_OPEN }),
  policy('closed', NOT_BAD, { resources: ['pods'], ...inEnv('closed') }),
];
const FREE_NAME =
  "!resource.List('v1', 'serviceaccounts', 'open').items.exists(one, one.metadata.name == object.metadata.name)";
const LOOK_UP = policy('taken', FREE_NAME, FAILS_OPEN);

let [node, stopFunction, hasFailed] = [];
const counts = {};

const postern = (args) => node.run(`cd fleet; HTTPS_PROXY=${PROXY} NO_PROXY=127.0.0.1 postern ${args}`);
const read = (path) => readFile(join(node.folder, path), 'utf8');
const edit = async (path, fields) => node.write(path, stringify({ ...parse(await read(path)), ...fields }));
const create = async (path, body) => expect(await node.api('POST', path, body)).toMatchObject({ status: 201 });
const touch = (path) => node.api('PATCH', path, { metadata: { annotations: { touched: String(Date.now()) } } });
const podsOf = async (name) =>
  (await node.get(`${OWN_PODS}?labelSelector=app.kubernetes.io/name=${name}`)).items.filter(
    ({ metadata }) => !metadata.deletionTimestamp,
  );
const containersOf = async (name) => (await podsOf(name)).map(({ status }) => status.containerStatuses?.[0] ?? {});
const idsOf = async (name) => (await containersOf(name)).map(({ containerID }) => containerID);
const evict = async ({ metadata: { name } }) =>
  (
    await node.api('POST', `${OWN_PODS}/${name}/eviction`, {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
    })
  ).status;
const cordon = (unschedulable) => node.api('PATCH', '/api/v1/nodes/node', { spec: { unschedulable } });
const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/postern';
const callsCopy = async () => 'service' in (await node.get(WEBHOOKS)).webhooks[0].clientConfig;
const untilEnforcing = () => soon(async () => expect(await wrongVerdicts(node)).toEqual([]));
const takeName = async (name) =>
  (await node.api('POST', '/api/v1/namespaces/open/configmaps?dryRun=All', object('ConfigMap', name, 'open'))).text;

/** Waits until a Deployment has all its containers ready, and none of the `old` ones. The copy's Service must know them too. */
const untilReady = (name, old = []) =>
  soon(async () => {
    const states = (await containersOf(name)).map(({ ready, containerID }) => ready && !old.includes(containerID));
    expect(states).toEqual(name === COPY ? [true, true] : [true]);
    if (name !== COPY) return;
    const [{ endpoints }] = (await node.get('/apis/discovery.k8s.io/v1/namespaces/postern/endpointslices')).items;
    const called = endpoints.flatMap(({ conditions, addresses }) => (conditions.ready ? addresses : []));
    expect(called.sort()).toEqual((await podsOf(COPY)).map(({ status }) => status.podIP).sort());
  });

/** Waits until the only Service of a namespace has just one endpoint: this port of the node itself. */
const untilOnHost = (inNamespace, port) =>
  soon(async () =>
    expect((await node.get(`/apis/discovery.k8s.io/v1/namespaces/${inNamespace}/endpointslices`)).items).toMatchObject([
      { ports: [{ port }], endpoints: [{ addresses: [NODE_ADDRESS], conditions: { ready: true } }] },
    ]),
  );

/** Waits until the Pods that were deleted have stopped. */
const untilStopped = () =>
  soon(async () =>
    expect((await node.get(OWN_PODS)).items.filter(({ metadata }) => metadata.deletionTimestamp)).toEqual([]),
  );

async function writePolicies(project, policies) {
  await node.run(`rm -r ${project}/policies`);
  await node.write(
    `${project}/policies/all.yaml`,
    policies
      .flat()
      .map((one) => JSON.stringify(one))
      .join('\n---\n'),
  );
}

async function startFunction() {
  stopFunction = node.start('function', ['postern', 'serve', '--project=fleet', '--host=127.0.0.1']).stop;
  await soon(() => node.run(': < /dev/tcp/127.0.0.1/8443'));
}

/** Applies the cluster's folder as a chart, as Argo CD does. */
async function apply() {
  const { data } = await node.get('/api/v1/namespaces/postern/secrets/postern-token');
  await node.run(
    `helm upgrade --install postern fleet/manifests/prod --force-conflicts --set-string token=${atob(data.POSTERN_TOKEN)}`,
  );
}

/** Resolves to whether the cluster waits for another sync. */
async function sync() {
  const [{ waiting, actions }] = JSON.parse(await postern('sync -o json 2>>../sync.log')).clusters;
  if (actions.length > 0) await apply();
  return waiting !== undefined;
}

/** Syncs while the cluster waits, as the workflow does. A change of the webhooks spares the wait for the sender's next probe. */
const finish = () =>
  soon(async () => {
    await touch(WEBHOOKS);
    expect(await sync()).toBe(false);
  }, 2_000);

async function deploy(app, replicas, spec) {
  const path = '/apis/apps/v1/namespaces/closed/deployments';
  await create(path, {
    metadata: { name: app },
    spec: { replicas, selector: { matchLabels: { app } }, template: podOf(app, spec) },
  });
  return `${path}/${app}`;
}

/** Resolves to the kinds of wrong verdicts. */
async function measure(name, mishap) {
  const { rounds, wrong } = await underStream(node, mishap);
  counts[name] = { rounds, ...wrong };
  return Object.keys(wrong).sort();
}

async function preempt() {
  const before = [await idsOf(COPY), await idsOf(SENDER)];
  const path = await deploy('important', MAX_PODS - 1, { priorityClassName: 'important' });
  const pods = () => node.get('/api/v1/namespaces/closed/pods').then(({ items }) => items);
  await soon(async () => expect((await pods()).filter(({ status }) => status.conditions)).toHaveLength(MAX_PODS - 1));
  expect(JSON.stringify(await pods())).toContain('No preemption victims');
  expect([await idsOf(COPY), await idsOf(SENDER)]).toEqual(before);
  await node.api('DELETE', path);
  await soon(async () => expect(await pods()).toEqual([]));
}

/** There is one node, so ending the cordon stands for another node with room. */
async function drain() {
  const [first, second] = await podsOf(COPY);
  await cordon(true);
  await soon(async () => expect(await evict(first)).toBe(201));
  expect(await evict(second)).toBe(429);
  await cordon(false);
  await soon(async () => expect(await evict(second)).toBe(201));
  await untilReady(COPY);
  await untilStopped();
}

async function reboot() {
  const [old, oldSender] = [await idsOf(COPY), await idsOf(SENDER)];
  await node.reboot();
  await soon(async () => expect(await idsOf(SENDER)).not.toEqual(oldSender));
  await untilReady(COPY, old);
  await untilEnforcing();
}

/** Somebody deletes the Deployment, and the next apply brings it back. */
async function remove() {
  const old = await idsOf(COPY);
  await node.run(
    `kubectl -n postern delete deployment ${COPY}; kubectl -n postern delete pods -l app.kubernetes.io/name=${COPY} --now`,
  );
  await expect(postern('status')).rejects.toThrow('failing');
  await apply();
  await untilReady(COPY, old);
  await untilEnforcing();
}

/** While no copy runs, each webhook does what its failure policy says, and nothing worse. */
const BY_FAILURE_POLICY = ['closed: good refused', 'open: bad admitted'];
const MISHAPS = [
  ['a workload with priority 1000 needs the node', preempt, []],
  ['a node is drained', drain, []],
  ['the local copies are removed', remove, BY_FAILURE_POLICY],
  ['a node reboots', reboot, BY_FAILURE_POLICY],
];

const TITLE = `on a real node${programs.missing ? ` (needs ${programs.missing})` : ''}`;

describe.skipIf(programs.missing)(TITLE, { shuffle: false }, () => {
  beforeAll(async () => {
    node = await createNode(programs);
  });
  beforeEach(({ onTestFailed, skip }) => {
    skip(hasFailed === true, 'it builds on a test that has failed');
    onTestFailed(async () => {
      hasFailed = true;
      console.log(await node.logs());
    });
  });
  afterAll(async () => {
    console.table(counts);
    await node?.stop();
  });

  it('a cluster reaches out only through a proxy', async () => {
    await node.boot();
    await node.write(
      'tinyproxy.conf',
      'Port 3128\nTimeout 600\nMaxClients 100\nLogLevel Connect\nBasicAuth postern secret\n',
    );
    node.start('proxy', ['tinyproxy', '-d', '-c', 'tinyproxy.conf']);
    for (const env of NAMESPACES) await create('/api/v1/namespaces', namespace(env, { env }));
    await create('/api/v1/namespaces', namespace('postern', RESTRICTED));
    await create('/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'important' }, value: 1000 });
    await node.run(`postern init fleet --out manifests --url https://${OUTSIDE_HOST}:8443`);
    // NODE_USE_ENV_PROXY makes Node 24 use the proxy by itself. The sender's calls to its API server must still not.
    const env = Object.entries({ HTTPS_PROXY: PROXY, NODE_USE_ENV_PROXY: '1' }).map(([name, value]) => ({
      name,
      value,
    }));
    const clusterDefaults = {
      // So compliant requests need a local copy too.
      prefilter: false,
      pod: { env, nodeSelector: { 'kubernetes.io/hostname': 'node' }, caConfigMap: 'kube-root-ca.crt' },
    };
    await edit('fleet/postern.yaml', {
      image: POSTERN_IMAGE,
      timeoutSeconds: 30,
      branch: undefined,
      clusterDefaults,
    });
    await writePolicies('fleet', [...POD_POLICIES, LOOK_UP]);
    await startFunction();
    await postern('join prod --context prod');
    await sync();
    await untilReady(SENDER);
    await finish();
    await untilEnforcing();
    await soon(async () => expect(await takeName('default')).toContain("'taken'"));
    const log = await read('proxy.log');
    const callers = new Set(log.match(/(?<=Connect \(.*: )[\d.]+/g));
    expect([callers, log.includes(API_ADDRESS)]).toEqual([
      new Set([NODE_ADDRESS, (await podsOf(SENDER))[0].status.podIP]),
      false,
    ]);
  });

  it('a cluster changes to a local copy', async () => {
    const change = async () => {
      await postern('join prod --context prod --local-copy');
      await cordon(true);
      expect([await sync(), await sync(), await callsCopy()]).toEqual([true, true, false]);
      await cordon(false);
      await untilReady(COPY);
      await finish();
    };
    expect([await measure('to a local copy', change), await callsCopy()]).toEqual([[], true]);
    expect(await node.runOnNode('stat -Lc %a /var/lib/kubelet/pods/*/volumes/*secret/*/* | sort -u')).toBe('440\n');
  });

  it('a violating static Pod runs, and is only missing from the API', async () => {
    const metadata = { name: 'static', namespace: 'closed', labels: { app: 'bad' } };
    await node.write('static-pods/bad.json', { apiVersion: 'v1', kind: 'Pod', ...podOf('bad'), metadata });
    await soon(() => node.run('ls var/log/pods/closed_static-node_*/app/0.log'));
    await soon(async () => expect(await read('node.log')).toMatch(/mirror pod.*denied/));
    expect((await node.get('/api/v1/namespaces/closed/pods')).items).toEqual([]);
    await node.run('rm static-pods/bad.json');
  });

  // The same mishaps follow below, in an outage.
  it.runIf(RUNS_ALL).each(MISHAPS)('%s', async (_, mishap, expected) => {
    expect(await measure(mishap.name, mishap)).toEqual(expected);
  });

  it('the report has what a local copy has denied', async () => {
    await soon(async () => expect(await postern('report -o json')).toContain('static-node'), 2_000);
  });

  describe('the local copies restart while the function is down', () => {
    beforeAll(() => stopFunction?.());
    it.each(MISHAPS)('%s', async (_, mishap, expected) => {
      expect(await measure(`${mishap.name} in an outage`, mishap)).toEqual(expected);
    });

    it('`status` names their revision, and they follow the function again', async () => {
      await expect(postern('status')).rejects.toThrow('decides by revision 1');
      await startFunction();
      await writePolicies('fleet', [
        ...POD_POLICIES,
        policy('taken', `${FREE_NAME} && object.metadata.name != 'late'`, FAILS_OPEN),
      ]);
      await postern('publish');
      for (const name of ['default', 'late']) await soon(async () => expect(await takeName(name)).toContain("'taken'"));
      await soon(async () => expect(await postern('status')).toContain('revision 1 from its reserve'), 2_000);
    });
  });

  // The only node has room for one replica.
  it("a local copy moves to the host's network and another port", async () => {
    const { clusterDefaults } = parse(await read('fleet/postern.yaml'));
    const pod = { ...clusterDefaults.pod, hostNetwork: true, port: 9443, replicas: 1 };
    await edit('fleet/postern.yaml', { clusterDefaults: { ...clusterDefaults, pod } });
    await node.api('PATCH', '/api/v1/namespaces/postern', { metadata: { labels: PRIVILEGED } });

    const change = async () => {
      await finish();
      await untilOnHost('postern', 9443);
    };
    expect([await measure("copy to the host's network", change), await callsCopy()]).toEqual([[], true]);
    await untilEnforcing();
  });

  it('a cluster changes back to the function', async () => {
    await node.run("sed -i 's/localCopy: true/localCopy: false/' fleet/postern.yaml");
    const change = async () => {
      await finish();
      await soon(async () => expect(await podsOf(COPY)).toEqual([]));
      await untilStopped();
    };
    expect([await measure('back to the function', change), await callsCopy()]).toEqual([[], false]);
  });

  it('a sender that hangs is restarted', async () => {
    await untilReady(SENDER);
    const old = await idsOf(SENDER);
    await node.runOnNode(`ctr -n k8s.io tasks kill --signal STOP ${old[0].replace('containerd://', '')}`);
    await soon(async () => {
      // This spares the minute in which the heartbeat grows old.
      await node.run("touch -c -d '-2 minutes' var/lib/kubelet/pods/*/volumes/*empty-dir/tmp/postern-heartbeat");
      expect(JSON.stringify(await node.get('/api/v1/namespaces/postern/events'))).toContain(
        'watch failed liveness probe',
      );
    }, 2_000);
    await untilReady(SENDER, old);
  });

  it('a cluster that fails closed can remove postern while the function is down', async () => {
    await stopFunction();
    expect((await wrongVerdicts(node)).sort()).toEqual(BY_FAILURE_POLICY);
    await node.run('helm uninstall postern');
    await soon(async () => expect(await wrongVerdicts(node)).toEqual(['open: bad admitted', 'closed: bad admitted']));
  });

  it("the chart installs, upgrades and uninstalls, and denies a Deployment's Pod", async () => {
    const s3 = await startS3Double();
    const relay = createServer((socket) =>
      pipeline(socket, connect(new URL(s3.endpoint).port, '127.0.0.1'), socket, () => undefined),
    );
    await once(relay.listen(join(node.folder, 'test.sock')), 'listening');
    onTestFinished(() => s3.close().then(() => void relay.close()));
    const store = Object.entries({
      AWS_ENDPOINT_URL_S3: `http://${NODE_ADDRESS}:${TEST_PORT}`,
      AWS_REGION: s3.region,
      AWS_ACCESS_KEY_ID: s3.credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
    }).map((pair) => pair.join('='));
    const run = (line) => node.run(`mkdir -p gate; cd gate; export IMAGE=${POSTERN_IMAGE} ${store.join(' ')}; ${line}`);
    const printed = await run(`postern init . --store s3://${s3.bucket} --url https://gate.infra.svc --context prod`);
    const [ofNamespace, ofTls, ofSecret, install] = printed.match(/^ {2}(kubectl|helm) .*/gm);
    await edit('gate/postern.yaml', { timeoutSeconds: 30, help: { contact: '#platform' } });
    await writePolicies('gate', [policy('no-bad', NOT_BAD, { resources: ['pods'] })]);
    const literals = store.map((pair) => `--from-literal=${pair}`).join(' ');
    await run(`${ofNamespace}; ${ofTls}; ${ofSecret.replace(' --dry-run', ` ${literals} --dry-run`)}`);
    await node.api('PATCH', '/api/v1/namespaces/infra', { metadata: { labels: RESTRICTED } });
    await run('helm lint --strict postern/chart -f values.yaml --set image="$IMAGE"');

    // Before the first sync, a server that needs a cluster is not ready. That must not block a drain.
    await run(`${install.replace(' --wait', '')} --set 'clusters={prod}'`);
    await soon(async () =>
      expect((await node.get('/api/v1/namespaces/infra/pods')).items.map(({ status }) => status.phase)).toEqual([
        'Running',
        'Running',
      ]),
    );
    await run('kubectl drain node --dry-run=server --pod-selector=app.kubernetes.io/instance=gate --timeout=2m');

    await soon(() => run('postern sync'));
    await untilEnforcing();
    expect(
      await measure('upgrade of the chart', () =>
        run(`${install} --set 'clusters={prod}' --set env.POSTERN_THREADS=2`),
      ),
    ).toEqual([]);

    await node.api('PATCH', '/api/v1/namespaces/infra', { metadata: { labels: PRIVILEGED } });
    const moveToHost = async () => {
      await run(`${install} --set 'clusters={prod}' --set hostNetwork=true,port=9444,replicas=1`);
      await untilOnHost('infra', 9444);
    };
    expect(await measure("chart to the host's network", moveToHost)).toEqual([]);

    const [good, bad] = [await deploy('good', 1), await deploy('bad', 1)];
    await soon(async () => expect((await node.get(good)).status.readyReplicas).toBe(1));
    await soon(async () => expect(JSON.stringify((await node.get(bad)).status)).toMatch(/FailedCreate.*'no-bad'/));
    await soon(async () =>
      expect(JSON.stringify(await node.get('/api/v1/namespaces/closed/events'))).toContain('(ask #platform)'),
    );
    await run('helm uninstall -n infra gate');
    expect(await run('kubectl -n infra get deployments,services,pdb,quota,networkpolicies -o name')).toBe('');
  });
});
