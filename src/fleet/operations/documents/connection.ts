/**
 * The field `connection` of a cluster's document: how the cluster is connected, and what was done there.
 *
 * The function uses none of the fields in this file, but commands and senders of other releases do. So a new field must
 * be optional, and an existing one must keep its name and meaning. The names `narrowings`, `suspensions` and
 * `excludedPatterns` are taken (`runtime/bundle/older-shapes.ts`).
 */

import * as v from 'valibot';
import { excludedNamespacesOf, type RoutingOptions, type ServiceReference } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { EXACT_VERSIONS, type Labels } from '#engine/kubernetes';
import { type Read, readBy } from '#engine/schema';
import { memoFor } from '#engine/values';
import { OWN_NAMESPACE } from '#engine/webhook';
import {
  CONNECTION_FIELDS,
  credentialsModeOf,
  type DeclaredCluster,
  isAddress,
  type Project,
  SERVICE,
} from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { without } from '../without.ts';
import { channelBeforeHolding } from './channels.ts';

export { OWN_NAMESPACE };

const REFERENCES = v.array(
  v.object({ apiVersion: v.string(), kind: v.string(), namespace: v.exactOptional(v.string()), name: v.string() }),
);

/**
 * What commands remember about a cluster, as opposed to the settings that the user chose. A field keeps its value from
 * sync to sync, unless it is overwritten, or `nextRecord` in render/connection.ts drops it.
 */
const RECORD = v.object({
  /** The uid of the namespace kube-system. It tells one cluster from another. */
  uid: v.exactOptional(v.string()),
  /** The newest token is derived from this and the signing key. */
  salt: v.exactOptional(v.string()),
  /**
   * The digests of the unknown tokens for which the cluster last got a new one. Its webhooks keep them until the user
   * applies the result of `connect`, and a second run must not replace the new token meanwhile. They are not accepted.
   */
  replacedTokens: v.exactOptional(v.array(v.string())),
  /** The suffixes of URLs that count, the newest last. `''` stands for URLs without one (suffixes.ts). */
  suffixes: v.exactOptional(v.array(v.string())),
  /** The half day in which the newest suffix was made, counted from the epoch. */
  suffixPeriod: v.exactOptional(v.number()),
  /** For a joined cluster: the digest in `tokens` that is not the cluster's, but that of the command's own probes. */
  callerDigest: v.exactOptional(v.string()),
  /** The key of the facts sender is derived from this and the signing key. */
  factsSalt: v.exactOptional(v.string()),
  /**
   * The labels with which the cluster joined its channel. They apply in revisions that list no labels for it. Absent
   * before format 3.
   */
  firstLabels: v.exactOptional(v.record(v.string(), v.string())),
  /** The facts sender runs in the cluster. No policy applies in its namespace, so that it can start without facts. */
  hasSender: v.exactOptional(v.boolean()),
  /** The public key of a sender that probes. Without snapshots, the document has no other place for it. */
  senderKey: v.exactOptional(v.string()),
  /** `ownerLabel` of the project, for the sender, which has no copy of postern.yaml. */
  ownerLabel: v.exactOptional(v.string()),
  /**
   * The folder of the last `sync --out`, relative to the project's folder. Absent after a sync that applied the objects
   * itself.
   */
  out: v.exactOptional(v.string()),
  /**
   * The id of a routing that an export has stored, but has not written to webhooks.yaml yet because the function lacked
   * its facts. So the cluster cannot have it.
   */
  unwritten: v.exactOptional(v.string()),
  /** The id of the routing that the cluster's webhooks had when a command last saw them. */
  applied: v.exactOptional(v.string()),
  /**
   * Whether its webhooks may be written by hand: they were seen, or `connect` was asked for their URLs. Only messages
   * depend on it, and they must be right for generated webhooks too. Absent if nothing is known of that,
   * as after a sync.
   */
  handWritten: v.exactOptional(v.boolean()),
  /** What its newest routing was made from, if that has a prefilter (`Archive.makeRouting`). */
  recipe: v.exactOptional(v.object({ routing: v.string(), inputs: v.string() })),
  /**
   * The cluster has had the late mutating configuration (`LATE`), which runs after other tools' webhooks. It then stays
   * among the rendered ones, without entries if need be, so that a delivery removes its old webhooks.
   */
  hasLate: v.exactOptional(v.boolean()),
  /**
   * Its `mutateFirst` has changed, which renames the mutating configuration. The one with the former name is then
   * rendered too, without webhooks, so that a delivery removes its old ones. Store format 9.
   */
  hasSwitchedOrder: v.exactOptional(v.boolean()),
  /** It has had `reports`, so its sender removes those that it finds once that is off. Store format 8. */
  hadReports: v.exactOptional(v.boolean()),
  /** A plain sync has given it the defaults of `failClosed`, `prefilter` and `mutateFirst` (defaults.ts). */
  hasDefaults: v.exactOptional(v.boolean()),
  /** A probe through the API server has passed, or the user asked for fail-closed by hand. */
  mayFailClosed: v.exactOptional(v.boolean()),
  /**
   * The digest of the previous bundle, if `--forget-previous` has given up the rollback to it. Routings need not cover
   * it.
   */
  forgotten: v.exactOptional(v.string()),
  /**
   * References to what postern made in the cluster, so that it can delete what is no longer needed. `rights` has the
   * objects for facts, and `native` the native copies.
   */
  rights: v.exactOptional(REFERENCES),
  native: v.exactOptional(REFERENCES),
  /** The digest of the native copies that were last applied or exported. Stored documents keep this older name. */
  backstop: v.exactOptional(v.string()),
});
export type ClusterRecord = Read<typeof RECORD>;

