/**
 * Audits the sender's own cluster when that is due, and stores the findings, and the inventory if it has one.
 *
 * `createAuditor` decides when, and `sendAudit` does the work. A "gap" is something that an audit could not read, such
 * as a forbidden resource. An audit with gaps is stored all the same, and names them.
 */

import { policyClasses, storedRules } from '#authoring/check';
import { timeSince } from '#engine/values';
import {
  AUDIT_INTERVAL_MS,
  type Audit,
  type AuditGap,
  auditReader,
  auditViews,
  connectionOf,
  contextOf,
  createArchive,
  DEFAULT_OWNER_LABEL,
  type EnforcedView,
  existingChannel,
  existingCluster,
  type Fleet,
  firstEndOfExceptions,
  isAudited,
  isNeededByAudit,
  iso,
  loadViewPolicies,
  nextHistory,
  readAudit,
  readSurroundings,
  reportAccessOf,
  scanCluster,
  storeAudit,
  withShadowGaps,
} from '#fleet/operations/for-sender.ts';
import { auditKey, type Channel, type Cluster, canonicalJson } from '#runtime/bundle';
import { backoffMs } from '#runtime/retry';
import { auditFilters } from './audit-exclusions.ts';
import { requireOwnCluster } from './identity.ts';
import { createReportKeeper, type ReportKeeper, type ReportsOptions } from './keep-reports.ts';
import { sendInventory } from './send-inventory.ts';

/**
 * The pause before retrying an audit that failed, or has a gap that may pass. It counts from the audit's end, and
 * doubles with each further one. It is short because a new revision often reaches the sender a moment before GitOps
 * applies its rights, and `doctor` fails until the retry.
 */
const FIRST_RETRY_MS = 10_000;
/** A scan is cut off after half of the interval, so that the API server has pauses. */
const LONGEST_SCAN_MS = AUDIT_INTERVAL_MS / 2;
/** The most findings that an audit keeps. It bounds the sender's memory: see docs/maintainers/benchmarks.md. */
const MOST_FINDINGS = 50_000;

export interface AuditFailure {
  readonly message: string;
  /** Set if the audit ran, and the failure is only that some lists were forbidden. The Pod then stays ready. */
  readonly lacksOnlyRights?: true;
}

interface AuditorOptions extends Pick<ReportsOptions, 'onReports'> {
  readonly context?: string | undefined;
  readonly signal?: AbortSignal;
  /** The most bytes of JSON that the facts of an audit may have. */
  readonly maxFactsBytes?: number | undefined;
  /**
   * Called after each audit, with why it failed or which rights it lacked, or else with `undefined`. Also called with
   * `undefined` for a cluster that is not audited.
   */
  readonly onOutcome?: (failure: AuditFailure | undefined) => void;
  /** Called after an audit that needs a retry, with when that is due, in milliseconds since the epoch. */
  readonly onRetry?: (dueAt: number) => void;
}

/**
 * Returns a function that audits the cluster if that is due: at first, after a new revision or a change of its
 * settings, when an exception ends, for a retry, and each hour. Each call also keeps the cluster's reports up to date.
 *
 * The function resolves to `undefined` if no audit is due, for a cluster that is not audited, and after the signal. It
 * rejects with `InputError` when the cluster cannot be read at all, and with `StoreError` or `BundleError`. The stored
 * audit then stays, and grows old.
 */
