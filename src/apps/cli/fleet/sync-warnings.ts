/** The warnings of a sync, for people. */
import { formatShortWarning, someOf } from '#authoring/output';
import { TIMEOUTS_ADD_UP } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { groupBy, groupsOf } from '#engine/values';
import { leavingFix, type MovePlan, type SyncResult } from '#fleet/operations';

/** A warning that many clusters or policies have stands once. */
export function listWarnings(result: SyncResult): readonly string[] {
  const { clusters, undeclared, moves, warnings, out, adopt } = result;
  const ofUndeclared = undeclared.map((name) => {
    const state = moves.some(({ pending }) => pending.includes(name)) ? 'pending' : 'connected';
    const leave = out === undefined ? '`postern disconnect` removes it' : `or ${leavingFix(name)}`;
    return { name, text: `${state}, but not in postern.yaml; ${adopt} adds it, ${leave}` };
  });
  return joinByPolicy(
    [...warnings, ...otherKeyWarnings(result), ...joinByCluster([...listDiagnostics(clusters), ...ofUndeclared])],
    new Set(moves.flatMap(({ policyNames }) => policyNames)),
  );
}

/** The same for the clusters that a promotion or a rollback has updated. */
export function listClusterWarnings(
  clusters: SyncResult['clusters'],
  { intent, policyNames }: MovePlan,
): readonly string[] {
  // The sync of the restored policies has said that, and whoever is on call has no time for it.
  const isShown = ({ code }: Diagnostic): boolean => intent.kind !== 'rollback' || code !== TIMEOUTS_ADD_UP;
  const shown = clusters.map((cluster) => ({ ...cluster, diagnostics: cluster.diagnostics.filter(isShown) }));
  return joinByPolicy(joinByCluster(listDiagnostics(shown)), new Set(policyNames));
}

interface ClusterWarning {
  readonly name: string;
  readonly text: string;
}

function listDiagnostics(clusters: SyncResult['clusters']): readonly ClusterWarning[] {
  return clusters.flatMap(({ name, diagnostics }) =>
    diagnostics.map((diagnostic) => ({ name, text: formatShortWarning(diagnostic) })),
  );
}

function joinByCluster(warnings: readonly ClusterWarning[]): readonly string[] {
  return [...groupBy(warnings, ({ text }) => text)].map(([text, some]) => {
    const names = some.map(({ name }) => name);
    return `${someOf(names, 'clusters')}: ${text}`;
  });
}

function otherKeyWarnings({ signedByOtherKey = [] }: SyncResult): readonly string[] {
  if (signedByOtherKey.length === 0) return [];
  return [
    `${someOf(signedByOtherKey, 'channels')}: this sync leaves the signature of another key on the channel. Run \`postern keys resign\` before you remove that key`,
  ];
}

/** A word that can be the name of an object. */
const NAME = /[a-z\d]+(?:[.-]+[a-z\d]+)*/g;

/** Joins the lines that differ only in the first policy that they name. */
function joinByPolicy(lines: readonly string[], policies: ReadonlySet<string>): readonly string[] {
  const parsed = lines.map((line) => {
    const policy = line.match(NAME)?.find((word) => policies.has(word)) ?? '';
    return { line, policy, form: line.replace(NAME, (word) => (word === policy ? '\0' : word)) };
  });

  return groupsOf(parsed, ({ form }) => form).map((group) => {
    const names = [...new Set(group.map(({ policy }) => policy))];
    const [{ line }] = group;
    return names.length > 1 ? `${line} (${names.length} such warnings: ${someOf(names, 'policies')})` : line;
  });
}
