/** `postern pull`: saves the bundle of a channel in a file. */

import { writeWhole } from '#authoring/files';
import type { ExitCode } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { existingChannel, fetchBundle, revisionOf } from '#fleet/operations';
import { openProjectStore } from '#fleet/project';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const pull: Verb = defineVerb({
  name: 'pull',
  usage: '[flags] [<channel>] --out <file>',
  description:
    'Reads the bundle of a channel, checks it, and saves it. `publish`, `inspect`, `eval` and `serve` take such a file.',
  flags: {
    project: PROJECT_FLAG,
    channel: { value: 'name', help: 'the channel; by default that of postern.yaml' },
    revision: { value: 'number', help: 'an earlier revision; `postern history` lists them' },
    out: { value: 'file', help: 'the file; `-` is standard output' },
  },
  examples: [['postern pull stable --out stable.json.gz\npostern inspect stable.json.gz', 'what does stable have?']],
  async run(args, io): Promise<ExitCode> {
    const project = await readChosenProject(args);
    const [name = project.channel, ...more] = [args.text('channel') ?? [], args.paths].flat();
    const out = args.text('out');
    if (more.length > 0) throw new InputError('give one channel');
    if (out === undefined) throw new InputError('--out must name a file');
    const store = await openProjectStore(project, io);
    const asked = args.text('revision');
    const channel = asked ? await revisionOf(store, name, Number(asked)) : (await existingChannel(store, name)).channel;
    const { bytes } = await fetchBundle(store, channel.digest);
    if (out === '-') io.out(bytes);
    else await writeWhole(out, bytes);
    return 0;
  },
});
