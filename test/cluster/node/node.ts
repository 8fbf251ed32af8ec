/** A cluster with one real node: kubelet, containerd and runc. As in a managed cluster, the control plane outlasts a reboot of the node. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { basename, dirname, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, vi } from 'vitest';
import { selfSigned } from '#fleet/project/self-signed.ts';
import { condaPrograms } from '../../support/conda.ts';
import { debianPackages } from '../../support/debian.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { programsOf } from '../harness/releases.ts';
import { createCgroups, ownCgroups, removeCgroups } from './cgroups.ts';
import { writeImages } from './images.ts';
import { API_ADDRESS, NODE_ADDRESS, startNetwork } from './network.ts';
import { FLAGS, filesOf } from './settings.ts';

/** Repeats a check until it passes. The limit is only for a test that hangs. */
export const soon = (check, interval = 500) => vi.waitFor(check, { timeout: 300_000, interval });

/** The folders of the node's programs, or as `missing` what this machine lacks for them. */
export async function nodePrograms() {
  if (spawnSync('unshare', ['--net', '--mount', '--cgroup', 'true']).status !== 0) return { missing: 'root on Linux' };
  // With cgroup v2, a cgroup that has processes cannot give controllers to its children, so the node could not stay below this one.
  if (!ownCgroups().some(({ options }) => options === 'memory')) return { missing: 'cgroup v1' };
  const programs = {
    kubernetes: await programsOf('1.34'),
    helm: await condaPrograms('kubernetes-helm=4.2.0'),
    nodejs: await condaPrograms('nodejs=24.16.0'),
    debian: await debianPackages('containerd', 'runc', 'containernetworking-plugins', 'tinyproxy-bin'),
  };
  return Object.values(programs).every(Boolean) ? programs : { missing: 'micromamba and apt' };
}

/** Nothing of Kubernetes runs before `boot`. Call `stop` also when that fails. Scripts have kubectl, helm and postern. */
export async function createNode({ kubernetes, helm, nodejs, debian }) {
  const folder = temporaryFolder('kubelet');
  const write = async (path, content) => {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content));
  };
  const tls = await selfSigned(['localhost', '127.0.0.1', API_ADDRESS], Date.now());
  for (const [path, content] of Object.entries(filesOf(folder, debian, tls))) await write(path, content);
  await mkdir(join(folder, 'bin'));
  await symlink(resolve('dist/postern.mjs'), join(folder, 'bin/postern'));
  const network = await startNetwork(folder, {
    PATH: [
      `${folder}/bin`,
      kubernetes,
      helm,
      `${debian}/usr/bin`,
      `${debian}/usr/sbin`,
      process.env.PATH,
      '/usr/sbin',
    ].join(':'),
    HOME: folder,
    KUBECONFIG: join(folder, 'kubeconfig'),
    AWS_EC2_METADATA_DISABLED: 'true',
    GOGC: '400',
    NODE_ADDRESS,
  });

  /** A request of the administrator. */
  async function api(method, path, body) {
    const headers = {
      authorization: 'Bearer admin',
      'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json`,
    };
    const sent = request({ socketPath: join(folder, 'api.sock'), ca: tls.cert, method, path, headers });
    const [response] = await once(sent.end(JSON.stringify(body)), 'response');
    return { status: response.statusCode, text: await text(response) };
  }
  const get = async (path) => JSON.parse((await api('GET', path)).text);

  let running = null;
  function powerOn() {
    const enter = createCgroups(basename(folder)).map((path) => `echo $$ > '${path}/cgroup.procs'`);
    const unshare = 'unshare --mount --pid --uts --ipc --cgroup --kill-child --mount-proc';
    const hierarchies = ownCgroups().map(({ options }) => options);
    running = network.start('node', [
      'sh',
      '-ec',
      `${enter.join('; ')}; exec ${unshare} bash "$@"`,
      'boot',
      resolve('test/cluster/node/boot.sh'),
      ...hierarchies,
    ]);
  }
  async function powerOff() {
    await running?.stop();
    await soon(() => removeCgroups(basename(folder)), 100);
  }

  return {
    ...network,
    folder,
    write,
    api,
    get,
    async boot() {
      for (const name of ['etcd', 'kube-apiserver']) network.start(name, [name, ...FLAGS[name]]);
      await writeImages(folder, join(nodejs, 'node'));
      await soon(async () => expect((await api('GET', '/readyz')).text).toBe('ok'));
      powerOn();
      for (const name of ['kube-controller-manager', 'kube-scheduler']) network.start(name, [name, ...FLAGS[name]]);
      await soon(async () => expect((await get('/api/v1/nodes/node')).spec).toEqual({}));
    },
    /** Runs a command without single quotes among the mounts of the node. */
    runOnNode(command) {
      return network.run(`nsenter --mount --target=${running.pid} sh -c '${command}'`);
    },
    /** Kills all processes of the node at once, and starts it on the same disk. It does not wait for the start. */
    reboot: () => powerOff().then(powerOn),
    logs: () =>
      network.run(
        'set +e; kubectl get pods,events -A | tail -n 60; tail -n 12 *.log var/log/pods/*/*/*.log | cut -c-400; true',
      ),
    async stop() {
      await powerOff();
      await network.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}