const CONNECTION = v.object({
  ...CONNECTION_FIELDS,
  /** A rotation has made a new token, and has not ended the old one. */
  isRotating: v.exactOptional(v.boolean()),
  record: v.optional(RECORD, {}),
});
type StoredFields = Read<typeof CONNECTION>;
export type Connection = StoredFields & Required<Pick<StoredFields, 'context' | 'provider' | 'facts'>>;

/**
 * Reads from a cluster's document how it was last connected, and fills in defaults. Without a document, it returns only
 * the defaults. Throws `InputError` if the stored connection is invalid.
 */
export function connectionOf(name: string, cluster: Pick<Cluster, 'connection'> | undefined): Connection {
  const stored = cluster?.connection ?? {};
  return connections(stored, name, () => readConnection(name, stored));
}

/** A cache, because a plan asks for a cluster's connection dozens of times. */
const connections = memoFor<Connection>();

function readConnection(name: string, stored: object): Connection {
  const read = readBy(CONNECTION, stored);
  if ('faults' in read) throw new InputError(`in the connection of \`${name}\`, ${read.faults[0]?.message}`);
  return { context: name, provider: 'self-managed', facts: 'live', ...read.value };
}

/** The label of a namespace that names its owner, unless postern.yaml has `ownerLabel`. */
export const DEFAULT_OWNER_LABEL = 'team';

/** The sender's memory limit, unless `pod.resources` has another. */
export const SENDER_MEMORY_MIB = 512;

/**
 * Whether a cluster's sender audits it. `audit` is on by default with `sender`, and `inventory` and `reports` need an
 * audit.
 */
export function isAudited({
  sender = false,
  audit = sender,
  inventory = false,
  reports = false,
}: Pick<StoredFields, 'sender' | 'audit' | 'inventory' | 'reports'>): boolean {
  return audit || inventory || reports;
}

/** The public key of a cluster's sender, which signs its snapshots and the results of its probes. */
export function senderKeyOf(
  name: string,
  cluster: Pick<Cluster, 'facts' | 'connection'> | undefined,
): string | undefined {
  const ofSnapshots = cluster?.facts?.source === 'snapshot' ? cluster.facts.key : undefined;
  return ofSnapshots ?? connectionOf(name, cluster).record.senderKey;
}

/** Returns a cluster's settings in `postern.yaml`, or `undefined` if it is not declared there. */
export function declaredIn({ clusters }: Project, name: string): DeclaredCluster | undefined {
  return Object.hasOwn(clusters, name) ? clusters[name] : undefined;
}

