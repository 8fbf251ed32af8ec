/** `npm run data -- --custom-resources [<version>]`: records what an API server hands to admission for seeded custom resources. */
import { writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { editAt, type JsonObject, stringAt } from '#engine/values';
import { type Client, connect } from '../../compiler/webhook/api-client.ts';
import { random } from '../../support/random.ts';
import { inLanes } from '../harness/in-lanes.ts';
import { startVersion } from '../harness/releases.ts';
import { observe, type Seen } from './observer.ts';
import { randomResource, randomSchema } from './seeded-resources.ts';

const VECTORS = 'test/vectors/intake/custom-resources.jsonl.gz';
const GROUP = 'example.com';
const DEFINITIONS = 60;
const OBJECTS_OF_EACH = 20;

/** Writes the vectors anew, and returns their number. */
export async function recordCustomResources(version: string = DEFAULT_VERSION): Promise<number> {
  const cluster = await startVersion(version);
  const client = connect({ url: cluster.url, token: 'admin' });
  const seen: Seen = new Map();
  const observer = await observe(client, seen, { apiGroups: [GROUP], operations: ['CREATE'], resources: ['*'] });

  try {
    const rows: (readonly JsonObject[])[] = [];
    const seeds = Array.from({ length: DEFINITIONS }, (_, seed) => seed);
    await inLanes(seeds, async (seed) => {
      rows[seed] = await rowsOfSeed(client, seen, seed);
    });

    const lines = rows.flat().map((row) => `${JSON.stringify(row)}\n`);
    await writeFile(VECTORS, gzipSync(lines.join(''), { level: 9 }));
    return lines.length;
  } finally {
    observer.close();
    client.close();
    await cluster.stop();
  }
}

async function rowsOfSeed(client: Client, seen: Seen, seed: number): Promise<readonly JsonObject[]> {
  const source = random(seed);
  const schema = randomSchema(source);
  const [kind, plural] = [`Seed${seed}`, `seed${seed}s`];
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: schema as JsonObject },
    ...(source.chance(0.5) && { subresources: { status: {} } }),
  };
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: { group: GROUP, names: { kind, plural }, scope: 'Namespaced', versions: [version] },
  };
  await client.create('apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);

  const named = (name: string, fields: JsonObject): JsonObject =>
    editAt({ apiVersion: `${GROUP}/v1`, kind, ...fields }, ['metadata'], (metadata) => ({ ...metadata, name }));
  const create = (manifest: JsonObject): ReturnType<Client['send']> =>
    client.send('POST', `apis/${GROUP}/v1/namespaces/default/${plural}?dryRun=All`, manifest);

  // The kind is served, and the webhooks are called, a moment later.
  for (let attempt = 0; !seen.has(`mutate ${plural}`) || !seen.has(`validate ${plural}`); attempt++) {
    const { text } = await create(named(plural, { metadata: {} }));
    if (attempt === 150) throw new Error(`${plural} did not reach both webhooks: ${text}`);
    await sleep(200);
  }

  const rows: JsonObject[] = [];
  for (let index = 0; index < OBJECTS_OF_EACH; index++) {
    const id = `seed-${seed}-${index}`;
    const manifest = named(id, randomResource(source, schema));
    const { status, text } = await create(manifest);

    const [mutated, validated] = [seen.get(`mutate ${id}`), seen.get(`validate ${id}`)];
    rows.push({
      id,
      definition,
      manifest,
      ...(mutated && { mutate: { namespace: 'default', object: mutated } }),
      ...(validated && { validate: { name: id, object: validated } }),
      ...(status !== 201 && { refused: { code: status, message: stringAt(JSON.parse(text), 'message') } }),
    });
  }
  return rows;
}
