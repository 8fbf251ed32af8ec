/**
 * The folder that `sync --out` writes for a cluster. It is both a kustomization and a Helm chart, and has no secret.
 *
 * The files' content comes from diff/files.ts.
 */

import { join, relative } from 'node:path';
import { EXPORT_MARK } from '#authoring/files/own-output.ts';
import type { WebhookConfiguration } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, memo, parseJson, stringifyJson } from '#engine/values';
import { type CredentialsMode, type Project, SECRETS, tokenVariable } from '#fleet/project';
import type { Disk } from '../fleet.ts';
import { manifestText, parseManifestObjects } from '../objects/manifest-text.ts';
import { SENDER_PARTS, sharedByClusters } from './shared-text.ts';
import { webhooksIn } from './webhooks-file.ts';

export const FACTS = 'facts.yaml';
export const WEBHOOKS = 'webhooks.yaml';
export const NATIVE = 'native.yaml';
export const CHART = 'Chart.yaml';
export const KUSTOMIZATION = 'kustomization.yaml';
export const TEMPLATE = 'templates/all.yaml';
/** Exists while a change waits for the next sync. The generated workflow looks for this name (deploy/ci/job.sh). */
export const WAITING = 'WAITING';
/** The manifests, in the order in which to apply them. */
const MANIFESTS = [FACTS, WEBHOOKS, NATIVE] as const;
/** In the order of removal. The chart is last: it shows that the folder is postern's until all else is removed. */
const ALL_FILES = [...MANIFESTS, KUSTOMIZATION, TEMPLATE, WAITING, CHART] as const;
export type ExportFileName = (typeof ALL_FILES)[number];

/** What the last export left. */
export interface Exported {
  /** The text of each file that exists, by its name. */
  readonly files: Readonly<Record<string, string | undefined>>;
  readonly chart: JsonObject | undefined;
  /** The objects in the file at `secretsPath`. They exist only on the machine that made the export. */
  readonly secrets: readonly JsonObject[];
  readonly webhooks: readonly WebhookConfiguration[];
  readonly native: readonly JsonObject[];
}

/** The file with a cluster's token and the key of its sender. Git ignores it. */
export function secretsPath({ folder }: Project, name: string): string {
  return join(folder, SECRETS, 'clusters', `${name}.yaml`);
}

/**
 * Reads what the last export left in a cluster's `folder`, and in the file `secrets`. Throws `InputError` if the folder
 * has a file with one of postern's names that postern did not write.
 */
export async function readExport(disk: Disk, folder: string, secrets: string): Promise<Exported> {
  const files: Record<string, string | undefined> = {};
  for (const file of ALL_FILES) {
    const path = join(folder, file);
    files[file] = await disk.readFile(path);
    if (files[file]?.trim() && !isOwnFile(files[file]))
      throw new InputError(
        `\`${relative('.', path)}\` exists, and postern did not write it: move it, or export to another folder`,
      );
  }

  return {
    files,
    chart: sharedObjectsIn(files[CHART])[0],
    secrets: parseManifestObjects(await disk.readFile(secrets)),
    webhooks: webhooksIn(files[WEBHOOKS]),
    native: sharedObjectsIn(files[NATIVE]),
  };
}

/** Puts the comment before a file's text by which `isOwnFile` recognises it as postern's. */
export function withHeader(text: string): string {
  return `${EXPORT_MARK}. Do not edit.\n${text}`;
}

export function isOwnFile(text: string | undefined): boolean {
  return text?.includes(EXPORT_MARK) === true;
}

/** Returns what stands for the token in the files, such as `${POSTERN_TOKEN}`. Flux or Helm replaces it. */
export function tokenPlaceholder(credentials?: CredentialsMode): string {
  return `\${${tokenVariable(credentials?.kind === 'joined' ? credentials.newest : {})}}`;
}

/** Builds the text of kustomization.yaml. `more` are further fields of it. */
export function kustomizationText(more: JsonObject = {}): string {
  return formatExportedYaml([
    { apiVersion: 'kustomize.config.k8s.io/v1beta1', kind: 'Kustomization', resources: MANIFESTS, ...more },
  ]);
}

/**
 * Builds the chart's only template, which includes the three manifests and inserts the token. Helm reads them as plain
 * files, so nothing in a policy is mistaken for a template. `webhooks` is the text of webhooks.yaml.
 */
export function templateText(webhooks: string): string {
  const [placeholder = tokenPlaceholder()] = /\$\{POSTERN_TOKEN\w*\}/.exec(webhooks) ?? [];
  const withToken = ` | replace "${placeholder}" (required "set the value \`token\`" .Values.token | toString)`;
  return MANIFESTS.map((file) => `{{ .Files.Get "${file}"${file === WEBHOOKS ? withToken : ''} }}\n`).join('---\n');
}

/**
 * Removes the files that postern wrote into a cluster's folder, and the folder unless it has other files. Returns
 * whether there was such a file. With `isDryRun`, it removes nothing.
 */
export async function removeExport(disk: Disk, folder: string, isDryRun = false): Promise<boolean> {
  let wasThere = false;
  for (const path of ALL_FILES.map((file) => join(folder, file))) {
    if (!isOwnFile(await disk.readFile(path))) continue;
    wasThere = true;
    if (!isDryRun) await disk.removeFile(path);
  }
  return wasThere;
}

const parsed = memo<readonly JsonObject[]>(64);

/** Parses YAML like `parseManifestObjects`, with a cache. It is for a text that many clusters have in common. */
export function sharedObjectsIn(text = ''): readonly JsonObject[] {
  return parsed(text, () => parseManifestObjects(text));
}

/**
 * Caches each object's YAML. A cluster has about twenty objects, and most, such as roles and native policies, are the
 * same in all clusters.
 */
const documents = memo<string>(500);
const deploymentAsYaml = sharedByClusters(SENDER_PARTS);

/** Formats objects as one YAML text for an export, with a cache for those that clusters have in common. */
export function formatExportedYaml(objects: readonly JsonObject[]): string {
  return objects.map(objectAsYaml).join('---\n');
}

function objectAsYaml(object: JsonObject): string {
  const written = (manifest: JsonObject): string => manifestText([{ object: manifest, comments: [] }]);
  const json = stringifyJson(object);
  return object['kind'] === 'Deployment'
    ? deploymentAsYaml(json, (common) => written(parseJson(common) as JsonObject))
    : documents(json, () => written(object));
}
