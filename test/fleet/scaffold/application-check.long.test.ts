/** An application's repository checks its chart as docs/guides/application-teams.md says: by the Action, on GitLab, and by pre-commit. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { dirname, join, resolve } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { interpolate } from '../../cluster/production/expressions.ts';
import { runnerPath, startGitLab } from '../../cluster/production/gitlab.ts';
import { condaPrograms } from '../../support/conda.ts';
import { validating, validation } from '../../support/fixtures/policies.ts';
import { pythonPrograms } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');
const kubectl = await condaPrograms('kubernetes-client=1.34.3');
const preCommit = await pythonPrograms('pre-commit==4.7.0');
const runner = await runnerPath();

const page = await readFile('docs/guides/application-teams.md', 'utf8');
const [WORKFLOW, PIPELINE, HOOKS] = [...page.matchAll(/^```yaml\n(.*?)^```/gms)].map(([, text]) => parse(text));

const rule = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}';
const named = (policy) => policy.replace('{name: b}', `{name: ${/policyName: (.*)/.exec(policy)[1]}}`);
const FLEET = {
  'policies/host/policy.yaml': named(
    validating({ name: 'no-host', rule, spec: validation('!has(object.spec.hostNetwork)') }),
  ),
  'policies/owner.yaml': named(
    validating({
      name: 'known-owner',
      rule,
      spec: `paramKind: {apiVersion: v1, kind: ConfigMap}\n${validation('request.namespace in params.data')}`,
      binding:
        'validationActions: [Deny]\nparamRef: {name: owners, namespace: platform, parameterNotFoundAction: Deny}',
    }),
  ),
  'policies/sidecar.yaml': `{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicy, metadata: {name: team}, spec: {
    matchConstraints: {resourceRules: [${rule}]}, reinvocationPolicy: Never,
    mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: "Object{metadata: Object.metadata{labels: {'team': 'shop'}}}"}}]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, metadata: {name: team}, spec: {policyName: team}}`,
  'cluster-objects/edge/owners.yaml':
    '{apiVersion: v1, kind: ConfigMap, metadata: {name: owners, namespace: platform}, data: {shop: a}}',
};
const EXCEPTION = `{apiVersion: postern.dev/v1, kind: Exception, metadata: {name: web}, spec: {policies: [no-host], clusters: [edge],
  namespaces: [shop], objects: [{kind: Deployment, name: web}], reason: a test, owner: shop, expires: "2099-01-01"}}`;
const TEMPLATE = 'chart/templates/web.yaml';
const APPLICATION = {
  'chart/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
  'chart/values.yaml': 'host: false\n',
  [TEMPLATE]: `apiVersion: apps/v1
kind: Deployment
metadata: {name: "{{ .Release.Name }}"}
spec:
  template:
    spec:
      hostNetwork: {{ .Values.host }}
      containers: [{name: app, image: "app:1"}]
`,
  'values-prod.yaml': 'host: true\n',
  'plain.yaml':
    '# A Pod\napiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {hostNetwork: true, containers: [{name: a, image: "a:1"}]}\n',
};

let home = '';
const at = (path) => join(home, path);

/** With no credentials of any kind. */
function bash(script, folder, variables = {}) {
  const git = { GIT_AUTHOR_NAME: 'a', GIT_COMMITTER_NAME: 'a', EMAIL: 'a@example.com', GIT_TERMINAL_PROMPT: '0' };
  const PATH = [helm, kubectl, preCommit, process.env.PATH].join(':');
  const env = {
    HOME: home,
    PATH,
    POSTERN: resolve('dist/postern.mjs'),
    AWS_EC2_METADATA_DISABLED: 'true',
    ...git,
    ...variables,
  };
  return new Promise((done) => {
    const args = ['--norc', '-eo', 'pipefail', '-c', `exec 2>&1\n${script}`];
    execFile('bash', args, { cwd: at(folder), env }, (error, out) => done({ code: error?.code ?? 0, out }));
  });
}

async function succeed(script, folder) {
  const { code, out } = await bash(script, folder);
  expect(code, out).toBe(0);
}

async function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(at(`${folder}/${name}`)), { recursive: true });
    await writeFile(at(`${folder}/${name}`), text);
  }
}

