/** What `postern console` answers to its page. */
import type { ObjectResult } from '#authoring/check/results.ts';
import type { FleetMatrix } from '#fleet/operations';

export interface CommandReply {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface ConfirmedRun extends CommandReply {
  /** False if the plan has changed since its preview. The other fields are then those of the new preview. */
  readonly hasRun: boolean;
  /** After a failure while the function does not answer: what `doctor` says of that. */
  readonly advice?: string | undefined;
}

/** Only a check with probes has the further fields. */
export interface CheckedFleet extends FleetMatrix {
  /** Set if the policy files differ from what is published, or have an error. */
  readonly unpublished?: { readonly summary: string; readonly changes: readonly string[] } | undefined;
  /** The channel to which a sync publishes. */
  readonly ownChannel?: string;
  /** Set if a cluster is failing while the function does not answer: what `doctor` says of that. */
  readonly advice?: string | undefined;
}

/** Why a workload of an audit violates its policies. */
export interface ExplainedWorkload {
  /** Says by which revision `results` are judged, and what is suspended. */
  readonly origin: string;
  /** The command that a draft needs after a sync, if the cluster follows another channel. */
  readonly promotion?: string;
  /** RFC 3339. */
  readonly auditedAt: string;
  /** A line for each finding of that audit. */
  readonly audited: readonly string[];
  /** What `postern check` finds for the object that the cluster has now. */
  readonly results: readonly ObjectResult[];
  /** The output of `postern check --explain`. */
  readonly trace: string;
  /** Why `results` and `trace` are empty. */
  readonly problem?: string;
  /** An exception, as YAML. */
  readonly draft: string;
}
