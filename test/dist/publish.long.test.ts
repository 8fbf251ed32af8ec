/** The scripts of the job `release` against a local registry, and then docs/start/install.md with what they published. `gh` is a stand-in. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadProject } from '#fleet/project';
import { freePort } from '../cluster/harness/cluster.ts';
import { bash, mustBash } from '../cluster/production/shell.ts';
import { byCommand, startStandIns } from '../cluster/production/stand-ins.ts';
import { condaPrograms } from '../support/conda.ts';
import { commandBlocks } from '../support/documentation.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const [crane, helm, jq, linters] = [
  await condaPrograms('crane=0.21.6'),
  await condaPrograms('kubernetes-helm=4.2.0'),
  await condaPrograms('jq=1.8.2'),
  await condaPrograms('actionlint=1.7.12', 'shellcheck=0.11.0'),
];
const ROOT = process.cwd();
const { version } = JSON.parse(await readFile('package.json', 'utf8'));
const { jobs, permissions } = parse(await readFile('.github/workflows/ci.yml', 'utf8'));
const step = (id) => jobs.release.steps.find((one) => one.id === id).run;
const [install, , mirror] = commandBlocks('docs/start/install.md').map(({ lines }) => lines.join('\n'));

/** An index of two images that have nothing but their architecture. */
const MAKE_BASE = `tar --create --file empty.tar --files-from /dev/null
for arch in amd64 arm64; do
  crane append --new_layer empty.tar --new_tag "$REGISTRY/base:$arch"
  crane mutate "$REGISTRY/base:$arch" --set-platform "linux/$arch" --env "BASE=$arch"
done
crane index append --manifest "$REGISTRY/base:amd64" --manifest "$REGISTRY/base:arm64" --tag "$BASE_IMAGE"`;

it('each action is pinned, and only the job of a tested tag can write', () => {
  const steps = Object.values(jobs).flatMap((job) => job.steps);
  expect(steps.filter(({ uses }) => uses && !/@[\da-f]{40}$/.test(uses))).toEqual([]);
  expect(JSON.stringify(jobs)).not.toContain('secrets.');
  expect([permissions, jobs.test.permissions]).toEqual([{ contents: 'read' }, undefined]);
  expect(jobs.release).toMatchObject({ if: "github.ref_type == 'tag'", needs: ['test', 'node-24', 'audit'] });
});

it('a tag is checked and tested, and its files are signed before they are published', () => {
  expect(jobs.test.steps.filter(({ run }) => run).slice(-2)).toEqual([
    { if: "github.ref_type == 'tag'", run: expect.stringContaining('release:check -- "$GITHUB_REF_NAME"') },
    { run: '.ci/run' },
  ]);
  expect(jobs.test.env.POSTERN_TEST_ALL).toContain("github.ref_type == 'tag'");
  const last = jobs.release.steps.slice(-4).map((one) => one.id ?? Object.keys(one.with).at(-1));
  expect(last).toEqual(['build', 'subject-checksums', 'subject-digest', 'publish']);
});

