/**
 * Defines what the old engine has reported, in one form for Kyverno (kyverno-reports.ts) and Gatekeeper
 * (gatekeeper-audit.ts).
 */

import { HOUR_MS, type JsonObject } from '#engine/values';

/** A stored object, with what the comparison needs of its metadata. */
export interface StoredObject {
  readonly object: JsonObject;
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Milliseconds since the epoch. */
  readonly changedAt: number;
}

export interface ReportedResult {
  /**
   * - `none`: the report says nothing about the object. Without `doubt`, the rule has no objection to it.
   * - `exempt`: the engine's configuration keeps the object from admission, whatever its scan has found.
   */
  readonly verdict: 'violation' | 'error' | 'pass' | 'none' | 'exempt';
  readonly message?: string;
  /** The engine reports each object that a rule judges, and has no result for this one. */
  readonly isUnjudged?: boolean;
  /** Why the verdict proves nothing, such as that it is older than the object. */
  readonly doubt?: string;
}

/** What the old engine has reported for one rule. */
export interface RuleReport {
  /** Why the report cannot prove that the rule is equal. It can still show a difference. */
  readonly flaw?: string | undefined;
  /** Why a difference may come from the way in which the engine scans, and not from the translation. */
  readonly excuse?: string | undefined;
  /** The kinds of the reported violators. The comparison reads these even if postern's policy does not match them. */
  readonly kinds: readonly GroupKind[];
  resultFor(stored: StoredObject): ReportedResult;
}

export interface GroupKind {
  readonly group: string;
  readonly kind: string;
}

/** Builds a report that says nothing about any object, for this reason. */
export function noReport(flaw: string): RuleReport {
  return { flaw, kinds: [], resultFor: () => ({ verdict: 'none', doubt: flaw }) };
}

/**
 * The age beyond which a result proves nothing: two of Kyverno's default `backgroundScanInterval`. Gatekeeper audits
 * each minute.
 */
export const MAX_AGE_MS = 2 * HOUR_MS;
export const TOO_OLD = 'more than 2 hours old';

/** The namespace by which the engines exempt an object. For a Namespace that is its own name. */
export function exemptionNamespace({ group, kind, namespace, name }: StoredObject): string {
  return group === '' && kind === 'Namespace' ? name : namespace;
}
