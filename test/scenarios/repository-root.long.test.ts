/** `check`, `lint` and `compile` at the root of a repository: nothing passes unseen, and nothing else gets in the way. */
import { mkdir, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createPlayer } from '#apps/console/play.ts';
import { REPORTS } from '#authoring/check';
import { findTests } from '#authoring/files';
import { condaPrograms } from '../support/conda.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const tools = [await condaPrograms('kubernetes-client=1.34.3'), await condaPrograms('kubernetes-helm=4.2.0')];

type Files = Readonly<Record<string, string>>;

const object = (apiVersion: string, kind: string, rest = '', metadata = 'name: a') =>
  `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {${metadata}}\n${rest}\n`;
const API = 'admissionregistration.k8s.io/v1';
function policy(expression: string, resource = 'pods', group = '', [spec, binding] = ['', '']): string {
  const rule = `{apiGroups: ["${group}"], apiVersions: ["*"], operations: [CREATE], resources: [${resource}]}`;
  return [
    object(
      API,
      'ValidatingAdmissionPolicy',
      `spec: {matchConstraints: {resourceRules: [${rule}]}, validations: [{expression: "${expression}"}], ${spec}}`,
    ),
    object(API, 'ValidatingAdmissionPolicyBinding', `spec: {policyName: a, validationActions: [Deny], ${binding}}`),
  ].join('---\n');
}
const NO_HOST = policy('!has(object.spec.hostNetwork)');
const CONTAINERS = 'containers: [{name: app, image: app}]';
const POD = object('v1', 'Pod', `spec: {${CONTAINERS}}`);
const HOST_POD = POD.replace('spec: {', 'spec: {hostNetwork: true, ');
const TEMPLATE = `template: {spec: {${CONTAINERS}}}`;
const DEPLOYMENT = object('apps/v1', 'Deployment', `spec: {${TEMPLATE}}`);

async function repository(files: Files): Promise<string> {
  const root = temporaryFolder('repository');
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, name)), { recursive: true });
    await writeFile(join(root, name), text);
  }
  return root;
}

async function run(args: readonly string[], stdin = '', PATH = tools.join(':')) {
  const { code, out, err } = await runPostern(args, { stdin, env: { PATH } });
  return { code, out, text: `${out}${err}`.replace(/\s+/g, ' ') };
}
const check = async (files: Files, policies = NO_HOST, ...flags: string[]) =>
  run(['check', await repository(files), '-f', '-', ...flags], policies);
const says = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

const CHART = {
  'chart/Chart.yaml': 'apiVersion: v2\nname: chart\nversion: 1.0.0\n',
  'chart/values.yaml': 'host: true\n',
  'chart/templates/tests.yaml': `{{- if .Values.host }}\n${HOST_POD}{{- end }}\n`,
};
const OVERLAY = {
  'base/kustomization.yaml': 'resources: [pod.yaml]\n',
  'base/pod.yaml': POD,
  'prod/kustomization.yaml': 'namespace: prod\nresources: [../base]\npatches: [{path: patches/host.yaml}]\n',
  'prod/patches/host.yaml': object('v1', 'Pod', 'spec: {hostNetwork: true}'),
};

