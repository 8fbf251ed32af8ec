/** Images in the format of `docker save`. No base image can be pulled, so each has one program, its libraries, and no shell. */
import { execFile } from 'node:child_process';
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';

export const POSTERN_IMAGE = 'registry.test/postern:1';
/** It only sleeps: the sandbox of each Pod, and the workloads. */
export const PAUSE_IMAGE = 'registry.test/pause:1';

const run = async (cwd, program, ...args) => (await promisify(execFile)(program, args, { cwd })).stdout;

/** Writes `*.image.tar`. postern's image follows deploy/Dockerfile, with the program `node` as its base. */
export async function writeImages(folder, node) {
  const dockerfile = await readFile('deploy/Dockerfile', 'utf8');
  const config = { User: /^USER (.*)/m.exec(dockerfile)[1], Cmd: JSON.parse(/^CMD (.*)/m.exec(dockerfile)[1]) };
  await writeImage(join(folder, 'postern'), POSTERN_IMAGE, config, [
    ...(await filesOf(node)),
    ['dist', /^COPY \S+ (.*)/m.exec(dockerfile)[1]],
  ]);
  await writeImage(
    join(folder, 'pause'),
    PAUSE_IMAGE,
    { User: '1000', Cmd: ['sleep', 'infinity'] },
    await filesOf('/bin/sleep'),
  );
}

/** Pairs of a path here and a path in the image. A program of conda finds its libraries in `../lib`. */
async function filesOf(program) {
  const libraries = (await run('.', 'ldd', program)).match(/\/\S+/g);
  const placeOf = (path) => (path.startsWith(dirname(program)) ? `/usr/local/lib/${basename(path)}` : path);
  return [[program, `/usr/local/bin/${basename(program)}`], ...libraries.map((path) => [path, placeOf(path)])];
}

async function writeImage(work, tag, config, files) {
  await mkdir(join(work, 'root/etc'), { recursive: true });
  // As in Node's own image. A user without an entry would get the group 0.
  await writeFile(join(work, 'root/etc/passwd'), 'node:x:1000:1000::/home/node:\n');
  await writeFile(join(work, 'root/etc/group'), 'node:x:1000:\n');
  for (const [from, to] of files) await cp(from, join(work, 'root', to), { recursive: true, dereference: true });
  await run(work, 'tar', '--mode=a+rX', '-cf', 'layer.tar', '-C', 'root', '.');
  const [digest] = (await run(work, 'sha256sum', 'layer.tar')).split(' ');
  const image = {
    os: 'linux',
    architecture: process.arch.replace('x64', 'amd64'),
    config: { ...config, Env: ['PATH=/usr/local/bin'] },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
  };
  await writeFile(join(work, 'config.json'), JSON.stringify(image));
  await writeFile(
    join(work, 'manifest.json'),
    JSON.stringify([{ Config: 'config.json', RepoTags: [tag], Layers: ['layer.tar'] }]),
  );
  await run(work, 'tar', '-cf', `${work}.image.tar`, 'manifest.json', 'config.json', 'layer.tar');
  await rm(work, { recursive: true });
}
