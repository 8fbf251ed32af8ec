/** A package as a release has it, without a registry. `test/dist/publish.long.test.ts` makes a real one. */
import { createHash } from 'node:crypto';
import { appendFile, cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

export const imageOf = (tag) =>
  `registry.test/postern:${tag}@sha256:${createHash('sha256').update(String(tag)).digest('hex')}`;

const PARTS = 'package.json dist deploy policies docs/schemas serverless.yml wrangler.toml wrangler.store.toml';

/** Copies the built checkout into `folder`, and gives it the image. */
export async function releasedPackage(folder, image) {
  for (const part of PARTS.split(' ')) await cp(part, join(folder, part), { recursive: true });
  await writeFile(join(folder, 'dist/image.txt'), `${image}\n`);
  await appendFile(join(folder, 'deploy/chart/Chart.yaml'), `annotations: {postern.dev/image: "${image}"}\n`);
  return folder;
}
