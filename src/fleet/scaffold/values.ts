/** What the templates of a project are filled with. */
import { relative, resolve, sep } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { repositoryOf } from '#fleet/project';
import { parseStoreAddress, type StoreAddress } from '#runtime/settings/schemes.ts';
import { WORKFLOW_FILE } from './workflow/steps.ts';

/** Where the bundles and the function are. This decides the platform. */
export interface Target {
  readonly store: string;
  /** All parts are empty for a folder. */
  readonly address: StoreAddress;
  /** The Kubernetes Service that the URL of the function names. */
  readonly service: { readonly namespace: string; readonly name: string } | undefined;
}

export interface ProjectValues extends Target {
  /** The folder for the manifests of `sync`, from that of the project. Absent when `sync` applies them itself. */
  readonly out?: string | undefined;
  /** The branch to which CI pushes them. Absent when it commits them to main. */
  readonly branch?: string | undefined;
  /** The path of the project from the root of its repository, if the workflow is written there. */
  readonly subfolder?: string | undefined;
  /** The function has an unsealing key. */
  readonly unseals: boolean;
  /** Separated by commas, like `statusDigests`. */
  readonly publicKeys: string;
  readonly statusDigests: string;
  /** The AWS region, if the environment has named one. It is never guessed. */
  readonly region: string | undefined;
}

/** A command to type, and what it is for. A step without a command is done by hand. */
export type Step = readonly [command: string | undefined, why: string];

const FOLDER: StoreAddress = { scheme: '', bucket: '', prefix: '', account: '', jurisdiction: '' };

/** Throws `InputError`. */
export function targetOf(store: string, url: string | undefined): Target {
  if (url !== undefined && !(/^https?:\/\//.test(url) && URL.canParse(url)))
    throw new InputError(`--url must be a URL with https://, not \`${url}\``);
  const [, name, namespace] = /^([^.]+)\.([^.]+)\.svc(?:\.|$)/.exec(url ? new URL(url).hostname : '') ?? [];
  const service = name && namespace ? { name, namespace } : undefined;
  try {
    return { store, service, address: parseStoreAddress(store) ?? FOLDER };
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error));
  }
}

/** The `subfolder` of a project. Only one with a `branch` has its workflow in the root of a larger repository. */
export function subfolderOf(folder: string, branch: string | undefined): string | undefined {
  const root = branch === undefined ? undefined : repositoryOf(folder);
  return (root && relative(root, resolve(folder)).replaceAll(sep, '/')) || undefined;
}

/** From the project. GitHub runs only the workflows in the root of a repository. */
export function workflowPath({ subfolder }: ProjectValues): string {
  const root = subfolder === undefined ? '' : `${subfolder.replace(/[^/]+/g, '..')}/`;
  return `${root}.github/workflows/${WORKFLOW_FILE}`;
}

/** A template of the package with other values. Throws when a pattern no longer fits it. */
export function filled(template: string, replacements: readonly (readonly [RegExp, string])[]): string {
  return replacements.reduce((text, [pattern, value]) => {
    if (text.search(pattern) < 0) throw new Error(`the template has nothing like ${pattern}`);
    return text.replace(pattern, () => value);
  }, template);
}
