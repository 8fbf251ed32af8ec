import { execFileSync, spawnSync } from 'node:child_process';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, relative, resolve } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { postern } from '#apps/cli/postern.ts';
import { isAddable, loadProject } from '#fleet/project';
import { seal, unseal } from '#runtime/bundle';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';
import { NODE } from '../../support/short-lived-node.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder = '';
beforeEach(async () => {
  folder = temporaryFolder('init');
});

const init = (flags = [], env = {}) => runPostern(['init', folder, ...flags], { env });
const read = (name) => readFile(join(folder, name), 'utf8');
const PLATFORMS = [
  [[]],
  [['--store', 's3://bundles/fleet/']],
  [['--store', 'r2://abc.eu/bundles/']],
  [['--store', 's3://bundles', '--url', 'https://gate.infra.svc']],
];

it('`lint` passes at the root of a new project, which has JSON Schemas too', async () => {
  await init();
  const { code, err } = await runPostern(['lint', folder]);
  expect(code, err).toBe(0);
});

it('declares each context under a valid name of its own', async () => {
  const contexts = {
    prod: 'prod',
    'shop-eu': 'arn:aws:eks:eu-west-1:123456789012:cluster/Shop_EU',
    'prod-2': 'gke_project_europe-west1-b_prod',
    web: 'ci@example.com@web.us-east-1.eksctl.io',
    kubernetes: 'kubernetes-admin@kubernetes',
    no: 'no',
    cluster0: '0',
    cluster: '本番',
    'a-b-c': '{a, b}: #c',
    ['x'.repeat(58)]: 'x'.repeat(200),
  };
  await init([...Object.values(contexts), 'prod'].flatMap((context) => ['--context', context]));
  expect(Object.entries((await loadProject(folder)).clusters)).toEqual(
    Object.entries(contexts).map(([name, context]) => [name, { context }]),
  );
  expect(await read('postern.yaml')).toContain('\nclusters:\n  prod: {context: prod}\n');
});