/** A committed repository whose project has a bucket as its store. `prod` and `edge` differ by an exception and by `cluster-objects`. */
async function createFleet(repository, project, ci) {
  await mkdir(at(repository), { recursive: true });
  await succeed(`git init -qb main; node "$POSTERN" init ${project} --ci ${ci} --store s3://acme-policies`, repository);

  const folder = `${repository}/${project}`;
  const settings = parse(await readFile(at(`${folder}/postern.yaml`), 'utf8'));
  const clusters = { prod: {}, edge: {} };
  await write(folder, {
    ...FLEET,
    'policies/exception.yaml': EXCEPTION,
    'postern.yaml': stringify({ ...settings, clusters }),
  });
  await succeed('git add -A; git commit -qm policies', repository);
}

async function createApplication(files = {}) {
  const folder = (await mkdtemp(at('application-'))).slice(home.length + 1);
  await write(folder, { ...APPLICATION, ...files });
  await succeed('git init -qb main; git add -A; git commit -qm application', folder);
  return folder;
}

beforeAll(async () => {
  home = temporaryFolder('application');
  await createFleet('github/policies', '.', 'github');
  // The runner downloads an Action as an archive of its whole repository.
  await succeed('mkdir ../download; git archive HEAD | tar -xC ../download', 'github/policies');
}, 60_000);

describe.skipIf(!helm)('the Action', { timeout: 60_000 }, () => {
  async function runAction(changes = {}, files = {}) {
    const step = WORKFLOW.jobs.check.steps.at(-1);
    const path = at(`github/download/${/^acme\/policies\/(.+)@/.exec(step.uses)[1]}`);
    const action = parse(await readFile(join(path, 'action.yml'), 'utf8'));
    const given = { ...step.with, ...changes };
    expect(Object.keys(action.inputs)).toEqual(expect.arrayContaining(Object.keys(given)));

    const inputs = Object.fromEntries(
      Object.entries(action.inputs).map(([name, one]) => [name, given[name] ?? one.default]),
    );
    const [{ run, env }] = action.runs.steps;
    const folder = await createApplication(files);
    const script = interpolate({ run }, { inputs }).run;
    const { code, out } = await bash(script, folder, { GITHUB_ACTION_PATH: path, ...interpolate(env, { inputs }) });
    return { code, out, folder, annotations: out.split('\n').filter((line) => /^\s*::/.test(line)) };
  }

  it('fails at the template, and warns of the policy that it could not check', async () => {
    const { code, out, annotations } = await runAction();

    expect(code, out).toBe(1);
    expect(annotations).toEqual([
      expect.stringMatching(`^::error file=${TEMPLATE},line=2,title=no-host::Deployment shop/release-name: its Pods`),
      expect.stringMatching(
        `^::warning file=${TEMPLATE},line=2,title=known-owner::.*not checked.*kubectl get configmaps owners`,
      ),
    ]);
    expect(out).not.toContain('store');
  });

  it.each([
    ['passes with other values', { values: '' }, 0, '1 not checked'],
    ['can fail for a policy that was not checked', { values: '', 'fail-if-not-checked': true }, 3, '::error file='],
    [
      "has the cluster's exceptions and objects",
      { cluster: 'edge', release: 'web', 'fail-if-not-checked': true },
      0,
      '1 excepted',
    ],
    ["lacks another cluster's exception", { release: 'web' }, 1, '1 denied'],
    [
      'finds the line of a plain manifest',
      { path: 'plain.yaml\r\n\nchart\n', values: '' },
      1,
      '::error file=plain.yaml,line=2,',
    ],
    ['leaves out no policy for a pattern', { exclude: 'host' }, 1, 'no-host'],
    ['names the clusters after a slip', { cluster: 'prd' }, 2, 'there are prod, edge'],
    ['stops if it cannot build dependencies', { 'build-dependencies': 'gone' }, 2, 'dependencies of the chart gone'],
    ['needs a namespace', { namespace: '' }, 2, 'set the input "namespace"'],
    ['takes no other word for true', { 'fail-if-not-checked': 'yes' }, 2, 'must be true or false'],
  ])('%s', async (_, inputs, code, text) => {
    expect(await runAction(inputs)).toMatchObject({ code, out: expect.stringContaining(text) });
  });

  it('has one annotation for all objects of another namespace', async () => {
    const other = APPLICATION['plain.yaml'].replace('{name: a}', '{name: a, namespace: blog}');
    const { code, annotations } = await runAction({ path: 'blog' }, { 'blog/a.yaml': other, 'blog/b.yaml': other });
    expect([code, annotations]).toEqual([2, [expect.stringMatching(/^::error .*the input `path`.*`namespace`.*blog/)]]);
  });

  it('builds the locked dependencies of a chart, from a repository that Helm does not know', async () => {
    const charts = await createApplication({ 'chart/values.yaml': 'host: true' });
    const server = createServer((request, response) => {
      readFile(at(`${charts}${request.url}`)).then(
        (bytes) => response.end(bytes),
        () => response.writeHead(404).end(),
      );
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());

    const dependencies = [{ name: 'web', version: '1.0.0', repository: `http://127.0.0.1:${server.address().port}` }];
    const files = { 'shop/Chart.yaml': stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }) };
    await write(charts, files);
    await succeed('helm package chart; helm repo index .; helm dependency update shop', charts);
    const locked = { ...files, 'shop/Chart.lock': await readFile(at(`${charts}/shop/Chart.lock`), 'utf8') };

    const { code, out } = await runAction({ path: 'shop', 'build-dependencies': 'shop' }, locked);
    expect([code, out]).toEqual([1, expect.stringContaining('1 object: 1 denied')]);
  });

  it('takes its inputs as text', async () => {
    const odd = `$(touch ran) "; touch ran; ' *`;
    const files = { [`${odd}.yaml`]: 'host: true', '--policies=x.yaml': APPLICATION['plain.yaml'] };
    const inputs = { values: `${odd}.yaml`, path: 'chart\n--policies=x.yaml', exclude: odd, as: odd };
    const { code, out, folder } = await runAction(inputs, files);

    expect([code, existsSync(at(`${folder}/ran`))], out).toEqual([1, false]);
    expect(out).toContain('2 objects: 2 denied');
  });
});

