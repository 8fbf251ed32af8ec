import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

let folder = '';
const DEPLOYMENT = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  template:
    metadata: {labels: {a: b}}
    spec:
      containers: [{name: app, image: "app:latest", securityContext: {privileged: true}}]
---
apiVersion: v1
kind: Pod
metadata: {name: job, namespace: shop}
spec: {containers: [{name: app, image: "app:1"}]}
`;

beforeAll(async () => {
  folder = temporaryFolder('check');
  await writeFile(join(folder, 'web.yaml'), DEPLOYMENT);
});

const POLICIES = [
  ...['policy.yaml', 'deny.yaml.off'].flatMap((file) => ['-f', `policies/privileged-containers/${file}`]),
  ...['-f', 'policies/latest-tag'],
];
const check = (args: readonly string[], stdin = '') => runPostern(['check', ...POLICIES, ...args], { stdin });

it('names what would be denied, with its place, its Pods, and counts', async () => {
  const { code, out } = await check([join(folder, 'web.yaml')]);
  expect(code).toBe(1);
  expect(out).toMatch(/^denied +Deployment shop\/web {2}\S+web\.yaml:1$/m);
  expect(out).toMatch(/^ +its Pods: privileged-containers: .*app/m);
  expect(out).toMatch(/^privileged-containers +1 +0 +0$/m);
  expect(out).toMatch(/^latest-tag +0 +1 +0$/m);
  expect(out).toMatch(/\n2 objects: 1 denied, 1 allowed\n$/);
});

const POLICY_FOR_PODS = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: pods}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: "EXPRESSION"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: pods}
spec: {policyName: pods, validationActions: [Deny]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: team}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [statefulsets]}]
  mutations:
  - patchType: JSONPatch
    jsonPatch: {expression: "[JSONPatch{op: 'add', path: '/spec/template/metadata/labels/team', value: 'apples'}]"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: team}
spec: {policyName: team}
`;
const STATEFUL_SET = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: "db:1", volumeMounts: [{name: data, mountPath: /data}]}]}
`;

it.each([
  ['an owner', "object.metadata.ownerReferences.exists(o, o.kind == 'StatefulSet' && o.controller)"],
  ['the volumes of its claims', "object.spec.volumes.exists(v, v.persistentVolumeClaim.claimName == 'data-db-0')"],
  ['what a mutation adds to its template', "object.metadata.labels['team'] == 'apples'"],
])('the Pod of a workload has %s', async (_, expression) => {
  const path = join(folder, 'pods.yaml');
  await writeFile(path, POLICY_FOR_PODS.replace('EXPRESSION', expression));
  expect((await check(['-f', path, '-'], STATEFUL_SET)).out).toBe(`changed    StatefulSet shop/db  -:1
           + /spec/template/metadata/labels/team "apples"
1 object: 1 allowed; 1 changed
`);
});

it.each<readonly [string, readonly string[], string, number, string]>([
  ['no policy', ['--policies', 'deploy/server.yaml'], STATEFUL_SET, 2, 'found no policy in `deploy/server.yaml`'],
  ['a policy without binding', ['--policies', 'policies/latest-tag/policy.yaml'], STATEFUL_SET, 0, 'has no binding'],
  ['a manifest that is not YAML', ['--policies', 'policies/latest-tag'], 'a: [', 2, 'cannot be read: line 1'],
  [
    'a version that is not served any more',
    ['--policies', 'policies/latest-tag'],
    STATEFUL_SET.replace('apps/v1', 'apps/v1beta1'),
    2,
    'the API server has no StatefulSet of `apps/v1beta1`; write `apps/v1`',
  ],
])('says what it did not judge: %s', async (_, args, manifest, expected, message) => {
  const { code, out, err } = await runPostern(['check', ...args, '-'], { stdin: manifest });
  expect(code).toBe(expected);
  expect(err + out).toContain(message);
});

it('reads lists from standard input, and skips what is not a Kubernetes object', async () => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { containers: [] } };
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [pod, pod] });
  const { code, out } = await check(['-'], `${list}\n---\nvalues: {a: 1}\n`);
  expect(code).toBe(0);
  expect(out).toBe('skipped    -:3\n           not a Kubernetes object\n2 objects: 2 allowed; 1 skipped\n');
});

const WIDGETS = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Cluster
  names: {plural: widgets, singular: widget, kind: Widget, listKind: WidgetList}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties: {size: {type: string, default: small}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: size}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [widgets]}]
  validations: [{expression: object.size == 'small'}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: size}
spec: {policyName: size, validationActions: [ACTION]}
`;

it('custom resources have the defaults of a definition among the policies', async () => {
  const path = join(folder, 'widgets.yaml');
  await writeFile(path, WIDGETS.replace('ACTION', 'Deny'));
  const widget = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a}\n';
  expect((await check(['-f', path, '-'], widget)).out).toBe('1 object: 1 allowed\n');
});

