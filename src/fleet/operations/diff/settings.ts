/** The settings of a cluster that differ from those that it has. A new setting is a row of `SETTINGS`. */

import { shortDigest } from '#authoring/output';
import { DEFAULT_TIMEOUT_SECONDS, excludedNamespacesOf } from '#compiler/webhook';
import { wayOf } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { lookupText } from '#runtime/facts';
import type { FleetRouting } from '../bundles/routings.ts';
import type { Connection } from '../documents/connection.ts';
import { connectionOf, OWN_NAMESPACE, routingOptionsOf, senderKeyOf } from '../documents/connection.ts';
import { type Endpoint, webhookEndpointOf } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { timeoutOf } from '../render/configurations.ts';
import { labelsText } from '../rollout/views.ts';
import { tokenDigest } from '../tokens.ts';
import { handWrittenSettings } from './hand-written-settings.ts';
import type { ClusterTarget, PresentState } from './sides.ts';

export interface SettingChange {
  /** The change as the plan shows it: `timeout: 5 s to 10 s`. */
  readonly text: string;
  /**
   * The change as `status` shows it: `its timeout is still 5 s`. Absent when the cluster enforces what is declared
   * without this change.
   */
  readonly pending?: string | undefined;
  /** The name of its row in `SETTINGS`. */
  readonly setting?: SettingName;
  /** Whether the change must wait while the function does not answer. */
  readonly needsProbe?: boolean;
}

/**
 * One side of the comparison. If `routing` is known, it wins over `connection`: it shows what the webhooks really do.
 */
interface SettingsSide {
  readonly document: Pick<Cluster, 'channel' | 'kubernetes'>;
  readonly connection: Connection;
  readonly routing: FleetRouting | undefined;
  /** Absent on both sides when the present webhooks are unknown. */
  readonly endpoint: Endpoint | undefined;
}

interface Setting {
  /** Formats the value for the plan. The setting has changed if the two sides' texts differ. */
  readonly read: (side: SettingsSide) => string | undefined;
  /** Words `SettingChange.pending` from the old value. By default "its <name> is still <old value>". */
  readonly pending?: (old: string) => string | undefined;
  readonly needsProbe?: (next: SettingsSide) => boolean;
}

const always = (): boolean => true;
const onOrOff = (value: unknown): string => (value ? 'on' : 'off');

