/**
 * What is known of a cluster. Commands read it once, through kubectl or from what its sender has stored, and derive all
 * else from it.
 */
import type { Provider } from '#compiler/webhook';
import type { JsonObject } from '#engine/values';
import type { FactsScope, MissingParam, SnapshotUsage, SourceState } from '#runtime/facts';
import type { CopyNotice, Proof, SenderStatus } from '#runtime/report-schemas';
import type { Installed } from '../objects/installed.ts';
import type { ProbeResult } from './probe.ts';

/**
 * What is known of a cluster. An absent field is unknown. Through kubectl, directly.ts fills it for a plan, and
 * state/read-state.ts for `status`. Otherwise by-sender.ts copies the fields of the sender's `Proof`.
 */
export interface Observation {
  /** The address of its API server, and the version that this reports. */
  readonly server?: string;
  readonly version?: string;
  /** The minor version. */
  readonly kubernetes?: string | undefined;
  /** The uid of the namespace kube-system, which tells one cluster from another. Empty where it cannot be read. */
  readonly uid?: string | undefined;
  readonly provider?: Provider | undefined;
  readonly isOpenShift?: boolean;
  readonly installed?: Installed | undefined;
  /** The native policies and bindings that postern has made. */
  readonly natives?: readonly JsonObject[] | undefined;
  /** The native policies of others, as its sender reports them. */
  readonly foreign?: Proof['foreign'];
  /** The mutating webhooks of others. */
  readonly neighbours?: Proof['neighbours'];
  /** The LimitRanges with defaults, as its sender reports them. */
  readonly limitRanges?: Proof['limitRanges'];
  /** Whether its function gets into the registries, as its sender reports. */
  readonly registries?: Proof['registries'];
  /** The result of a probe through its API server. Of the kind `unknown` when nobody has made one lately. */
  readonly probed?: ProbeResult | undefined;
  /** Its sender's probe of the address to which its webhooks are about to move. */
  readonly preflight?: Proof['preflight'];
  /** Present when the fields above come from its sender, or should. `time` is that of its last probe, RFC 3339. */
  readonly reported?: {
    readonly isSilent: boolean;
    readonly time?: string;
    /** Set if the report does not say which copies of mutations the cluster has. */
    readonly omitsMutatingCopies?: true;
  };
  /** What its sender last said of itself. A sender of store format 4 says nothing. */
  readonly sender?: SenderStatus | undefined;
  /** Present while another cluster uses its Secrets. */
  readonly copy?: CopyNotice | undefined;
  /** Absent for a cluster without snapshots. */
  readonly snapshot?: SnapshotState | undefined;
}

/** The snapshot in the store, without its facts. */
export type SnapshotState =
  | { readonly kind: 'missing' }
  | { readonly kind: 'unusable'; readonly reason: string }
  | {
      readonly kind: 'stored';
      /** Milliseconds since the epoch. */
      readonly time: number;
      /** Absent in format 1. */
      readonly scope: FactsScope | undefined;
      /** Why all sources count as old. Only a sender that cannot write `sources` sets it. */
      readonly failure: string | undefined;
      /** The sources that are old or incomplete. */
      readonly sources: readonly SourceState[];
      /** Set if the snapshot is near one of its size limits. */
      readonly usage: SnapshotUsage | undefined;
      /** Set if the sender watches the cluster: a change reaches the store within this time. */
      readonly delayMs: number | undefined;
      readonly missingParams: readonly MissingParam[];
      /** Namespaces that the cluster is known to have. */
      readonly namespaces: readonly string[];
    };
