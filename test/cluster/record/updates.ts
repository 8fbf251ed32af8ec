/** `npm run data -- --updates [<version>]`: records what an API server hands to validating admission for seeded updates. */
import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { builtinResource, DEFAULT_VERSION } from '#engine/kubernetes';
import { editAt, type JsonObject, stringAt } from '#engine/values';
import { type Client, connect } from '../../compiler/webhook/api-client.ts';
import { random } from '../../support/random.ts';
import { startVersion } from '../harness/releases.ts';
import { observe, type Seen } from './observer.ts';
import { CUSTOM_KINDS, SUBJECTS, type Subject, seededUpdate } from './seeded-updates.ts';

const VECTORS = 'test/vectors/intake/updates.jsonl.gz';
const UPDATES_OF_EACH = 24;
/** Not the time that postern makes up, so a test sees whether that of the old object is kept. */
const CREATED = '2020-02-02T00:00:00Z';

/** Writes the vectors anew, and returns their number. */
export async function recordUpdates(version: string = DEFAULT_VERSION): Promise<number> {
  const cluster = await startVersion(version);
  const client = connect({ url: cluster.url, token: 'admin' });
  const seen: Seen = new Map();
  const observer = await observe(
    client,
    seen,
    { apiGroups: ['*'], operations: ['UPDATE'], resources: ['*/*'] },
    CREATED,
  );

  try {
    for (const definition of CUSTOM_KINDS)
      await client.create('apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);

    const lines: string[] = [];
    for (const [seed, subject] of SUBJECTS.entries())
      for (const row of await rowsOf(subject, seed, client, seen)) lines.push(`${JSON.stringify(row)}\n`);

    await writeFile(VECTORS, gzipSync(lines.join(''), { level: 9 }));
    return lines.length;
  } finally {
    observer.close();
    client.close();
    await cluster.stop();
  }
}

/** Each update builds on the one before. One that the API server refuses does not reach validating admission. */
async function rowsOf(subject: Subject, seed: number, client: Client, seen: Seen): Promise<readonly JsonObject[]> {
  const { manifest, definition } = subject;
  const name = `seed-${seed}`;
  const path = `${collectionOf(subject)}/${name}`;
  const named = editAt({ metadata: {}, ...manifest }, ['metadata'], (metadata) => ({ ...metadata, name }));
  const read = async (): Promise<JsonObject> => JSON.parse((await client.send('GET', path)).text);

  // The kind is served, and the webhooks are called, a moment later.
  for (let attempt = 0; !seen.has(`validate ${name}`); attempt++) {
    const { text } = await client.send('POST', collectionOf(subject), named);
    await client.send('PUT', path, await read());
    if (attempt === 100) throw new Error(`${path} did not reach the webhooks: ${text}`);
    await sleep(100);
  }

  const source = random(seed);
  const rows: JsonObject[] = [];
  for (let index = 0; index < UPDATES_OF_EACH; index++) {
    const { object, subResource } = seededUpdate(await read(), subject, source);
    seen.clear();
    await client.send('PUT', subResource ? `${path}/${subResource}` : path, object);

    const [sent, validated, oldObject] = ['mutate', 'validate', 'old'].map((phase) => seen.get(`${phase} ${name}`));
    if (sent && validated && oldObject)
      rows.push({
        id: `${name}-${index}`,
        ...(definition && { definition }),
        subResource,
        oldObject,
        object: sent,
        validated,
      });
  }
  return rows;
}

function collectionOf({ manifest, definition }: Subject): string {
  const apiVersion = stringAt(manifest, 'apiVersion');
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const { resource = stringAt(definition, 'spec', 'names', 'plural'), namespaced = true } =
    builtinResource({ group, version, kind: stringAt(manifest, 'kind') }) ?? {};

  return `${group ? 'apis' : 'api'}/${apiVersion}/${namespaced ? 'namespaces/default/' : ''}${resource}`;
}
