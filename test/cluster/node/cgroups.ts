/** The node's cgroups. They lie below those of this process, so the machine's limits hold for them too. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** This process's cgroup in each hierarchy of cgroup v1. `options` are those for `mount`, like `cpu,cpuacct` or `name=systemd`. */
export function ownCgroups() {
  return [...readFileSync('/proc/self/cgroup', 'utf8').matchAll(/^\d+:([^:]+):(.*)$/gm)]
    .map(([, options, path]) => ({ options, path: join('/sys/fs/cgroup', options.replace('name=', ''), path) }))
    .filter(({ path }) => existsSync(path));
}

/** Returns their folders. */
export function createCgroups(name) {
  return ownCgroups().map(({ options, path }) => {
    mkdirSync(join(path, name));
    // A new cpuset has no CPU and no memory, and so takes no process.
    for (const file of options === 'cpuset' ? ['cpuset.cpus', 'cpuset.mems'] : [])
      writeFileSync(join(path, name, file), readFileSync(join(path, file)));
    return join(path, name);
  });
}

/** Throws while one of them still has a process. */
export function removeCgroups(name) {
  for (const { path } of ownCgroups()) if (existsSync(join(path, name))) removeTree(join(path, name));
}

function removeTree(folder) {
  for (const entry of readdirSync(folder, { withFileTypes: true }))
    if (entry.isDirectory()) removeTree(join(folder, entry.name));
  rmdirSync(folder);
}
