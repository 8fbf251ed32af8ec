/**
 * Finds the changes of postern's own objects that a cluster's policies deny, and says how to get them in.
 *
 * The policy wins. But Flux applies nothing if one object is refused, not even the exception for that object. So an
 * export keeps such a change out of its files until the cluster's policies admit it.
 */
import { someOf } from '#authoring/output';
import { objectReferenceText, referenceOf } from '#cluster-client';
import { compilePolicies } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';
import { excludedNamespacesOf } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { viewOf } from '#engine/policy';
import { type JsonObject, memo, stringifyJson } from '#engine/values';
import { isExcluded } from '#engine/webhook';
import { urlRoutingOf } from '#runtime/bundle';
import { unlessLost } from '../bundles/archive.ts';
import { rightsChanges } from '../diff/diff.ts';
import type { ClusterTarget, PresentState } from '../diff/sides.ts';
import { connectionOf, routingOptionsOf } from '../documents/connection.ts';
import type { Fleet } from '../fleet.ts';
import { listChangedObjects } from '../gitops/changed-objects.ts';
import { findObstacles } from '../installation/denied-writes.ts';
import { buildEarlyException, type EarlyException, hasEarlyException } from '../installation/early-exceptions.ts';
import {
  type EnforcedPolicies,
  type ObjectWrite,
  type OwnDenial,
  predictVerdict,
} from '../installation/own-denials.ts';
import { warnOfDenial } from '../installation/own-exceptions.ts';
import type { Installed } from '../objects/installed.ts';
import { type ExistingObjects, namespaceObjectsFor } from '../objects/objects.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { RenderInput } from '../render/input.ts';

export interface DeniedObjects {
  /** The writes that the cluster would refuse now. */
  readonly denied: readonly ObjectWrite[];
  /** Those of them that the new policies admit. */
  readonly excepted: readonly EarlyException[];
  readonly warnings: readonly Diagnostic[];
}

/** Policies that a cluster runs. For those of the function, `configurations` are the webhooks that call it. */
type PresentPolicies = EnforcedPolicies & Partial<Pick<Installed, 'configurations'>>;

const GUIDE = 'docs/guides/gitops.md#policies-and-posterns-own-objects';

/** Decides each changed object by the policies that the cluster has now. Rejects with `StoreError`. */
export async function findDeniedObjects(
  fleet: Fleet,
  input: RenderInput,
  target: ClusterTarget,
  present: PresentState,
): Promise<DeniedObjects> {
  const writes = listWrites(target, present);
  const enforced = writes.length > 0 ? await readEnforcedPolicies(fleet, input, present) : [];

  const denied = new Map<ObjectWrite, OwnDenial>();
  const unchecked: ObjectWrite[] = [];
  for (const write of writes) {
    const judging = enforced.filter(({ configurations = [] }) => !hasEarlyException(configurations, write.object));
    const verdicts = await Promise.all(judging.map((policies) => predictVerdict(write, policies)));

    const denial = verdicts.find((verdict) => verdict.kind === 'denied');
    if (denial) denied.set(write, denial);
    else if (verdicts.some(({ kind }) => kind === 'unknown')) unchecked.push(write);
  }

  const warnings: Diagnostic[] = [];
  const excepted: EarlyException[] = [];
  const delayed: ObjectWrite[] = [];
  for (const [write, { validated }] of denied) {
    const wanted = getWantedPolicies(input, target);
    const verdict = await predictVerdict(write, wanted);
    if (verdict.kind === 'denied') warnings.push(warnOfDenial(verdict, input.now));
    else delayed.push(write);

    const { namespace } = referenceOf(write.object);
    const isInExcluded = namespace !== undefined && isExcluded(wanted.excluded, namespace);
    if (verdict.kind === 'admitted') excepted.push(buildEarlyException(write, isInExcluded ? undefined : validated));
  }

  // Live facts need their roles before the new policies, also where no denial was predicted.
  if (present.objects && target.facts.source === 'live') {
    const others = writes.filter(({ object }) => !excepted.some((early) => early.object === object));
    excepted.push(...(await findNewlyAdmitted(others, enforced, getWantedPolicies(input, target), present.objects)));
  }

  // A direct sync tries the objects again after the new policies, and reports the API server's own verdict.
  if (present.exported && delayed.length > 0) warnings.push(warnOfDelay(delayed));
  if (present.exported && unchecked.length > 0) warnings.push(warnOfUnchecked(unchecked));
  return { denied: [...denied.keys()], excepted, warnings };
}

/**
 * Finds the writes that the `wanted` policies admit, and the `enforced` ones may deny. A drafted exception shows that
 * too: it was printed for a real denial, which can depend on the writer.
 */