describe('beside an allowed Pod', () => {
  it.each<[string, Files, number, string]>([
    ['a repeated key', { 'a.yaml': `${POD}spec: {hostNetwork: true}` }, 1, '1 denied'],
    ['hidden files', { '.a/.b.yaml': HOST_POD }, 1, '1 denied'],
    [
      'a document after a broken one',
      { 'a.yaml': `kind: [\n---\n${HOST_POD}` },
      2,
      '1 denied, 1 allowed; 1 skipped (1 invalid)',
    ],
    ['broken JSON', { 'a.json': '{"kind": "Pod",\n "a": 1 "b": 2}' }, 2, 'line 2, column 9: unexpected character'],
    [
      'JSON that nests without end',
      { 'a.json': `{"kind":"Pod","apiVersion":"v1","a":${'['.repeat(1e5)}${']'.repeat(1e5)}}` },
      2,
      'nest',
    ],
    ['an alias in its own anchor', { 'a.yaml': 'kind: &a [*a]' }, 2, 'nest deeper'],
    ['text after the separator', { 'a.yaml': `--- text\n${POD}` }, 2, 'only a comment after'],
    ['an array of objects', { 'a.json': '[{"kind": "Pod", "metadata": {}}]' }, 2, '`items` of a `List`'],
    ['no apiVersion', { 'a.yaml': 'kind: Pod' }, 2, 'no `apiVersion`'],
    ['a removed version', { 'a.yaml': object('batch/v1beta1', 'CronJob') }, 2, 'write `batch/v1`'],
    ['a misspelt kind', { 'a.yaml': object('v1', 'Podd') }, 2, 'unknown kind `Podd`'],
    ['a misspelt group', { 'a.yaml': object('app/v1', 'Deployment') }, 2, 'in `app/v1`'],
    ['a beta API', { 'a.yaml': object('resource.k8s.io/v1beta2', 'DeviceClass') }, 0, '2 allowed'],
    [
      'files of other tools',
      { 'a.json': '{"a": // b', 'b.yaml': 'apiVersion: v1\nkind: Config', 'node_modules/a.yaml': POD },
      0,
      '; 3 skipped',
    ],
    ['a template', { 'a.yaml': object('v1', 'Pod', 'spec: {{ spec }}') }, 3, 'a template'],
    [
      'a variable of Flux for a number',
      { 'a.yaml': object('apps/v1', 'Deployment', `spec:\n  replicas: \${COUNT}`) },
      3,
      'variables to substitute',
    ],
    ['an encrypted Secret', { 'a.yaml': object('v1', 'Secret', 'sops: {mac: a}') }, 0, 'SOPS'],
    ['an encrypted Pod', { 'a.yaml': `${POD}sops: {mac: a}` }, 3, 'SOPS'],
    ['a chart', CHART, 3, 'helm template'],
    ['an overlay', OVERLAY, 3, 'kubectl kustomize'],
    ['a kustomization that only lists files', { 'kustomization.yaml': 'resources: [fine.yaml]' }, 0, '; 1 skipped'],
    ['a kustomization with a resource elsewhere', { Kustomization: 'resources: [../other]' }, 3, 'kubectl kustomize'],
  ])('%s', async (_, files, code, text) => {
    expect(await check({ 'fine.yaml': POD, ...files })).toMatchObject(says(code, text));
  });
});

it.each(['text', ...Object.keys(REPORTS)])('-o %s has each skip with its reason', async (format) => {
  const { code, out } = await check({ 'a.yaml': POD, 'b.yaml': 'kind: Pod', 'c.yaml': 'a: b' }, NO_HOST, '-o', format);
  expect(code).toBe(2);
  for (const part of ['b.yaml', 'has no `apiVersion`']) expect(out).toContain(part);
  // GitLab would list a harmless skip as a problem of the merge request.
  for (const part of ['c.yaml', 'not a Kubernetes object']) expect(out.includes(part)).toBe(format !== 'codequality');
});

it.each(['text', 'markdown', 'json'])('diff -o %s has them too', async (format) => {
  const args = ['diff', 'policies/probes', 'policies/probes', '--over', '-', '-o', format];
  expect(await run(args, `${POD}---\nkind: Pod`)).toMatchObject(says(2, 'has no `apiVersion`'));
});

it.each(['', 'a: b'])('nothing judged is no success: %j', async (text) => {
  expect(await check({ 'a.yaml': text })).toMatchObject(says(2, 'found no Kubernetes object'));
});

it('the items of a list have their lines', async () => {
  const item = '{"metadata": {"name": "a"}}';
  const files = {
    'a.json': `\n{"apiVersion": "v1", "items": [\n${item},\n${item}], "kind": "PodList"}`,
    'b.yaml': `---\napiVersion: v1\nkind: PodList\nitems:\n- ${item}`,
  };
  expect(JSON.parse((await check(files, NO_HOST, '-o', 'json')).out)).toMatchObject([
    { line: 3 },
    { line: 4 },
    { line: 5 },
  ]);
});

