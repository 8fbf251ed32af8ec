/** The settings of a cluster that differ from those that it has. A new setting is a row of `SETTINGS`. */

import { shortDigest } from '#authoring/output';
import { DEFAULT_TIMEOUT_SECONDS, excludedNamespacesOf } from '#compiler/webhook';
import { hasAccess } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { lookupText } from '#runtime/facts';
import type { FleetRouting } from '../bundles/routings.ts';
import { isHoldingChannel } from '../documents/channels.ts';
import type { Connection } from '../documents/connection.ts';
import { connectionOf, OWN_NAMESPACE, routingOptionsOf, senderKeyOf } from '../documents/connection.ts';
import type { Endpoint } from '../objects/installed.ts';
import { endpointOf } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { timeoutOf } from '../render/configurations.ts';
import { labelsText } from '../rollout/views.ts';
import { tokenDigest } from '../tokens.ts';
import type { ClusterTarget, Present } from './sides.ts';

export interface SettingChange {
  /** For the plan: `timeout: 5 s to 10 s`. */
  readonly text: string;
  /**
   * For `status`: `its timeout is still 5 s`. Absent when the cluster enforces what is declared without this change.
   */
  readonly pending?: string | undefined;
  /** The name of its row in `SETTINGS`. */
  readonly setting?: SettingName;
  /** It must not reach a cluster while the function does not answer. */
  readonly needsProbe?: boolean;
}

/**
 * One side of the comparison. If `routing` is known, it wins over `connection`: it shows what the webhooks really do.
 */
interface Side {
  readonly document: Pick<Cluster, 'channel' | 'kubernetes'>;
  readonly connection: Connection;
  readonly routing: FleetRouting | undefined;
  /** Absent on both sides when the present webhooks are unknown. */
  readonly endpoint: Endpoint | undefined;
}

interface Setting {
  readonly read: (side: Side) => string | undefined;
  /** Words `SettingChange.pending` from the old value. By default "its <name> is still <old value>". */
  readonly pending?: (old: string) => string | undefined;
  readonly needsProbe?: (next: Side) => boolean;
}

const always = (): boolean => true;
const onOrOff = (value: unknown): string => (value ? 'on' : 'off');

const SETTINGS = {
  channel: {
    read: ({ document }) => document.channel,
    pending: (old) =>
      `it still follows the channel ${old}${isHoldingChannel(old) ? ', until its Pods report a newer version' : ''}`,
  },
  Kubernetes: {
    read: ({ document }) => document.kubernetes,
    pending: (old) => (old === 'none' ? undefined : `policies still decide as in Kubernetes ${old}`),
  },
  fail: {
    read: ({ routing, connection }) => ((routing ?? connection).failClosed ? 'closed' : 'open'),
    pending: (old) => `it still fails ${old}`,
    needsProbe: ({ connection }) => connection.failClosed === true,
  },
  prefilter: {
    read: ({ routing, connection }) => onOrOff((routing ?? connection).prefilter),
    // Without its prefilter, a cluster that fails closed refuses compliant requests too.
    needsProbe: ({ connection }) => connection.failClosed === true && !connection.prefilter,
  },
  mutateFirst: {
    read: ({ routing, connection }) => onOrOff((routing ?? connection).mutateFirst),
    pending: (old) => `its \`mutateFirst\` is still ${old}`,
  },
  timeout: {
    read: ({ routing, connection }) =>
      `${(routing && timeoutOf(routing)) ?? connection.timeoutSeconds ?? DEFAULT_TIMEOUT_SECONDS} s`,
  },
  address: { read: ({ endpoint }) => endpoint?.address, needsProbe: always },
  certificate: {
    read: ({ endpoint }) => endpoint?.certificate && shortDigest(tokenDigest(endpoint.certificate.replace(/\s/g, ''))),
    pending: () => 'it trusts another certificate than postern.yaml names',
    needsProbe: always,
  },
  sender: { read: ({ connection }) => onOrOff(connection.sender) },
  // A new sender audits by default, and that needs no line of its own.
  audit: { read: ({ connection: { audit } }) => (audit === undefined ? 'default' : onOrOff(audit)) },
  'audit exclusions': {
    read: ({ connection: { auditExcludes } }) => (auditExcludes ? JSON.stringify(auditExcludes) : 'default'),
  },
  inventory: { read: ({ connection }) => onOrOff(connection.inventory) },
  'inventory fields': { read: ({ connection }) => connection.inventoryFields?.join(',') || 'none' },
  reports: { read: ({ connection }) => onOrOff(connection.reports) },
  facts: { read: ({ connection }) => connection.facts, pending: (old) => `it still has ${old} facts` },
  'source ranges': {
    read: ({ connection }) => connection.sourceRanges?.join(',') ?? 'any',
    pending: (old) => `its source ranges are still ${old}`,
    needsProbe: always,
  },
  // They are part of the revision, so they count from its publication.
  labels: { read: ({ connection }) => labelsText(connection.labels), pending: () => undefined },
} satisfies Readonly<Record<string, Setting>>;