/**
 * Returns the entry for `postern.yaml` that would keep a connected cluster's own settings. Defaults are left out, and so
 * are `prefilter` and `mutateFirst`, which `connect` takes from the project.
 */
export function declarationOf(project: Project, name: string, cluster: Cluster): DeclaredCluster {
  const { provider, facts, failClosed, ...stored } = connectionOf(name, cluster);
  const rest = without(stored, 'isRotating', 'record', 'prefilter', 'mutateFirst');
  const isOwnChoice = failClosed === false || (failClosed && project.clusterDefaults?.failClosed === false);
  const celCosts = EXACT_VERSIONS.find((version) => version === cluster.celCosts);
  const channel = channelBeforeHolding(cluster.channel);
  return {
    ...rest,
    ...(isOwnChoice && { failClosed }),
    ...(provider === 'self-managed' ? {} : { provider }),
    ...(facts === 'live' ? {} : { facts }),
    ...(channel === project.channel ? {} : { channel }),
    ...(celCosts ? { celCosts } : {}),
  };
}

/**
 * Returns the labels that a cluster should have: from `postern.yaml` if that declares it, and otherwise from the store.
 */
export function wantedLabelsOf(project: Project, name: string, cluster: Cluster | undefined): Labels {
  return (declaredIn(project, name) ?? connectionOf(name, cluster)).labels ?? {};
}

/** Returns a cluster's kubectl context: from `postern.yaml` if that declares it, and otherwise from the store. */
export function contextOf(project: Project, name: string, cluster: Cluster | undefined): string {
  return (declaredIn(project, name) ?? connectionOf(name, cluster)).context ?? name;
}

/** Returns the options for compiling a cluster's webhooks. With a sender, postern's own namespace is excluded too. */
export function routingOptionsOf({
  provider,
  failClosed,
  prefilter,
  mutateFirst,
  timeoutSeconds,
  excludedNamespaces,
  service,
  record,
}: Connection): RoutingOptions {
  return {
    provider,
    failClosed,
    prefilter,
    mutateFirst,
    timeoutSeconds,
    excludedNamespaces: record.hasSender
      ? [...new Set([...excludedNamespacesOf({ excludedNamespaces }), OWN_NAMESPACE])]
      : excludedNamespaces,
    service: service === undefined ? undefined : serviceReference(service),
  };
}

/**
 * Returns the routing options that determine the order of a cluster's mutating webhooks. They exclude no namespace, so
 * use them with a view that already leaves out the excluded ones.
 */
export function orderOptionsOf(
  { provider = 'self-managed', failClosed, mutateFirst }: Pick<StoredFields, 'provider' | 'failClosed' | 'mutateFirst'>,
  kubernetes: string | undefined,
): RoutingOptions {
  const carriesAccess = provider !== 'self-managed';
  return { kubernetes, failClosed, mutateFirst, carriesAccess, splitsVersions: true, excludedNamespaces: [] };
}

/** Returns the namespaces that a sync leaves out of a declared cluster's webhooks. `hasSender` is from its record. */
export function namespacesWithoutPolicies(
  project: Project,
  settings: DeclaredCluster,
  hasSender = false,
): readonly string[] {
  const hasKeys = credentialsModeOf(settings).kind === 'joined';
  const record = { hasSender: hasSender || (settings.sender === true && canDeploySender(project, hasKeys)) };
  return excludedNamespacesOf(routingOptionsOf({ ...connectionOf('', undefined), ...settings, record }));
}

/**
 * Whether the project can run a sender in a cluster. That needs an image, and a store that a Pod can reach: the
 * function if the cluster `hasKeys`, and otherwise a bucket.
 */
export function canDeploySender({ store, image }: Pick<Project, 'store' | 'image'>, hasKeys: boolean): boolean {
  return (hasKeys || isAddress(store)) && image !== undefined;
}

/** Reads `<namespace>/<name>[:<port>]`. */
export function serviceReference(text: string): ServiceReference {
  const [, namespace = '', name = '', port] = SERVICE.exec(text) ?? [];
  return { namespace, name, ...(port === undefined ? {} : { port: Number(port) }) };
}