it.each([
  ['apiregistration.k8s.io', 'APIService', 'apiservices', 1],
  ['example.com', 'Policy', 'policies', 1],
  ['example.com', 'Redis', 'redis', 1],
  ['example.com', 'NetworkAttachment', 'network-attachments', 1],
  ['example.com', 'Thing', '"*"', 1],
  ['example.com', 'Mouse', 'mice', 3],
  ['example.com', 'Issuer', 'certificates', 0],
])('%s %s without a definition, and a policy for %s', async (group, kind, resource, code) => {
  expect(await check({ 'a.yaml': object(`${group}/v1`, kind) }, policy('false', resource, group))).toMatchObject({
    code,
  });
});

it('--namespace is that of objects without one, and refuses another', async () => {
  const limits = object('v1', 'LimitRange', 'spec: {limits: [{type: Container, default: {cpu: 1}}]}');
  const files = {
    'a.yaml': DEPLOYMENT,
    'z.yaml': limits,
    'role.yaml': object('v1', 'Node', '', 'name: a, namespace: b'),
  };
  const policies = policy("request.namespace == 'shop' && object.spec.containers[0].resources.requests.cpu == '1'");
  expect(await check(files, policies)).toMatchObject({ code: 1 });
  expect(await check(files, policies, '-n', 'shop')).toMatchObject(says(0, '3 allowed'));
  expect(
    await check({ 'a.yaml': object('v1', 'Pod', '', 'name: a, namespace: b') }, policies, '-n', 'shop'),
  ).toMatchObject(says(2, 'does not match --namespace'));
  expect(await check(files, policies, '-n', 'A b')).toMatchObject(says(2, 'not the name of a namespace'));
});

it.each([
  ['deployments, replicasets', 'Deny', '1 denied'],
  ['replicasets', 'Warn', '1 warned'],
  ['deployments, replicasets', 'Warn', '1 allowed'],
])('the ReplicaSet of a Deployment, with a policy for %s and the action %s: %s', async (resources, action, result) => {
  const policies = policy("object.kind != 'ReplicaSet'", resources, 'apps').replace('Deny', action);
  expect((await check({ 'a.yaml': DEPLOYMENT }, policies)).out).toContain(result);
});

it('an Ingress gets the default class', async () => {
  const usual = 'name: usual, annotations: {ingressclass.kubernetes.io/is-default-class: "true"}';
  const files = {
    'a.yaml': object('networking.k8s.io/v1', 'Ingress'),
    'b.yaml': object('networking.k8s.io/v1', 'IngressClass', '', usual),
  };
  expect(await check(files, policy("object.spec.ingressClassName == 'usual'", 'ingresses', '*'))).toMatchObject({
    code: 0,
  });
});

it.each([
  [DEPLOYMENT, 'ReplicaSets'],
  [object('batch/v1', 'CronJob', `spec: {jobTemplate: {spec: {${TEMPLATE}}}}`), 'Jobs'],
  [
    object('apps/v1', 'StatefulSet', `spec: {${TEMPLATE}, volumeClaimTemplates: [{metadata: {name: a}}]}`),
    'PersistentVolumeClaims',
  ],
])('what a controller creates is judged: %#', async (workload, kinds) => {
  expect(await check({ 'a.yaml': workload }, policy('false', kinds.toLowerCase(), '*'))).toMatchObject(
    says(1, `its ${kinds}: a:`),
  );
});

it.each([
  ['a label', DEPLOYMENT.replace('name: a}', 'name: a, labels: {a: b}}'), 0],
  ['fewer replicas', DEPLOYMENT.replace('spec: {', 'spec: {replicas: 2, '), 0],
  ['more replicas', DEPLOYMENT.replace('spec: {', 'spec: {replicas: 0, '), 1],
  ['a resume', DEPLOYMENT.replace('spec: {', 'spec: {paused: true, '), 1],
  ['an image', DEPLOYMENT.replace('image: app', 'image: old'), 1],
  ['an unreadable past', 'kind: [', 2],
])('an update is judged by its Pods if it creates some: %s', async (_, old, code) => {
  expect(
    await check({ 'a.yaml': DEPLOYMENT }, policy('false'), '--old', await repository({ 'a.yaml': old })),
  ).toMatchObject({ code });
});