it('without a context there is an example that works once it is uncommented', async () => {
  await init(['--store', 's3://bundles', '--url', 'https://gate.infra.svc']);
  expect((await loadProject(folder)).clusters).toEqual({});
  await writeFile(join(folder, 'postern.yaml'), (await read('postern.yaml')).replace(/^# (clusters:| {2})/gm, '$1'));
  expect((await loadProject(folder)).clusters).toEqual({ prod: { context: 'prod', service: 'infra/gate' } });
});

it.each([
  ['inside the project', (project) => join(project, 'data: #1'), true],
  ['beside the project', (project) => `${project}-store`, false],
  ['by a relative path', (project) => `./${relative('.', join(project, 'bundles'))}`, true],
])('a folder %s is a store', async (_, pathFor, isIgnored) => {
  const store = pathFor(folder);

  expect(await init(['--store', store])).toMatchObject({ code: 0, out: expect.stringContaining('postern serve') });
  expect((await loadProject(folder)).store).toBe(resolve(store));
  expect((await read('.gitignore')).includes(`\n/${basename(store)}/\n`)).toBe(isIgnored);
});

it('names the Node that wrangler needs, if this one is older', async () => {
  const stepsOn = async (node, store) => {
    const versions = vi.spyOn(process, 'versions', 'get').mockReturnValue({ ...process.versions, node });
    const { out } = await runPostern(['init', temporaryFolder('init'), '--store', store]);
    versions.mockRestore();
    return out;
  };

  expect(await stepsOn('22.9.0', 'r2://abc/bundles')).toMatch(/first install Node 22\.19 or newer.*22\.9\.0/);
  expect(await stepsOn('22.19.0', 'r2://abc/bundles')).not.toContain('install Node');
  expect(await stepsOn('20.19.0', 's3://bundles')).not.toContain('install Node');
});

it.each([
  ['--store', 'folder', '--store must be s3://'],
  ['--store', '/', 'holds the project'],
  ['--store', 'ftp://bundles', 'invalid store'],
  ['--store', 's3://bundles/a//b', 'single slashes'],
  ['--store', 's3://bundles/*', 'use letters'],
  ['--url', 'localhost:8443', '--url must be'],
  ['--name', 'my-team', '--name must have'],
  ['--platform', 'lambda', '--platform lambda needs --store s3://'],
  ['--ci', 'jenkins', '--ci must be one of'],
  ['--context', '', '--context is empty'],
])('refuses %s "%s"', async (flag, value, why) => {
  expect(await init([flag, value])).toMatchObject({ code: 2, err: expect.stringContaining(why) });
  expect((await init()).code).toBe(0);
});

it('a run that ended early is finished with the keys that it made', async () => {
  await init();
  const before = await read('postern.yaml');
  await rm(join(folder, 'postern.yaml'));
  await writeFile(join(folder, '.gitignore'), 'mine\n');
  expect((await init()).out).toContain('kept your .gitignore;');
  expect(await read('postern.yaml')).toBe(before);
  const sealed = await seal((await loadProject(folder)).sealingKey, 'text');
  expect(await unseal(await read('.postern/unsealing-key.pem'), sealed)).toBe('text');
});

it('a project has the notices and the SBOM of what it bundles', async () => {
  await init();
  expect(await read('postern/THIRD_PARTY_NOTICES.txt')).toContain('hono');
  expect(JSON.parse(await read('postern/sbom.cdx.json')).bomFormat).toBe('CycloneDX');
});

it('Git takes the certificate and no key', async () => {
  await init();
  expect(String(execFileSync('sh', ['-c', 'git init -q && git add .postern && git ls-files'], { cwd: folder }))).toBe(
    '.postern/.gitignore\n.postern/tls.crt\n',
  );
});

it.each(PLATFORMS)('%j: the steps lead to webhooks, and an upgrade finds no difference', async (flags) => {
  const { out } = await init(flags, { AWS_REGION: 'us-west-2' });
  const { url, clusters, out: folder } = parse(await read('postern.yaml'));
  const last = url || clusters || folder ? 'postern sync' : 'kubectl --context prod apply -f prod-webhooks.yaml';

  expect(out.split('\n').at(-2)).toBe(`  ${last}`);
  expect((await init(['--upgrade'])).out).toMatch(/^\S+ is of this version now.*\n$/);
});

it.each([
  [{}, undefined],
  [{ AWS_DEFAULT_REGION: 'us-west-2' }, 'us-west-2'],
])('with %j the chart has the region %s, or a step names it', async (env, region) => {
  const { out } = await init(['--store', 's3://bundles', '--url', 'https://gate.infra.svc'], env);
  expect(parse(await read('values.yaml')).env.AWS_REGION).toBe(region);
  expect(out.includes('set env.AWS_REGION')).toBe(region === undefined);
});

describe.each(['s3://bundles/fleet', 'r2://abc/bundles'])('--gitops with %s', (store) => {
  const flags = ['--gitops', '--store', store, '--context', 'me@Shop'];

  it.each([
    ['an empty folder', 'true'],
    ['a repository', 'git init -q'],
  ])('takes at most ten steps from %s, and makes no unsealing key', async (_, line) => {
    inProject(line);
    const { out } = await runPostern(['init', join(folder, 'teams/admission'), ...flags]);
    // A step is a command, or a comment that no command follows. `init` is one too. Whether Node must be
    // installed first depends on the machine.
    const steps = out.replace(/^.*first install Node.*\n/m, '').match(/^ {2}(?:[^#\n].*|#.*(?=\n {2}#))$/gm);
    expect(1 + steps.length).toBeLessThanOrEqual(10);
    expect(steps).toContain('  postern join shop --context me@Shop');
    expect(await readdir(join(folder, 'teams/admission/.postern'))).not.toContain('unsealing-key.pem');
    const project = await loadProject(join(folder, 'teams/admission'));
    expect(project).toMatchObject({ branch: 'postern-manifests', clusters: {} });
    expect([project.prefilter, project.mutateFirst]).toEqual([undefined, undefined]);
    expect(project.sealingKey).toBeUndefined();
  });

  it('writes the workflow into the root of the repository, where an upgrade finds it', async () => {
    inProject('git init -q');
    const project = join(folder, 'teams/admission');
    await runPostern(['init', project, ...flags]);
    const { on, defaults } = parse(await read('.github/workflows/policies.yml'));
    expect([on.push.paths, defaults.run['working-directory']]).toEqual([['teams/admission/**'], 'teams/admission']);
    const { out } = await runPostern(['init', '--upgrade', project]);
    expect(out).toMatch(/^\S+ is of this version now.*\n$/);
  });
});

const COMMIT = 'git -c user.name=a -c user.email=a@example.com commit -qm first --allow-empty';

it.each([
  ['the default branch is `master`', `git init -qb master; ${COMMIT}; git switch -qc feature`, 'master'],
  [
    'a clone knows it',
    `git init -qb main; ${COMMIT}; git symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/a/b`,
    'a/b',
  ],
  ['the repository is new', 'git init -qb trunk', 'trunk'],
])('the workflow syncs the right branch if %s', async (_, line, branch) => {
  inProject(line);
  const env = { PATH: process.env.PATH };
  await init(['--gitops', '--store', 's3://bundles'], env);
  const text = await read('.github/workflows/policies.yml');
  expect(parse(text).on.push.branches).toEqual([branch]);
  expect(parse(text).jobs.sync.if).toContain(`'refs/heads/${branch}'`);
  expect(text).not.toMatch(/\bmain\b/);
  expect((await init(['--upgrade'], env)).out).toMatch(/^\S+ is of this version now.*\n$/);
});

it('two projects on Cloudflare share no name, also after an interrupted run and an upgrade', async () => {
  inProject('git init -q');
  const make = (path, io = testIo()) =>
    postern(['init', join(folder, path), '--gitops', `--store=r2://abc/${path.replace('/', '-')}`], io);
  const namesIn = async (project, file) => {
    await make(project);
    await rm(join(folder, project, 'postern.yaml'));
    await make(project);
    const { out } = await runPostern(['init', '--upgrade', join(folder, project)]);
    expect(out).toMatch(/^\S+ is of this version now.*\n$/);
    const text = await read(`.github/workflows/${file}`);
    const { jobs, concurrency } = parse(text);
    const { metadata, spec } = parse(await read(`${project}/postern/argo-cd.yaml`));
    const workers = (await read(`${project}/wrangler.toml`)) + (await read(`${project}/wrangler.store.toml`));
    return [
      [concurrency.group, jobs.plan.name, jobs.sync.environment],
      text.match(/secrets\.\w+(STORE|CLOUDFLARE)\w+|\S+\.yml/g),
      (await read(`${project}/postern/ci/project.sh`)).match(/^(ID|PREFIX|WORKFLOW|DATASET|BRANCH)=.*/gm),
      workers.match(/^(name|service|dataset) = .*/gm),
      [metadata.name, spec.template.metadata.name, spec.template.spec.source.targetRevision],
      spec.generators[0].clusters.selector.matchExpressions[0].key,
    ].flat();
  };
  const [first, second] = [
    await namesIn('production', 'policies.yml'),
    await namesIn('staging', 'policies-staging.yml'),
  ];
  expect(first.filter((name) => second.includes(name))).toEqual([]);
  const io = testIo();
  expect([await make('eu/staging', io), io.errors()]).toEqual([2, expect.stringContaining('--name')]);
});

it.each([
  [
    'https://Gate.example.com/',
    ['routes = [{pattern = "gate.example.com", custom_domain = true}]', 'workers_dev = false'],
  ],
  ['https://postern.team.workers.dev', ['workers_dev = true']],
  ['https://gate.internal:8443', ['workers_dev = false']],
])('the Worker at %s has %j', async (url, lines) => {
  await init(['--store', 'r2://abc/bundles', '--url', url]);
  expect((await read('wrangler.toml')).match(/^(routes|workers_dev) .*/gm)).toEqual(lines);
});

it.each([
  ['beside it', 'staging', []],
  ['elsewhere in the repository', 'eu/staging', ['--gitops']],
])('the store of a project %s is refused before anything is written', async (_, path, flags) => {
  inProject('git init -q');
  await runPostern(['init', join(folder, 'production'), '--store=s3://bundles', ...flags]);
  const before = await readdir(folder);

  const { code, err } = await runPostern(['init', join(folder, path), '--store=s3://bundles/', ...flags]);

  expect([code, err]).toEqual([2, expect.stringContaining('production` has the store s3://bundles')]);
  expect(await readdir(folder)).toEqual(before);
});

it('--gitops needs a bucket', async () => {
  expect(await init(['--gitops'])).toMatchObject({ code: 2, err: expect.stringContaining('give --store') });
});

it.each([
  [['--gitops'], 'postern-manifests'],
  [[], 'trunk'],
])(
  'with %j, an upgrade keeps the repository of the ApplicationSet, and its revision is %s',
  async (flags, targetRevision) => {
    await init(['--store', 's3://bundles', ...flags]);
    const repoURL = 'https://git.example.org/platform.git';
    const edited = (await read('postern/argo-cd.yaml'))
      .replace(/(?<=repoURL: ).*/, repoURL)
      .replace(/(?<=targetRevision: ).*/, 'trunk');
    await writeFile(join(folder, 'postern/argo-cd.yaml'), edited);

    await init(['--upgrade']);

    expect(parse(await read('postern/argo-cd.yaml')).spec.template.spec.source).toMatchObject({
      repoURL,
      targetRevision,
    });
  },
);

it('a new project turns on the priority, the quota and the NetworkPolicy of the chart', async () => {
  await init(['--store', 's3://bundles', '--url', 'https://gate.infra.svc']);
  expect(parse(await read('values.yaml'))).toMatchObject({
    priorityClassName: 'system-cluster-critical',
    resourceQuota: true,
    networkPolicy: true,
  });
});

it.each(['add probes', 'catalog', 'console', 'playground', 'init --upgrade .'])(
  'the copy of the command in a project says what `%s` needs',
  async (command) => {
    await init();
    const args = ['postern/postern.mjs', ...command.split(' ')];
    const { status, stderr } = spawnSync(NODE, args, { cwd: folder, encoding: 'utf8', timeout: 25_000 });
    expect([status, stderr]).toEqual([2, expect.stringContaining('install the whole package')]);
  },
);

const inProject = (line) => String(execFileSync('sh', ['-c', line], { cwd: folder }));

it('Git takes a policy of any name, and not the files of `connect`', async () => {
  await init();
  const names = ['policies/no-chat-webhooks.yaml', 'teams/node-facts.yaml', 'teams/store/a.yaml'];
  inProject(`git init -q && mkdir -p teams/store && touch ${names.join(' ')} prod-webhooks.yaml prod-facts.yaml`);
  expect(inProject("git add . && git ls-files '*-webhooks.yaml' '*-facts.yaml' teams")).toBe(`${names.join('\n')}\n`);
  const io = testIo('', { PATH: process.env.PATH });
  inProject('touch teams/prod-webhooks.yaml');
  expect(await isAddable(join(folder, 'prod-webhooks.yaml'), io)).toBe(false);
  expect(await isAddable(join(folder, 'teams/prod-webhooks.yaml'), io)).toBe(true);
});

it.each([
  ['git init -q', false],
  ['git init -q && echo "latest-*" >> .gitignore', true],
  ['git init -q && echo "policy.yaml" >> .gitignore', true],
  ['git init -q && git add . && echo "latest-*" >> .gitignore', false],
  ['git init -q && echo "*" >> .gitignore', false],
])('after `%s`, `publish` warns of an ignored policy: %s', async (line, warns) => {
  await init();
  inProject(line);
  const { code, err } = await runPostern(['publish', '-C', folder], { env: { PATH: process.env.PATH } });
  expect(code, err).toBe(0);
  expect(err.includes('latest-tag/policy.yaml: warning: Git ignores')).toBe(warns);
});