const SETTINGS = {
  channel: {
    read: ({ document }) => document.channel,
    pending: (old) => `it still follows the channel ${old}`,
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

/** The line of a plan whose webhooks replace those that `postern suspend` has turned off. */
export const END_SUSPENSION = 'end the suspension';

/** Describes, for the plan, each setting that changes. For a new cluster, it says how that is connected. */
export function settingChanges(target: ClusterTarget, present: PresentState): readonly SettingChange[] {
  const { request, document, connection, configurations } = target;
  const { document: before, installed, routing } = present;
  const rights = lookupChanges(lookupRights(before), lookupRights(document));
  if (!before) {
    const mode = connection.prefilter ? 'with a prefilter' : `failing ${connection.failClosed ? 'closed' : 'open'}`;
    return [{ text: `connect, ${mode}`, needsProbe: true }, ...rights];
  }

  const endpoint = installed && webhookEndpointOf(installed.configurations);
  const oldConnection = { ...connectionOf(request.name, before), ...handWrittenSettings(present, connection) };
  const old: SettingsSide = { document: before, connection: oldConnection, routing, endpoint };
  const wantedEndpoint = endpoint && webhookEndpointOf(configurations.map(({ object }) => object));
  const next: SettingsSide = { document, connection, routing: undefined, endpoint: wantedEndpoint };

  const losesPrefilter = (routing ?? old.connection).prefilter && !connection.prefilter;
  const effect = connection.failClosed ? 'refuses compliant requests' : 'admits violators';
  const endsSuspension = installed && isSuspended(installed) && !target.keepsWebhooks;
  return [
    ...tableChanges(old, next),
    ...(losesPrefilter ? [{ text: `an outage then ${effect} too` }] : []),
    ...rights,
    ...namespaceChanges(old, next),
    ...credentialChanges(target, before, old.connection),
    ...(endsSuspension ? [{ text: END_SUSPENSION }] : []),
  ];
}

/** The changes that need no render: all but those of credentials and rights. */
export function declaredChanges(old: SettingsSide, next: SettingsSide): readonly SettingChange[] {
  return [...tableChanges(old, next), ...namespaceChanges(old, next)];
}

/**
 * Formats the source ranges from which the function accepts a cluster's calls, or `any` if it has none.
 * deliver/source-ranges.ts compares these texts to find a change, so they must not be shortened.
 */
export function rangesText(cluster: Cluster | undefined): string {
  return cluster?.sources?.ranges.join(',') ?? 'any';
}

function tableChanges(old: SettingsSide, next: SettingsSide): readonly SettingChange[] {
  // INVARIANT: these are the keys of `SETTINGS`
  return (Object.keys(SETTINGS) as SettingName[]).flatMap((setting) => {
    const { read, pending = (was) => `its ${setting} is still ${was}`, needsProbe }: Setting = SETTINGS[setting];
    const from = read(old) || 'none';
    const to = read(next) || 'none';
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
function namespaceChanges(old: SettingsSide, next: SettingsSide): readonly SettingChange[] {
  const excludedBefore = old.routing?.excluded ?? excludedNamespacesOf(routingOptionsOf(old.connection));
  const excludedAfter = excludedNamespacesOf(routingOptionsOf(next.connection));
  const hasSender = old.connection.record.hasSender || next.connection.record.hasSender;
  // The sender's namespace comes and goes with the sender, not with a setting.
  const pending = (name: string, text: string): string | undefined =>
    hasSender && name === OWN_NAMESPACE ? undefined : text;
  return [
    ...excludedAfter
      .filter((namespace) => !excludedBefore.includes(namespace))
      .map((namespace) => ({
        text: `exclude the namespace ${namespace} from all policies`,
        pending: pending(namespace, `it does not exclude the namespace ${namespace} yet`),
      })),
    ...excludedBefore
      .filter((namespace) => !excludedAfter.includes(namespace))
      .map((namespace) => ({
        text: `enforce policies in the namespace ${namespace}`,
        pending: pending(namespace, `it still excludes the namespace ${namespace}`),
      })),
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
  const texts: string[] = [];

  // `render` leaves `facts` out of the document if the credentials must be fetched again.
  if (before.facts?.source === 'live' && facts.source === 'live' && !document.facts) texts.push(RENEW_CREDENTIALS);

  const isTokenNew = !before.tokens.includes(document.tokens.at(-1) ?? '');
  const canEndRotation =
    wayOf(request.delivery).endsOldToken === 'after-probe' && request.credentials.kind === 'derived';
  if (connection.isRotating && (isTokenNew || canEndRotation)) texts.push('rotate the token');

  const oldKey = senderKeyOf(request.name, before);
  const newKey = senderKeyOf(request.name, document);
  const isKeyReplaced = oldKey && newKey && oldKey !== newKey;
  if (request.credentials.kind === 'joined' && isKeyReplaced && !isTokenNew)
    texts.push(`replace the key of the sender with ${newKey}; a sender with another key is refused`);

  const oldUid = old.record.uid;
  const newUid = connection.record.uid;
  if (oldUid && newUid && oldUid !== newUid)
    texts.push(`the cluster with the uid ${newUid} takes the place of ${oldUid}`);

  if (old.isRotating && !connection.isRotating) texts.push('end the old token');

  const storeOf = ({ keys }: Cluster): string => (keys ? 'the function' : 'the bucket');
  if (oldKey && facts.hasSender && storeOf(before) !== storeOf(document))
    texts.push(`store of the sender: ${storeOf(before)} to ${storeOf(document)}`);

  return texts.map((text) => ({ text }));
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