describe.skipIf(tools.includes(undefined))('--render', { timeout: 60_000 }, () => {
  it('judges the output of overlays and charts in place of their files', async () => {
    const { out } = await check({ ...CHART, ...OVERLAY }, NO_HOST, '--render', '-n', 'shop');
    expect(out).toMatch(/Pod shop\/a .*chart\/templates\/tests.yaml:3\n[^$]*Pod prod\/a .*base\/pod.yaml:1/);
    expect(out).toContain('2 objects: 2 denied\n');
  });

  it('renders a chart with the given values and release, and names its template', async () => {
    const root = await repository({
      'web/Chart.yaml': CHART['chart/Chart.yaml'],
      'web/templates/pod.yaml': `{{- if .Values.host }}\n${HOST_POD.replace('name: a}', 'name: "{{ .Release.Name }}"}')}{{- end }}`,
      'a,"b".yaml': 'host: true',
    });
    const flags = ['-f', '-', '--render', '--values', join(root, 'a,"b".yaml'), '--release', 'shop-web', '-o', 'json'];
    const { out } = await run(['check', join(root, 'web'), ...flags], NO_HOST);

    expect(JSON.parse(out).filter(({ result }) => result === 'denied')).toMatchObject([
      { object: 'Pod shop-web', file: join(root, 'web/templates/pod.yaml'), line: 3 },
    ]);
  });

  const chartOf = (templates) => ({
    'web/Chart.yaml': CHART['chart/Chart.yaml'],
    ...Object.fromEntries(Object.entries(templates).map(([name, text]) => [`web/templates/${name}`, text])),
  });

  it.each([
    ['semverCompare "<1.31-0" .Capabilities.KubeVersion.Version', ['--kubernetes', '1.30'], 1],
    ['semverCompare "<1.31-0" .Capabilities.KubeVersion.Version', ['--kubernetes', '1.33'], 0],
    ['.Capabilities.APIVersions.Has "policy/v1/PodDisruptionBudget"', [], 1],
  ])('renders a chart as the cluster would: %s, %j', async (condition, flags, code) => {
    const chart = chartOf({ 'a.yaml': DEPLOYMENT, 'pod.yaml': `{{- if ${condition} }}\n${HOST_POD}{{- end }}` });
    expect(await check(chart, NO_HOST, '--render', ...flags)).toMatchObject({ code });
  });

  it('tells two objects of one kind in a template apart', async () => {
    const chart = chartOf({ 'pods.yaml': `${POD}---\n${HOST_POD.replace('name: a}', 'name: "{{ .Chart.Name }}"}')}` });
    const { out } = await check(chart, NO_HOST, '--render', '-o', 'json');

    const judged = JSON.parse(out).filter(({ result }) => result !== 'skipped');
    expect(judged.map(({ result, line }) => `${result} ${line}`).sort()).toEqual(['allowed 2', 'denied 7']);
  });

  it('leaves out what an excluded template renders', async () => {
    const chart = chartOf({ 'a.yaml': DEPLOYMENT, 'smoke/pod.yaml': HOST_POD });
    expect(await check(chart, NO_HOST, '--render')).toMatchObject({ code: 1 });
    expect(await check(chart, NO_HOST, '--render', '--exclude', 'smoke')).toMatchObject({ code: 0 });
  });

  it('says that a named base is judged only through its overlay', async () => {
    const root = await repository({
      'base/kustomization.yaml': 'resources: [pod.yaml]',
      'base/pod.yaml': POD,
      'dev/kustomization.yaml': 'resources: [../base]\nnamespace: dev',
    });
    const result = await run(['check', join(root, 'base'), join(root, 'dev'), '-f', '-', '--render'], NO_HOST);
    expect(result).toMatchObject(says(0, 'judged only as a part of the kustomization'));
  });

  it('says what it could not render', async () => {
    expect(await check({ 'kustomization.yaml': 'resources: [gone.yaml]' }, NO_HOST, '--render')).toMatchObject(
      says(2, 'gone.yaml'),
    );
    const circle = {
      'a.yaml': POD,
      'a/kustomization.yaml': 'resources: [../b]',
      'b/kustomization.yaml': 'resources: [../a]\nnamespace: a',
    };
    expect(await check(circle, NO_HOST, '--render')).toMatchObject({ code: 3 });
    const root = await repository(CHART);
    expect(await run(['check', root, '-f', '-', '--render'], NO_HOST, root)).toMatchObject(
      says(2, 'helm is not installed'),
    );
  });
});

