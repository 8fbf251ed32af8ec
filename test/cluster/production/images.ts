/** `docker build --push`, for a Dockerfile like postern's: an image is a copy of the built folder, and what the Dockerfile says of it. */
import { cp, mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';

export function dockerBuild({ folder, programs, images }) {
  return async ({ cwd, flag }) => {
    const dockerfile = await readFile(join(cwd, flag('--file')), 'utf8');
    const copy = await mkdtemp(join(folder, 'image-'));
    await cp(join(cwd, flag('--build-arg').replace('BUILT=', '')), copy, { recursive: true });
    images.set(flag('--tag'), {
      folder: copy,
      programs: [process.execPath, ...(/^COPY .*kubectl$/m.test(dockerfile) ? [join(programs, 'kubectl')] : [])],
      user: /^USER (\d+)$/m.exec(dockerfile)[1],
      command: JSON.parse(/^CMD (.*)$/m.exec(dockerfile)[1]),
    });
  };
}
