/** `postern import --context` reads a real API server, and that server runs the result without postern. */

import { writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import type { JsonObject } from '#engine/values';
import { clusterPolicy, deployment, document, NEEDS_TEAM, pod } from '../../importer/documents.ts';
import { regoDocuments } from '../../importer/rego-documents.ts';
import { SUBRESOURCE_RULES } from '../../importer/subresources.ts';
import { object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { borrowCluster } from '../harness/borrow.ts';
import type { ClusterAccess } from '../harness/cluster.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

let cluster: ClusterAccess;
beforeAll(async () => {
  cluster = await borrowCluster();
});
afterAll(() => cluster?.stop());

const apply = (object: JsonObject, ...flags: readonly string[]) =>
  cluster.kubectl(['apply', '-f', '-', ...flags], JSON.stringify(object));

async function install(object: JsonObject, plural: string) {
  const [group, version] = String(object['apiVersion']).split('/');
  const spec = `group: ${group}, scope: Cluster, names: {kind: ${object['kind']}, plural: ${plural}},
    versions: [{name: ${version}, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]`;
  await apply(document('apiextensions.k8s.io/v1', 'CustomResourceDefinition', spec, `${plural}.${group}`));
  await soon(() => apply(object));
}

async function imported() {
  return runPostern(['import', '--context', 'prod'], {
    env: {
      KUBECONFIG: cluster.kubeconfig,
      KUBECACHEDIR: `${cluster.kubeconfig}.cache`,
      PATH: `${inject('programs')}${delimiter}${process.env['PATH']}`,
    },
  });
}

/** Lets the API server run the output of an import until the test ends. */
async function runNatively(manifests) {
  await cluster.kubectl(['create', '-f', '-'], manifests);
  onTestFinished(() => cluster.kubectl(['delete', '-f', '-', '--wait=false'], manifests));
}

it('native policies come with their bindings and params', async () => {
  const limits = object('ConfigMap', 'limits', 'default', { data: { bad: 'x' } });
  const native = policy(
    'names',
    'object.metadata.name != params.data.bad',
    withParam({ name: 'limits', namespace: 'default' }),
  );
  const all = listOf([limits, ...native]);
  await cluster.kubectl(['apply', '-f', '-'], all);
  const { code, out, err } = await imported();
  await cluster.kubectl(['delete', '-f', '-'], all);
  expect([code, err]).toEqual([0, expect.stringContaining('The native policies go on deciding')]);
  expect(out).not.toMatch(/resourceVersion|last-applied|status:/);
  const folder = temporaryFolder('import');
  await writeFile(join(folder, 'policies.yaml'), out);
  const check = async (name) =>
    (await runPostern(['check', '-f', folder, '-'], { stdin: JSON.stringify(object('ConfigMap', name, 'shop')) })).code;
  expect([await check('x'), await check('y')]).toEqual([1, 0]);
});

/** Its flags make Kyverno honour all exceptions. */
const CONTROLLER = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {
    name: 'kyverno',
    namespace: 'default',
    labels: { 'app.kubernetes.io/component': 'admission-controller' },
  },
  spec: {
    selector: { matchLabels: { app: 'kyverno' } },
    template: {
      metadata: { labels: { app: 'kyverno' } },
      spec: {
        containers: [
          { name: 'kyverno', image: 'kyverno', args: ['--enablePolicyException=true', '--exceptionNamespace=*'] },
        ],
      },
    },
  },
};

it('a cluster moves over', async () => {
  const named = (name: string, object: JsonObject) => ({ ...object, metadata: { name, namespace: 'default' } });
  await install(clusterPolicy(NEEDS_TEAM), 'clusterpolicies');
  await apply(
    named(
      'env',
      clusterPolicy(
        'mutate: {patchStrategicMerge: {spec: {containers: [{(name): "*", env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]}]}}}',
      ),
    ),
  );
  await apply(named('baseline', clusterPolicy('validate: {podSecurity: {level: baseline}}')));
  await install(
    document(
      'kyverno.io/v2',
      'PolicyException',
      'exceptions: [{policyName: p, ruleNames: ["*"]}], match: {any: [{resources: {names: [free]}}]}',
    ),
    'policyexceptions',
  );
  await apply(named('old', deployment('a: b')));
  expect((await imported()).err).toContain('Kyverno may ignore the PolicyException p');

  await apply(CONTROLLER);
  const first = await imported();
  expect(first).toMatchObject({ code: 0, err: expect.stringContaining('Kyverno can go') });

  await runNatively(first.out);
  await soon(() => expect(apply(named('new', deployment('a: b')), '--dry-run=server')).rejects.toThrow('no team'));
  await soon(async () =>
    expect(await apply(named('free', deployment('a: b')), '--dry-run=server', '-o=yaml')).toContain('spec.nodeName'),
  );
  await cluster.kubectl(['label', '-n', 'default', 'deployment/old', 'still=updatable']);

  await install(document('kyverno.io/v2', 'ClusterCleanupPolicy', ''), 'clustercleanuppolicies');
  await install(
    document(
      'templates.gatekeeper.sh/v1',
      'ConstraintTemplate',
      'crd: {spec: {names: {kind: K8sHttpsOnly}}}, targets: [{rego: x}]',
    ),
    'constrainttemplates',
  );
  await install(document('constraints.gatekeeper.sh/v1beta1', 'K8sHttpsOnly', ''), 'k8shttpsonly');
  const { code, err } = await imported();
  expect(code).toBe(1);
  expect(err).toContain('Kyverno must stay for: cleanup (1)\nGatekeeper must stay for: Rego (1)\n');
  expect(err).toContain('ingress-tls');
});

it('the API server runs imported Rego', async () => {
  const rules = `violation[{"msg": sprintf("missing %v", [missing])}] {
    missing := {label | label := input.parameters.labels[_]} - {label | input.review.object.metadata.labels[label]}
    count(missing) > 0
  }`;
  const items = regoDocuments(rules, { kinds: ['/ConfigMap'], parameters: { labels: ['team', 'app'] } });
  const { code, out } = await runPostern(['import', '-'], {
    stdin: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });
  expect(code).toBe(0);
  await runNatively(out);
  const create = (labels: JsonObject) =>
    apply(
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'default', labels } },
      '--dry-run=server',
    );
  await soon(() => expect(create({})).rejects.toThrow('missing {"app", "team"}'));
  await create({ app: 'a', team: 'b' });
});

