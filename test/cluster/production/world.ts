/** All that a team has: an AWS account, a repository with its Flux files and workloads, clusters that apply them, and a laptop. */

import { spawnSync } from 'node:child_process';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { stringify } from 'yaml';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { condaPrograms } from '../../support/conda.ts';
import { GO_SETTINGS } from '../../support/go-settings.ts';
import { missing } from '../../support/missing.ts';
import { imageOf, releasedPackage } from '../../support/released-package.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { startCluster } from '../harness/cluster.ts';
import { clusterPrograms, SERVER_PROGRAMS } from '../harness/programs.ts';
import { kubeconfigOf } from '../harness/project.ts';
import { callApi } from './api.ts';
import { startAws } from './aws.ts';
import { startDeployments } from './deployments.ts';
import { bootstrapped, kustomization, startFlux } from './flux.ts';
import { createGitHub } from './github.ts';
import { dockerBuild, imageFrom } from './images.ts';
import { startIsolation } from './isolation.ts';
import { mustBash } from './shell.ts';
import { startStandIns } from './stand-ins.ts';

const installed = (await lambdaRuntime()) && (await condaPrograms('bubblewrap=0.11.1', 'jq=1.8.2'));
const canSandbox =
  installed && spawnSync(join(installed, 'bwrap'), ['--unshare-user', '--ro-bind', '/', '/', 'true']).status === 0;
/** Absent without micromamba, and where the system allows no user namespaces: the tests are then skipped. */
export const tools = canSandbox ? installed : missing('bubblewrap with user namespaces');

const labels = { app: 'shop' };
const WORKLOADS = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'shop', namespace: 'shop' },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'shop', image: 'shop:latest' }] } },
    },
  },
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'shop', namespace: 'shop' },
    spec: { rules: [{ host: 'shop.example.com' }] },
  },
];

const yamlOf = (objects) => objects.map((one) => stringify(one)).join('---\n');

/** `clusters` has the team's files for Flux under these names; `addCluster` starts each. */
export async function startWorld(names) {
  const folder = temporaryFolder('production');
  const programs = await clusterPrograms(console.log, [...SERVER_PROGRAMS, 'versitygw', 'flux']);
  const at = (...path) => join(folder, ...path);
  const write = async (path, text) => {
    await mkdir(dirname(at(path)), { recursive: true });
    await writeFile(at(path), text);
  };
  // The function's certificate stands for one of a public authority: every machine trusts it.
  const tls = await selfSigned(['127.0.0.1'], Date.now());
  const authority = at('authority.crt');
  await writeFile(authority, tls.cert);
  vi.stubEnv('SSL_CERT_FILE', authority);
  const [aws, github] = await Promise.all([startAws(folder, programs, tls), createGitHub(folder, 'master')]);
  const internet = { ...aws.network, NODE_EXTRA_CA_CERTS: authority };
  const machine = { ...internet, ...GO_SETTINGS, PATH: `${at('bin')}:${programs}:${process.env.PATH}`, NO_COLOR: '1' };
  const world = { folder, programs, aws, github, authority, internet, machine, bubblewrap: tools, images: new Map() };
  const stopStandIns = await startStandIns(at('bin'), tools, {
    gh: github.gh,
    aws: aws.cli,
    npx: aws.npx,
    npm: () => '',
    docker: dockerBuild(world),
    // Flux and the sender need seconds here, not minutes.
    sleep: () => sleep(2_000),
  });

  const laptop = {
    ...machine,
    ...aws.as('admin'),
    AWS_REGION: aws.region,
    HOME: at('laptop'),
    PATH: `${at('laptop/bin')}:${machine.PATH}`,
    KUBECONFIG: at('laptop/kubeconfig'),
    GIT_ACTOR: 'person',
    IMAGE: 'registry.test/postern:1',
  };
  await write(
    'laptop/.gitconfig',
    `[user]\nname = Jane\nemail = jane@example.com\n[core]\ncompression = 0\n[url "${github.url}"]\ninsteadOf = ${github.address}\n`,
  );
  await write('laptop/gitops/apps/shop.yaml', yamlOf(WORKLOADS));
  for (const name of names) {
    await write(
      `laptop/gitops/clusters/${name}/flux-system/gotk-sync.yaml`,
      yamlOf(bootstrapped(name, github.address)),
    );
    await write(`laptop/gitops/clusters/${name}/apps.yaml`, yamlOf([kustomization('apps', './apps')]));
  }
  const first = `git init -q -b master; git remote add origin ${github.address}; git add .; git commit -qm 'Add the shop'`;
  await mustBash(`${first}; git push -q origin HEAD:refs/heads/first`, at('laptop/gitops'), laptop);
  await github.merge('first');

  const clusters = {};
  async function destroyCluster(name) {
    const { flux, pods, server, isolation } = clusters[name];
    delete clusters[name];
    await Promise.all([flux.stop(), pods.stop()]);
    await Promise.all([server.stop(), isolation?.stop()]);
  }
  return Object.assign(world, {
    laptop,
    /** The clone on the laptop. */
    clone: at('laptop/gitops'),
    clusters,
    /** The variables that the cloud adds to Pods, by their service account. */
    podIdentities: {},
    /** Puts a command on the laptop. */
    async install(command = resolve('dist/postern.mjs')) {
      await mkdir(at('laptop/bin'), { recursive: true });
      await rm(at('laptop/bin/postern'), { force: true });
      await symlink(command, at('laptop/bin/postern'));
    },
    /** Puts a release on the laptop, and its image into the registry. Resolves to the name of that. */
    async installRelease(tag) {
      const [image, release] = [imageOf(tag), at(`release-${tag}`)];
      await releasedPackage(release, image);
      world.images.set(image, await imageFrom(world, resolve('deploy/Dockerfile'), resolve('dist')));
      await world.install(join(release, 'dist/postern.mjs'));
      return image;
    },
    async addCluster(name, { isIsolated = false } = {}) {
      const portOf = async (address) => {
        const { items } = await callApi(server, '/api/v1/namespaces/postern/services');
        const service = items.find(({ spec }) => spec.clusterIP === address);
        return clusters[name].pods.podOf(service?.metadata.name)?.port;
      };
      const isolation = isIsolated ? await startIsolation(folder, portOf) : undefined;
      const server = await startCluster(programs, isolation?.flags);
      clusters[name] = {
        server,
        isolation,
        flux: await startFlux(world, name, server),
        pods: startDeployments(world, server),
      };
      const contexts = Object.entries(clusters).map(([name, { server }]) => [name, server]);
      await writeFile(laptop.KUBECONFIG, JSON.stringify(kubeconfigOf(contexts)));
    },
    destroyCluster,
    printLogs() {
      for (const [name, { pods }] of Object.entries(clusters)) console.log(`Pods of ${name}:\n${pods.logs()}`);
    },
    async stop() {
      await Promise.all(Object.keys(clusters).map(destroyCluster));
      await Promise.all([aws.stop(), stopStandIns()]);
      vi.unstubAllEnvs();
      await rm(folder, { recursive: true, force: true });
    },
  });
}
