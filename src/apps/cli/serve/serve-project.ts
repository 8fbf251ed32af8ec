/** `postern serve` in a project. */
import { join } from 'node:path';
import { stampOfFiles, watchFiles } from '#authoring/files';
import type { Io } from '#authoring/output';
import { openProjectStore, PROJECT_FILE, readProjectUnsealingKey, readStatusToken } from '#fleet/project';
import { digestOf, toBytes } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { readChosenProject } from '../project-flag.ts';
import type { Listeners } from './listeners.ts';
import { readPair } from './read-tls.ts';
import { addressFor, type ServedProject } from './served.ts';

export const ANY_CLUSTER_PATH = '/v1/clusters/<cluster>/<token>';

/** Prepares to serve a project's store, with the settings of its postern.yaml. Throws `InputError`. */
export async function servedProject(args: Arguments<'host' | 'port' | 'project'>, io: Io): Promise<ServedProject> {
  const project = await readChosenProject(args);
  const { url, certificate } = project;
  const files = [join(project.folder, PROJECT_FILE)];
  const stamp = await stampOfFiles(files);
  const token = await readStatusToken(project, io);
  const unsealingKey = await readProjectUnsealingKey(project, io);

  const followUrl = async (listeners: Listeners): Promise<void> => {
    try {
      const added = await listeners.add(addressFor((await readChosenProject(args)).url, args));
      if (added) io.err(`\`url\` has changed: listening on ${added}\n`);
    } catch (error) {
      io.err(`postern: ${(error as Error).message}\n`);
    }
  };

  return {
    store: await openProjectStore(project, io),
    path: ANY_CLUSTER_PATH,
    url,
    keepsRecords: project.keepRecords === true,
    statusTokens: token === '' ? [] : [await digestOf(toBytes(token))],
    ...(unsealingKey !== '' && { unsealingKey }),
    ...(certificate && { readTls: () => readPair(certificate, certificate.replace(/\.crt$/, '.key')) }),
    follow: async (listeners) => watchFiles(files, stamp, () => followUrl(listeners)),
  };
}
