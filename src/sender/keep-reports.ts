/**
 * Keeps the cluster's OpenReports objects in line with its last audit, and removes them once `reports` is off.
 *
 * These are the Report and ClusterReport objects that teams read with kubectl (`namespace-reports.ts` builds them), not
 * the sender's own report in the store. `reports` is a setting of the cluster. `send-audit.ts` calls `turn` in each
 * pass of its loop, whether or not an audit was due.
 */
import { setImmediate } from 'node:timers/promises';
import type { PolicyClasses } from '#authoring/check';
import { type ClusterClient, hasCode, type ObjectReference, referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { timeSince } from '#engine/values';
import {
  type Audit,
  REPORT_NAME,
  REPORT_RESOURCES,
  REPORTS_GROUP,
  type ReportAccess,
} from '#fleet/operations/for-sender.ts';
import { backoffMs } from '#runtime/retry';
import { digestOfReport, type NamespaceReports, namespaceReports } from './namespace-reports.ts';

/**
 * The backoff after a failure. It starts short, because a sync often reaches the sender a moment before GitOps applies
 * its rights. It is capped so that somebody who installs the definitions does not wait long.
 */
const RETRY = { firstMs: 5_000, longestMs: 300_000 };

const NO_DEFINITION = `the cluster lacks the CustomResourceDefinitions ${REPORT_RESOURCES.map((resource) => `${resource}.${REPORTS_GROUP}`).join(' and ')}: install them (docs/guides/audit.md#reports-in-each-namespace), or turn \`reports\` off`;

const NO_REPORTS: NamespaceReports = { namespaces: [], reportOf: () => undefined };

export interface ReportsOptions {
  readonly now: () => number;
  readonly signal?: AbortSignal | undefined;
  /** Called after each attempt, with why it failed, if it did. */
  readonly onReports?: ((failure: string | undefined) => void) | undefined;
}

export interface ReportKeeper {
  /** Takes a new audit, which the next `turn` writes. */
  note(audit: Audit, classes: PolicyClasses): void;
  /**
   * Writes or removes reports if that is due: after a new audit, after `reports` was turned off, and to retry.
   * Otherwise it does not call the cluster. An `InputError` goes to `onReports`, and does not reject.
   *
   * `access` is `write` while `reports` is on, `remove` once it is off again, and `undefined` if it was never on.
   */
  turn(client: ClusterClient, access: ReportAccess | undefined): Promise<void>;
}

/** Creates a keeper for one cluster. It remembers the reports of the last audit until the cluster has them. */
export function createReportKeeper({ now, signal, onReports }: ReportsOptions): ReportKeeper {
  /** The reports that the cluster should have; `undefined` once it has them. */
  let pending: NamespaceReports | undefined;
  let lastAccess: ReportAccess | undefined;
  let retry = { failures: 0, at: 0, pauseMs: 0 };
  const plan = (wanted: NamespaceReports): void => {
    pending = wanted;
    retry = { failures: 0, at: 0, pauseMs: 0 };
  };

  return {
    note: (audit, classes) => plan(namespaceReports(audit, classes)),
    async turn(client, access) {
      const wasTurnedOff = access !== 'write' && access !== lastAccess;
      if (wasTurnedOff) plan(NO_REPORTS);
      lastAccess = access;
      if (!pending || timeSince(retry.at, now()) < retry.pauseMs) return;

      const failure = await reconcile(client, pending, signal).catch((error: unknown) => {
        if (!(error instanceof InputError)) throw error;
        return error.message;
      });

      const failures = retry.failures + 1;
      if (failure === undefined) pending = undefined;
      else retry = { failures, at: now(), pauseMs: backoffMs(RETRY, failures) };
      onReports?.(failure);
    },
  };
}

interface StoredReport {
  readonly reference: ObjectReference;
  /** The result of `digestOfReport`. */
  readonly digest: string;
}

/**
 * Applies each wanted report that differs from the cluster's, and deletes those that are no longer wanted.
 *
 * Resolves to the message of the first failure, if any: one namespace that refuses its report does not stop the others.
 * Rejects with `InputError` if the reports cannot be listed.
 */
async function reconcile(
  client: ClusterClient,
  wanted: NamespaceReports,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const stored = await storedReports(client).catch((error: unknown) =>
    hasCode(error, 'not-served') ? undefined : Promise.reject(error),
  );

  // Without the CustomResourceDefinitions, there is nothing to remove, and nothing can be written.
  if (!stored) return wanted === NO_REPORTS ? undefined : NO_DEFINITION;

  let failure: string | undefined;
  for (const namespace of new Set([...wanted.namespaces, ...stored.keys()])) {
    // Yield to the event loop: the sender must go on sending snapshots meanwhile.
    await setImmediate();
    if (signal?.aborted) break;

    const report = wanted.reportOf(namespace);
    const before = stored.get(namespace);
    try {
      if (report && digestOfReport(report) !== before?.digest) await client.apply([report]);
      else if (!report && before) await client.delete([before.reference]);
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      if (!NAMESPACE_IS_GONE.test(error.message)) failure ??= error.message;
    }
  }
  return failure;
}

/** k8s: the two refusals of the plugin NamespaceLifecycle. A namespace can go between the audit and the write. */
const NAMESPACE_IS_GONE = /because it is being terminated|namespaces "[^"]+" not found/;

/**
 * Lists postern's reports in the cluster, by namespace. Comparing with these, and not with a memory of earlier writes,
 * means that a restart writes nothing, and that an edited report is repaired.
 */
async function storedReports(client: ClusterClient): Promise<ReadonlyMap<string, StoredReport>> {
  const stored = new Map<string, StoredReport>();
  for (const resource of REPORT_RESOURCES) {
    const query = { resource: `${resource}.v1alpha1.${REPORTS_GROUP}`, name: REPORT_NAME };
    for await (const page of client.pages?.(query) ?? [await client.list(query)]) {
      for (const report of page) {
        // Clone it: V8 may hold a string as a slice of the response page, which would keep that page in memory.
        const reference = structuredClone(referenceOf(report));
        stored.set(reference.namespace ?? '', { reference, digest: digestOfReport(report) });
      }
    }
  }
  return stored;
}