type SettingName = keyof typeof SETTINGS;

/** The line in a plan or a sync's report for fetching new credentials from the cluster. */
export const RENEW_CREDENTIALS = 'renew the credentials for live facts';

/** Describes, for the plan, each setting that changes. For a new cluster, it says how that is connected. */
export function settingChanges(target: ClusterTarget, present: Present): readonly SettingChange[] {
  const { request, document, connection, configurations } = target;
  const { document: before, installed, routing } = present;
  const rights = lookupChanges(lookupRights(before), lookupRights(document));
  if (!before) {
    const mode = connection.prefilter ? 'with a prefilter' : `failing ${connection.failClosed ? 'closed' : 'open'}`;
    return [{ text: `connect, ${mode}`, needsProbe: true }, ...rights];
  }

  const endpoint = installed && endpointOf(installed.configurations);
  const old: Side = { document: before, connection: connectionOf(request.name, before), routing, endpoint };
  const wantedEndpoint = endpoint && endpointOf(configurations.map(({ object }) => object));
  const next: Side = { document, connection, routing: undefined, endpoint: wantedEndpoint };

  const losesPrefilter = (routing ?? old.connection).prefilter && !connection.prefilter;
  const effect = connection.failClosed ? 'refuses compliant requests' : 'admits violators';
  const endsSuspension = present.exported && installed && isSuspended(installed) && !target.keepsWebhooks;
  return [
    ...tableChanges(old, next),
    ...(losesPrefilter ? [{ text: `an outage then ${effect} too` }] : []),
    ...rights,
    ...namespaceChanges(old, next),
    ...credentialChanges(target, before, old.connection),
    ...(endsSuspension ? [{ text: 'end the suspension' }] : []),
  ];
}

/** The changes that need no render: all but those of credentials and rights. */
export function declaredChanges(old: Side, next: Side): readonly SettingChange[] {
  return [...tableChanges(old, next), ...namespaceChanges(old, next)];
}

/** Formats the source ranges from which the function accepts a cluster's calls, or `any` if it has none. */
export function rangesText(cluster: Cluster | undefined): string {
  return cluster?.sources?.ranges.join(',') ?? 'any';
}

function tableChanges(old: Side, next: Side): readonly SettingChange[] {
  // INVARIANT: these are the keys of `SETTINGS`
  return (Object.keys(SETTINGS) as SettingName[]).flatMap((setting) => {
    const { read, pending = (was) => `its ${setting} is still ${was}`, needsProbe }: Setting = SETTINGS[setting];
    const [from, to] = [read(old) || 'none', read(next) || 'none'];
    if (from === to) return [];
    return [
      {
        setting,
        text: `${setting}: ${from} to ${to}`,
        pending: pending(from),
        needsProbe: needsProbe?.(next) ?? false,
      },
    ];
  });
}

