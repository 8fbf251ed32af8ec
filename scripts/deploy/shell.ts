/** Runs the commands of a deployment, and prints each as a user would type it in the root of the clone. */
import { type SpawnSyncReturns, type StdioOptions, spawnSync } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';
import { type Io, shellCommand } from '#authoring/output';
import { toolEnvironment } from '#cluster-client';
import { InputError } from '#engine/diagnostics';

export type Command = readonly [program: string, ...args: string[]];
export type Variables = Readonly<Record<string, string>>;

export interface Reply {
  readonly isOk: boolean;
  readonly out: string;
  readonly errors: string;
}

export interface Shell {
  readonly isDryRun: boolean;
  /** The user's variables, with those of `export`. */
  readonly env: Io['env'];
  /** Sets variables for all later commands. They are printed, so they must hold no secret. */
  export(variables: Variables): void;
  /** For a command that only reads, and may fail. It also runs in a dry run. `variables` are not printed. */
  ask(command: Command, variables?: Variables): Reply;
  /** The same for one that must succeed: its output. Throws `InputError`. */
  read(command: Command): string;
  /** For a command that changes something. It gets the terminal, so that it can ask the user. Throws `CommandFailed`. */
  change(command: Command, variables?: Variables): void;
}

export class CommandFailed extends Error {}

/** Node starts these itself, because on Windows `npx` needs a shell. */
const NODE_PROGRAMS: Readonly<Record<string, { readonly file: string; readonly typed: readonly string[] }>> = {
  postern: { file: 'dist/postern.mjs', typed: ['node', 'dist/postern.mjs'] },
  wrangler: { file: 'node_modules/wrangler/bin/wrangler.js', typed: ['npx', 'wrangler'] },
  osls: { file: 'node_modules/osls/bin/serverless.js', typed: ['npx', 'osls'] },
};

export function commandText([program, ...args]: Command): string {
  return shellCommand([...(NODE_PROGRAMS[program]?.typed ?? [program]), ...args]);
}

export function failureOf(command: Command, { errors, out }: Reply): InputError {
  return new InputError(`\`${commandText(command)}\` failed: ${errors || out}`);
}

export function openShell(io: Io, isDryRun: boolean): Shell {
  const env = { ...io.env };

  const start = (command: Command, stdio: StdioOptions, variables: Variables = {}): SpawnSyncReturns<string> => {
    const [program, ...args] = command;
    const file = NODE_PROGRAMS[program]?.file;
    // Only postern gets the signing key and the store's token.
    const inherited = program === 'postern' ? env : toolEnvironment(env);
    const options = { stdio, encoding: 'utf8', env: { ...inherited, ...variables } } as const;

    io.out(`$ ${commandText(command)}\n`);
    return file ? spawnSync(process.execPath, [file, ...args], options) : spawnSync(program, args, options);
  };

  const ask = (command: Command, variables?: Variables): Reply => {
    const { status, stdout, stderr, error } = start(command, ['ignore', 'pipe', 'pipe'], variables);
    if (error) return { isOk: false, out: '', errors: `cannot start ${command[0]}: ${error.message}` };

    const plain = (text: string): string => stripVTControlCharacters(text).trim();
    return { isOk: status === 0, out: plain(stdout), errors: plain(stderr) };
  };

  return {
    isDryRun,
    env,
    ask,
    export(variables) {
      Object.assign(env, variables);
      io.out(
        `$ ${shellCommand(['export', ...Object.entries(variables).map(([name, value]) => `${name}=${value}`)])}\n`,
      );
    },
    read(command) {
      const reply = ask(command);
      if (!reply.isOk) throw failureOf(command, reply);
      return reply.out;
    },
    change(command, variables) {
      if (isDryRun) return io.out(`would run: ${commandText(command)}\n`);
      if (start(command, 'inherit', variables).status !== 0) throw new CommandFailed(commandText(command));
    },
  };
}
