/** A mistyped owner or namespace must not read as one without violations. */
import { oneLine, someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import type { FilteredAudit, Summary } from '#fleet/report';

/** Checks that each owner has a namespace in some audit. Throws `InputError`. */
export function requireOwners(owners: readonly string[], audits: readonly FilteredAudit[]): void {
  if (owners.length === 0) return;
  const known = new Set(audits.flatMap(({ audit }) => audit?.owners.map(([, owner]) => owner) ?? []));
  const unknown = owners.find((owner) => owner !== '' && !known.has(owner));
  if (unknown === undefined) return;
  const others =
    known.size > 0
      ? `there are ${someOf([...known].sort(), 'owners')}`
      : 'see docs/guides/audit.md#how-objects-are-evaluated';
  throw new InputError(oneLine(`no audit has a namespace of the owner \`${unknown}\`; ${others}`));
}

/** Lines for standard error. It is not an error, because an audit names only the namespaces that have an owner or a finding. */
export function unknownNamespaces(
  namespaces: readonly string[],
  audits: readonly FilteredAudit[],
  { objects, patches }: Summary,
): readonly string[] {
  const isKnown = (name: string): boolean =>
    [...objects, ...patches.workloads].some(({ namespace }) => namespace === name) ||
    audits.some(
      ({ audit }) =>
        audit?.owners.some(([namespace]) => namespace === name) ||
        audit?.findings.some(({ namespace }) => namespace === name),
    );
  return namespaces
    .filter((name) => !isKnown(name))
    .map((name) => `${oneLine(`no audit or violation names the namespace \`${name}\`: check its spelling`)}\n`);
}
