/** `report --policy`: what it keeps of an audit, and what it says about the records that it cannot have. */
import { oneLine, someOf } from '#authoring/output';
import { allPolicies } from '#engine/policy';
import type { ClusterAudit } from '#fleet/operations';
import type { ClusterViolations } from '#fleet/report';

/** Keeps the findings of these policies. The trend and the shadow go, because an audit does not store them by policy. */
export function auditOfPolicies(found: ClusterAudit, policies: readonly string[]): ClusterAudit {
  if (policies.length === 0 || !found.audit) return found;

  const { lacksShadow: _lacks, ...cluster } = found;
  const { shadow: _shadow, ...audit } = found.audit;
  const findings = audit.findings.filter(({ policy }) => policies.includes(policy));
  return { ...cluster, audit: { ...audit, findings, history: { namespaces: [], days: [] } } };
}

/** Lines for standard error. It is not an error, because a policy that a rollback has removed can have had no request. */
export function unknownPolicies(policies: readonly string[], found: readonly ClusterViolations[]): readonly string[] {
  const isKnown = (name: string): boolean =>
    found.some(
      ({ batch, policies: published }) =>
        (published && allPolicies(published).some((policy) => policy.name === name)) ||
        [...batch.violations, ...(batch.patches ?? [])].some(({ policy }) => policy === name),
    );
  return policies
    .filter((name) => found.length > 0 && !isKnown(name))
    .map((name) => `${oneLine(`no channel or record has the policy \`${name}\`: check its spelling`)}\n`);
}

/**
 * Says why the list of patched workloads can be incomplete. `clusters` are all that were asked about. Empty if each of
 * the policies is only a validation.
 */
export function notesOnPatches(
  policies: readonly string[],
  found: readonly ClusterViolations[],
  clusters: readonly Pick<ClusterAudit, 'cluster'>[],
): readonly string[] {
  const isIn = (phase: 'validating' | 'mutating', name: string): boolean =>
    found.some((one) => one.policies?.[phase].some((policy) => policy.name === name));
  if (policies.every((name) => isIn('validating', name) && !isIn('mutating', name))) return [];

  const silent = clusters
    .map(({ cluster }) => cluster)
    .filter((name) => !found.some(({ cluster }) => cluster === name));
  const lossy = found
    .filter(({ batch, unreadable }) => (batch.droppedPatches ?? 0) + (batch.throttled ?? 0) + unreadable > 0)
    .map(({ cluster }) => cluster);

  const reasons = [
    silent.length > 0 &&
      `Records may be off (POSTERN_VIOLATIONS): this period has none of ${someOf(silent, 'clusters')}.`,
    lossy.length > 0 && `Some records of ${someOf(lossy, 'clusters')} were dropped or cannot be read.`,
    'A record can be 20 seconds late, and on Lambda it waits until its instance stores another one.',
    'A native copy leaves no record of its patches, also if it has been removed since.',
  ];
  return [['The list of patched workloads can be incomplete.', ...reasons.filter(Boolean)].join(' ')];
}
