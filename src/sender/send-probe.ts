/**
 * Probes the sender's own cluster, and stores what it saw.
 *
 * The sender's report, `probes/<cluster>.json.gz`, has two parts: `proof` is the probe's result with what is installed
 * in the cluster, and `sender` is the sender's own status. Commands without access to the cluster go by this report.
 * Anything that can quote a webhook's URL must pass `withoutTokens`.
 */

import { type ClusterClient, summarizeAppliers } from '#cluster-client';
import { type JsonObject, objectAt, stringAt, timeSince } from '#engine/values';
import {
  configurationAsJson,
  connectionOf,
  contextOf,
  defaultingLimitRanges,
  existingCluster,
  type Fleet,
  foreignPolicies,
  type Installed,
  iso,
  mutatingCopiesIn,
  observe,
  probeCluster,
  readReport,
  seesFreshSidecars,
  tokenDigest,
  validatingCopiesIn,
} from '#fleet/operations/for-sender.ts';
import { PROBE_FORMAT } from '#runtime/admission';
import { type Cluster, DOCUMENT_FORMAT, probeKey } from '#runtime/bundle';
import { type Proof, type SenderReport, type SenderStatus, senderReportText } from '#runtime/report-schemas';
import { OtherCluster, requireOwnCluster, storeCopyNotice } from './identity.ts';
import type { FindLostRevision } from './lost-revisions.ts';
import { tryRegistries } from './probe-registries.ts';
import { replaceReport } from './replace-report.ts';

export interface SentProbe extends SenderReport {
  readonly context: string;
  readonly proof: Proof;
}

/**
 * Probes the cluster's webhooks, and stores the result with what is installed there and with the sender's status. A
 * probe that fails is stored too, and so are the `failures` of the sender's other jobs.
 *
 * Resolves to `undefined` for a cluster without `sender: true`. Rejects with `InputError` when the cluster cannot be
 * read, and with `StoreError`.
 */
export async function sendProbe(
  fleet: Fleet,
  name: string,
  givenContext?: string,
  failures: SenderStatus['failures'] = {},
  findLost?: FindLostRevision,
): Promise<SentProbe | undefined> {
  const cluster = await existingCluster(fleet.store, name);
  if (!connectionOf(name, cluster).sender) return undefined;

  const context = givenContext ?? contextOf(fleet.project, name, cluster);
  const client = fleet.cluster(context);
  await requireOwnCluster(fleet, name, cluster, client);

  const time = iso(fleet.now());
  const { uid, version, kubernetes, provider, installed, neighbours } = await observe(client, name);
  // LimitRanges matter only if postern sees another webhook's sidecar before that has got their defaults.
  const limitRanges =
    seesFreshSidecars(neighbours, installed) && (await defaultingLimitRanges(client).catch(() => undefined));
  const objects = [...installed.configurations.map(configurationAsJson), ...(await validatingCopiesIn(client))];
  // A report without this list says nothing about those copies, which is better than no report.
  const mutatingCopies = await mutatingCopiesIn(client, kubernetes).catch(() => undefined);

  const probed = await probeCluster(client, 'installed', PROBE_FORMAT);
  const last = await lastReport(fleet, name, cluster);
  const registries =
    probed.kind === 'answered' && (await tryRegistries(client, probed.report, last.proof?.registries, fleet.now()));

  // A new field also needs a place in `runtime/report-schemas/probe.ts`. Readers drop what that schema does not name.
  const proof = withoutTokens(
    {
      time,
      uid,
      version,
      ...(kubernetes && { kubernetes }),
      provider,
      probed,
      ...(await preflightOf(client, installed)),
      objects: objects.map(reportedFields),
      ...(mutatingCopies && { mutatingCopies: mutatingCopies.map(reportedFields) }),
      foreign: await foreignOf(client),
      neighbours,
      ...(limitRanges && { limitRanges }),
      ...(registries && { registries }),
    },
    installed,
  );

  const lostRevision = probed.kind === 'answered' ? await findLost?.(cluster, probed.report.revision) : undefined;
  const sender = { ...senderStatus(fleet, uid, failures), time, ...(lostRevision && { lostRevision }) };
  const report = { proof, sender: withoutTokens(sender, installed) };
  await storeReport(fleet, name, report);
  return { context, ...report };
}

/**
 * Stores the sender's status without a new probe. The last probe stays with its own time, so that it still grows old.
 * In a copy of the cluster, it stores only a notice that there is a copy. Rejects with `InputError` or `StoreError`.
 */
