/** A cluster that is connected by hand: from `postern init` to `postern disconnect`, with a real cluster. */

import { execFile, spawn } from 'node:child_process';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { type ClusterAccess, freePort } from '../harness/cluster.ts';
import { soon } from '../harness/soon.ts';

const COMMAND = fileURLToPath(new URL('../../../dist/postern.mjs', import.meta.url));

let cluster: ClusterAccess;
let parent = '';
const stops: (() => unknown)[] = [];

beforeAll(async () => {
  cluster = await borrowCluster();
  parent = temporaryFolder('fleet');
});
afterAll(async () => {
  for (const stop of stops) stop();
  await cluster?.stop();
});

interface Result {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs a program as a user would. */
function run(folder: string, program: string, ...args: readonly string[]): Promise<Result> {
  return new Promise((resolve) => {
    const options = { cwd: folder, env: environment() };
    execFile(program, [...args], options, (error, out, err) => {
      resolve({ code: typeof error?.code === 'number' ? error.code : 0, out, err });
    });
  });
}

function environment(): NodeJS.ProcessEnv {
  return {
    ...process.env,
    HOME: parent,
    KUBECONFIG: cluster.kubeconfig,
    PATH: `${inject('programs')}:${process.env['PATH']}`,
  };
}

/** A project that is served, and the commands that its owner types. */
async function fleet(name: string) {
  const folder = join(parent, name);
  const url = `https://127.0.0.1:${await freePort()}`;
  expect(await run(parent, COMMAND, 'init', name, '--url', url)).toMatchObject({ code: 0, err: '' });
  const serve = (): void => {
    const server = spawn(COMMAND, ['serve'], { cwd: folder, env: environment(), stdio: 'ignore' });
    stops.push(() => server.kill());
  };
  const postern = (...args: readonly string[]) => run(folder, COMMAND, ...args);
  const kubectl = (...args: readonly string[]) => run(folder, 'kubectl', '--context=admin', ...args);
  return { folder, serve, postern, kubectl };
}

/** The API server follows webhook configurations, and the function its store, a moment later. */

const policy = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-jobs}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs]}]
  validations: [{expression: "false", message: no jobs here}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-jobs}
spec: {policyName: no-jobs, validationActions: [Deny]}
`;

it('a cluster gets policies, then others, a rollback, a new token, and an end', async () => {
  const { folder, serve, postern, kubectl } = await fleet('fleet');
  const create = async (kind: string): Promise<string> => {
    const { out, err } = await kubectl('create', kind, 'web', '--image=app:latest', '--dry-run=server');
    return `${out}${err}`;
  };
  const applied = async (): Promise<void> => {
    expect((await kubectl('apply', '-f', 'prod-webhooks.yaml')).code).toBe(0);
  };
  expect((await postern('publish')).out).toMatch(/\nstable is at revision 1: sha256-/);
  serve();
  expect(await postern('connect', 'prod', '--context', 'admin')).toMatchObject({
    code: 0,
    err: expect.stringContaining('kubectl --context admin apply -f prod-webhooks.yaml'),
  });
  await applied();
  await soon(async () => expect(await create('deployment')).toContain('Warning'));
  const pod = async (): Promise<string> => (await kubectl('run', 'web', '--image=app:latest', '--dry-run=server')).err;
  await soon(async () => expect(await pod()).toContain('images without a fixed version: app:latest'));

  await writeFile(join(folder, 'policies', 'no-jobs.yaml'), policy);
  await kubectl('create', 'job', 'old', '--image=app:1');
  expect(await postern('check', '--context', 'prod')).toMatchObject({
    code: 1,
    out: expect.stringMatching(/^denied +Job default\/old\n +no-jobs: no jobs here$/m),
  });
  expect((await postern('publish')).out).toMatch(/pending.*prod/s);
  expect(await create('job')).toContain('created');
  expect(await postern('doctor', 'prod')).toMatchObject({
    code: 1,
    out: expect.stringMatching(/^FAIL .*pending/m),
  });
  expect((await postern('connect', 'prod')).code).toBe(0);
  await applied();
  await soon(async () => expect(await create('job')).toContain("ValidatingAdmissionPolicy 'no-jobs'"));

  await postern('rollback', 'stable');
  await soon(async () => expect(await create('job')).toContain('created'));
  await postern('connect', 'prod');
  await applied();
  await soon(async () => expect(await postern('doctor', 'prod')).toMatchObject({ code: 0 }));
  expect((await postern('status')).out).toMatch(/^prod +stable +3 /m);

  expect(await postern('rotate', 'prod')).toMatchObject({ code: 0 });
  expect(await postern('rotate', 'prod')).toMatchObject({ code: 1, err: expect.stringContaining('its old token') });
  // Somebody connects the cluster again before the new token is in use.
  expect(await postern('connect', 'prod', '--out', 'other.yaml')).toMatchObject({ code: 0 });
  await applied();
  expect(await postern('rotate', 'prod')).toMatchObject({
    code: 0,
    out: expect.stringContaining('uses its new token'),
  });
  await soon(async () => expect(await postern('doctor', 'prod')).toMatchObject({ code: 0 }));

  // A store that was lost: the cluster is served again with the token that it has.
  await rm(join(folder, 'store'), { recursive: true });
  await rm(join(folder, 'policies', 'no-jobs.yaml'));
  await postern('publish');
  await postern('connect', 'prod');
  await applied();
  await soon(async () => expect(await postern('doctor', 'prod')).toMatchObject({ code: 0 }));

  expect(await postern('disconnect', 'prod')).toMatchObject({ code: 1 });
  await kubectl('delete', 'validatingwebhookconfiguration,mutatingwebhookconfiguration', '--all');
  expect(await postern('disconnect', 'prod')).toMatchObject({ code: 0 });
  expect((await postern('status')).out).toContain('no cluster yet');

  // A token that was ended on purpose does not come back with the old configurations.
  const token = async (): Promise<string | undefined> =>
    /prod\/([^/]+)\//.exec(await readFile(join(folder, 'prod-webhooks.yaml'), 'utf8'))?.[1];
  const ended = await token();
  await applied();
  expect(await postern('connect', 'prod')).toMatchObject({ code: 0 });
  expect(await token()).not.toBe(ended);
  await kubectl('delete', 'validatingwebhookconfiguration,mutatingwebhookconfiguration', '--all');
});

const limited = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: replicas}
spec:
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]
  validations:
  - expression: "object.spec.replicas <= int(params.data.max) || authorizer.group('apps').resource('deployments').check('delete').allowed()"
    messageExpression: "'at most ' + params.data.max + ' in ' + namespaceObject.metadata.labels.team"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: replicas}
spec:
  policyName: replicas
  validationActions: [Deny]
  paramRef: {name: limits, parameterNotFoundAction: Deny}
`;
const objects = `apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {team: apples}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: limits, namespace: shop}
data: {max: "2"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: deployer}
rules: [{apiGroups: [apps], resources: [deployments], verbs: [create]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: deployer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: deployer}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: jane}]
`;

