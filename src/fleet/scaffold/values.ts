/** What the templates of a project are filled with. */
import { relative, resolve, sep } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { namesOf, repositoryOf } from '#fleet/project';
import { parseStoreAddress, type StoreAddress } from '#runtime/settings/schemes.ts';

/** Where the bundles and the function are. This decides the platform. */
export interface Target {
  readonly store: string;
  /** All parts are empty for a folder. */
  readonly address: StoreAddress;
  /** The host of the function's URL, if a Worker can have it as a custom domain. */
  readonly domain: string | undefined;
  /** The Kubernetes Service that the URL of the function names. */
  readonly service: { readonly namespace: string; readonly name: string } | undefined;
}

export interface ProjectValues extends Target {
  /** As in postern.yaml. */
  readonly name?: string | undefined;
  /** The branch whose merges the workflow syncs. */
  readonly defaultBranch: string;
  /** The folder for the manifests of `sync`, from that of the project. Absent when `sync` applies them itself. */
  readonly out?: string | undefined;
  /** The branch to which CI pushes them. Absent when it commits them to the default branch. */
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
  const [, host] = /^https:\/\/((?:[a-z\d-]+\.)+[a-z][a-z\d-]*)\/*$/.exec(url?.toLowerCase() ?? '') ?? [];
  const domain = host?.endsWith('.workers.dev') ? undefined : host;
  try {
    return { store, service, domain, address: parseStoreAddress(store) ?? FOLDER };
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error));
  }
}

/** The `subfolder` of a project. Only one with a `branch` has its workflow in the root of a larger repository. */
export function subfolderOf(folder: string): string | undefined {
  const root = repositoryOf(folder);
  return (root && relative(root, resolve(folder)).replaceAll(sep, '/')) || undefined;
}

/** From the project. GitHub runs only the workflows in the root of a repository. */
export function workflowPath({ subfolder, name }: Pick<ProjectValues, 'subfolder' | 'name'>): string {
  const root = subfolder === undefined ? '' : `${subfolder.replace(/[^/]+/g, '..')}/`;
  return `${root}.github/workflows/${namesOf(name).workflow}.yml`;
}

/** A template of the package with other values. Throws when a pattern no longer fits it. */
export function filled(template: string, replacements: readonly (readonly [RegExp, string])[]): string {
  return replacements.reduce((text, [pattern, value]) => {
    if (text.search(pattern) < 0) throw new Error(`the template has nothing like ${pattern}`);
    return text.replace(pattern, () => value);
  }, template);
}
