import { join } from 'node:path';
import { findTraps, switchedOff } from '#authoring/lint';
import { spanToFilePosition } from '#authoring/output';
import { BINDING, type CopyFiles, POLICY, SETTINGS } from './copy-files.ts';
import { loadFiles } from './project-files.ts';

/** Returns a further line of output if the params or the Attestor of the copy in `folder` switch its policy off, or else `''`. */
export function emptyParamsNote(folder: string, copy: CopyFiles): string {
  const files = [POLICY, BINDING, ...SETTINGS].map((file) => ({
    name: join(folder, file),
    text: copy.get(file) ?? '',
  }));
  const [finding] = findTraps(loadFiles(files).documents, [switchedOff]);
  if (!finding?.span) return '';

  return `\n  warning: ${finding.message} until you fill in ${spanToFilePosition(finding.span).file}`;
}
