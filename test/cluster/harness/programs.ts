/**
 * The programs of a real cluster, built from their Go modules: kube-apiserver, kubectl, etcd, the
 * controller that checks the types of policies, and an S3 server. Only the first build takes long.
 */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { missing } from '../../support/missing.ts';
import { startTimer } from '../../support/times.ts';

const run = promisify(execFile);
/** Tests and scripts run in the root of the project. */
const folder = resolve('test/cluster');

/** Servers of object stores, which go.mod does not require. */
const STORE_SERVERS: Readonly<Record<string, string>> = {
  // conda-forge's MinIO ignores `If-Match` for a missing key, and concurrent writes to its SeaweedFS 4.18 time out.
  versitygw: 'github.com/versity/versitygw/cmd/versitygw@v1.8.0',
  'fake-gcs-server': 'github.com/fsouza/fake-gcs-server@v1.56.1',
};

/** With this tag, Google's storage client leaves out xDS and the metrics of gRPC: a fifth of the packages of fake-gcs-server. */
const STORE_FLAGS = ['-tags=disable_grpc_modules', '-ldflags', '-s -w'];

/**
 * `npm run test:cluster` builds without inlining, except in Go's own library: that saves about a third of the compiler's time. The
 * benchmarks measure the API server, so they get programs with the usual optimizations, in another folder.
 */
const IS_QUICK = process.env['POSTERN_TEST_QUICK_BUILD'] === '1';
/** No debug information. One thread for each package, because Go already compiles one package on each core. */
const COMPILER_FLAGS = '-dwarf=false -c=1';
/** For each build, so that all share their compiled packages. */
const BUILD_FLAGS = [
  '-trimpath',
  // Go runs one compiler on each core. With more threads, its garbage collector would only take time from the others.
  '-toolexec=env GOMAXPROCS=1',
  `-gcflags=all=${COMPILER_FLAGS}${IS_QUICK ? ' -l' : ''}`,
  `-gcflags=std=${COMPILER_FLAGS}`,
];

/** Packages of go.mod by the name of their program. */
const PACKAGES: Readonly<Record<string, string>> = {
  etcd: 'go.etcd.io/etcd/server/v3',
  'kube-apiserver': 'k8s.io/kubernetes/cmd/kube-apiserver',
  kubectl: 'cluster-tests/kubectl',
  'type-checker': './type-checker',
  gatekeeper: './gatekeeper',
  gitops: './gitops',
  flux: './production/flux',
  'oracle-1.36': './oracle',
  'oracle-1.37': './oracle',
};

/** Programs with other modules than those of go.mod. */
const MODULES: Readonly<Record<string, string>> = { 'oracle-1.37': 'oracle/go1.37.mod' };

/** What every cluster needs. */
export const SERVER_PROGRAMS = ['etcd', 'kube-apiserver', 'kubectl'];

/**
 * The folder with these programs, which are built when they are missing; `POSTERN_CLUSTER_PROGRAMS` names another folder. Without Go
 * there are none: `undefined`, and a notice. Rejects when a build fails.
 */
export async function clusterPrograms(
  say: (text: string) => void,
  names: readonly string[] = [...SERVER_PROGRAMS, 'type-checker', 'versitygw'],
): Promise<string | undefined> {
  const version = await kubernetesVersion();
  const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
  const target =
    process.env['POSTERN_CLUSTER_PROGRAMS'] ??
    join(cache, 'postern', `kubernetes-${version}${IS_QUICK ? '-quick' : ''}`);
  await mkdir(target, { recursive: true });
  const stamp = `-X k8s.io/component-base/version.gitVersion=${version}`;
  const [, major = '', minor = ''] = /^v(\d+)\.(\d+)/.exec(version) ?? [];
  const flags = `-s -w ${stamp} -X k8s.io/component-base/version.gitMajor=${major} -X k8s.io/component-base/version.gitMinor=${minor}`;
  for (const name of names) {
    const [path, program] = [PACKAGES[name], join(target, name)];
    const isThere = existsSync(program);
    // Go decides whether a program of this repository is up to date: an old binary must not hide a compile error.
    if (isThere && !path?.startsWith('./')) continue;
    if (!isThere) say(`building ${name}`);
    const build = [
      'build',
      `-modfile=${MODULES[name] ?? 'go.mod'}`,
      '-mod=readonly',
      '-buildvcs=false',
      ...BUILD_FLAGS,
    ];
    const record = startTimer();
    try {
      if (path && existsSync(join(folder, path, 'go.mod')))
        await go([...build, '-ldflags', '-s -w', '-o', program], {}, join(folder, path));
      else if (path) await go([...build, '-ldflags', MODULES[name] ? '-s -w' : flags, '-o', program, path]);
      else await go(['install', ...BUILD_FLAGS, ...STORE_FLAGS, STORE_SERVERS[name]], { GOBIN: target, GOFLAGS: '' });
      if (!isThere) record('build', name);
    } catch (error) {
      if (!lacksGo(error)) throw error;
      if (isThere) continue;
      return missing(`Go, which builds ${name}`);
    }
  }
  return target;
}

