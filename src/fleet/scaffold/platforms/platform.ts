/** What `init` must know of a place where the function can run. */
import type { StoreAddress } from '#runtime/settings/schemes.ts';
import type { DeploymentTarget, ProjectValues, SetupStep } from '../values.ts';

export const PLATFORM_NAMES = ['lambda', 'workers', 'node', 'cloud-run'] as const;
export type PlatformName = (typeof PLATFORM_NAMES)[number];

/** How CI deploys the function. */
export interface Deployment {
  /** The command that installs the tool, which needs no credential. */
  readonly install?: string;
  readonly commands: readonly string[];
  /** A container image with the tool, unless that of Node will do. */
  readonly image?: string;
  /** The platform has no alarms of its own. */
  readonly needsAlarmJob?: boolean;
}

export interface PlatformScaffold {
  readonly name: PlatformName;
  canUse(store: StoreAddress): boolean;
  /** Whether `init` may choose it for this URL. Absent if any will do. */
  suitsUrl?(target: DeploymentTarget): boolean;
  /** What the platform needs, for the error if it does not suit. */
  readonly needs: string;
  /** Paths of the package that a project has in `postern/`. The first tells it from other platforms for its store. */
  readonly copies: readonly string[];
  /** The npm package that deploys it. */
  readonly tool?: 'osls' | 'wrangler';
  readonly deployment?: Deployment;
  readonly defaultUrl?: string;
  /** The function ends TLS itself, with a certificate of the project. */
  readonly hasCertificate: boolean;
  /** The function can use an unsealing key. */
  readonly unseals: boolean;
  /** CI and all clusters reach it at one URL, so clusters can join it. */
  readonly isCentral: boolean;
  /** The files that configure it, by name: the template in the package, and how to fill it. */
  readonly files: Readonly<Record<string, readonly [string, (template: string, values: ProjectValues) => string]>>;
  /** Lists the steps from a new project to a function that answers. */
  steps(values: ProjectValues): readonly SetupStep[];
  /** The same by a script that also sets up GitHub for Flux or Argo CD. `undefined` if the store has no such script. */
  setup?(values: ProjectValues): readonly SetupStep[] | undefined;
}

export const APPLICATION_SET = 'deploy/argo-cd.yaml';

/** The image has the Node server too, for clusters with a local copy. */
export const FOR_GITOPS: readonly string[] = ['deploy/Dockerfile', 'dist/node', 'deploy/setup', APPLICATION_SET];

export const NPM_CI = 'npm ci --ignore-scripts';

/** Removes the paragraphs of a template that only a clone needs. A project has a built function, and its key. */
export const WITHOUT_CLONE_PARTS = [/^# Only in a clone:.*\n(?:.+\n)+\n/gm, ''] as const;
