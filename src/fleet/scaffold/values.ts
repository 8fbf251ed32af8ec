/** What the templates of a project are filled with. */
import { relative, resolve, sep } from 'node:path';
import { InputError } from '#engine/diagnostics';
import { repositoryOf } from '#fleet/project';
import { parseStoreAddress, type StoreAddress } from '#runtime/settings/schemes.ts';

export const CI_NAMES = ['github', 'gitlab'] as const;
export type CiName = (typeof CI_NAMES)[number];

/** Where the bundles and the function are. This decides the platform. */
export interface DeploymentTarget {
  readonly store: string;
  /** All parts are empty for a folder. */
  readonly address: StoreAddress;
  readonly url: string | undefined;
  /** The function gets the public address that its platform offers. With a URL of the user's own, it does not. */
  readonly hasPublicUrl: boolean;
  /** The host of the function's URL, if a Worker can have it as a custom domain. */
  readonly domain: string | undefined;
  /** The Kubernetes Service that the URL of the function names. */
  readonly service: { readonly namespace: string; readonly name: string } | undefined;
}

/** The chart that serves all clusters, as in its values.yaml. */
export interface CentralChart {
  readonly name: string;
  readonly tlsSecret: string;
  /** The Secret with its variables. Empty if it needs none. */
  readonly envSecret: string;
  readonly port: string;
  /** The name that Prometheus verifies in its certificate. It can be empty in an existing project. */
  readonly serverName: string;
  /** Its load balancer has the annotations with which all clusters reach it. An existing project can lack them. */
  readonly hasFullReach: boolean;
}

export interface ProjectValues extends DeploymentTarget {
  /** The chart that an upgrade has found. A new project derives it from the other values. */
  readonly centralChart?: CentralChart | undefined;
  readonly ci: CiName;
  readonly gitHost?: string | undefined;
  /** The stage of the jobs on GitLab, unless it is `test`. */
  readonly stage?: string | undefined;
  /** Absent for a build from a clone, until postern.yaml names one. */
  readonly image?: string | undefined;
  /** An upgrade keeps the project's wrangler, because a newer one can need a newer Node. */
  readonly wranglerVersion?: string | undefined;
  /** The project's `name` in postern.yaml. */
  readonly name?: string | undefined;
  /** The setting `rollUps` of postern.yaml. */
  readonly rollUps?: boolean | undefined;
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
  readonly region?: string | undefined;
  /** The same for Cloud Run. */
  readonly googleProject?: string | undefined;
  readonly googleRegion?: string | undefined;
}

/** A command to type, and what it is for. A step without a command is done by hand. */
export type SetupStep = readonly [command: string | undefined, why: string];

const FOLDER: StoreAddress = { scheme: '', bucket: '', prefix: '', account: '', jurisdiction: '' };

/** The hosts that Lambda, Workers and Cloud Run give a function. */
const PLATFORM_HOST = /\.(?:lambda-url\.[\w-]+\.on\.aws|workers\.dev|run\.app)$/;

/** Parses the store and the function's URL, which decide the platform. Throws `InputError`. */
export function deploymentTargetOf(store: string, url: string | undefined): DeploymentTarget {
  if (url !== undefined && !(/^https?:\/\//.test(url) && URL.canParse(url)))
    throw new InputError(`--url must be a URL with https://, not \`${url}\``);
  const [, name, namespace] = /^([^.]+)\.([^.]+)\.svc(?:\.|$)/.exec(url ? new URL(url).hostname : '') ?? [];
  const service = name && namespace ? { name, namespace } : undefined;
  const [, host] = /^https:\/\/((?:[a-z\d-]+\.)+[a-z][a-z\d-]*)\/*$/.exec(url?.toLowerCase() ?? '') ?? [];
  const domain = host?.endsWith('.workers.dev') ? undefined : host;
  const hasPublicUrl = url === undefined || PLATFORM_HOST.test(new URL(url).hostname);

  try {
    return { store, url, hasPublicUrl, service, domain, address: parseStoreAddress(store) ?? FOLDER };
  } catch (error) {
    throw new InputError(error instanceof Error ? error.message : String(error));
  }
}

/** The `subfolder` of a project. On GitHub, only one with a `branch` has its workflow in the repository's root. */
export function subfolderOf(folder: string): string | undefined {
  const root = repositoryOf(folder);
  return (root && relative(root, resolve(folder)).replaceAll(sep, '/')) || undefined;
}

/** Turns a path from the root of the repository into one from the project. */
export function fromRoot(subfolder: string | undefined, path: string): string {
  return subfolder === undefined ? path : `${subfolder.replace(/[^/]+/g, '..')}/${path}`;
}

/** A template of the package with other values. Throws when a pattern no longer fits it. */
export function fillTemplate(template: string, replacements: readonly (readonly [RegExp, string])[]): string {
  return replacements.reduce((text, [pattern, value]) => {
    if (text.search(pattern) < 0) throw new Error(`the template has nothing like ${pattern}`);
    return text.replace(pattern, () => value);
  }, template);
}
