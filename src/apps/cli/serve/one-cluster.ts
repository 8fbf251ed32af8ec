/** A store in memory with one cluster that runs the bundle of a file. */

import { readFactsFile } from '#authoring/files';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { changeCluster, iso, newToken } from '#fleet/operations';
import { digestOf, isName, publish, toBytes } from '#runtime/bundle';
import { memoryStore } from '#runtime/store/memory.ts';
import { putFacts } from '#snapshots';
import type { Arguments } from '../arguments.ts';
import { engineOfFile, openBundleFile } from '../bundle-file.ts';

/** The name and token of the only cluster. A new token is part of the path; a token that the user gave is not shown. */
export function clusterOfFlags(args: Arguments<'cluster'>, io: Io) {
  const cluster = args.text('cluster') ?? 'default';
  if (!isName(cluster))
    throw new InputError(`invalid cluster name \`${cluster}\`: use lower-case letters, digits, dots and dashes`);

  const given = io.env['POSTERN_TOKEN'];
  const token = given || newToken();
  return { cluster, token, path: `/v1/clusters/${cluster}/${given ? '<token>' : token}` };
}

/** Opens a bundle for `serve --bundle`. */
export async function oneCluster(file: string, args: Arguments<'cluster' | 'facts'>, io: Io) {
  const { cluster, token, path } = clusterOfFlags(args, io);
  const bundle = await openBundleFile(file);
  await engineOfFile(file);

  const digest = await digestOf(toBytes(token));
  const store = memoryStore();
  await publish(store, 'file', bundle, iso(io.now()));
  const facts = args.text('facts');
  if (facts !== undefined) await putFacts(store, cluster, { time: iso(io.now()), ...(await readFactsFile(facts, io)) });
  await changeCluster(store, cluster, undefined, {
    channel: 'file',
    tokens: [digest],
    ...(facts === undefined ? {} : { facts: { source: 'snapshot' } }),
  });
  return { store, clusters: [cluster], path };
}
