/** The two sides that `diff` compares: what a cluster should have, and what it has. */

import type { ObjectReference } from '#cluster-client';
import type { Cluster } from '#runtime/bundle';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Exported } from '../gitops/folder.ts';
import type { EarlyException } from '../installation/early-exceptions.ts';
import type { Installed } from '../objects/installed.ts';
import type { ExistingObjects } from '../objects/objects.ts';
import type { RenderInput } from '../render/input.ts';
import { renderCluster } from '../render/render.ts';
import type { WantedState } from '../render/wanted.ts';

/** What a cluster should have, and what that was rendered for. */
export type ClusterTarget = WantedState & Pick<RenderInput, 'request' | 'secrets' | 'observed'>;

/** What a cluster has. For an export, that is what the files of the last one have. */
export interface PresentState {
  /** Absent for a new cluster. */
  readonly document: Cluster | undefined;
  /** Absent when nobody has seen its webhooks. */
  readonly installed?: Installed | undefined;
  /** The routing of the installed webhooks. After a sync that failed, the document names a newer one. */
  readonly routing?: FleetRouting | undefined;
  /** Changes of postern's own objects that the installed policies deny, and the wanted ones admit. */
  readonly excepted?: readonly EarlyException[];
  /** Absent when the objects were not read. */
  readonly objects?: ExistingObjects | undefined;
  /** Native copies that were found by their mark. A backup or a lost store leaves some that the record lacks. */
  readonly natives?: readonly ObjectReference[];
  /** Names of native bindings that the cluster lacks, and must not get although they are wanted. */
  readonly withheldBindings?: readonly string[];
  /** Whether `objects` has Secrets too. False in a dry run, whose account may not read any. */
  readonly hasSecrets?: boolean;
  /** The files in the cluster's folder. Set only for an export. */
  readonly exported?: Exported | undefined;
}

/**
 * Renders what a cluster should have, and adds the inputs that the diff needs too. Throws `InputError` when a guard
 * refuses.
 */
export function renderTarget(input: RenderInput): ClusterTarget {
  const { request, secrets, observed } = input;
  return { ...renderCluster(input), request, secrets, observed };
}