it('a patch that is named itself is not judged', async () => {
  const patch = join(await repository(OVERLAY), 'prod/patches/host.yaml');
  expect(await run(['check', patch, '-f', '-'], NO_HOST)).toMatchObject(says(3, 'kubectl kustomize'));
});

it.each(['check', 'lint'])('%s refuses a file above the limit, and a broken pattern', async (verb) => {
  const root = await repository({ 'a.json': '' });
  await truncate(join(root, 'a.json'), 600e6);
  const args = [verb, root, ...(verb === 'check' ? ['-f', '-'] : [])];
  expect(await run(args, NO_HOST)).toMatchObject(says(2, 'limit of 500 MiB'));
  expect(await run([...args, '--exclude', '{a'], NO_HOST)).toMatchObject(says(2, '`{a` is not a valid pattern'));
});

describe('lint and compile', () => {
  const policies = {
    'policy.yaml': policy('has(params.data)', 'pods', '', [
      'paramKind: {apiVersion: v1, kind: Secret}',
      'paramRef: {name: limits, namespace: a, parameterNotFoundAction: Deny}',
    ]),
    'param.yaml': object('v1', 'Secret', '', 'name: limits, namespace: a'),
  };
  const other = object('v1', 'Secret', 'data: {a: yes}');
  const files = { ...policies, ...CHART, ...OVERLAY, 'a.yaml': other, 'b.yaml': other, 'c.yaml': 'kind: Pod' };

  it('pass over what no policy uses', async () => {
    const root = await repository(files);
    expect(await run(['lint', root])).toMatchObject(says(0, 'nothing to report'));
    expect(await run(['compile', root])).toMatchObject(says(0, '1 policy, 1 binding, 1 param;'));
    expect(await findTests([root, join(root, 'policy.yaml')])).toEqual([]);
    expect(await run(['lint', join(root, 'c.yaml')])).toMatchObject({ code: 1 });
  });

  it.each(Object.entries({ ...policies, 'crd.yaml': 'kind: CustomResourceDefinition\n' }))(
    'do not pass over a broken %s',
    async (name, text) => {
      expect(await run(['compile', await repository({ ...files, [name]: `${text}a: [` })])).toMatchObject({ code: 1 });
    },
  );

  it('keep policies that a kustomization puts into a ConfigMap', async () => {
    const root = await repository({
      ...files,
      'kustomization.yaml': 'configMapGenerator: [{name: a, files: [a=policy.yaml]}]',
    });
    expect(await run(['compile', root])).toMatchObject(says(0, '1 policy'));
  });

  it('name a policy that only a chart renders', async () => {
    const root = await repository({ ...files, 'chart/templates/policy.yaml': `{{ if true }}\n${NO_HOST}` });
    expect(await run(['compile', root])).toMatchObject(says(0, 'policies that only `helm template'));
  });
});

