/** With the flags of an application's CI job, `check` judges what a repository deploys, and names what it cannot judge. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { condaPrograms } from '../../../support/conda.ts';
import { validating, validation } from '../../../support/fixtures/policies.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const tools = [await condaPrograms('kubernetes-client=1.34.3'), await condaPrograms('kubernetes-helm=4.2.0')];

const noHost = (operations = 'CREATE, UPDATE', parts = {}) =>
  validating({
    rule: `{apiGroups: [""], apiVersions: [v1], operations: [${operations}], resources: [pods]}`,
    spec: validation('!has(object.spec.hostNetwork)'),
    ...parts,
  });
const object = (apiVersion, kind, metadata, rest = '') =>
  `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {${metadata}}\n${rest}\n`;
const pod = (name, host = false) =>
  object('v1', 'Pod', `name: ${name}`, `spec: {hostNetwork: ${host}, containers: [{name: a, image: a}]}`);
const HOST_POD = pod('host', true);
const HOST_PATCH = object('v1', 'Pod', 'name: web, namespace: system', 'spec: {hostNetwork: true}');
const flux = (more) =>
  object(
    'kustomize.toolkit.fluxcd.io/v1',
    'Kustomization',
    'name: a, namespace: flux-system',
    `spec: {path: web, ${more}}`,
  );
const argo = (source) =>
  object('argoproj.io/v1alpha1', 'Application', 'name: a, namespace: argocd', `spec: {source: {${source}}}`);

const PLAIN = { 'web/pod.yaml': pod('web') };
const OVERLAY = { ...PLAIN, 'web/kustomization.yaml': 'resources: [pod.yaml]' };
const IN_ROOT = { ...PLAIN, 'kustomization.yaml': 'resources: [web/pod.yaml]' };
const CHART = { 'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n', 'web/templates/pod.yaml': pod('web') };
const withTemplate = (text) => ({ ...CHART, 'web/templates/more.yaml': text });
const onUpgrade = (text) => withTemplate(`{{- if .Release.IsUpgrade }}\n${text}\n{{- end }}`);

/** A flag that begins with `./` is a path in the repository. */
async function check(files, { flags = [], mode = 'skip', policies = noHost() } = {}) {
  const root = temporaryFolder('deployed');
  for (const [name, text] of Object.entries({ '.git/config': '', ...files })) {
    await mkdir(dirname(join(root, name)), { recursive: true });
    await writeFile(join(root, name), text);
  }

  const given = flags.map((flag) => (flag.startsWith('./') ? join(root, flag) : flag));
  const {
    code,
    out: stdout,
    err,
  } = await runPostern(['check', root, '-f', '-', '--render', '-n', 'shop', '--missing-facts', mode, ...given], {
    stdin: policies,
    env: { PATH: tools.join(':') },
  });
  const [out, errors] = [stdout, err].map((text) => text.replaceAll(`${root}/`, ''));
  return { code, out, text: `${out}${errors}`.replace(/\s+/g, ' ') };
}
const says = (code, text) => ({ code, text: expect.stringContaining(text) });