export async function sendStatus(
  fleet: Fleet,
  name: string,
  failures: SenderStatus['failures'],
  givenContext?: string,
): Promise<void> {
  const cluster = await existingCluster(fleet.store, name);
  const client = fleet.cluster(givenContext ?? contextOf(fleet.project, name, cluster));
  const uidOrError = await requireOwnCluster(fleet, name, cluster, client).catch((error: Error) => error);
  if (uidOrError instanceof OtherCluster) return storeCopyNotice(fleet, name, cluster, uidOrError.uid);

  const last = await lastReport(fleet, name, cluster);
  if (typeof uidOrError === 'string') {
    const uid = uidOrError;
    // Drop the last probe if it was made in another cluster.
    const proof = uid === '' || last.proof?.uid === uid ? last.proof : undefined;
    return storeReport(fleet, name, { proof, sender: senderStatus(fleet, uid, failures) });
  }

  // The sender cannot tell which cluster it runs in. That is worth reporting, unless a recent probe shows that another
  // sender is still at work.
  const hasRecentProbe = last.proof && timeSince(Date.parse(last.proof.time), fleet.now()) < TWO_REPORTS_MS;
  if (hasRecentProbe) throw uidOrError;

  const sender = senderStatus(fleet, last.sender?.uid ?? '', { probe: uidOrError.message, ...failures });
  await storeReport(fleet, name, { ...last, sender });
}

/**
 * Probes the preflight address, if the cluster has one. That is the address of `postern-preflight`, a temporary webhook
 * configuration of `sync` that decides nothing.
 *
 * A local copy that answers from its reserve counts as a failure, because it cannot reach the function.
 */
async function preflightOf(
  client: ClusterClient,
  { preflightAddress: address }: Installed,
): Promise<Pick<Proof, 'preflight'>> {
  if (address === undefined) return {};
  const probed = await probeCluster(client, 'preflight');
  const failure = probed.kind === 'answered' ? probed.report.store : probed.reason;
  return { preflight: { address, ...(failure !== undefined && { failure }) } };
}

/** Lists the admission policies that are not postern's. They only explain a denial, so a failed list is left out. */
async function foreignOf(client: ClusterClient): Promise<NonNullable<Proof['foreign']>> {
  const validating = await foreignPolicies(client, 'validating').catch(() => undefined);
  const mutating = await foreignPolicies(client, 'mutating').catch(() => undefined);
  return { ...(validating && { validating }), ...(mutating && { mutating }) };
}

/** A sender that works reports each minute. One whose last probe is older than this is taken to be gone. */
const TWO_REPORTS_MS = 120_000;

/** Reads the sender's stored report. Empty if there is none that can be used. */
async function lastReport({ store }: Fleet, name: string, cluster: Cluster): Promise<SenderReport> {
  const found = await readReport(store, name, cluster);
  return found instanceof Error ? {} : found;
}

async function storeReport({ store }: Fleet, name: string, report: SenderReport): Promise<void> {
  await replaceReport(store, probeKey(name), senderReportText(report));
}

function senderStatus({ now, signer, project }: Fleet, uid: string, failures: SenderStatus['failures']): SenderStatus {
  const key = signer?.publicKey;
  const trusted = [...project.publicKeys];
  return { time: iso(now()), format: DOCUMENT_FORMAT, ...(key && { key }), trusted, ...(uid && { uid }), failures };
}

/**
 * Reduces an object for the report. It drops the status, most metadata but name, labels and annotations, and the
 * annotation in which kubectl keeps a copy of the whole object.
 */
function reportedFields({ status: _, ...object }: JsonObject): JsonObject {
  const labels = objectAt(object, 'metadata', 'labels') ?? {};
  const { 'kubectl.kubernetes.io/last-applied-configuration': __, ...annotations } =
    objectAt(object, 'metadata', 'annotations') ?? {};
  const name = stringAt(object, 'metadata', 'name');
  return { ...object, metadata: { name, labels, annotations, ...leftoverFields(object) } };
}

/** Returns the metadata that `status` needs to name and repair a leftover field manager. Empty if there is none. */
function leftoverFields(object: JsonObject): JsonObject {
  const managedFields = summarizeAppliers(object);
  if (managedFields.length === 0) return {};

  return { resourceVersion: stringAt(object, 'metadata', 'resourceVersion'), managedFields };
}

/** Replaces each token in a URL path with its digest, because whoever may read the store must not learn a token. */
function withoutTokens<Value>(value: Value, { tokens }: Installed): Value {
  const hide = (text: string, token: string): string => text.replaceAll(`/${token}/`, `/${tokenDigest(token)}/`);
  // INVARIANT: only the insides of strings change
  return JSON.parse(tokens.reduce(hide, JSON.stringify(value))) as Value;
}
