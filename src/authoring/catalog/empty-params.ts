import { join } from 'node:path';
import { emptyShippedParam, findTraps } from '#authoring/lint';
import { BINDING, type CopyFiles, PARAMS, POLICY } from './copy-files.ts';
import { loadFiles } from './project-files.ts';

/** Returns a further line of output if the params of the copy in `folder` switch its policy off, or else `''`. */
export function emptyParamsNote(folder: string, copy: CopyFiles): string {
  const files = [POLICY, BINDING, PARAMS].map((file) => ({ name: join(folder, file), text: copy.get(file) ?? '' }));
  const [finding] = findTraps(loadFiles(files).documents, [emptyShippedParam]);
  return finding ? `\n  warning: ${finding.message} until you fill in ${join(folder, PARAMS)}` : '';
}
