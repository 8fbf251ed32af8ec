/** What 0.5.0 wrote for a project. That release kept no record, so the package has its templates. They never change. */
import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { namesOf } from '#fleet/project';
import { workflowPath } from '../ci/systems.ts';
import type { PlatformScaffold } from '../platforms/platform.ts';
import type { ProjectValues } from '../values.ts';

const FOLDER = 'deploy/upgrade-from/templates-0.5.0';

/** The templates whose path in a project is not their name. */
const PATHS: Readonly<Record<string, string>> = {
  gitignore: '.gitignore',
  gitattributes: '.gitattributes',
  'pre-commit': '.githooks/pre-commit',
};

/** Renders the older templates of all platforms, by their paths in the project. `source` is the package's folder. */
export async function olderTemplates(
  source: string,
  { tool }: PlatformScaffold,
  values: ProjectValues,
): Promise<Record<string, string>> {
  const names = namesOf(values.name);
  const hasOwnNames = values.branch !== undefined || values.name !== undefined;
  const variables = {
    ...values,
    ...values.address,
    ...names,
    storePrefix: values.address.prefix,
    cloudPrefix: hasOwnNames ? names.prefix : '',
    environment: hasOwnNames ? names.id : 'production',
    jobSuffix: values.name && ` ${values.name}`,
    keyList: JSON.stringify(values.publicKeys.split(',')),
    workflowPath: workflowPath(values),
    s3: values.address.scheme === 's3',
    r2: values.address.scheme === 'r2',
    tool,
  };

  const texts: Record<string, string> = {};
  for (const file of await readdir(join(source, FOLDER))) {
    const name = basename(file, '.txt');
    const path = name === 'workflow.yml' ? workflowPath(values) : (PATHS[name] ?? name);
    texts[path] = fill(await readFile(join(source, FOLDER, file), 'utf8'), variables);
  }
  return texts;
}

/**
 * `<%out%>` is a variable. The lines after `%if out !branch` need `out` and no `branch`, up to the next `%if` or
 * `%end`.
 */
function fill(template: string, variables: Readonly<Record<string, unknown>>): string {
  const holds = (term: string): boolean => Boolean(variables[term.replace('!', '')]) !== term.startsWith('!');

  let text = '';
  let isIncluded = true;
  for (const line of template.trimEnd().split(/\r?\n/)) {
    if (line.startsWith('%')) isIncluded = line.split(' ').slice(1).every(holds);
    else if (isIncluded) text += `${line.replace(/<%(\w+)%>/g, (_, name) => String(variables[name] ?? ''))}\n`;
  }
  return text;
}
