/**
 * The names and Secrets with which a project's function was installed. `init` derives them from postern.yaml. An upgrade
 * must not do that again, because a Deployment's selector cannot change, and a Secret of another name does not exist.
 */

import { join } from 'node:path';
import { readYamlValues } from '#compiler/manifest';
import { valueAt } from '#engine/values';
import { readTextIfPresent } from '../disk.ts';
import { REACH_ANNOTATIONS } from '../platforms/node.ts';
import type { TemplateRecord } from '../record.ts';
import type { CentralChart } from '../values.ts';

/** What `init` wrote into a file. Without a record of that, the file itself. */
async function installedText(folder: string, record: TemplateRecord | undefined, name: string): Promise<string> {
  const recorded = record?.templates[name];
  if (recorded !== undefined && !record?.unmerged.includes(name)) return recorded;

  return (await readTextIfPresent(join(folder, name))) ?? recorded ?? '';
}

/** Reads the values of the chart that serves all clusters, if the project has it. */
export async function runningCentralChart(
  folder: string,
  record: TemplateRecord | undefined,
): Promise<CentralChart | undefined> {
  const [values] = readYamlValues(await installedText(folder, record, 'values.yaml'));
  const textAt = (...path: readonly string[]): string => String(valueAt(values, ...path) ?? '');
  if (!textAt('nameOverride').endsWith('postern-central')) return undefined;

  return {
    name: textAt('nameOverride'),
    tlsSecret: textAt('tls', 'secret'),
    envSecret: textAt('envSecret'),
    port: textAt('service', 'port'),
    serverName: textAt('serviceMonitor', 'serverName'),
    hasFullReach: Object.keys(REACH_ANNOTATIONS).every(
      (name) => valueAt(values, 'service', 'annotations', name) !== undefined,
    ),
  };
}

/** The variable with a value, for the provider or for the function. The function reads an empty one as "no secret". */
const NAMES_UNSEALING_SECRET = /^ +POSTERN_UNSEALING_KEY_SECRET: +["']?[^"'\s#]/m;

/** Whether `init` gave the function on Lambda its unsealing key. `undefined` without a serverless.yml. */
export async function runningLambdaUnseals(
  folder: string,
  record: TemplateRecord | undefined,
): Promise<boolean | undefined> {
  const settings = await installedText(folder, record, 'serverless.yml');
  return settings === '' ? undefined : NAMES_UNSEALING_SECRET.test(settings);
}