async function findNewlyAdmitted(
  writes: readonly ObjectWrite[],
  enforced: readonly PresentPolicies[],
  wanted: EnforcedPolicies,
  existing: ExistingObjects,
): Promise<readonly EarlyException[]> {
  const excepted: EarlyException[] = [];
  for (const write of writes) {
    const after = await findObstacles(write, wanted, existing);
    if (after.policies.length > 0) continue;

    const before = await Promise.all(enforced.map((policies) => findObstacles(write, policies, existing)));
    const blocking = before.find(({ policies }) => policies.length > 0);
    if (blocking || after.isExcepted) excepted.push(buildEarlyException(write, (blocking ?? after).validated));
  }
  return excepted;
}

/** Lists what the delivery would create or change. It leaves out the sender's key, which must not be printed. */
function listWrites(target: ClusterTarget, present: PresentState): readonly ObjectWrite[] {
  const { exported, objects } = present;
  if (!target.facts.areDelivered) return [];
  if (exported) return listChangedObjects(target.facts.objects, exported);
  if (!objects) return [];

  const changed = rightsChanges(target, { ...present, objects }).apply.map(objectReferenceText);
  return [...namespaceObjectsFor(target.facts.objects), ...target.facts.objects]
    .filter((object) => changed.includes(objectReferenceText(object)))
    .map((object) => ({ object, oldObject: objects.get(objectReferenceText(object)) }));
}

/**
 * Reads the policies that can judge the next delivery: those that the cluster was seen to have, and those of the last
 * export, which it can apply at any time. A suspended cluster has none.
 */
async function readEnforcedPolicies(
  { archive }: Fleet,
  { request, published, observed, now }: RenderInput,
  present: PresentState,
): Promise<readonly PresentPolicies[]> {
  if (present.installed && isSuspended(present.installed)) return [];

  const { applied } = connectionOf(request.name, published.documents.before).record;
  const seen = [observed.installed, present.installed].flatMap((installed) =>
    (installed?.routings ?? []).map((id) => ({ id, configurations: installed?.configurations ?? [] })),
  );
  // Before its first export, a cluster has what a direct sync has applied.
  const inUse = seen.length === 0 && present.exported && applied ? [{ id: applied, configurations: [] }] : seen;

  const enforced: PresentPolicies[] = [];
  for (const { id, configurations } of inUse) {
    const pin = [...published.restored, ...published.pins].find((candidate) => urlRoutingOf(candidate) === id);
    const compiled = pin && (await unlessLost(archive.policies(pin.digest)));
    const routing = pin && (await unlessLost(archive.routing(pin.routing)));
    if (!compiled || !routing) continue;

    const view = viewOf(compiled, { ...pin, cluster: request.name, now });
    enforced.push({ view, excluded: routing.excluded, configurations });
  }

  return [...enforced, ...compileNativeCopies(observed.natives), ...compileNativeCopies(present.exported?.native)];
}

/** Most clusters of a fleet have the same native copies. */
const compiledCopies = memo<readonly EnforcedPolicies[]>(8);

/** Compiles native copies, which have their exceptions and excluded namespaces built in. Empty if that fails. */
function compileNativeCopies(copies: readonly JsonObject[] = []): readonly EnforcedPolicies[] {
  if (copies.length === 0) return [];

  return compiledCopies(stringifyJson(copies), () => {
    const documents = copies.flatMap(
      (copy) => manifestOf({ ...copy, metadata: { name: referenceOf(copy).name } }).documents,
    );
    const { compiled } = compilePolicies(documents, { checkTypes: false });
    return compiled ? [{ view: compiled, excluded: [] }] : [];
  });
}

/** Returns the policies that a cluster has after the sync. */
export function getWantedPolicies(
  { request, published, now }: RenderInput,
  { connection }: ClusterTarget,
): EnforcedPolicies {
  const { compiled, labels } = published.views.wanted;
  return {
    view: viewOf(compiled, { cluster: request.name, labels, now }),
    excluded: excludedNamespacesOf(routingOptionsOf(connection)),
  };
}

function warnOfDelay(writes: readonly ObjectWrite[]): Diagnostic {
  return {
    severity: 'warning',
    code: 'own-object-waits',
    message: `the files do not have postern's new ${nameWrites(writes)} yet, which the cluster's present policies deny`,
    help: 'sync again after the cluster has applied the files',
  };
}

function warnOfUnchecked(writes: readonly ObjectWrite[]): Diagnostic {
  return {
    severity: 'warning',
    code: 'own-object-not-checked',
    message: `not checked: whether your policies admit postern's new ${nameWrites(writes)} depends on the writer or on the cluster`,
    help: `if Flux or Argo CD reports a denial, see ${GUIDE}`,
  };
}

function nameWrites(writes: readonly ObjectWrite[]): string {
  return someOf(
    writes.map(({ object }) => objectReferenceText(object)),
    'objects',
  );
}