it.each([
  ['tester', 0, 'allowed'],
  ['other', 1, 'denied'],
  ['', 3, 'undecided'],
])('check, test and the playground agree about access that is given to %j', async (user, code, result) => {
  const policies = policy("authorizer.group('').resource('pods').check('delete').allowed()");
  const rbac =
    user &&
    object(
      'rbac.authorization.k8s.io/v1',
      'ClusterRoleBinding',
      `roleRef: {kind: ClusterRole, name: cluster-admin}\nsubjects: [{kind: User, name: ${user}}]`,
    );
  expect(await check({ 'a.yaml': POD, 'b.yaml': rbac }, policies)).toMatchObject({ code });
  const cluster = `${policies}---\n${rbac}`;
  const test = {
    name: 'a',
    object: { apiVersion: 'v1', kind: 'Pod' },
    expect: code === 3 ? { error: 'access' } : { allowed: code === 0 },
  };
  expect(
    await run(['test', await repository({ 'a.yaml': cluster, 'tests.yaml': JSON.stringify([test]) })]),
  ).toMatchObject(says(0, '1 passed'));
  const situation = {
    cluster,
    object: POD,
    oldObject: '',
    operation: 'CREATE',
    user: 'tester',
    groups: '',
    kubernetes: '1.36',
  } as const;
  expect(await createPlayer().play(situation)).toMatchObject({ answer: { objects: [{ result: { result } }] } });
});

it.each(['test.yaml', 'tests.yml', 'Tests.yaml', 'more-cases.json'])(
  'test names %s, which it does not run',
  async (name) => {
    const tests = JSON.stringify([{ name: 'a', object: { apiVersion: 'v1', kind: 'Pod' }, expect: { allowed: true } }]);
    const root = await repository({
      'a/policy.yaml': NO_HOST,
      'a/tests.yaml': tests,
      [`b/${name}`]: tests,
      'c/test.yaml': POD,
    });

    const { code, text } = await run(['test', root]);
    expect([code, text.match(/skipped \S+/g)]).toEqual([0, [`skipped ${root}/b/${name}:`]]);
  },
);

