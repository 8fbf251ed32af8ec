/** Paths that go into the store or into generated files, where a command on another system reads them. */
import path, { type PlatformPath } from 'node:path';

/** The path from one folder to another, with `/` also on Windows. It is `.` for the folder itself. */
export function portablePath(from: string, to: string, system: PlatformPath = path): string {
  return system.relative(from, to).replaceAll(system.sep, '/') || '.';
}
