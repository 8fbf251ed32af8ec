/**
 * Builds the field `connection` of a cluster's next document. It has the cluster's settings, where declared ones win
 * over detected ones, and the `record`: what commands remember about the cluster from sync to sync.
 */

import type { Labels } from '#engine/kubernetes';
import {
  CONNECTION_FIELDS,
  type DeclaredCluster,
  type Project,
  type WebhookSettings,
  wayOf,
  webhookSettingsOf,
} from '#fleet/project';
import { type ClusterRecord, type Connection, connectionOf, isAudited } from '../documents/connection.ts';
import { recordFolder } from '../documents/last-delivery.ts';
import { needsNewSuffix, withNewSuffix } from '../documents/suffixes.ts';
import { handWrittenIn } from '../objects/hand-written.ts';
import { LOCAL_SERVICE } from '../pods/local-copy.ts';
import { isSameLabels } from '../rollout/views.ts';
import { without } from '../without.ts';
import type { AcceptedCredentials } from './credentials.ts';
import type { RenderInput } from './input.ts';
import { isSwitchingOrder, waitsForNativeCopies } from './mutation-order.ts';

type StoredSettings = Pick<DeclaredCluster, keyof typeof CONNECTION_FIELDS>;

/**
 * Builds the `connection` of the cluster's next document. It lacks `failClosed` and `mutateFirst` while those must
 * wait.
 *
 * If the API server cannot reach the function, webhooks that fail closed refuse every request. So the setting needs a
 * proof that it can, and three values take part:
 *
 * - `failClosed` in postern.yaml, or its default, is what the user asks for.
 * - `record.mayFailClosed` remembers the proof, so that it is needed only once.
 * - `failClosed` of the stored connection is what the webhooks do: it is set if it is asked for and has a proof.
 */
export function nextConnection(input: RenderInput, { isRotating }: AcceptedCredentials): Connection {
  const { request, project, published, observed, defaults } = input;
  const { name, settings } = request;
  const last = connectionOf(name, published.documents.last);
  const known = { ...last, provider: observed.provider ?? last.provider };
  const declared = declaredConnection(project, name, settings, known, published.views.wanted.labels, defaults.values);

  const ordered = waitsForNativeCopies(input) ? without(declared, 'mutateFirst') : declared;
  const waitsForProof = declared.failClosed === true && !failsClosedNow(input, declared);
  const effective = waitsForProof ? without(ordered, 'record', 'failClosed') : without(ordered, 'record');

  return {
    ...effective,
    ...(isRotating && { isRotating }),
    record: {
      ...nextRecord(input, known.record),
      ...(defaults.kind === 'sync' && { hasDefaults: true }),
      ...(recordsProof(input, declared) && { mayFailClosed: true }),
      ...(isSwitchingOrder(input, declared) && { hasSwitchedOrder: true }),
    },
  };
}

/**
 * Builds the connection that a cluster's `settings` ask for, with the project's and then `defaults`. The record comes from
 * `known`, and so do `provider` and `facts` unless the settings have them.
 */
export function declaredConnection(
  project: Project,
  name: string,
  settings: DeclaredCluster,
  known: Connection,
  labels: Labels,
  defaults: WebhookSettings,
): Connection {
  const stored: StoredSettings = Object.fromEntries(
    Object.entries(settings).filter(([field]) => field in CONNECTION_FIELDS),
  );
  const { failClosed, prefilter, mutateFirst } = webhookSettingsOf(project, settings, defaults);
  const { timeoutSeconds = project.timeoutSeconds } = settings;
  const otherSettings = without(stored, 'labels', 'failClosed', 'prefilter', 'mutateFirst', 'timeoutSeconds');

  return {
    provider: known.provider,
    facts: known.facts,
    ...otherSettings,
    context: settings.context ?? name,
    // The copy has no unsealing key, and so cannot open the credentials for live facts.
    ...(settings.localCopy && { service: LOCAL_SERVICE, facts: 'snapshot' }),
    ...(!isSameLabels(labels, {}) && { labels }),
    // A `false` that the user has chosen is stored, so that the next `connect` remembers `--fail-open`.
    ...((failClosed || settings.failClosed === false) && { failClosed }),
    ...(prefilter && { prefilter }),
    ...(mutateFirst && { mutateFirst }),
    ...(timeoutSeconds !== undefined && { timeoutSeconds }),
    record: known.record,
  };
}

/** Whether the declared `failClosed` takes effect. A prefilter needs no proof, because it refuses only violators. */
function failsClosedNow(input: RenderInput, declared: Connection): boolean {
  const isWaived = input.request.settings.failClosedWithoutProof === true;
  return declared.failClosed === true && (isWaived || hasProof(input));
}