it.skipIf(!helm)("the page's command shows a patch", async () => {
  const [command] = /^\.\.\/policies\/.*/m.exec(page);
  await write('github/shop', APPLICATION);
  const { out } = await bash(command, 'github/shop');
  expect(out).toMatch(/All changes:\n(.*\n)* +\+ +team: shop/);
});

it.skipIf(!helm || !preCommit)('the hook refuses a commit until the chart is fixed', { timeout: 60_000 }, async () => {
  const repos = [{ ...HOOKS.repos[0], repo: at('github/policies') }];
  const folder = await createApplication({ '.pre-commit-config.yaml': stringify({ repos }) });
  await succeed('pre-commit install', folder);
  const commit = (values) => bash(`echo '${values}' > values-prod.yaml; git commit -qam values`, folder);

  expect(await commit('host: yes')).toMatchObject({ code: 1, out: expect.stringContaining(`${TEMPLATE}:2`) });
  expect(await commit('host: false')).toMatchObject({
    code: 0,
    out: expect.stringContaining('known-owner: not checked'),
  });
});

it.skipIf(!kubectl || !preCommit)(
  'a remote base leaves the clone of the hook alone',
  { timeout: 120_000 },
  async () => {
    const base = await createApplication({
      'web/kustomization.yaml': 'resources: [map.yaml]',
      'web/map.yaml': '{apiVersion: v1, kind: ConfigMap, metadata: {name: web}}',
    });
    const hooks = [{ id: 'postern-check', args: ['--cluster=prod', '--namespace=shop', 'deploy'] }];
    const clone = await createApplication({
      '.pre-commit-config.yaml': stringify({ repos: [{ repo: at('github/policies'), rev: 'main', hooks }] }),
      'deploy/kustomization.yaml': `resources: ['file://${at(base)}//web?ref=main']\n`,
    });
    await succeed(`pre-commit install; git worktree add -q ../${clone}-feature`, clone);
    const config = await readFile(at(`${clone}/.git/config`), 'utf8');

    for (const folder of [`${clone}-feature`, clone]) {
      const commit = await bash('echo "# changed" >> deploy/kustomization.yaml; git commit -qam change', folder);

      expect(commit).toMatchObject({ code: 0, out: expect.stringContaining('1 object: 1 allowed') });
      expect(await readFile(at(`${clone}/.git/config`), 'utf8')).toBe(config);
      expect((await bash('git status --short; git diff --name-only HEAD~', folder)).out).toBe(
        'deploy/kustomization.yaml\n',
      );
    }
  },
);