it('an error of an expression denies only where the binding does', async () => {
  const path = join(folder, 'widgets.yaml');
  const widget = 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a}\n';
  for (const [action, result] of [
    ['Deny', 'denied'],
    ['Warn', 'warned'],
    ['Audit', 'audited'],
  ] as const) {
    await writeFile(path, WIDGETS.replace('object.size', 'object.weight').replace('ACTION', action));
    expect((await check(['-f', path, '-'], widget)).out).toMatch(new RegExp(`1 object: 1 ${result}\n$`));
  }
});

describe('formats', () => {
  it.each<readonly [string, RegExp]>([
    ['json', /"object": "Deployment shop\/web"/],
    ['junit', /<testsuite name="postern check" tests="2" failures="1" errors="0" skipped="0">/],
    ['sarif', /"ruleId": "privileged-containers",\s+"level": "error"/],
    ['github', /^::error file=\S+web\.yaml,line=1,title=privileged-containers::Deployment shop\/web: its Pods: /m],
    ['openreports', /"apiVersion": "openreports\.io\/v1alpha1",\s+"kind": "Report"/],
    ['wgpolicy', /"apiVersion": "wgpolicyk8s\.io\/v1alpha2",\s+"kind": "PolicyReport"/],
  ])('%s', async (format, expected) => {
    const { code, out } = await check([join(folder, 'web.yaml'), '-o', format]);
    expect(code).toBe(1);
    expect(out).toMatch(expected);
    if (!['junit', 'github'].includes(format)) JSON.parse(out);
  });
});

it.each<readonly [readonly string[], RegExp]>([
  [[], /give files or folders/],
  [['--as-group', 'ops', '-'], /--as-group needs --as/],
  [['-b', 'x', '-'], /either --policies or --bundle/],
])('mistakes: %j', async (args, message) => {
  expect(await check(args)).toMatchObject({ code: 2, err: expect.stringMatching(message) });
});

it('diff shows what changes between two sets of policies', async () => {
  const diff = async (...args: readonly string[]) => {
    const over = ['--over', join(folder, 'web.yaml')];
    const { code, out } = await runPostern(['diff', ...args, ...over]);
    return { code, out };
  };
  const [quiet, loud] = ['policies/latest-tag', 'policies/privileged-containers'];
  expect(await diff(quiet, quiet)).toEqual({ code: 0, out: '0 of 2 objects change\n' });
  const { code, out } = await diff(quiet, loud);
  expect(code).toBe(1);
  expect(out).toMatch(/^- Warn: latest-tag: /m);
  expect(out).toMatch(/^\+ Warn: privileged-containers: /m);
  expect(out).toMatch(/^1 of 2 objects changes$/m);
  expect((await diff(quiet, loud, '-o', 'markdown')).out).toMatch(/^\| Deployment shop\/web \| warned<br>Warn: /m);
});

it('--exclude can name the folder of the policies, which count all the same', async () => {
  const args = ['--policies', 'policies/latest-tag', '--exclude', 'policies', join(folder, 'web.yaml')];
  const { code, out } = await runPostern(['check', ...args]);
  expect(code).toBe(0);
  expect(out).toContain('latest-tag');
});

it('diff shows other mutations', async () => {
  const [old, current] = [join(folder, 'old.yaml'), join(folder, 'new.yaml')];
  const text = POLICY_FOR_PODS.replace('EXPRESSION', 'true');
  await writeFile(old, text);
  await writeFile(current, text.replace("value: 'apples'", "value: 'pears'"));
  const { code, out } = await runPostern(['diff', old, current, '--over', '-'], { stdin: STATEFUL_SET });
  expect(code).toBe(1);
  expect(out).toMatch(
    /^StatefulSet .*\n~ \S+: StatefulSet \/spec\/template\/metadata\/labels\/team: "apples" → "pears"\n1 of 1/,
  );
});

describe('upgrade-check', () => {
  const POLICY = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-env}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations: [{expression: 'object.spec.containers.all(c, !has(c.env) || c.env.orValue([]).size() == 0)'}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-env}
spec: {policyName: no-env, validationActions: [Deny]}
`;
  const run = async (...args: readonly string[]) => {
    const path = join(folder, 'no-env.yaml.off');
    await writeFile(path, POLICY);
    return runPostern(['upgrade-check', path, ...args], { env: { PATH: `${folder}:${process.env['PATH']}` } });
  };
  /** Puts a kubectl on the path that knows a cluster with one Pod. */
  const fakeCluster = async (version: string): Promise<void> => {
    const container = { name: 'a', image: 'a', env: [{ name: 'A', value: 'b' }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { containers: [container] } };
    const script = `#!/bin/sh
case "$*" in
  *version*) echo '{"serverVersion": {"gitVersion": "${version}"}}' ;;
  *api-resources*) echo pods
    echo 'error: unable to retrieve the complete list of server APIs: metrics.k8s.io/v1beta1: down' >&2; exit 1 ;;
  *"get pods"*) echo '${JSON.stringify({ items: [pod] })}' ;;
  *--raw*limit=*) echo '{"items": []}' ;;
  *) echo '{}' ;;