/** Whether the API server is known to reach the function: by a probe of this command, or of an earlier one. */
function hasProof({
  request,
  published: {
    documents: { before, last },
  },
  given,
}: RenderInput): boolean {
  const known = connectionOf(request.name, last);
  if (given.isProved || known.record.mayFailClosed) return true;

  // Store format 1, which has no routings, has no record either. A cluster that fails closed there goes on doing so.
  return before !== undefined && !before.routings && known.failClosed === true;
}

/** Whether the next record gets `mayFailClosed` now. A record that has it keeps it in any case. */
function recordsProof(input: RenderInput, declared: Connection): boolean {
  const { proof } = wayOf(input.request.delivery);
  // That the user applies the webhooks stands for a proof only if they have asked to fail closed.
  if (proof === 'user') return input.request.settings.failClosed === true;

  // A delivery with its own probe records the proof after that (deliver/apply.ts).
  return proof === 'earlier-probe' && failsClosedNow(input, declared);
}

/** Builds the cluster's next record, except for what depends on the routing. `render` adds that. */
function nextRecord(input: RenderInput, known: ClusterRecord): ClusterRecord {
  const { request, project, published, observed, secrets } = input;
  const uid = nextUid(input, known);
  const { settings, delivery, credentials, forgets } = request;
  // The routing counts as applied only if all webhooks have the same one.
  const [applied, second] = observed.installed?.routings ?? [];
  // The only derived token of a joined cluster is that of the command's own probes.
  const [callerDigest] = credentials.kind === 'joined' ? secrets.tokens : [];
  const handWritten = hasHandWritten(input, known);
  return {
    // These fields are decided anew by each sync, here or in render.ts. Any other field keeps its value until it is
    // overwritten.
    ...without(
      known,
      'uid',
      'hasSender',
      'senderKey',
      'out',
      'unwritten',
      'ownerLabel',
      'recipe',
      'callerDigest',
      'suffixes',
    ),
    ...nextSuffixes(input, known),
    firstLabels: published.labelsAtJoin,
    salt: secrets.salt,
    ...(secrets.replacedTokens && { replacedTokens: [...secrets.replacedTokens] }),
    ...(callerDigest && { callerDigest }),
    ...(isAudited(settings) && project.ownerLabel !== undefined && { ownerLabel: project.ownerLabel }),
    ...(settings.reports && { hadReports: true }),
    ...(uid && { uid }),
    ...recordFolder(project, delivery, known),
    ...(applied !== undefined && second === undefined && { applied }),
    ...(handWritten !== undefined && { handWritten }),
    ...(forgets && published.views.rollback && { forgotten: published.views.rollback.digest }),
  };
}

/** Decides `suffixes` of the next record. Nobody renews the URLs of a file of `connect`, or of hand-written webhooks. */
function nextSuffixes({ request, observed: { installed }, now }: RenderInput, known: ClusterRecord): ClusterRecord {
  if (!wayOf(request.delivery).renewsUrls || installed?.routings.includes(undefined)) return {};

  const seen = installed?.suffixes ?? [];
  if (request.newSuffix && needsNewSuffix(known, seen, now)) return withNewSuffix(known, seen, request.newSuffix, now);
  return known.suffixes ? { suffixes: known.suffixes } : {};
}

/** Decides `handWritten` of the next record. Webhooks that were seen count for more than what was known before. */
function hasHandWritten(
  { request, published, observed: { installed } }: RenderInput,
  known: ClusterRecord,
): boolean | undefined {
  const isSeen = handWrittenIn(installed, published.documents.before).length > 0;
  const hasOnlyGenerated = !isSeen && Boolean(installed?.configurations.length);
  // A sync only corrects the mark.
  if (request.delivery.kind !== 'by-hand') return known.handWritten && !hasOnlyGenerated;

  if (request.asksForUrls || isSeen) return true;
  return !published.documents.before || hasOnlyGenerated ? false : known.handWritten;
}

/**
 * Chooses the uid to record for a cluster: the declared one, or else the one that this command has read from the
 * cluster, or else the known one.
 *
 * A sender's report only fills in a missing uid, because any copy of the cluster can report. A joined cluster with a
 * new key may have been rebuilt, so its known uid is dropped, and the first report with the new key gives the next.
 */
function nextUid(
  { request: { settings, credentials }, published, observed }: RenderInput,
  known: ClusterRecord,
): string | undefined {
  if (settings.uid !== undefined) return settings.uid;
  if (observed.uid && !observed.reported) return observed.uid;

  const newestKey = credentials.kind === 'joined' ? credentials.newest.key : undefined;
  const isKeyNew = newestKey !== undefined && published.documents.before?.keys?.includes(newestKey) === false;
  if (isKeyNew) return undefined;
  if (known.uid !== undefined) return known.uid;

  const reportedKey = observed.sender?.key ?? newestKey;
  const isReportOfOlderKey = newestKey !== undefined && reportedKey !== newestKey;
  return isReportOfOlderKey ? undefined : observed.sender?.uid || observed.uid;
}
