/** Runs the verbs that the console offers, as the command line would, and keeps what they print. */

import type { CommandReply } from '#apps/console';
import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { readArguments } from '../arguments.ts';
import { exitCodeOf } from '../exit-code.ts';
import { history } from '../fleet/history.ts';
import { promote } from '../fleet/promote.ts';
import { rollback } from '../fleet/rollback.ts';
import { status } from '../fleet/status.ts';
import { sync } from '../fleet/sync.ts';
import { report } from '../report/report.ts';

const VERBS = [status, history, report, sync, promote, rollback];

/** Runs `<verb> [flags] [paths]` for the project in a folder. Never rejects. */
export async function runVerb([name = '', ...args]: readonly string[], folder: string, io: Io): Promise<CommandReply> {
  let [out, err] = ['', ''];
  const captured: Io = {
    ...io,
    // A verb that runs until then ends at once.
    interrupted: async () => undefined,
    colours: false,
    errorColours: false,
    progress: () => undefined,
    out: (text) => {
      out += typeof text === 'string' ? text : new TextDecoder().decode(text);
    },
    err: (text) => {
      err += text;
    },
  };
  const code = await exitCodeOf(async () => {
    const verb = VERBS.find((one) => one.name === name);
    if (!verb) throw new InputError(`the console does not run \`${name}\``);
    return verb.run(readArguments([...args, '--project', folder], verb.flags, captured.err), captured);
  }, captured);
  return { code, out, err };
}
