/** Store format 3: prefilters, a retired routing, attestors, and a snapshot with look-ups. */
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { testRelease } from './recorded-release.ts';

/** The signed attestors name these ports of 127.0.0.1, and the recording used the first. */
const PORTS = [39191, 39192, 39193, 39194, 39195, 39196];

/** Serves the recorded images on the first free port. */
async function startRegistry(folder) {
  const { repositories, content } = JSON.parse(await readFile(join(folder, 'registry.json'), 'utf8'));
  const server = createServer(({ url }, response) => {
    const [, name, kind, reference] = /^\/v2\/(.+)\/(manifests|blobs)\/([^/?]+)$/.exec(decodeURIComponent(url)) ?? [];
    const digest = repositories[name]?.tags[reference] ?? reference;
    if (reference === 'down') return response.writeHead(503).end();
    if (!repositories[name]?.[kind].includes(digest)) return response.writeHead(url === '/v2/' ? 200 : 404).end('{}');
    const type = kind === 'blobs' ? 'application/octet-stream' : JSON.parse(content[digest]).mediaType;
    response.setHeader('content-type', type).setHeader('docker-content-digest', digest).end(content[digest]);
  });
  for (const port of PORTS) if (await once(server.listen(port, '127.0.0.1'), 'listening').catch(() => false)) break;
  afterAll(() => void server.close());
  const moved = (text) => text.replaceAll(`127.0.0.1:${PORTS[0]}`, `127.0.0.1:${server.address().port}`);
  const jobs = join(folder, 'signed/jobs.yaml');
  await writeFile(jobs, moved(await readFile(jobs, 'utf8')));
  return moved;
}

await testRelease(
  '0.2.0',
  {
    'prefiltered: revision 2 denies': true,
    'attestor: unsigned': true,
    canary: true,
    'group: prod denies': false,
    'retired routing keeps revision 1': true,
    'retired routing denies': false,
    'shadow decides nothing': true,
    exception: false,
  },
  { prepare: startRegistry },
);
