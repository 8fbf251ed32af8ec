/** A network namespace without a link to the outside, and the programs that run in it. Each of them ends with this process. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Ranges for documentation (RFC 5737). The node has the first address of both, so Pods reach the Service `kubernetes` without kube-proxy. */
export const [POD_RANGE, NODE_ADDRESS] = ['192.0.2.0/24', '192.0.2.1'];
export const [SERVICE_RANGE, API_ADDRESS] = ['198.51.100.0/24', '198.51.100.1'];
/** The node's loopback interface. A Pod can neither resolve nor reach it, except through a proxy. */
export const OUTSIDE_HOST = 'function.test';
/** Connections to this port of the node arrive at `test.sock`. */
export const TEST_PORT = 9000;

/** A bridge without a fixed MAC address would change it with its ports. */
const SET_UP = `
mount --bind hosts /etc/hosts
mount --bind /dev/null /etc/resolv.conf
ip link set lo up
ip link add pods address 02:00:00:00:00:01 type bridge
ip address add ${NODE_ADDRESS}/24 dev pods
ip address add ${API_ADDRESS}/32 dev lo
ip link set pods up
exec "$@"`;

/** Unix sockets belong to the file system, so they connect the test with the namespace. */
const RELAY = `
const relay = (...to) => net.createServer((socket) => stream.pipeline(socket, net.connect(...to), socket, () => {}));
relay('test.sock').listen(${TEST_PORT});
relay(443, '127.0.0.1').listen('api.sock', () => console.log('ready'));`;

const ENDS_WITH_PARENT = ['--pdeathsig', 'KILL'];

/** Programs run in `folder`, with the variables `env` and no others. */
export async function startNetwork(folder, env) {
  await writeFile(join(folder, 'hosts'), `127.0.0.1 localhost ${OUTSIDE_HOST}\n`);
  const command = ['unshare', '--net', '--mount', 'sh', '-ec', SET_UP, 'set-up', process.execPath, '-e', RELAY];
  const holder = spawn('setpriv', [...ENDS_WITH_PARENT, ...command], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (holder.exitCode !== null) throw new Error('the network namespace cannot be set up');
  const inside = [...ENDS_WITH_PARENT, 'nsenter', `--target=${holder.pid}`, '--net', '--mount', '--wd'];
  const children = [holder];
  return {
    /** Starts a program that appends to `<name>.log`. */
    start(name, args) {
      const log = openSync(join(folder, `${name}.log`), 'a');
      const child = spawn('setpriv', [...inside, ...args], { env, stdio: ['ignore', log, log] });
      closeSync(log);
      children.push(child);
      return { pid: child.pid, stop: () => kill(child) };
    },
    /** Runs a script, and resolves to its output. Rejects with that when it fails. */
    async run(script) {
      const { stdout, stderr } = await promisify(execFile)(
        'setpriv',
        [...inside, 'bash', '-eo', 'pipefail', '-c', script],
        { env },
      ).catch((error) => Promise.reject(new Error(`${script}\n${error.stdout}${error.stderr}`)));
      return stdout + stderr;
    },
    stop: () => Promise.all(children.map(kill)),
  };
}

async function kill(child) {
  if (child.exitCode === null && child.signalCode === null && child.kill('SIGKILL')) await once(child, 'exit');
}
