/** What client.sh asks of the pool, and whether a warm process can stand in for a new one. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { releaseFolder } from '../../cluster/harness/old-release.ts';
import { LAST_RELEASE } from '../releases.ts';
import { NODE } from '../short-lived-node.ts';

const { POSTERN_TEST_COMMANDS } = process.env;

/** The `node` of the pool, for a test that sets its own path. */
export const WARM_NODE = POSTERN_TEST_COMMANDS ? join(POSTERN_TEST_COMMANDS, 'node') : NODE;

/** The only value of `NODE_OPTIONS` that a warm process may have. */
export const SHIFTED_CLOCK = `--import ${pathToFileURL(resolve('test/support/shifted-clock.mjs'))}`;

export interface CommandRequest {
  readonly cwd: string;
  /** The path of the `postern.mjs` that was started, without links. */
  readonly entry: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Parses the working directory, the number of Node's arguments, those arguments, the variables, and an empty field.
 * Each field ends with a zero byte. Returns `undefined` while the text is not whole.
 */
export function parseRequest(text: string): CommandRequest | undefined {
  const [cwd, count, ...rest] = text.split('\0').slice(0, -1);
  const variables = rest.slice(Number(count));
  if (variables.pop() !== '') return undefined;

  const [script, ...args] = rest.slice(0, Number(count));
  const path = resolve(cwd, script);
  const env = Object.fromEntries(variables.map((variable) => variable.split(/=(.*)/s).slice(0, 2)));
  return { cwd, entry: existsSync(path) ? realpathSync(path) : path, args, env };
}

/** These run until a signal stops them, or read standard input unasked. */
const VERBS_OF_OWN_PROCESS = ['serve', 'console', 'playground', 'lsp', 'pull', 'eval'];
/** These arguments do the same, or name a file that only the caller has. */
const ARGUMENT_OF_OWN_PROCESS = /^(?:--)?watch$|(?:^|=)(?:-$|\/dev\/|\/proc\/)/;

/** What a process is started with, and what cannot change later. */
export interface ProcessKind {
  /** The `dist` folder of this tree, or of the last release. */
  readonly build: string;
  /** The text of the file that `NODE_EXTRA_CA_CERTS` names. Node reads it only at its start. */
  readonly authorities: string | undefined;
  readonly env: { readonly NODE_EXTRA_CA_CERTS?: string; readonly NODE_OPTIONS?: string };
}

/** Returns the kind of warm process that can run the command, or `undefined` if it needs a new one. */
export function processKindFor({ entry, args, env }: CommandRequest): ProcessKind | undefined {
  const { NODE_EXTRA_CA_CERTS, NODE_OPTIONS } = env;
  if (VERBS_OF_OWN_PROCESS.includes(args[0]) || args.some((arg) => ARGUMENT_OF_OWN_PROCESS.test(arg))) return undefined;
  if (NODE_OPTIONS && NODE_OPTIONS !== SHIFTED_CLOCK) return undefined;

  // `postern.mjs` has the digest of each module, so a project's copy with the same text runs the same code.
  const builds = [resolve('dist'), join(releaseFolder(LAST_RELEASE.commit), 'dist')];
  const entryText = textIn(entry);
  const build = builds.find((folder) => textIn(join(folder, 'postern.mjs')) === entryText);
  if (entryText === undefined || build === undefined) return undefined;

  return { build, authorities: textIn(NODE_EXTRA_CA_CERTS), env: { NODE_EXTRA_CA_CERTS, NODE_OPTIONS } };
}

function textIn(path = ''): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}
