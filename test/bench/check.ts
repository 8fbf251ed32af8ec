/** `npm run bench -- check [--baseline <postern.mjs> --count 10000]`: `postern check` as a whole process, beside `kyverno apply`. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { writeYaml } from '#compiler/manifest';
import type { JsonObject } from '#engine/values';
import { NATIVE_POLICIES } from '../policies/native.ts';
import { condaPrograms } from '../support/conda.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const { values } = parseArgs({
  options: { baseline: { type: 'string' }, count: { type: 'string', default: '10000' }, only: { type: 'string' } },
});
const count = Number(values.count);
const folder = temporaryFolder('bench');
const builds = Object.entries({
  postern: 'dist/postern.mjs',
  ...(values.baseline ? { baseline: values.baseline } : {}),
});

function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

/** No two have the same name, container or image. */
function deployments(length: number): string {
  const deployment = (_: unknown, index: number): JsonObject => {
    const [name, labels] = [`web-${index}`, { 'app.kubernetes.io/name': `web-${index}` }];
    const container = {
      name,
      image: `registry.example.com/${name}:1`,
      ports: [{ containerPort: 80 }],
      resources: { requests: { cpu: '100m' } },
    };
    const template = { metadata: { labels }, spec: { containers: [container] } };
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name, namespace: `team-${index % 50}`, labels },
      spec: { replicas: 2, selector: { matchLabels: labels }, template },
    };
  };
  return write(
    'deployments.yaml',
    writeYaml(Array.from({ length }, deployment).map((object) => ({ object, comments: [] }))),
  );
}

/** Prints the times of a command with the summary of its report. Throws when it has none. */
function time(name: string, command: readonly string[]): void {
  const { stdout, stderr } = spawnSync('bash', ['-c', 'TIMEFORMAT="%R %U %S"; time "$@"', 'bash', ...command], {
    encoding: 'utf8',
    maxBuffer: 2 ** 29,
    env: { PATH: process.env['PATH'], HOME: folder },
  });
  const [summary] = /^(?:\d+ objects?|pass): .*/m.exec(stdout) ?? [];
  if (summary === undefined) throw new Error(`${name} failed: ${stderr.slice(-500)}`);
  const [wall = 0, user = 0, system = 0] = stderr.trim().split(/\s/).slice(-3).map(Number);
  console.log(`  ${name.padEnd(10)} ${wall.toFixed(1)} s, CPU ${(user + system).toFixed(1)} s   ${summary}`);
}

/** The peak resident memory of Node with these arguments, in MB. */
function memory(args: readonly string[]): number {
  const hook = write('peak.cjs', "process.on('exit', () => console.error(process.resourceUsage().maxRSS));");
  const { status, stderr } = spawnSync(process.execPath, ['-r', hook, ...args], {
    encoding: 'utf8',
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  if (status !== 0) throw new Error(stderr);
  return Number(stderr.trim().split('\n').at(-1)) / 1024;
}

const PARTS: Readonly<Record<string, () => void | Promise<void>>> = {
  library() {
    console.log(`${count} Deployments, all policies of the library`);
    const objects = deployments(count);
    for (const [name, build] of builds) time(name, [process.execPath, build, 'check', objects, '-f', 'policies']);
  },
  async kyverno() {
    const programs = await condaPrograms('kyverno-cli=1.17.1');
    if (!programs) return console.log('skipped kyverno: micromamba is not installed');
    const read = (name: string, file: string): string => readFileSync(join('policies', name, file), 'utf8');
    const names = NATIVE_POLICIES.filter(
      (name) =>
        !existsSync(join('policies', name, 'params.yaml')) && read(name, 'policy.yaml').includes('"deployments"'),
    );
    const policies = write(
      'policies.yaml',
      names.flatMap((name) => [read(name, 'policy.yaml'), read(name, 'binding.yaml')]).join('---\n'),
    );
    const length = Math.ceil(count / 10);
    console.log(`${length} Deployments, the ${names.length} policies for them that have no params`);
    const objects = deployments(length);
    for (const [name, build] of builds) time(name, [process.execPath, build, 'check', objects, '-f', policies]);
    time('kyverno', [join(programs, 'kyverno'), 'apply', policies, '--resource', objects]);
  },
  async chart() {
    const helm = await condaPrograms('kubernetes-helm=4.2.0');
    if (!helm) return console.log('skipped the chart: micromamba is not installed');
    mkdirSync(join(folder, 'chart/templates'), { recursive: true });
    write('chart/Chart.yaml', 'apiVersion: v2\nname: web\nversion: 1.0.0\n');

    const check = [
      'env',
      `PATH=${helm}`,
      process.execPath,
      'dist/postern.mjs',
      'check',
      '--render',
      '-f',
      'policies/privileged-containers',
    ];
    for (const length of [count / 20, count / 2].map(Math.ceil)) {
      console.log(`${length} Deployments, in a file and in one template`);
      const objects = deployments(length);
      write('chart/templates/all.yaml', readFileSync(objects, 'utf8'));
      time('file', [...check, objects]);
      time('chart', [...check, join(folder, 'chart')]);
    }
  },
  memory() {
    const env = Array.from({ length: 15 }, (_, index) => ({ name: `V${index}`, value: 'x' }));
    const spec = { containers: [{ name: 'app', image: 'app:1', env }] };
    const items = Array.from({ length: count }, (_, index) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `p${index}` },
      spec,
    }));
    const text = JSON.stringify({ apiVersion: 'v1', kind: 'List', items }, null, 4);
    const list = write('list.json', text);
    const floor = memory(['-e', "JSON.parse(require('fs').readFileSync(process.argv[1], 'utf8'))", list]);
    console.log(
      `a JSON List of ${(text.length / 1e6).toFixed(0)} MB, for which JSON.parse takes ${floor.toFixed(0)} MB`,
    );
    for (const [name, build] of builds) {
      const peak = memory([build, 'check', list, '-f', 'policies/host-namespaces']);
      console.log(`  ${name.padEnd(10)} ${peak.toFixed(0)} MB, ${(peak / floor).toFixed(1)} times`);
    }
  },
};

try {
  for (const [name, run] of Object.entries(PARTS)) if ((values.only ?? name).split(',').includes(name)) await run();
} finally {
  rmSync(folder, { recursive: true, force: true });
}
