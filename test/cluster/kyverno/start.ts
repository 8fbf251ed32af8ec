/** Kyverno's admission controller beside a test cluster. It has the settings of its chart, and registers its own webhooks. */
import { readFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { inject, vi } from 'vitest';
import { parse } from 'yaml';
import { PEERS } from '../../bench/peers.ts';
import { freePort } from '../harness/cluster.ts';
import { CONTROLLERS_VERSION } from '../harness/controllers.ts';
import { moduleProgram } from '../harness/programs.ts';
import { listOf } from '../harness/project.ts';
import { programsOf } from '../harness/releases.ts';

const KYVERNO = PEERS.find(({ name }) => name.startsWith('Kyverno'));

const LABELS = { 'app.kubernetes.io/component': 'admission-controller' };
/** Kyverno runs as a process. This Deployment only shows its flags to the import, as the chart's would. */
const CONTROLLER = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'kyverno-admission-controller', namespace: 'kyverno', labels: LABELS },
  spec: {
    replicas: 0,
    selector: { matchLabels: LABELS },
    template: {
      metadata: { labels: LABELS },
      spec: {
        containers: [
          { name: 'kyverno', image: 'kyverno', args: ['--enablePolicyException=true', '--exceptionNamespace=*'] },
        ],
      },
    },
  },
};

/** Resolves to how to uninstall it. */
export async function startKyverno(cluster) {
  const source = await moduleProgram(inject('programs'), KYVERNO, console.log);
  const file = async (name) => (await readFile(join(dirname(cluster.kubeconfig), name))).toString('base64');
  const objects = KYVERNO.objects(await file('tls.crt'), await file('tls.key')).filter(({ kind }) =>
    /Namespace|Secret/.test(kind),
  );
  await cluster.kubectl(['create', '--validate=false', '--recursive', '-f', join(source, KYVERNO.definitions)]);
  await vi.waitFor(() => cluster.kubectl(['wait', '--for=condition=Established', 'crd', '--all']), 300_000);
  await cluster.kubectl(
    ['create', '--validate=false', '-f', '-'],
    listOf([objects, await chartSettings(source), CONTROLLER]),
  );
  const port = String(await freePort());
  const program = relative(await programsOf(CONTROLLERS_VERSION), join(inject('programs'), KYVERNO.program));
  const flags = {
    serverIP: `127.0.0.1:${port}`,
    ...(await metricsFlags()),
    webhookTimeout: '30',
    backgroundServiceAccountName: 'system:serviceaccount:kyverno:kyverno',
    enablePolicyException: 'true',
    exceptionNamespace: '*',
  };
  await cluster.start(
    program,
    { ...KYVERNO.flags, ...flags, kubeconfig: 'kubeconfig', [KYVERNO.portFlag]: port },
    KYVERNO.env,
  );
  return async () => {
    process.kill(cluster.processes[program], 'SIGKILL');
    await cluster.kubectl(['delete', 'validatingwebhookconfigurations,mutatingwebhookconfigurations', '--all']);
  };
}

/** Each of Kyverno's programs listens on port 8000, even with `disableMetrics`, and ends if that is taken. */
export async function metricsFlags() {
  return { metricsHost: '127.0.0.1', metricsPort: String(await freePort()) };
}

/** Filters with templates name Kyverno's own objects, which are not there. */
async function chartSettings(source) {
  const { config } = parse(await readFile(join(source, 'charts/kyverno/values.yaml'), 'utf8'));
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'config', namespace: 'kyverno', labels: { 'app.kubernetes.io/component': 'config' } },
    data: {
      resourceFilters: ['[*/*,kyverno,*]', ...config.resourceFilters.filter((one) => !one.includes('{{'))].join(' '),
      excludeGroups: config.excludeGroups.join(),
      webhooks: JSON.stringify(config.webhooks),
    },
  };
}