it.skipIf(!helm || !runner)(
  "GitLab's job fetches a project in a folder with its job token",
  { timeout: 120_000 },
  async () => {
    await createFleet('gitlab/fleet', 'admission', 'gitlab');
    await succeed('git clone -q --bare . ../acme/policies.git', 'gitlab/fleet');
    // gitlab-ci-local reads an included file without credentials.
    const [open, guarded] = [await startGitLab(at('gitlab'), {}), await startGitLab(at('gitlab'), {}, 'of-the-job')];
    onTestFinished(() => [open, guarded].forEach((server) => void server.stop()));

    const [included] = PIPELINE.include;
    const values = '$HOME `touch ran`.yaml';
    const include = [{ ...included, file: `admission/${included.file}`, inputs: { ...included.inputs, values } }];
    const folder = await createApplication({ '.gitlab-ci.yml': stringify({ include }), [values]: 'host: true' });
    const script = `git remote add origin ${open.url}/acme/shop.git
    gitlab-ci-local --force-shell-executor --variable CI_SERVER_URL=${guarded.url} --variable CI_JOB_TOKEN=of-the-job`;
    const { code, out } = await bash(script, folder, { PATH: `${helm}:${runner}` });

    expect([code, existsSync(at(`${folder}/ran`))], out).toEqual([1, false]);
    expect(out).toContain('1 object: 1 denied');
    expect(JSON.parse(await readFile(at(`${folder}/postern-code-quality.json`), 'utf8'))).toMatchObject([
      { check_name: 'no-host', severity: 'major', location: { path: TEMPLATE, lines: { begin: 2 } } },
      { check_name: 'known-owner', severity: 'minor' },
    ]);
    expect(parse(await readFile(at('gitlab/fleet/.pre-commit-hooks.yaml'), 'utf8'))).toMatchObject([
      { id: 'postern-check', entry: 'admission/postern/check/check.sh' },
    ]);
  },
);

it.skipIf(!runner)(
  "GitLab's job has rules only if it is asked to join merge request pipelines",
  { timeout: 120_000 },
  async () => {
    const include = [{ job: 'usual' }, { job: 'joining', 'merge-request-pipeline': true }].map((inputs) => ({
      local: 'check.yml',
      inputs: { ...PIPELINE.include[0].inputs, ...inputs },
    }));
    const template = await readFile('deploy/check/gitlab.yml', 'utf8');
    const folder = await createApplication({ '.gitlab-ci.yml': stringify({ include }), 'check.yml': template });

    const { out } = await bash('gitlab-ci-local --preview 2> /dev/null', folder, { PATH: runner });
    const { usual, joining } = parse(out);
    expect(usual).not.toHaveProperty('rules');
    expect(joining.rules).toContainEqual({ if: '$CI_PIPELINE_SOURCE == "merge_request_event"' });
  },
);

it.each(['github', 'gitlab'])(
  'the printed `git add` takes all that init wrote for %s',
  { timeout: 60_000 },
  async (ci) => {
    const folder = await createApplication();
    const init = `node "$POSTERN" init admission --gitops --ci ${ci} --store s3://acme-policies`;
    const [add] = /git add( \S+)+/.exec((await bash(init, folder, { AWS_REGION: 'eu-west-1' })).out);

    const script = `(cd admission; ${add}\n); git ls-files --others --exclude-standard`;
    expect(await bash(script, folder)).toEqual({ code: 0, out: '' });
  },
);

it("an upgrade adds the files once, and keeps the user's own hooks", { timeout: 60_000 }, async () => {
  const own = '# Ours\r\n- {id: lint, name: lint, entry: lint.sh, language: script}';
  await succeed('git clone -q policies older; rm -r older/postern/check', 'github');
  await write('github/older', { '.pre-commit-hooks.yaml': own });
  await succeed(
    'node "$POSTERN" init --upgrade .; node "$POSTERN" init --upgrade .; test -x postern/check/check.sh',
    'github/older',
  );

  const hooks = await readFile(at('github/older/.pre-commit-hooks.yaml'), 'utf8');
  expect(hooks.startsWith(`${own}\r\n`)).toBe(true);
  expect(parse(hooks).map(({ id }) => id)).toEqual(['lint', 'postern-check']);
  expect(existsSync(at('github/older/postern/check/action.yml'))).toBe(true);
});

it('an upgrade leaves a list of hooks that no item can follow', { timeout: 60_000 }, async () => {
  const own = '[{id: lint, name: lint, entry: lint.sh, language: script}]\n';
  await succeed('git clone -q policies flow', 'github');
  await write('github/flow', { '.pre-commit-hooks.yaml': own });
  await succeed('node "$POSTERN" init --upgrade .', 'github/flow');

  expect(await readFile(at('github/flow/.pre-commit-hooks.yaml'), 'utf8')).toBe(own);
});
