/** `postern reserve`: puts the state of the store into a function before it is deployed. */

import { access } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { writeWhole } from '#authoring/files';
import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { plural } from '#engine/values';
import { iso, noteReserve, readReserve } from '#fleet/operations';
import { openProjectStore, openRawStore } from '#fleet/project';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const reserve: Verb = defineVerb({
  name: 'reserve',
  usage: '[flags] <folder of the function>',
  description: [
    'Reads what all clusters run, as a function reads it, and writes it into `reserve.mjs` of a Worker, a Lambda function or a Node server.',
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
    const path = join(folder, 'reserve.mjs');
    await access(path).catch(() => {
      throw new InputError(`\`${folder}\` is not the folder of a function: it has no reserve.mjs`);
    });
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
    io.out(
      `it holds what the store holds, so do not commit it: \`git restore ${relative('.', path)}\` after the deployment\n`,
    );
    return 0;
  },
});