export function createAuditor(
  fleet: Fleet,
  name: string,
  { context, signal, maxFactsBytes, onOutcome, onRetry, onReports }: AuditorOptions = {},
): () => Promise<Audit | undefined> {
  /** The inputs of the last audit, the time from which `pauseMs` counts, and how many in a row needed a retry. */
  let last = { inputs: '', at: 0, failures: 0 };
  /** When the first exception that the last audit relied on ends, in milliseconds since the epoch. */
  let exceptedUntil = Number.POSITIVE_INFINITY;
  /** How long after `last.at` the next audit is due: the regular interval, or the backoff of a retry. */
  let pauseMs = AUDIT_INTERVAL_MS;

  const planRetry = (): void => {
    last = { ...last, at: fleet.now(), failures: last.failures + 1 };
    const backoff = { firstMs: FIRST_RETRY_MS, longestMs: AUDIT_INTERVAL_MS };
    // `backoffMs` adds jitter on top of `longestMs`.
    pauseMs = Math.min(backoffMs(backoff, last.failures), AUDIT_INTERVAL_MS);
    onRetry?.(last.at + pauseMs);
  };

  const reports = createReportKeeper({ now: fleet.now, signal, onReports });
  const contextIn = (cluster: Cluster): string => context ?? contextOf(fleet.project, name, cluster);

  const auditIfDue = async (cluster: Cluster): Promise<Audit | undefined> => {
    const connection = connectionOf(name, cluster);
    if (!isAudited(connection)) return void onOutcome?.(undefined);

    // Decide whether an audit is due.
    const { channel } = await existingChannel(fleet.store, cluster.channel);
    const inputs = auditInputs(name, cluster, channel);
    const isLate = timeSince(last.at, fleet.now()) >= pauseMs;
    const isDue = inputs !== last.inputs || isLate || fleet.now() >= exceptedUntil;
    if (!isDue) return undefined;

    pauseMs = AUDIT_INTERVAL_MS;
    exceptedUntil = Number.POSITIVE_INFINITY;
    last = { inputs, at: fleet.now(), failures: inputs === last.inputs ? last.failures : 0 };

    // Each audit gets a new archive, or the sender would keep every bundle that it has ever read.
    const auditFleet = { ...fleet, archive: createArchive(fleet.store) };
    const audit = await sendAudit(auditFleet, name, cluster, channel, contextIn(cluster), {
      reports,
      signal,
      maxFactsBytes,
    }).catch((error: Error) => {
      onOutcome?.({ message: error.message });
      planRetry();
      throw error;
    });

    if (audit) onOutcome?.(missingRights(audit));

    // Plan the next audit.
    if (audit?.gaps.some(isWorthRetrying)) planRetry();
    else last = { ...last, failures: 0 };
    if (audit) exceptedUntil = firstEndOfExceptions(audit.time, audit.findings);
    return audit;
  };

  return async () => {
    const cluster = await existingCluster(fleet.store, name);
    const { reports: isOn, record } = connectionOf(name, cluster);
    try {
      return await auditIfDue(cluster);
    } finally {
      await reports.turn(fleet.cluster(contextIn(cluster)), reportAccessOf(isOn, record));
    }
  };
}

/**
 * Serializes the policies' revision and the settings that shape an audit. A change of this text makes one due at once.
 * A setting that is missing here takes effect only with the next audit, up to an hour later.
 */
function auditInputs(name: string, cluster: Cluster, channel: Channel): string {
  const connection = connectionOf(name, cluster);
  return canonicalJson([
    channel.revision,
    auditViews(name, cluster, channel),
    connection.record.ownerLabel,
    cluster.kubernetes,
    cluster.celCosts,
    // The provider decides which access checks RBAC alone can answer. All three decide the order of mutations.
    connection.provider,
    connection.failClosed,
    connection.mutateFirst,
    connection.inventory,
    connection.inventoryFields,
    connection.auditExcludes,
    connection.reports,
  ]);
}

/** Describes the lists that an audit was forbidden to read, except those that only a shadow needs. */
function missingRights({ gaps }: Audit): AuditFailure | undefined {
  const reasons = gaps
    .filter(({ code, isOfShadow }) => code === 'forbidden' && !isOfShadow)
    .map(({ reason }) => reason);
  return reasons.length > 0 ? { message: reasons.join('; '), lacksOnlyRights: true } : undefined;
}

function isWorthRetrying({ code }: AuditGap): boolean {
  return code === 'forbidden' || code === 'failed';
}

interface SendAuditOptions {
  readonly reports: ReportKeeper;
  readonly signal: AbortSignal | undefined;
  readonly maxFactsBytes: number | undefined;
}

/**
 * Runs one audit and stores it. Then it hands the audit to `reports` and stores the inventory, each if it is turned on.
 * If the signal cuts the scan short, it stores nothing and resolves to `undefined`.
 */