async function enforce(documents) {
  const { code, out } = await runPostern(['import', '-'], { stdin: listOf(documents) });
  expect(code).toBe(0);
  await runNatively(out);
}

it('rules for subresources deny what Kyverno denies', { timeout: 300_000 }, async () => {
  const cases = SUBRESOURCE_RULES.map(([rule, request, isAdmitted], index) => ({
    rule,
    request,
    isAdmitted,
    namespace: `subresource-${index}`,
  }));
  const objects = cases.flatMap(({ namespace }) => {
    const metadata = { name: 'web', namespace, labels: { app: 'web' } };
    const workload = deployment('app: web');
    return [
      object('Namespace', namespace),
      object('ServiceAccount', 'default', namespace),
      { ...pod(), metadata },
      { ...workload, metadata, spec: { ...workload.spec, replicas: 2 } },
    ];
  });
  // The policies of the test before can hold for another second.
  await soon(() => cluster.kubectl(['apply', '-f', '-'], listOf(objects)));
  await enforce(
    cases.map(({ rule, namespace }) => ({
      ...clusterPolicy(rule),
      kind: 'Policy',
      metadata: { name: 'p', namespace },
    })),
  );

  const send = ({ request, namespace }) => {
    const kubectl = (...args) => cluster.kubectl(['--namespace', namespace, ...args]);
    const patch = (target, subresource, body) =>
      kubectl(
        'patch',
        target,
        `--subresource=${subresource}`,
        '--dry-run=server',
        '--type=merge',
        '-p',
        JSON.stringify(body),
      );
    const podPath = `/api/v1/namespaces/${namespace}/pods/web`;
    const post = (verb, subresource, body) =>
      cluster.kubectl([verb, '--raw', `${podPath}/${subresource}?dryRun=All`, '-f', '-'], JSON.stringify(body));
    const debugged = { ...pod(), metadata: { name: 'web', namespace, labels: { app: 'web' } } };

    return {
      update: () => patch('deployment/web', '', { spec: { replicas: 3 } }),
      scale: () => patch('deployment/web', 'scale', { spec: { replicas: 3 } }),
      status: () => patch('pod/web', 'status', { status: { message: 'seen' } }),
      ephemeralcontainers: () =>
        post('replace', 'ephemeralcontainers', {
          ...debugged,
          spec: { ...debugged.spec, ephemeralContainers: [{ name: 'shell', image: 'a:1' }] },
        }),
      eviction: () =>
        post('create', 'eviction', { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'web' } }),
      exec: () => kubectl('exec', 'web', '--', 'true'),
    }[request]();
  };
  // An admitted exec fails later, because the Pod has no node.
  const verdictOf = ({ message }) => {
    if (/denied request/.test(message)) return /forbidden/i.test(message) ? false : message;
    return /does not have a host assigned/.test(message) || message;
  };

  await soon(async () => expect(await send(cases.at(-1)).catch(verdictOf)).toBe(false));
  for (const { rule, request, isAdmitted, namespace } of cases)
    expect
      .soft(await send({ request, namespace }).then(() => true, verdictOf), `${request} under ${rule}`)
      .toBe(isAdmitted);
});

it('a forced apply that an imported rule denies deletes nothing', async () => {
  const owned = (labels) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'owned', namespace: 'forced', labels },
  });
  await apply(object('Namespace', 'forced'));
  const uid = await soon(() => apply(owned({ team: 'a' }), '-o=jsonpath={.metadata.uid}'));
  const rule = `match: {any: [{resources: {kinds: [ConfigMap], namespaces: [forced]}}]}, ${NEEDS_TEAM}`;
  await enforce([{ ...clusterPolicy(rule), metadata: { name: 'forced' } }]);
  await soon(() => expect(apply(owned({ taem: 'a' }), '--dry-run=server')).rejects.toThrow('no team'));

  await expect(apply(owned({ taem: 'a' }), '--force')).rejects.toThrow('no team');

  expect(await cluster.kubectl(['get', '-n', 'forced', 'configmap/owned', '-o=jsonpath={.metadata.uid}'])).toBe(uid);
});
