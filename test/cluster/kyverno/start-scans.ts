/** The programs that write the old engines' reports, and Kyverno's controller that generates objects. */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { inject, vi } from 'vitest';
import { PEERS } from '../../bench/peers.ts';
import { freePort } from '../harness/cluster.ts';
import { CONTROLLERS_VERSION } from '../harness/controllers.ts';
import { moduleFolder, moduleProgram } from '../harness/programs.ts';
import { listOf } from '../harness/project.ts';
import { programsOf } from '../harness/releases.ts';
import { metricsFlags } from './start.ts';

const [KYVERNO, GATEKEEPER] = ['Kyverno', 'Gatekeeper'].map((engine) =>
  PEERS.find(({ name }) => name.startsWith(engine)),
);
/** The version that Kyverno's module requires. */
const OPEN_REPORTS = 'github.com/openreports/reports-api@v0.2.1';

/** Resolves to how to stop it. */
async function start(cluster, { program, env }, flags) {
  const path = relative(await programsOf(CONTROLLERS_VERSION), join(inject('programs'), program));
  await cluster.start(path, { ...flags, kubeconfig: 'kubeconfig' }, env);
  const pid = cluster.processes[path];
  return () => process.kill(pid, 'SIGKILL');
}

async function define(cluster, folder) {
  await cluster.kubectl(['create', '--validate=false', '-f', folder]);
  await vi.waitFor(() => cluster.kubectl(['wait', '--for=condition=Established', 'crd', '--all']), 300_000);
}

/** `name` is `reports` or `background`. Call it after `startKyverno`. Resolves to how to stop it. */
export async function startKyvernoController(cluster, name, flags = {}) {
  const controller = {
    ...KYVERNO,
    path: `./cmd/${name}-controller`,
    program: KYVERNO.program.replace('-', `-${name}-`),
  };
  await moduleProgram(inject('programs'), controller, console.log);
  if (flags.openreportsEnabled) await define(cluster, join(await moduleFolder(OPEN_REPORTS), 'config/crd'));
  return start(cluster, controller, {
    ...(await metricsFlags()),
    disableMetrics: 'true',
    omitEvents: KYVERNO.flags.omitEvents,
    ...flags,
  });
}

const NEW_SERVICES = { apiGroups: [''], apiVersions: ['*'], operations: ['CREATE'], resources: ['services'] };

/** Gatekeeper with its audit, and with its webhooks for the requests of one rule. Resolves to how to stop it. */
export async function startGatekeeper(cluster, rule = NEW_SERVICES) {
  const source = await moduleProgram(inject('programs'), GATEKEEPER, console.log);
  await define(cluster, join(source, GATEKEEPER.definitions));

  const port = String(await freePort());
  const caBundle = (await readFile(join(dirname(cluster.kubeconfig), 'tls.crt'))).toString('base64');
  const configurations = [
    ['MutatingWebhookConfiguration', 'mutation.gatekeeper.sh', 'mutate'],
    ['ValidatingWebhookConfiguration', 'validation.gatekeeper.sh', 'admit'],
  ].map(([kind, name, path]) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: 'gatekeeper' },
    webhooks: [
      {
        name,
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig: { url: `https://127.0.0.1:${port}/v1/${path}`, caBundle },
        namespaceSelector: { matchExpressions: [{ key: 'admission.gatekeeper.sh/ignore', operator: 'DoesNotExist' }] },
        rules: [rule],
      },
    ],
  }));
  await cluster.kubectl(['create', '-f', '-'], listOf([GATEKEEPER.objects(), configurations]));

  await mkdir(join(dirname(cluster.kubeconfig), 'audit'));
  return start(cluster, GATEKEEPER, {
    ...GATEKEEPER.flags,
    port,
    operation: 'audit,status,generate,webhook,mutation-webhook,mutation-status',
    'audit-interval': '10',
    'audit-match-kind-only': 'true',
    'api-cache-dir': 'audit',
  });
}
