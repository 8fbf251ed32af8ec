/** What a verb of the command is: data for its help, and what it does. */

import type { ExitCode, Io } from '#authoring/output';
import type { Arguments, Flag } from './arguments.ts';

export interface Verb<Name extends string = string> {
  readonly name: string;
  /** What follows the verb. */
  readonly usage: string;
  /** A paragraph. */
  readonly description: string;
  readonly flags: Readonly<Record<Name, Flag>>;
  /** The flags of ordinary use, for a command that has many. The help lists them first, and the others apart. */
  readonly usualFlags?: readonly NoInfer<Name>[];
  readonly examples: readonly (readonly [command: string, what: string])[];
  run(args: Arguments<NoInfer<Name>>, io: Io): Promise<ExitCode>;
}

/** A row of the table in commands.ts. */
export interface Command {
  /** Its line in `postern --help`. It stands here, so that the list needs the code of no command. */
  readonly summary: string;
  load(): Promise<Verb>;
}

export type Commands = Readonly<Record<string, Command>>;

/** A command with its summary from commands.ts. */
export interface ListedVerb extends Verb {
  readonly summary: string;
}

/** Declares a command. Its `run` can read only the flags of its table. */
export function defineVerb<Name extends string>(verb: Verb<Name>): Verb {
  return verb;
}