describe.skipIf(tools.includes(undefined))('a repository', { timeout: 60_000 }, () => {
  it.each([
    ['values in a chart', { ...CHART, 'web/ci/daemon.yaml': 'kind: DaemonSet' }],
    [
      'values elsewhere',
      { ...PLAIN, 'values-dev.yaml': 'kind: DaemonSet', 'dev.yaml': 'kind: DaemonSet\nreplicas: 2' },
    ],
    ['an unused patch', { ...OVERLAY, 'web/host_patch.yaml': HOST_PATCH }],
    ['an unused patch below the root', { ...IN_ROOT, 'patches/host.yaml': HOST_PATCH }],
    ['an unused broken file', { ...OVERLAY, 'web/old/a.yaml': 'kind: [' }],
    [
      'an unused component',
      {
        ...PLAIN,
        'extra/kustomization.yaml': 'kind: Component\nresources: [a.yaml]\nnamespace: a',
        'extra/a.yaml': pod('a, namespace: b'),
      },
    ],
    ["an editor's settings", { ...PLAIN, '.vscode/tasks.json': '{\n// Build\n"group": {"kind": "build"}\n"a": 1}' }],
    [
      'a file of Backstage',
      { ...PLAIN, 'a.yaml': object('backstage.io/v1alpha1', 'Component', 'name: a, namespace: b') },
    ],
    ["Go's modules", { ...PLAIN, 'vendor/modules.txt': '', 'vendor/a.yaml': HOST_POD }],
    ['templates of pages', { ...PLAIN, 'README.md.tpl': HOST_POD, 'page.html.j2': '{{ title }}' }],
    ['the namespaces of Flux and Argo CD', { ...PLAIN, 'a.yaml': flux('patches: []'), 'b.yaml': argo('path: web') }],
    ['an object that Flux puts into its own namespace', { 'web/a.yaml': pod('a, namespace: b'), 'a.yaml': flux('') }],
    [
      'a question for an API',
      withTemplate(`{{- if not (.Capabilities.APIVersions.Has "apiregistration.k8s.io/v1") }}\n${HOST_POD}{{- end }}`),
    ],
  ])('passes even a strict check with %s', async (_, files) => {
    expect(await check(files, { mode: 'fail' })).toMatchObject(says(0, 'allowed'));
  });

  it.each([
    ['a broken file that is deployed', { ...OVERLAY, 'web/pod.yaml': 'kind: [' }, [], 2],
    ["a broken file in a chart's crds", { ...CHART, 'web/crds/a.yaml': 'kind: [' }, [], 2],
    ['a file of --values', { ...CHART, 'prod.yaml': 'kind: DaemonSet' }, ['--values', './prod.yaml'], 0],
    ['an unused file that is named', { ...OVERLAY, 'web/a.yaml': HOST_POD }, ['./web/a.yaml'], 1],
    ...['jobs/a.yaml', 'os-patching/a.yaml', 'patches/a.yaml', 'jobs/values-exporter.yaml'].map((file) => [
      `a whole object in ${file}, below a kustomization in the root`,
      { ...IN_ROOT, [file]: HOST_POD },
      [],
      1,
    ]),
    ['a broken file in os-patching', { ...IN_ROOT, 'os-patching/a.yaml': 'kind: [' }, [], 2],
    [
      'a folder in an overlay that Argo CD delivers',
      { ...OVERLAY, 'web/jobs/a.yaml': HOST_POD, 'a.yaml': argo('path: web/jobs') },
      [],
      1,
    ],
    [
      'an excluded base of an overlay',
      { ...OVERLAY, 'web/pod.yaml': HOST_POD, 'prod/kustomization.yaml': 'resources: [../web]' },
      ['--exclude', 'web'],
      1,
    ],
    [
      'an Argo Rollout of another namespace',
      { 'a.yaml': object('argoproj.io/v1alpha1', 'Rollout', 'name: a, namespace: b') },
      [],
      2,
    ],
  ])('with %s', async (_, files, flags, code) => {
    expect(await check(files, { flags })).toMatchObject({ code });
  });

  it('is not exempted by an unused Namespace', async () => {
    const binding = 'validationActions: [Deny]\nmatchResources: {namespaceSelector: {matchLabels: {env: prod}}}';
    const namespace = (env) => object('v1', 'Namespace', `name: shop, labels: {env: ${env}}`);
    const files = {
      ...OVERLAY,
      'web/pod.yaml': HOST_POD,
      'a.yaml': namespace('prod'),
      'web/dev.yaml': namespace('dev'),
    };
    expect(await check(files, { policies: noHost('CREATE', { binding }) })).toMatchObject({ code: 1 });
  });

  it.each([
    ["Flux's patches", { ...PLAIN, 'a.yaml': flux('patches: [{patch: a}]') }, 'does not apply its `patches`'],
    ["Argo CD's images", { ...PLAIN, 'a.yaml': argo('path: web, kustomize: {images: [a]}') }, '`kustomize.images`'],
    ["Argo CD's overrides", { ...OVERLAY, 'web/.argocd-source.yaml': 'kustomize: {images: [a]}' }, 'cannot render'],
    ['a path of another repository', { 'a.yaml': argo('path: gone') }, 'its path `gone` was not found'],
    [
      "Argo CD's hydrator",
      { 'a.yaml': argo('path: gone').replace(/source: (\{.*?\})/, 'sourceHydrator: {drySource: $1}') },
      'does not apply its `sourceHydrator`',
    ],
    ['Jsonnet', { ...PLAIN, 'a.jsonnet': "{apiVersion: 'v1', kind: 'Pod'}" }, 'a.jsonnet:1'],
    ['text templates', { ...PLAIN, 'a.yaml.j2': HOST_POD, 'b.yaml.j2': HOST_POD }, 'The same holds for b.yaml.j2'],
    ['ytt', { 'a.yaml': object('v1', 'ConfigMap', 'name: a', 'data: #@ data.values') }, 'cannot render'],
    ['a helmfile', { ...PLAIN, 'a.yaml': 'releases: [{name: a, chart: a/b}]' }, 'cannot render'],
    [
      'a violator that its overlay does not list',
      { ...OVERLAY, 'web/dispatcher.yaml': HOST_POD },
      'it would be denied',
    ],
    ['a whole violator that is named like a patch', { ...OVERLAY, 'web/patcher.yaml': HOST_POD }, 'it would be denied'],
    [
      'a chart that refuses a blind upgrade',
      onUpgrade('{{ fail "give the password" }}'),
      'only an install was checked',
    ],
    ['a removed API in an upgrade', onUpgrade(object('batch/v1beta1', 'CronJob', 'name: a')), 'on an upgrade: the API'],
  ])('gets a warning for %s, which fails only a strict check', async (_, files, text) => {
    const lenient = await check(files);
    expect(lenient).toMatchObject(says(0, text));
    expect(lenient.text).toContain('warning, not checked:');
    expect(await check(files, { mode: 'fail' })).toMatchObject(says(3, 'fails the check:'));
  });

  it.each([
    ['`lookup`', `{{- if (lookup "v1" "Secret" "a" "b") }}\n${HOST_POD}{{- end }}`, true],
    ['nothing for the word in a text', '# A lookup of names\n{{ .Values.lookup }}', false],
  ])('names %s in a template, and passes even a strict check', async (_, template, isNamed) => {
    const { code, text } = await check(withTemplate(template), { mode: 'fail' });
    expect([code, text.includes('web/templates/more.yaml:1 `lookup` finds nothing')], text).toEqual([0, isNamed]);
  });

  it('with only templates does not pass', async () => {
    const { code, out } = await check({ 'a.yaml.j2': HOST_POD }, { flags: ['-o', 'github'] });
    expect(code).toBe(2);
    expect(out).toMatch(/^::error title=postern::set the input `path`.*\n::warning file=a.yaml.j2/);
  });

  const CHANGING = pod('a', '{{ .Release.IsUpgrade }}');
  const HOOK = CHANGING.replace('name: a', 'name: a, annotations: {helm.sh/hook: pre-upgrade}');

  it.each([
    ['a new object', onUpgrade(HOST_POD), 'CREATE', 1, 'on an upgrade: failed'],
    ['a changed object, as an update', withTemplate(CHANGING), 'UPDATE', 1, 'on an upgrade: failed'],
    ['no changed object as a new one', withTemplate(CHANGING), 'CREATE', 0, '3 allowed'],
    ['a changed hook as a new object', withTemplate(HOOK), 'CREATE', 1, 'on an upgrade: failed'],
    [
      'no random name twice',
      { ...onUpgrade(''), 'web/templates/pod.yaml': pod('a{{ randNumeric 20 }}') },
      'CREATE',
      0,
      '1 object:',
    ],
  ])('an upgrade judges %s', async (_, files, operation, code, text) => {
    expect(await check(files, { policies: noHost(operation) })).toMatchObject(says(code, text));
  });

  it('-o yaml prints nothing of an upgrade, but each manifest, because `--prune` would delete its object', async () => {
    const { out } = await check({ ...onUpgrade(pod('later')), 'web/a.yaml': pod('unused') }, { flags: ['-o', 'yaml'] });
    expect(out.match(/(?<=^ {2}name: ).*/gm)).toEqual(['web', 'unused']);
  });

  it.each([
    [
      '`namespace` to the one that they name (blog)',
      { 'a.yaml': pod('a, namespace: blog'), 'b.yaml': pod('b, namespace: blog') },
    ],
    [
      '`kubectl kustomize --enable-helm',
      { ...PLAIN, 'web/kustomization.yaml': 'resources: [pod.yaml]\nhelmCharts: [{name: a}]' },
    ],
    ['its `values`', withTemplate('{{ required "a host" .Values.host }}')],
    [
      '`build-dependencies`',
      { ...CHART, 'web/Chart.yaml': `${CHART['web/Chart.yaml']}dependencies: [{name: a, version: 1.0.0}]` },
    ],
  ])('gets one message that names %s', async (advice, files) => {
    const { code, text } = await check(files);
    expect([code, text.split(advice).length - 1], text).toEqual([2, 1]);
  });

  it("has a finding of each overlay at the object's own file and line", async () => {
    const files = {
      ...OVERLAY,
      'web/pod.yaml': `${pod('web')}---\n${pod('web-host', true)}`,
      'dev/kustomization.yaml': 'resources: [../web]\nnamePrefix: dev-',
      'prod/kustomization.yaml': 'resources: [../web]\nconfigMapGenerator: [{name: a}]',
    };
    const rows = JSON.parse((await check(files, { flags: ['-o', 'json'] })).out);

    expect(rows.filter(({ result }) => result === 'denied')).toMatchObject([
      { file: 'web/pod.yaml', line: 6, kustomization: 'dev/kustomization.yaml' },
      { file: 'web/pod.yaml', line: 6, kustomization: 'prod/kustomization.yaml' },
    ]);
    expect(rows.find((row) => row.object.startsWith('ConfigMap')).file).toBe('prod/kustomization.yaml');
  });

  it('has a finding at its line of a long template', async () => {
    const pods = Array.from({ length: 30 }, (_, index) => pod(`p${index}`, index === 20));
    expect(await check(withTemplate(pods.join('---\n')))).toMatchObject(says(1, 'web/templates/more.yaml:102'));
  });
});
