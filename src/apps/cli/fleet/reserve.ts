/** `postern reserve`: puts the state of the store into a function before it is deployed. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeWhole } from '#authoring/files';
import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { iso, noteReserve, readReserve } from '#fleet/operations';
import { keepOutOfGit, openProjectStore, openRawStore, RESERVE_FILE } from '#fleet/project';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const reserve: Verb = defineVerb({
  name: 'reserve',
  usage: '[flags] <folder of the function>',
  description: [
    'Reads what all clusters run, as a function reads it, and writes it into the folder of a Worker, a Lambda function or a Node server, as a file that Git ignores.',
    'Deploy the function afterwards. An instance that starts while the store does not answer then decides by these policies.',
  ].join(' '),
  flags: { project: PROJECT_FLAG },
  examples: [
    ['postern reserve postern/worker\nnpx wrangler deploy', 'before each deployment'],
    ['postern reserve dist/node', 'before you build an image'],
  ],
  async run(args, io): Promise<ExitCode> {
    const [folder, ...more] = args.paths;
    if (folder === undefined || more.length > 0) throw new InputError('give the folder of the function');
    const code = await readFile(join(folder, 'index.mjs'), 'utf8').catch(() => '');
    if (!code.includes(RESERVE_FILE))
      throw new InputError(
        `\`${folder}\` is not the folder of a function of this release. After an upgrade, run \`postern init --upgrade .\` first`,
      );

    const path = join(folder, RESERVE_FILE);
    await keepOutOfGit(path, io);
    const project = await readChosenProject(args);
    const { reserve: written, clusters } = await readReserve(
      await openRawStore(project, io),
      project.publicKeys,
      iso(io.now()),
      project.leakedKeys,
    );
    await writeWhole(path, `export default ${JSON.stringify(written)};\n`);
    await noteReserve(await openProjectStore(project, io), written.time, written.objects).catch(({ message }: Error) =>
      io.err(`a sync cannot warn when this reserve is out of date: ${message}\n`),
    );
    io.out(`${folder} has a reserve for ${plural(clusters.length, 'cluster')}; deploy it now\n`);
    return 0;
  },
});