esac
`;
    await writeFile(join(folder, 'kubectl'), script, { mode: 0o755 });
  };

  it('names the expressions, with what to write instead', async () => {
    const { code, out, err } = await run();
    expect(code).toBe(1);
    expect(err).toContain('help: write `.?env.orValue(…)`, which is right in every version');
    expect(out).toBe('1 place can decide otherwise in Kubernetes 1.37\n');
  });

  it('names the manifests that get another result', async () => {
    const pod = join(folder, 'env.yaml');
    await writeFile(
      pod,
      'apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{name: a, image: a, env: [{name: A, value: b}]}]}\n',
    );
    const { code, out } = await run(pod, join(folder, 'web.yaml'));
    expect(code).toBe(1);
    expect(out).toMatch(/^- Deny: no-env: failed expression/m);
    expect(out).toMatch(/^\+ .*resulted in error: no such overload$/m);
    expect(out).toMatch(/^1 of 3 objects changes$/m);
  });

  it('judges what is in a cluster, from its version on', async () => {
    await fakeCluster('v1.35.2-eks-1');
    const { code, out } = await run('--context', 'prod');
    expect(code).toBe(1);
    expect(out).toMatch(/^1 of 1 object changes; 1 skipped$/m);
    expect(out).toContain('skipped    metrics.k8s.io/v1beta1');
    await fakeCluster('v1.37.3');
    expect((await run('--context', 'prod')).out).toContain(
      'no expression is known to decide otherwise in Kubernetes 1.38',
    );
    await fakeCluster('v1.38.0');
    expect((await run('--context', 'prod')).err).toBe('postern: --to must be newer than --from, which is 1.38\n');
  });

  it('finds nothing before 1.37', async () => {
    const { code, out } = await run('--from', '1.33', '--to', '1.36');
    expect(code).toBe(0);
    expect(out).toBe('no expression is known to decide otherwise in Kubernetes 1.36\n');
  });

  it('needs a newer version to upgrade to', async () => {
    const { code, err } = await run('--from', '1.37', '--to', '1.36');
    expect(code).toBe(2);
    expect(err).toBe('postern: --to must be newer than --from, which is 1.37\n');
  });
});

describe('--explain', () => {
  it('tells the story of an object and of its Pods, with values and costs', async () => {
    const { code, out } = await check([join(folder, 'web.yaml'), '--explain']);
    expect(code).toBe(1);
    expect(out).toMatch(/^denied {5}Deployment shop\/web {2}\S+web\.yaml:1\n {11}latest-tag: images without/);
    expect(out).toMatch(/^allowed .*\n\nWithout an objection .*\n {2}latest-tag has no objection$/m);
    expect(out).toMatch(/^latest-tag\n {2}Warn, Audit: images without a fixed version: app:latest/m);
    expect(out).toMatch(/^ {5}4 {2}validations\[0\] → false$/m);
    expect(out.split('\n').filter((line) => line.length > 100)).toEqual([]);
  });

  it('writes JSON for other tools', async () => {
    const { out } = await check([join(folder, 'web.yaml'), '--explain', '-o', 'json']);
    expect(JSON.parse(out)).toMatchObject([{ object: 'Deployment shop/web', result: 'denied' }, { result: 'allowed' }]);
    expect(await check([join(folder, 'web.yaml'), '--explain', '-o', 'sarif'])).toMatchObject({ code: 2 });
  });

  const LINE = JSON.stringify({
    event: 'review',
    operation: 'CREATE',
    resource: 'pods',
    namespace: 'shop',
    name: 'job',
    decisions: [{ policy: 'latest-tag', action: 'Warn', message: 'images should have a fixed version' }],
  });

  it('finds the object of a line of the log', async () => {
    const { code, out } = await check([join(folder, 'web.yaml'), '--decision', LINE]);
    expect(code).toBe(0);
    expect(out).toMatch(/^allowed {4}Pod shop\/job /m);
    expect(out).not.toContain('Deployment');
  });

  it('says that a subresource needs a whole review', async () => {
    const { code, err } = await check(['--decision', LINE.replace('"pods"', '"pods/exec"'), join(folder, 'web.yaml')]);
    expect(code).toBe(2);
    expect(err).toContain('write the request as a test, and run `postern test`');
  });

  it('says what the line does not have, and how to get it', async () => {
    const { code, err } = await check(['--decision', LINE]);
    expect(code).toBe(2);
    expect(err).toContain('latest-tag: Warn: images should have a fixed version');
    expect(err).toContain('kubectl get pods job -n shop -o yaml | postern check');
  });
});

describe('--old', () => {
  const pod = (image: string): string =>
    `{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: b}, spec: {containers: [{name: a, image: "${image}"}]}}`;

  it('judges an object that was there before as an update', async () => {
    await writeFile(join(folder, 'old.yaml.off'), pod('a:latest'));
    const old = ['--old', join(folder, 'old.yaml.off')];
    expect((await check(['-'], pod('a:latest'))).out).toContain('1 object: 1 warned');
    expect((await check([...old, '-'], pod('a:latest'))).out).toContain('1 object: 1 allowed');
    expect((await check([...old, '-'], pod('b:latest'))).out).toContain('1 object: 1 warned');
  });
});
