import { InputError } from '#engine/diagnostics';
import { isName } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';

/** The one cluster that a command line names. Throws `InputError`. */
export function readClusterArgument({ paths }: Pick<Arguments<never>, 'paths'>): string {
  const [name, ...more] = paths;
  if (name === undefined || more.length > 0) throw new InputError('give the name of one cluster');
  if (isName(name)) return name;
  throw new InputError(`invalid cluster name \`${name}\`: use lower-case letters, digits, dots and dashes`);
}