it('the job that can write reads no cache, runs no install script, and leaves no token in the checkout', () => {
  expect(jobs.release.steps.slice(0, 3).map((one) => one.with)).toMatchObject([
    { 'persist-credentials': false },
    { 'package-manager-cache': false },
    { cache: false },
  ]);
  expect(JSON.stringify(jobs.release).match(/npm (?:ci|install)[^&"]*/g)).toEqual(['npm ci --ignore-scripts ']);
});

it.each(['build', 'publish'])('release-%s.sh refuses a call without its arguments', async (name) => {
  const refused = await bash(`scripts/release/${name}.sh`, ROOT, { PATH: process.env.PATH });
  expect(refused).toMatchObject({ code: 2, out: expect.stringContaining('usage:') });
});

it.skipIf(!linters)('actionlint and shellcheck accept the workflow and its scripts', async () => {
  const PATH = `${linters}:${process.env.PATH}`;
  expect(await bash('actionlint; shellcheck scripts/release/*.sh', ROOT, { PATH })).toEqual({ code: 0, out: '' });
});

describe.skipIf(!crane)('a release', { shuffle: false, timeout: 300_000 }, () => {
  const github = { releases: [], isDown: false };
  let [folder, env, registry, stopStandIns, image] = [];
  const at = (...path) => join(folder, ...path);
  const run = async (script, cwd = 'download') => (await mustBash(script, at(cwd), env)).trim();
  const json = async (script) => JSON.parse(await run(script));
  const tags = () => run('crane ls "$REGISTRY/example/postern"');

  const gh = byCommand({
    api() {
      if (github.isDown) throw new Error('HTTP 502');
      return github.releases;
    },
    async 'release create'({ args, cwd, flag }) {
      for (const file of args.slice(args.indexOf('--') + 1)) await cp(join(cwd, file), at('assets', file));
      github.releases.push({ tag_name: args[2], draft: false, notes: flag('--notes'), args });
    },
    'release download': ({ cwd }) => cp(at('assets'), cwd, { recursive: true }),
  });

  beforeAll(async () => {
    folder = temporaryFolder('publish');
    await mkdir(at('download'));
    const address = `127.0.0.1:${await freePort()}`;
    registry = spawn(join(crane, 'crane'), ['registry', 'serve', '--address', address]);
    await once(registry.stderr, 'data');
    stopStandIns = await startStandIns(at('stand-ins'), jq, { gh });
    env = {
      PATH: [at('bin'), at('stand-ins'), crane, helm, process.env.PATH].join(':'),
      HOME: folder,
      npm_config_prefix: folder,
      npm_config_offline: 'true',
      GITHUB_SERVER_URL: 'https://github.example.com',
      GITHUB_REPOSITORY: 'Example/Postern',
      GITHUB_OUTPUT: at('outputs'),
      RUNNER_TEMP: folder,
      REGISTRY: address,
      BASE_IMAGE: `${address}/base:both`,
      MIRROR: `${address}/mirror`,
    };
    await run(MAKE_BASE, '.');
    await mustBash(step('build'), ROOT, env);
    image = await run('cat release/image.txt', '.');
  }, 300_000);
  afterAll(async () => {
    registry?.kill();
    stopStandIns?.();
  });

  it('a build stops at a folder that exists, and at a base image that does not', async () => {
    expect(await bash(step('build'), ROOT, { ...env, GITHUB_OUTPUT: '/dev/null' })).toMatchObject({
      code: 1,
      out: expect.stringContaining('File exists'),
    });
    const build = `scripts/release/build.sh "$REGISTRY/other" ${at('other')}`;
    const { code } = await bash(build, ROOT, { ...env, BASE_IMAGE: `${env.REGISTRY}/base:none` });
    expect([code, await readdir(at('other'))]).toEqual([1, []]);
  });

  it('nothing is published while GitHub does not say what exists, or after a file has changed', async () => {
    github.isDown = true;
    expect(await bash(step('publish'), ROOT, env)).toMatchObject({ code: 1, out: expect.stringContaining('502') });
    github.isDown = false;
    await run('mkdir changed; cp -r release changed; echo >> changed/release/sbom.cdx.json', '.');
    const changed = await bash(step('publish'), ROOT, { ...env, RUNNER_TEMP: at('changed') });
    expect(changed).toMatchObject({ code: 1, out: expect.stringContaining('sbom.cdx.json: FAILED') });
    expect([await tags(), github.releases]).toEqual(['candidate', []]);
  });

  it('it is published once, and neither a draft nor a prerelease counts as published', async () => {
    github.releases = [
      { tag_name: `v${version}`, draft: true },
      { tag_name: `v${version}-rc.1`, draft: false },
    ];
    await mustBash(step('publish'), ROOT, env);
    github.releases.splice(0, 2);
    const repository = `${env.REGISTRY}/example/postern`;
    const digest = await run(`crane digest ${repository}:${version}`);
    expect(image).toBe(`${repository}:${version}@${digest}`);
    expect(await readFile(env.GITHUB_OUTPUT, 'utf8')).toBe(`repository=${repository}\ndigest=${digest}\n`);
    const files = ['SHA256SUMS', `chart-${version}.tgz`, 'image.txt', `postern-${version}.tgz`, 'sbom.cdx.json'];
    expect((await readdir(at('assets'))).sort()).toEqual(files);
    const again = await bash(step('publish'), ROOT, env);
    expect(again).toMatchObject({ code: 2, out: expect.stringContaining('published already') });
    expect(github.releases).toMatchObject([{ tag_name: `v${version}`, notes: expect.stringContaining(image) }]);
    expect(github.releases[0].args).toContain('--verify-tag');
    expect(github.releases[0].args).toContain(`--prerelease=${version.includes('-')}`);
    expect(github.releases[0].notes).not.toMatch(/^## |\]\(docs/m);
  });

  it('the manual installs it without a registry', async () => {
    const printed = await run(`export npm_config_offline=true npm_config_cache="$PWD/empty"\n${install}`);
    expect(printed.match(/: OK$/gm)).toHaveLength(4);
    expect(printed.split('\n').at(-1).split('+')[0]).toBe(version);
  });

  it.each(['amd64', 'arm64'])('the image for %s is what the Dockerfile says', async (architecture) => {
    expect(await json(`crane config --platform linux/${architecture} ${image}`)).toMatchObject({
      architecture,
      config: {
        Env: [`BASE=${architecture}`],
        User: '1000',
        ExposedPorts: { '8443/tcp': {} },
        Cmd: ['node', '/postern/node/index.mjs'],
        Labels: { 'org.opencontainers.image.source': 'https://github.example.com/Example/Postern' },
      },
    });
  });

  it('the Dockerfile has no instruction that the release would leave out', async () => {
    const instructions = (await readFile('deploy/Dockerfile', 'utf8')).match(/^[A-Z]+/gm);
    expect(instructions).toEqual(['FROM', 'ARG', 'COPY', 'USER', 'EXPOSE', 'CMD']);
  });

  it('the image has the files of the package, and its command starts', async () => {
    await run(`mkdir root; crane export ${image} - | tar --extract --directory root`, '.');
    const { out } = await bash('diff --recursive root/postern lib/node_modules/postern/dist', folder, env);
    expect(out).toBe('Only in lib/node_modules/postern/dist: image.txt\n');
    expect(await run('find root/postern ! -perm -o=r', '.')).toBe('');
    expect(await run('node root/postern/postern.mjs --version', '.')).toBe(await run('postern --version'));
  });

  it('the chart knows the image, and takes a mirror', async () => {
    const chart = `oci://$REGISTRY/example/postern/charts/postern --plain-http --version ${version}`;
    const values = "--set store=s3://bundles --set 'publicKeys={key}'";
    expect(await run(`helm template ${chart} ${values}`)).toContain(`image: "${image}"`);
    expect(await run(`helm template chart-*.tgz ${values} --set image=mirror`)).toContain('image: "mirror"');
    const ofClone = await bash(`helm template deploy/chart ${values}`, ROOT, env);
    expect(ofClone.out).toContain('this chart is not from a release');
  });

  it('a project for a server in a cluster needs no image', async () => {
    const printed = await run('postern init server --store s3://bundles --url https://postern.postern.svc');
    expect(printed).not.toMatch(/docker|IMAGE/);
    expect(await run('helm template server/postern/chart -f server/values.yaml')).toContain(`image: "${image}"`);
    expect(await readFile(at('lib/node_modules/postern/deploy/server.yaml'), 'utf8')).toContain(`image: ${image}\n`);
  });

  it('a project for GitOps has the image, and takes the mirror of the manual', async () => {
    expect(await run('postern init fleet --gitops --store s3://bundles')).toMatch(/^ {2}bash postern\/setup\/aws.sh$/m);
    await run("echo 'sender: true' > fleet/fleet/prod.yaml");
    expect((await loadProject(at('download/fleet'))).image).toBe(image);
    await run(`{\n${mirror}\n} >> fleet/postern.yaml`);
    const mirrored = (await loadProject(at('download/fleet'))).image;
    expect(mirrored).toMatch(`${env.MIRROR}@`);
    expect(await run(`crane digest ${mirrored}`)).toBe(image.split('@')[1]);
    expect(await run('postern init --upgrade fleet')).not.toContain('warning');
  });

  it("the project's workflow runs its checks without the package", async () => {
    await run('rm -r lib bin', '.');
    const workflow = parse(await readFile(at('download/fleet/.github/workflows/policies.yml'), 'utf8'));
    const checks = workflow.jobs.test.steps.flatMap((one) => one.run ?? []);
    expect(await run(checks.join('\n'), 'download/fleet')).toContain('passed');
  });
});
