/**
 * Chooses the values of `failClosed`, `prefilter` and `mutateFirst` that a command gives a cluster where postern.yaml
 * has none.
 *
 * A cluster's document can be from a time when all three were off by default. Only a plain sync may change that, because
 * the other commands are used in incidents. `record.hasDefaults` says that one has.
 */
import {
  CONNECT_DEFAULTS,
  type Project,
  SYNC_DEFAULTS,
  storedWebhookSettings,
  type WebhookSettings,
} from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { type ClusterRecord, connectionOf, declaredIn } from './connection.ts';

export interface Defaults {
  readonly values: WebhookSettings;
  /**
   * - `sync` and `connect`: the defaults of that command.
   * - `kept`: what the cluster has.
   * - `postponed`: the same, because the function does not answer.
   */
  readonly kind: 'sync' | 'connect' | 'kept' | 'postponed';
}

/** The flags with which a sync is used in incidents, and so gives no cluster a new default. */
export interface IncidentFlags {
  readonly noPublish?: boolean;
  readonly rotates?: boolean;
}

/** `cluster` is absent for a new cluster. */
export function defaultsForSync(name: string, cluster: Cluster | undefined, flags: IncidentFlags): Defaults {
  const isKept =
    (flags.noPublish || flags.rotates) && cluster !== undefined && !connectionOf(name, cluster).record.hasDefaults;
  return isKept ? keptDefaults(name, cluster) : { kind: 'sync', values: SYNC_DEFAULTS };
}

/** A cluster that `sync` keeps in step does not lose its prefilter because somebody asks for its webhooks once. */
export function defaultsForConnect(project: Project, name: string, cluster: Cluster | undefined): Defaults {
  const { prefilter = false, record } = connectionOf(name, cluster);
  const keepsPrefilter = prefilter && declaredIn(project, name) !== undefined && wasSynced(record);
  return { kind: 'connect', values: keepsPrefilter ? SYNC_DEFAULTS : CONNECT_DEFAULTS };
}

export function keptDefaults(name: string, cluster: Cluster | undefined): Defaults {
  return { kind: 'kept', values: storedWebhookSettings(connectionOf(name, cluster)) };
}

/** Returns the defaults that a declared cluster should have: those of the command that delivers its webhooks. */
export function expectedDefaults(name: string, cluster: Cluster): WebhookSettings {
  return wasSynced(connectionOf(name, cluster).record) ? SYNC_DEFAULTS : CONNECT_DEFAULTS;
}

/** Whether a sync has delivered to the cluster. `connect` records none of these fields. */
export function wasSynced({ hasDefaults, native, out }: ClusterRecord): boolean {
  return hasDefaults === true || native !== undefined || out !== undefined;
}
