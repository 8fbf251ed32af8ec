/** Flags are data: one row gives the parsing, the help and the type of a value. */
import { parseArgs } from 'node:util';
import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes/near-name.ts';

export interface Flag {
  /** One letter. */
  readonly short?: string;
  /** The placeholder of the value in the help; absent for a switch. */
  readonly value?: string;
  readonly many?: boolean;
  /** A second value is refused, where ignoring the first would hide violations. */
  readonly once?: boolean;
  /** All allowed values. */
  readonly choices?: readonly string[];
  readonly help: string;
}

/** A command line. `Name` is the flags that may be read, so a flag that the command lacks is a type error. */
export interface Arguments<Name extends string> {
  readonly paths: readonly string[];
  readonly text: (name: Name) => string | undefined;
  readonly texts: (name: Name) => readonly string[];
  readonly given: (name: Name) => boolean;
}

/** Reads a command line. Of a flag that is given twice, the last value counts, and `warn` gets a sentence. Throws `InputError`. */
export function readArguments(
  args: readonly string[],
  flags: Readonly<Record<string, Flag>>,
  warn: (text: string) => void,
): Arguments<string> {
  const { values, positionals } = parse(args, flags, warn);
  for (const [name, { choices }] of Object.entries(flags)) {
    const value = values[name];
    if (choices && typeof value === 'string' && !choices.includes(value)) {
      throw new InputError(`--${name} must be one of ${choices.join(', ')}, not \`${value}\``);
    }
  }
  return {
    paths: positionals,
    text: (name) => {
      const value = values[name];
      return typeof value === 'string' ? value : undefined;
    },
    texts: (name) => {
      const value = values[name];
      return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
    },
    given: (name) => values[name] !== undefined,
  };
}

/** A suggestion for a name that is misspelt or cut short; `undefined` when no known name is similar. */
export function didYouMean(name: string, known: readonly string[], prefix = ''): string | undefined {
  const found = nearest(name, known) ?? known.find((one) => name !== '' && one.startsWith(name));
  return found && `did you mean \`${prefix}${found}\`?`;
}

function unknownFlag(written: string, name: string, flags: Readonly<Record<string, Flag>>): InputError {
  const hint = didYouMean(name, Object.keys(flags), '--') ?? '`--help` lists the flags';
  return new InputError(`unknown flag \`${written}\`; ${hint}`);
}

function parse(args: readonly string[], flags: Readonly<Record<string, Flag>>, warn: (text: string) => void) {
  const options = Object.fromEntries(
    Object.entries(flags).map(([name, { short, value, many }]) => [
      name,
      {
        type: value === undefined ? ('boolean' as const) : ('string' as const),
        ...(short ? { short } : {}),
        multiple: many === true,
      },
    ]),
  );
  const given = new Map<string, string | undefined>();
  for (const token of parseArgs({ args: [...args], options, strict: false, tokens: true }).tokens) {
    if (token.kind !== 'option') continue;
    const { name, rawName, value } = token;
    // `parseArgs` reads `-dry-run` as the flags `-d`, `-r` and so on, and `-namespace` as `-n amespace`.
    const [, word] = /^-([^-=][^=]+)/.exec(args[token.index] ?? '') ?? [];
    const isKnown = Object.hasOwn(flags, name);
    if (word !== undefined && (!isKnown || Object.hasOwn(flags, word))) throw unknownFlag(`-${word}`, word, flags);
    if (!isKnown) throw unknownFlag(rawName, name, flags);
    const earlier = given.get(name) ?? value;
    const isRepeated = value !== undefined && earlier !== value && !flags[name]?.many;
    if (isRepeated && flags[name]?.once)
      throw new InputError(`--${name} is given twice, and takes one value: run the command once for each`);
    if (isRepeated) warn(`--${name} is given twice: \`${value}\` counts, and \`${earlier}\` is ignored`);
    given.set(name, value);
  }
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true, strict: true });
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error), { cause: error });
  }
}
