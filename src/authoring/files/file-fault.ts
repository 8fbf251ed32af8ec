/** What went wrong with a file, in words. */
import { InputError } from '#engine/diagnostics';
import { withoutMisplacedSecret } from '#runtime/logins/misplaced-secrets.ts';

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'the file or folder does not exist',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  ENOTDIR: 'a part of this path is a file',
  EISDIR: 'this is a folder',
  EEXIST: 'this is there already',
  ELOOP: 'its links lead back to themselves',
};

/** The reason of an error of Node's file system: `permission denied`. `undefined` for other errors. */
export function reasonOf(error: unknown): string | undefined {
  const { code = '', syscall } = error instanceof Error ? (error as NodeJS.ErrnoException) : {};
  return syscall === undefined ? undefined : (REASONS[code] ?? code);
}

export function unreadable(path: string, error: unknown): InputError {
  return new InputError(`cannot read \`${withoutMisplacedSecret(path)}\`: ${reasonOf(error) ?? String(error)}`, {
    cause: error,
  });
}