describe('with Flux and Argo CD', () => {
  const NOT_SHOP = policy("request.namespace != 'shop'");
  const flux = (path, namespace = 'shop', source = 'flux-system') =>
    object(
      'kustomize.toolkit.fluxcd.io/v1',
      'Kustomization',
      `spec: {path: ${path}, targetNamespace: "${namespace}", sourceRef: {kind: GitRepository, name: ${source}}}`,
    );
  const argo = (source, namespace = 'shop') =>
    object(
      'argoproj.io/v1alpha1',
      'Application',
      `spec: {source: {${source}}, destination: {namespace: ${namespace}}}`,
    );
  const ELSEWHERE = POD.replace('name: a', 'name: a, namespace: other');
  const RELEASE = object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', 'spec: {chart: {spec: {chart: redis}}}');
  const GIT = { '.git/config': '[remote "origin"]\n\turl = git@git.example:us/fleet.git\n' };
  const ASSUMED = 'assumed the namespace `default` for Pod a';

  it.each([
    ['targetNamespace replaces a namespace', flux('./web'), { 'web/a/pod.yaml': ELSEWHERE }, 1, 'Pod shop/a'],
    ['a destination does not', argo('path: web'), { 'web/pod.yaml': ELSEWHERE }, 0, '2 allowed'],
    ['a destination fills one in', argo('path: web'), { 'web/pod.yaml': POD }, 1, 'Pod shop/a'],
    ['Argo CD does not recurse', argo('path: web'), { 'web/a/pod.yaml': POD }, 0, ASSUMED],
    ['unless it is told to', argo('path: web, directory: {recurse: true}'), { 'web/a/pod.yaml': POD }, 1, 'Pod shop/a'],
    ['two deliveries', `${flux('web', 'dev')}---\n${flux('web')}`, { 'web/pod.yaml': POD }, 1, '1 denied, 3 allowed'],
    [
      'a base elsewhere',
      flux('web'),
      { 'web/kustomization.yaml': 'resources: [../pod.yaml]', 'pod.yaml': POD },
      1,
      'Pod shop/a',
    ],
    ['a variable', flux('web', '$NS'), { 'web/pod.yaml': POD }, 0, ASSUMED],
    ['the root of another repository', flux('./', 'shop', 'vendor'), { ...GIT, 'pod.yaml': POD }, 0, ASSUMED],
    [
      'the same path in another repository',
      `${argo('path: web, repoURL: "https://git.example/them/a"')}---\n${argo('path: web, repoURL: "https://git.example/us/fleet"', 'dev')}`,
      { ...GIT, 'web/pod.yaml': POD },
      0,
      '3 allowed',
    ],
    ['a HelmRelease', RELEASE, {}, 3, 'its chart `redis` was not rendered'],
    ['a chart of a registry', argo('chart: redis'), {}, 3, 'its chart `redis` was not rendered'],
  ])('%s', async (_, delivery, files, code, text) => {
    expect(await check({ 'apps/a.yaml': delivery, ...files }, NOT_SHOP)).toMatchObject(says(code, text));
  });

  it.skipIf(tools.includes(undefined)).each([
    ['an overlay', { ...OVERLAY, 'a.yaml': flux('prod') }, 1, '1 denied, 1 allowed'],
    ['a base that an overlay includes too', { ...OVERLAY, 'a.yaml': flux('base') }, 1, '1 denied, 2 allowed'],
    [
      'a chart in its namespace',
      {
        ...CHART,
        'chart/templates/tests.yaml': ELSEWHERE.replace('other', '{{ .Release.Namespace }} ').replace(
          'name: a',
          'name: {{ .Release.Name }}',
        ),
        'a.yaml': argo('path: chart'),
      },
      1,
      'Pod shop/a',
    ],
    [
      'an app of apps',
      { ...CHART, 'chart/templates/tests.yaml': argo('path: web'), 'web/pod.yaml': POD },
      1,
      'Pod shop/a',
    ],
    [
      'other values',
      { ...CHART, 'a.yaml': argo('path: chart, helm: {valueFiles: [a]}', 'dev') },
      3,
      'not rendered with its values',
    ],
  ])('--render: %s', async (_, files, code, text) => {
    expect(await check(files, NOT_SHOP, '--render')).toMatchObject(says(code, text));
  });

  it('an assumed namespace is told only where it matters', async () => {
    const assumed = async (...rest) =>
      JSON.parse((await check({ 'a.yaml': DEPLOYMENT }, ...rest, '-o', 'json')).out)[0].assumedNamespace;
    expect([await assumed(NOT_SHOP), await assumed(NO_HOST), await assumed(NOT_SHOP, '-n', 'dev')]).toEqual([
      'default',
      undefined,
      undefined,
    ]);
  });
});

describe('the labels of a namespace', () => {
  const selecting = (selector) =>
    policy('false', 'pods', '', ['', `matchResources: {namespaceSelector: {matchLabels: {${selector}}}}`]);
  const IN_BLOG = { 'pod.yaml': POD.replace('name: a', 'name: a, namespace: blog') };
  const WITH_NAMESPACE = { ...IN_BLOG, 'ns.yaml': object('v1', 'Namespace', '', 'name: blog, labels: {team: blog}') };

  it.each([
    ['are asked for by a selector', IN_BLOG, selecting('team: blog'), 3, true],
    ['are asked for by an expression', IN_BLOG, policy('!has(namespaceObject.metadata.labels.team)'), 3, true],
    ['are read from a file', WITH_NAMESPACE, selecting('team: blog'), 1, false],
    ['are not needed for its name', IN_BLOG, selecting('kubernetes.io/metadata.name: blog'), 1, false],
    ['are not needed for another kind', IN_BLOG, selecting('team: blog').replace('[pods]', '[services]'), 0, false],
  ])('%s', async (_, files, policies, expected, isSaid) => {
    const { code, text } = await check(files, policies);
    expect([code, text.includes('no file has the labels')]).toEqual([expected, isSaid]);
  });
});

it('a warning under a denied object is marked', async () => {
  const warning = policy('false')
    .replaceAll(/(name|policyName): a/g, '$1: b')
    .replace('Deny', 'Warn');
  const { text } = await check({ 'pod.yaml': HOST_POD }, `${NO_HOST}---\n${warning}`);
  expect(text).toMatch(/hostNetwork\) b: failed expression: false \(warning\)/);
});