it('policies that need facts are pending in a cluster that would refuse everything without them', async () => {
  const { folder, serve, postern, kubectl } = await fleet('closed');
  await postern('publish');
  serve();
  expect(await postern('connect', 'closed', '--context', 'admin', '--fail-closed')).toMatchObject({ code: 0 });
  // The webhook of this cluster sends Pods only, so the policy must need facts for Pods.
  const forPods = limited
    .replace('apiGroups: [apps]', 'apiGroups: [""]')
    .replace('resources: [deployments]', 'resources: [pods]')
    .replace('object.spec.replicas', 'size(object.spec.containers)');
  await writeFile(join(folder, 'policies', 'replicas.yaml'), forPods);
  expect(await postern('publish')).toMatchObject({ code: 0, out: expect.stringMatching(/pending.*closed/s) });
  await kubectl('apply', '-f', 'closed-webhooks.yaml');
  await soon(async () =>
    expect(await kubectl('run', 'web', '--image=app:latest', '--dry-run=server')).toMatchObject({
      code: 0,
      err: expect.stringContaining('Warning'),
    }),
  );
  expect(await postern('doctor', 'closed')).toMatchObject({ code: 1 });
  await kubectl('delete', 'validatingwebhookconfiguration,mutatingwebhookconfiguration', '--all');
});

it.each(['live', 'snapshot'])('policies that need facts get them: %s', async (way) => {
  const { folder, serve, postern, kubectl } = await fleet(way);
  await writeFile(join(folder, 'objects.yaml'), objects);
  expect(await kubectl('apply', '-f', 'objects.yaml')).toMatchObject({ code: 0 });
  await writeFile(join(folder, 'policies', 'replicas.yaml'), limited);
  expect(await postern('publish')).toMatchObject({ code: 0 });
  serve();
  expect(await postern('connect', way, '--context', 'admin', '--facts', way)).toMatchObject({ code: 0 });
  expect(await kubectl('apply', '-f', `${way}-webhooks.yaml`)).toMatchObject({ code: 0 });
  const create = async (replicas: number, user: string): Promise<string> => {
    const command = ['create', 'deployment', 'web', '--image=app:1', `--replicas=${replicas}`, '--namespace=shop'];
    const { out, err } = await run(folder, 'kubectl', `--context=${user}`, ...command, '--dry-run=server');
    return `${out}${err}`;
  };
  await soon(async () => expect(await create(3, 'jane')).toContain('at most 2 in apples'));
  expect(await create(2, 'jane')).toContain('created');
  expect(await create(3, 'admin')).toContain('created');
  // Nobody renews the snapshot that `connect` has uploaded.
  const { code, out } = await postern('doctor', way);
  expect([code, out.includes('no sender renews')]).toEqual(way === 'live' ? [0, false] : [1, true]);
  await kubectl('delete', 'validatingwebhookconfiguration,mutatingwebhookconfiguration', '--all');
});
