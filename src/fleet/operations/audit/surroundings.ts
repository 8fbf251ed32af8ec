/** What a scan reads before the objects: the facts, the defaults of admission plugins, and the owners of namespaces. */
import { readAdmissionPluginObjects } from '#authoring/check';
import { factSourceOf } from '#authoring/files';
import type { Provider } from '#compiler/webhook';
import { InputError } from '#engine/diagnostics';
import { groupResourceText } from '#engine/kubernetes';
import type { CompiledPolicies } from '#engine/policy';
import { type JsonObject, objectsAt, stringAt } from '#engine/values';
import { type FactSource, type FactsScope, scopeOf } from '#runtime/facts';
import { readFacts } from '#snapshots';
import { providedScope } from '../facts/send.ts';
import type { AuditGap } from './findings.ts';
import { type AuditReader, gapOf } from './reader.ts';

export interface AuditSurroundings {
  readonly facts: FactSource;
  /** What the API server's admission plugins read, such as LimitRanges. */
  readonly objects: readonly JsonObject[];
  readonly namespaces: ReadonlyMap<string, JsonObject>;
  /** The value of the owner label, by namespace. It lacks the namespaces without that label. */
  readonly owners: ReadonlyMap<string, string>;
  readonly gaps: readonly AuditGap[];
}

/**
 * Returns the facts that an audit reads for some views: no Secrets, and all namespaces, because they name the owners.
 * The audit's role (rights.ts) and the inventory are made from this scope too.
 */
export function auditScope(views: readonly CompiledPolicies[]): FactsScope {
  return { ...providedScope(views.map((view) => ({ facts: scopeOf(view) }))), namespaces: true };
}

/**
 * Reads the surroundings for some views. What the cluster refuses does not reject: it becomes a gap, and the bindings
 * that need it are undecided.
 */
export async function readSurroundings(
  reader: AuditReader,
  views: readonly CompiledPolicies[],
  provider: Provider,
  ownerLabel: string,
): Promise<AuditSurroundings> {
  const { document, failures } = await readFacts(reader, auditScope(views), provider, reader.maxFactsBytes);
  const gaps = failures.map((error) => gapOf('facts', error));
  const objects = await readAdmissionPluginObjects(reader, undefined, (served, error) =>
    gaps.push(gapOf(groupResourceText(served), error)),
  );

  const namespaces = new Map(
    objectsAt(document, 'namespaces').map((namespace) => [stringAt(namespace, 'metadata', 'name'), namespace]),
  );
  const owners = [...namespaces]
    .map(([name, namespace]) => [name, stringAt(namespace, 'metadata', 'labels', ownerLabel)] as const)
    .filter(([, owner]) => owner !== '');
  return { facts: factSourceOf(document), objects, namespaces, owners: new Map(owners), gaps };
}

/** Marks the gaps that only a shadow has. `all` was read with the shadow, and `enforced` without it. */
export function withShadowGaps(all: AuditSurroundings, enforced: AuditSurroundings): AuditSurroundings {
  const isOfBoth = (gap: AuditGap): boolean =>
    enforced.gaps.some(({ what, reason }) => what === gap.what && reason === gap.reason);
  // Only missing rights are blamed on the shadow. The scan uses the facts of `all`, so a transient failure may have
  // cost the enforced policies a fact too.
  const isOfShadow = (gap: AuditGap): boolean => gap.what === 'facts' && gap.code === 'forbidden' && !isOfBoth(gap);
  return { ...all, gaps: all.gaps.map((gap) => (isOfShadow(gap) ? { ...gap, isOfShadow: true } : gap)) };
}

/**
 * Throws `InputError` if the surroundings are those of another cluster, whose objects must not count as this one's.
 * `uid` is the expected uid of the namespace kube-system.
 */
export function refuseOtherUid(name: string, uid: string | undefined, { namespaces }: AuditSurroundings): void {
  const found = stringAt(namespaces.get('kube-system'), 'metadata', 'uid');
  if (uid && found && found !== uid)
    throw new InputError(`the context points to another cluster than the one that was connected as \`${name}\``);
}
