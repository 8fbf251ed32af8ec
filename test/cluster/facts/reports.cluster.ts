/** A sender with only the rights of its Pod keeps reports, by the real definitions of OpenReports. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, inject, it, onTestFinished, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { deployment } from '../../authoring/check/stored.ts';
import { namespace } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { freePort } from '../harness/cluster.ts';
import { moduleFolder } from '../harness/programs.ts';
import { listOf, openShell } from '../harness/project.ts';
import { startS3Server } from '../harness/s3-server.ts';
import { soon } from '../harness/soon.ts';

const DEFINITIONS = join(await moduleFolder('github.com/openreports/reports-api@v0.2.1'), 'config/install.yaml');
const [prod, s3] = await Promise.all([borrowCluster(), startS3Server(inject('programs'))]);
afterAll(() => Promise.all([prod.stop(), s3.stop()]));

const HELP = 'https://wiki.example.com/policies';
const SENDER = '--as=system:serviceaccount:postern:postern-sender';
const OF_KYVERNO = {
  apiVersion: 'openreports.io/v1alpha1',
  kind: 'Report',
  metadata: { name: 'kyverno', namespace: 'shop', labels: { 'app.kubernetes.io/managed-by': 'kyverno' } },
  results: [{ policy: 'theirs', result: 'fail' }],
};

function privileged(place, name) {
  const workload = deployment(place, name, 'app:1');
  workload.spec.template.spec.hostNetwork = true;
  return workload;
}

const get = async (...what) => JSON.parse(await prod.kubectl(['get', ...what, '-o', 'json']));
/** By `<namespace>/<name>`. */
async function reports() {
  const { items } = await get('reports,clusterreports', '-A');
  return Object.fromEntries(items.map((one) => [`${one.metadata.namespace}/${one.metadata.name}`, one]));
}
const become = (...names) => soon(async () => expect(Object.keys(await reports())).toEqual(names));

async function openFleet() {
  const env = {
    AWS_ENDPOINT_URL_S3: s3.endpoint,
    AWS_REGION: s3.region,
    POSTERN_STORE_ACCESS_KEY_ID: s3.credentials.accessKeyId,
    POSTERN_STORE_SECRET_ACCESS_KEY: s3.credentials.secretAccessKey,
    POSTERN_REFRESH_SECONDS: '1',
  };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());

  const shell = await openShell({ prod });
  await shell.run(`postern init fleet --url https://127.0.0.1:${await freePort()}`);
  shell.cwd = join(shell.cwd, 'fleet');
  await shell.run('postern add pod-security-baseline --deny');
  const settings = parse(await readFile(join(shell.cwd, 'postern.yaml'), 'utf8'));
  const own = { store: `s3://${s3.bucket}`, image: 'postern:1', help: { url: HELP } };
  const declare = (cluster) =>
    shell.write('postern.yaml', stringify({ ...settings, ...own, clusters: { prod: { sender: true, ...cluster } } }));
  await declare({ reports: true });
  await shell.start('postern serve');

  /** What the kubelet does with the Deployment. */
  async function startSender() {
    await shell.write('pod/token', await prod.kubectl(['-n', 'postern', 'create', 'token', 'postern-sender']));
    await shell.write('pod/ca.crt', prod.certificate);
    await shell.write('pod/postern.yaml', (await get('-n', 'postern', 'configmap/postern-facts')).data['postern.yaml']);
    await shell.write(
      'pod/key.pem',
      atob((await get('-n', 'postern', 'secret/postern-facts-key')).data['signing-key.pem']),
    );
    await shell.run('cp .postern/tls.crt pod/function.crt');
    const { hostname, port } = new URL(prod.url);
    const inPod = `KUBERNETES_SERVICE_HOST=${hostname} KUBERNETES_SERVICE_PORT=${port} POSTERN_SERVICE_ACCOUNT_DIR=pod POSTERN_READY_FILE=pod/ready`;
    return shell.start(
      `env -u KUBECONFIG ${inPod} POSTERN_CLUSTER_KEY=pod/key.pem postern facts watch prod --context= --project=pod --every 5`,
    );
  }
  return { ...shell, declare, startSender };
}

