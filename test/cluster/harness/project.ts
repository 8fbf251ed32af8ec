/** A project in a temporary folder, and a shell in which `postern` and `kubectl` reach real clusters. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, inject, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { freePort } from './cluster.ts';

export const listOf = (items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items: items.flat() });

/** `clusters` are by the name of their context; `programs` are further folders for the path. All ends with the test. */
export async function openShell(clusters, ...programs) {
  const home = temporaryFolder('project');
  const stops = [];
  onTestFinished(async () => {
    await Promise.all(stops.map((stop) => stop()));
    for (const cluster of Object.values(clusters))
      await cluster.kubectl(['delete', 'validatingwebhookconfigurations,mutatingwebhookconfigurations', '--all']);
  });
  await writeFile(join(home, 'postern'), commandText(home, Object.keys(clusters)), { mode: 0o755 });
  const KUBECONFIG = join(home, 'kubeconfig');
  for (const job of ['', 'plan', 'sync'])
    await writeFile(KUBECONFIG + job, JSON.stringify(kubeconfigOf(Object.entries(clusters), job)), { mode: 0o600 });
  const PATH = [home, inject('programs'), ...programs, process.env['PATH']].join(':');
  const env = { ...process.env, HOME: home, KUBECONFIG, PATH };
  const shell = {
    cwd: home,
    /** Runs a line, expects its exit code, and returns all that it printed. */
    async run(line, code = 0) {
      const [error, out, err] = await new Promise((resolve) =>
        execFile('bash', ['--norc', '-euo', 'pipefail', '-c', line], { cwd: shell.cwd, env }, (...all) => resolve(all)),
      );
      expect(error ? error.code : 0, `${line}\n${out}${err}`).toBe(code);
      return out + err;
    },
    /** Starts a line, waits for its first output, and returns how to stop it. */
    async start(line) {
      const child = spawn('bash', ['--norc', '-c', `exec ${line} 2>&1`], { cwd: shell.cwd, env });
      const ended = once(child, 'exit');
      const stop = () => child.kill() && ended;
      stops.push(stop);
      await once(child.stdout, 'data');
      return stop;
    },
    async write(path, text) {
      await mkdir(join(shell.cwd, path, '..'), { recursive: true });
      await writeFile(join(shell.cwd, path), text);
    },
  };
  return shell;
}

/** A shell in a new project whose function runs. */
export async function openProject(clusters, ...programs) {
  const shell = await openShell(clusters, ...programs);
  await shell.run(`postern init fleet --url https://127.0.0.1:${await freePort()}`);
  shell.cwd = join(shell.cwd, 'fleet');
  const settings = parse(await readFile(join(shell.cwd, 'postern.yaml'), 'utf8'));
  return {
    ...shell,
    stopFunction: await shell.start('postern serve'),
    declare: (declared) => shell.write('postern.yaml', stringify({ ...settings, clusters: declared })),
    async setPolicies(...manifests) {
      await rm(join(shell.cwd, 'policies'), { recursive: true });
      await shell.write('policies/all.json', listOf(manifests));
    },
  };
}

/**
 * `postern` for the shell. `sync`, `doctor` and `status` have exactly the roles that `sync --roles` prints at that moment, unless the line
 * gives another kubeconfig. An export and all other commands run as the administrator.
 */
function commandText(home, contexts) {
  const command = `'${fileURLToPath(new URL('../../../dist/postern.mjs', import.meta.url))}'`;
  return `#!/bin/bash
case " $* " in
  *' --roles '* | *' --out '* | *' --help '*) ;;
  ' sync'*' --dry-run '* | ' doctor '* | ' status '*) job=plan ;;
  ' sync '*) job=sync ;;
esac
if [[ $job && $KUBECONFIG == '${home}/kubeconfig' ]]; then
  applied='${home}/roles-'$job
  # Where the roles cannot be printed, the command itself says why.
  if [[ $job == sync || ! -e $applied ]] && roles=$(${command} sync --roles $job 2> /dev/null) &&
    [[ $roles != "$(cat "$applied" 2> /dev/null)" ]]; then
    for context in ${contexts.join(' ')}; do
      log=$(kubectl --context $context auth reconcile --remove-extra-permissions -f - <<< "$roles" 2>&1) || { echo "$log" >&2; exit 99; }
    done
    echo "$roles" > "$applied"
  fi
  KUBECONFIG+=$job
fi
exec ${command} "$@"
`;
}

/** With a `job`, the user has only the roles for that. */
export function kubeconfigOf(named, job) {
  const as = job && { as: 'ci', 'as-groups': [`postern-${job}`] };
  return {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: named.map(([name, { url, certificate }]) => ({
      name,
      cluster: { server: url, 'certificate-authority-data': btoa(certificate) },
    })),
    users: [{ name: 'admin', user: { token: 'admin', ...as } }],
    contexts: named.map(([name]) => ({ name, context: { cluster: name, user: 'admin' } })),
  };
}