/** Describes each namespace that becomes excluded, or stops being so. */
function namespaceChanges(old: Side, next: Side): readonly SettingChange[] {
  const was = old.routing?.excluded ?? excludedNamespacesOf(routingOptionsOf(old.connection));
  const is = excludedNamespacesOf(routingOptionsOf(next.connection));
  const hasSender = old.connection.record.hasSender || next.connection.record.hasSender;
  // The sender's namespace comes and goes with the sender, not with a setting.
  const pending = (name: string): string | undefined =>
    hasSender && name === OWN_NAMESPACE ? undefined : `it still excludes the namespaces ${was.join(', ') || 'none'}`;
  return [
    ...is
      .filter((namespace) => !was.includes(namespace))
      .map((namespace) => ({
        text: `exclude the namespace ${namespace} from all policies`,
        pending: pending(namespace),
      })),
    ...was
      .filter((namespace) => !is.includes(namespace))
      .map((namespace) => ({ text: `enforce policies in the namespace ${namespace}`, pending: pending(namespace) })),
  ];
}

/**
 * Describes what changes about the cluster's token, its uid, its sender's key and store, and its credentials for live
 * facts.
 */
function credentialChanges(
  { request, document, connection, facts }: ClusterTarget,
  before: Cluster,
  old: Connection,
): readonly SettingChange[] {
  const isTokenNew = !before.tokens.includes(document.tokens.at(-1) ?? '');
  const isEndedByThisSync =
    connection.isRotating && hasAccess(request.delivery) && request.credentials.kind === 'derived';
  const [oldKey, newKey] = [senderKeyOf(request.name, before), senderKeyOf(request.name, document)];
  const storeOf = ({ keys }: Cluster): string => (keys ? 'the function' : 'the bucket');

  const rows: readonly (readonly [isChanged: unknown, SettingChange])[] = [
    [before.facts?.source === 'live' && facts.source === 'live' && !document.facts, { text: RENEW_CREDENTIALS }],
    [(connection.isRotating && isTokenNew) || isEndedByThisSync, { text: 'rotate the token' }],
    [
      request.credentials.kind === 'joined' && oldKey && newKey && oldKey !== newKey && !isTokenNew,
      { text: `replace the key of the sender with ${newKey}; a sender with another key is refused` },
    ],
    [
      old.record.uid && connection.record.uid && old.record.uid !== connection.record.uid,
      { text: `the cluster with the uid ${connection.record.uid} takes the place of ${old.record.uid}` },
    ],
    [old.isRotating && !connection.isRotating, { text: 'end the old token' }],
    [
      oldKey && facts.hasSender && storeOf(before) !== storeOf(document),
      { text: `store of the sender: ${storeOf(before)} to ${storeOf(document)}` },
    ],
  ];
  return rows.filter(([isChanged]) => isChanged).map(([, change]) => change);
}

/**
 * Describes the rights that a cluster's look-ups need, each once. With snapshots the verb is always "list and watch",
 * because a sender also lists what a policy gets by name.
 */
function lookupRights(cluster: Cluster | undefined): readonly string[] {
  const texts = (cluster?.routings ?? []).flatMap(({ facts }) => facts?.lookups ?? []).map(lookupText);
  const isSent = cluster?.facts?.source === 'snapshot';
  return [...new Set(isSent ? texts.map((text) => text.replace(/^\w+/, 'list and watch')) : texts)];
}

function lookupChanges(old: readonly string[], wanted: readonly string[]): readonly SettingChange[] {
  return [
    ...wanted.filter((right) => !old.includes(right)).map((right) => ({ text: `look-ups may ${right}` })),
    ...old.filter((right) => !wanted.includes(right)).map((right) => ({ text: `look-ups may no longer ${right}` })),
  ];
}