it('reports appear, change only with their findings, and go', async () => {
  const violators = [
    privileged('shop', 'web'),
    privileged('blog', 'web'),
    privileged('blog', 'db'),
    privileged('wiki', 'web'),
  ];
  await prod.kubectl(
    ['create', '-f', '-'],
    listOf([['shop', 'blog', 'wiki'].map((name) => namespace(name)), violators]),
  );
  const { run, write, declare, startSender } = await openFleet();
  await run('postern sync');

  // Without the definitions, doctor names them, and the sender does its other jobs.
  const stopSender = await startSender();
  await soon(async () =>
    expect(await run('postern doctor prod', 1)).toMatch(
      /lacks the CustomResourceDefinitions\s+reports\.openreports\.io/,
    ),
  );
  expect(await run('test -e pod/ready; postern report')).toContain('a complete, recent audit exists for 1 of 1');

  await prod.kubectl(['apply', '--server-side', '-f', DEFINITIONS]);
  await prod.kubectl(['wait', '--for=condition=established', 'crd', '--all']);
  await prod.kubectl(['create', '-f', '-'], JSON.stringify(OF_KYVERNO));
  await become('blog/postern-audit', 'shop/kyverno', 'shop/postern-audit', 'wiki/postern-audit');
  const first = await reports();
  expect(await prod.kubectl(['get', 'reports', '-n', 'shop'])).toMatch(/^postern-audit +0 +1 +0 +0 +0 /m);

  // The API server has kept each field, and `check` prints the same ones.
  await write('web.json', JSON.stringify(privileged('shop', 'web')));
  const printed = await run('postern check web.json --cluster prod -o openreports 2> /dev/null', 1);
  const [{ results: stored }, { results: checked }] = [first['shop/postern-audit'], JSON.parse(printed).items[0]];
  const fields = {
    source: 'postern',
    policy: 'pod-security-baseline',
    rule: 'host-network',
    result: 'fail',
    severity: 'high',
    category: expect.stringMatching(/\w/),
    message: expect.stringContaining('hostNetwork is true'),
    properties: { help: HELP, resultID: expect.any(String) },
    resources: [{ apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' }],
    timestamp: { seconds: expect.any(Number), nanos: 0 },
  };
  expect([stored, checked.filter(({ result }) => result === 'fail')]).toEqual([[fields], [fields]]);
  await prod.kubectl(['apply', '--dry-run=server', '-f', '-'], printed);

  // The sender's rights end at the name of its reports.
  for (const attempt of [
    ['delete', 'report', 'kyverno'],
    ['get', 'reports'],
    ['label', 'report', 'kyverno', 'a=b'],
  ])
    await expect(prod.kubectl([SENDER, '-n', 'shop', ...attempt])).rejects.toThrow(/forbidden/i);

  // A new Pod audits again, and writes only the report whose findings have changed.
  await stopSender();
  await prod.kubectl(['delete', '-f', '-'], listOf([privileged('blog', 'db'), privileged('wiki', 'web')]));
  await startSender();
  await become('blog/postern-audit', 'shop/kyverno', 'shop/postern-audit');
  const second = await reports();
  expect([first, second].map((all) => all['blog/postern-audit'].summary.fail)).toEqual([2, 1]);
  expect(second['shop/postern-audit']).toEqual(first['shop/postern-audit']);

  // Off, together with the audit.
  await declare({ audit: false });
  await run('postern sync');
  await become('shop/kyverno');
  expect((await reports())['shop/kyverno']).toEqual(first['shop/kyverno']);
  expect((await get('clusterrole/postern-reports')).rules).toMatchObject([{ verbs: ['list', 'delete'] }]);

  // Without a sender, `facts push` writes the same through kubectl.
  await declare({ sender: false, reports: true });
  await run('postern sync && postern facts push prod');
  await become('blog/postern-audit', 'shop/kyverno', 'shop/postern-audit');
});