async function sendAudit(
  fleet: Fleet,
  name: string,
  cluster: Cluster,
  channel: Channel,
  context: string,
  { reports, signal, maxFactsBytes }: SendAuditOptions,
): Promise<Audit | undefined> {
  const { store, now } = fleet;
  await requireOwnCluster(fleet, name, cluster, fleet.cluster(context));
  const started = now();

  // Read before the scan: an audit that began earlier must lose against one that was stored meanwhile.
  const { etag, history, owners: formerOwners } = await lastAudit(fleet, name, cluster);
  const {
    provider,
    record,
    inventory,
    inventoryFields: fields = [],
    auditExcludes: excludes,
    reports: hasReports,
  } = connectionOf(name, cluster);

  // Load the enforced policies, and those of a shadow if there is one. With `auditExcludes` they are loaded for all
  // namespaces, and `keeps` filters the results instead.
  const views = auditViews(name, cluster, channel);
  const version = { ...cluster, kubernetes: (await fleet.cluster(context).info()).kubernetes };
  const policiesOf = (view: EnforcedView) =>
    loadViewPolicies(fleet, name, excludes ? { ...view, excluded: [] } : view, version, connectionOf(name, cluster));
  const present = await policiesOf(views.present);
  const next = views.shadow && (await policiesOf(views.shadow));
  const sets = next ? [present, next] : [present];

  // Read the facts that they need. If there are gaps, a second read without the shadow shows which are its alone.
  const reader = auditReader(fleet, context, maxFactsBytes);
  const read = (policySets: typeof sets) =>
    readSurroundings(reader, policySets, provider, record.ownerLabel ?? DEFAULT_OWNER_LABEL);
  const forAllSets = await read(sets);
  const surroundings =
    next && forAllSets.gaps.length > 0 ? withShadowGaps(forAllSets, await read([present])) : forAllSets;

  const { changes, ...found } = await scanCluster(reader, surroundings, {
    present,
    next,
    rules: sets.flatMap(storedRules),
    enforcedRules: storedRules(present),
    keeps: excludes && auditFilters(excludes, views.present.excluded),
    mostFindings: MOST_FINDINGS,
    onProgress(objects) {
      fleet.progress(`audited ${objects} objects`);
      // Returning a text stops the scan, and gives the reason.
      const isLate = timeSince(started, now()) > LONGEST_SCAN_MS;
      return isLate || signal?.aborted ? `it may take ${LONGEST_SCAN_MS / 60_000} minutes` : undefined;
    },
  });
  if (signal?.aborted) return undefined;

  // A forbidden resource is not always a gap. A rule for all resources also matches those
  // of any operator, and no role can grant them all without granting the Secrets.
  const isReportedGap = ({ code, what }: AuditGap): boolean =>
    code !== 'forbidden' || what === 'facts' || isNeededByAudit(sets, what);
  const scan = { ...found, gaps: found.gaps.filter(isReportedGap) };

  const time = iso(started);
  const trend = nextHistory(history, { time, ...scan });
  // Keep the owners of deleted namespaces while the history still counts them, so that a team's trend includes them.
  const counted = new Set(trend.namespaces);
  const ownersOfDeleted = (formerOwners ?? []).filter(
    ([namespace]) => counted.has(namespace) && !surroundings.namespaces.has(namespace),
  );

  // `time` must stay first: see `storeAudit`.
  const audit: Audit = {
    time,
    revision: channel.revision,
    view: views.present,
    ...(excludes && { excludes }),
    ...scan,
    owners: [...ownersOfDeleted, ...surroundings.owners],
    ...(views.shadow && { shadow: { view: views.shadow, changes, countsAudits: true } }),
    history: trend,
  };
  await storeAudit(store, name, audit, etag);

  if (hasReports) reports.note(audit, policyClasses({ compiled: present }));
  if (inventory)
    await sendInventory(fleet, name, { reader, sets, kubernetes: version.kubernetes, provider, fields, signal });
  return audit;
}

/**
 * Reads the etag, history and owners of the stored audit. It is replaced whoever signed it, so the etag is always
 * returned, but the history and owners only from a trusted audit.
 */
async function lastAudit(
  { store }: Fleet,
  name: string,
  cluster: Cluster,
): Promise<{ readonly etag?: string } & Partial<Pick<Audit, 'history' | 'owners'>>> {
  const got = await store.get(auditKey(name), { isUnverified: true });
  if (got.kind !== 'object') return {};
  const audit = await readAudit(store, name, cluster);
  return {
    etag: got.etag,
    ...(audit && !(audit instanceof Error) && { history: audit.history, owners: audit.owners }),
  };
}