/** A program of a Go module that cannot be a requirement of go.mod, because it replaces modules itself. */
export interface ModuleProgram {
  /** With its version: `example.com/module@v1.2.3`. */
  readonly module: string;
  /** The folder of the program in the module. */
  readonly path: string;
  /** The name that it gets, with its version. */
  readonly program: string;
}

/**
 * Builds the program into the folder of `clusterPrograms`, when it is missing there. Resolves to the folder with the files of its module,
 * or without Go to `undefined` after a notice. Rejects when the build fails.
 */
export async function moduleProgram(
  programs: string,
  { module, path, program }: ModuleProgram,
  say: (text: string) => void,
): Promise<string | undefined> {
  try {
    const source = await moduleFolder(module);
    const target = join(programs, program);
    if (!existsSync(target)) {
      say(`building ${program}`);
      await go(['build', '-mod=readonly', ...BUILD_FLAGS, '-ldflags', '-s -w', '-o', target, path], {}, source);
    }
    return source;
  } catch (error) {
    if (!lacksGo(error)) throw error;
    return missing(`Go, which builds ${program}`);
  }
}

/** What the oracle's sources need for Kubernetes 1.38: two libraries have new import paths, and one option is gone. */
const EDITS_1_38 = [
  ['github.com/google/cel-go', 'cel.dev/cel-go'],
  ['structured-merge-diff/v6', 'structured-merge-diff/v7'],
  ['IncludeSelectableFields: true', ''],
] as const;

/**
 * Builds the oracle of Kubernetes 1.38 from an edited copy of its sources, with the Go that this version needs. Resolves to
 * its path, or without Go to `undefined` after a notice. Rejects when the build fails.
 */
export async function editedOracle(programs: string): Promise<string | undefined> {
  const [source, copy, target] = [
    join(folder, 'oracle'),
    join(programs, 'oracle-1.38-source'),
    join(programs, 'oracle-1.38'),
  ];
  await rm(copy, { recursive: true, force: true });
  await mkdir(copy);
  for (const end of ['mod', 'sum']) await copyFile(join(source, `go1.38.${end}`), join(copy, `go.${end}`));
  for (const name of (await readdir(source)).filter((file) => file.endsWith('.go'))) {
    const text = await readFile(join(source, name), 'utf8');
    await writeFile(
      join(copy, name),
      EDITS_1_38.reduce((edited, [from, to]) => edited.replaceAll(from, to), text),
    );
  }

  try {
    await go(['build', '-trimpath', '-buildvcs=false', '-o', target], { GOTOOLCHAIN: 'go1.27.3' }, copy);
    return target;
  } catch (error) {
    if (!lacksGo(error)) throw error;
    return missing('Go, which builds oracle-1.38');
  }
}

/** The folder with the files of a Go module, like `example.com/module@v1.2.3`. Rejects without Go. */
export async function moduleFolder(module: string): Promise<string> {
  const { stdout } = await go(['mod', 'download', '-json', module]);
  return (JSON.parse(stdout) as { readonly Dir: string }).Dir;
}

function lacksGo(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT';
}

export async function kubernetesVersion(): Promise<string> {
  const [, version] = /^\s*k8s\.io\/kubernetes (v\S+)/m.exec(await readFile(join(folder, 'go.mod'), 'utf8')) ?? [];
  if (version === undefined) throw new Error('go.mod does not require k8s.io/kubernetes');
  return version;
}

function go(args: readonly string[], env: Readonly<Record<string, string>> = {}, cwd = folder) {
  // A build may use all cores, also when a test starts it. With this `GOGC`, small packages need no garbage collection.
  const settings = { CGO_ENABLED: '0', GOGC: '1600', GOMAXPROCS: '', GOMEMLIMIT: '2GiB' };
  return run('go', [...args], { cwd, env: { ...process.env, ...settings, ...env }, maxBuffer: 2 ** 26 });
}
