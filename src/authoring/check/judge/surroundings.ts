/** What policies can read besides the object that is judged. */
import type { JsonObject } from '#engine/values';
import type { FactSource, ImageSource } from '#runtime/facts';
import type { ObjectToJudge } from '../results.ts';
import type { MissingFacts } from './missing-facts.ts';
import type { WorkloadReference } from './workload-refs.ts';

/**
 * What can change the results of the judged objects: other objects, and the facts of a running cluster. Without `facts`
 * and `images` it is plain data.
 */
export interface CheckSurroundings {
  readonly objects: readonly JsonObject[];
  /** Those of `objects` that come from `--cluster-objects`. */
  readonly clusterObjects?: readonly JsonObject[];
  readonly missingFacts?: MissingFacts | undefined;
  readonly facts?: FactSource;
  /** The registries, for `--verify-images`. */
  readonly images?: ImageSource;
  /** The objects are those of an inventory, which leaves out values. */
  readonly isInventory?: boolean | undefined;
  /** Set if the Pods of custom workloads are judged. It has the objects that Rollouts name in `workloadRef`. */
  readonly customWorkloads?:
    | { readonly references: readonly WorkloadReference[]; readonly referencedWorkloads: readonly ObjectToJudge[] }
    | undefined;
}
