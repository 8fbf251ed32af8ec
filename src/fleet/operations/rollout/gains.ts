/**
 * What a cluster gains and loses between two views, whatever the cause: a policy, a selector, a label or its channel.
 */

import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type CompiledPolicies, viewOf } from '#engine/policy';
import { memoFor } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { unlessLost, type View } from '../bundles/archive.ts';
import type { Fleet } from '../fleet.ts';
import { type BundleChange, changesBetween, listDenyBindings } from './changes.ts';
import { isSameView, labelsText } from './views.ts';

/**
 * The differences between two views. The lists hold texts for people, such as `Deny binding a` or `Exception b`.
 *
 * `sync -o json` prints them with each cluster. Fields may be added, but existing ones must keep their names
 * (docs/reference/json.md).
 */
export interface Gains {
  readonly gains: readonly string[];
  readonly loses: readonly string[];
  /** The policies, bindings, params and other objects that both views have, but with different content. */
  readonly updates: readonly string[];
  /** Those of `updates` that are bindings which denied before. Absent if there is none. */
  readonly updatedDenials?: readonly string[];
  /** How many bindings begin to deny, and how many stop. */
  readonly denials: { readonly gained: number; readonly lost: number };
  /** Bindings whose actions change, such as from `Warn` to `Deny`. Each is also in the three lists above. */
  readonly switches: readonly {
    readonly binding: string;
    readonly from: string;
    readonly to: string;
    readonly hasOtherChanges: boolean;
  }[];
}

/**
 * Compares what a cluster enforces in two views. If `before` is absent, as for a new cluster, or if its bundle is lost,
 * everything counts as gained.
 */
export async function gainsOf(
  { archive, now }: Fleet,
  cluster: string,
  before: View | undefined,
  after: View,
): Promise<Gains> {
  if (before && isSameView(before, after))
    return { gains: [], loses: [], updates: [], switches: [], denials: { gained: 0, lost: 0 } };

  const load = async ({ digest, labels }: View): Promise<CompiledPolicies> =>
    viewOf(await archive.policies(digest), { cluster, labels, now: now() });
  const old = before && (await unlessLost(load(before)));
  const current = await unlessLost(load(after));

  const compare = (): Gains => gainsBetween(old && boundIn(old), current && boundIn(current));
  if (!old || !current) return compare();

  const gainsByCurrent = gainsByOld(old, '', () => memoFor<Gains>());
  return gainsByCurrent(current, '', compare);
}

/** Caches comparisons by the old view, and then by the new one. Most clusters of a fleet share both. */
const gainsByOld = memoFor<ReturnType<typeof memoFor<Gains>>>();

const boundViews = memoFor<CompiledPolicies>();

/**
 * Narrows a view to the policies that have a binding and the exceptions that hold. It returns the same object for the
 * same view, so that `canonicalObjects` in changes.ts finds it in its cache.
 */
function boundIn(view: CompiledPolicies): CompiledPolicies {
  return boundViews(view, '', () => ({
    ...view,
    validating: view.validating.filter(({ bindings }) => bindings.length > 0),
    mutating: view.mutating.filter(({ bindings }) => bindings.length > 0),
    exceptions: view.activeExceptions ?? [],
  }));
}

function gainsBetween(old: CompiledPolicies | undefined, current: CompiledPolicies | undefined): Gains {
  const before = bindingActions(old);
  const after = bindingActions(current);
  const changes = current ? changesBetween(old, current) : [];
  // Params, exceptions and the like. A policy that comes or goes is listed through its bindings.
  const supportingObjects = (sign: BundleChange['sign']): readonly string[] =>
    changes.filter((change) => change.sign === sign && !change.decides).map(({ object }) => object);

  const updates = changes.filter(({ sign }) => sign === '~').map(({ object }) => object);
  const denyBindings = listDenyBindings(old);
  const updatedDenials = updates.filter((object) => denyBindings.has(object));

  return {
    gains: [...bindingsOnlyIn(after, before), ...supportingObjects('+')],
    loses: [...bindingsOnlyIn(before, after), ...supportingObjects('-')],
    updates,
    ...(updatedDenials.length > 0 && { updatedDenials }),
    denials: { gained: countDenialsOnlyIn(after, before), lost: countDenialsOnlyIn(before, after) },
    switches: switchedBindings(before, after),
  };
}

/** Formats the bindings that `baseline` lacks, or has with other actions. */
function bindingsOnlyIn(bindings: Bindings, baseline: Bindings): readonly string[] {
  return [...bindings]
    .filter(([key, { action }]) => baseline.get(key)?.action !== action)
    .map(([, { action, name }]) => bindingText(action, name));
}

function countDenialsOnlyIn(bindings: Bindings, baseline: Bindings): number {
  return [...bindings].filter(([key, { denies }]) => denies && !baseline.get(key)?.denies).length;
}

function switchedBindings(before: Bindings, after: Bindings): Gains['switches'] {
  return [...after].flatMap(([key, { name, action, rest }]) => {
    const old = before.get(key);
    if (!old || old.action === action) return [];
    return [{ binding: name, from: old.action, to: action, hasOtherChanges: rest !== old.rest }];
  });
}

/** Formats a binding as it appears in `gains` and `loses`: `Deny binding a`. */
export function bindingText(action: string, name: string): string {
  return `${action} binding ${name}`;
}

/**
 * Returns the names of the Deny bindings that a cluster has in `before`, and that the bundle of `after` still has but
 * no longer applies to it. With `orAbsent`, it also returns those that the new bundle lacks altogether. Empty if either
 * bundle is lost.
 */
export async function lostDenials(
  { archive }: Fleet,
  before: View,
  after: View,
  orAbsent = false,
): Promise<readonly string[]> {
  if (isSameView(before, after)) return [];
  const [old, current] = await Promise.all([before, after].map(({ digest }) => unlessLost(archive.policies(digest))));
  if (!old || !current) return [];

  const namesIn = ({ validating }: CompiledPolicies): ReadonlySet<string> =>
    new Set(validating.flatMap(({ bindings }) => bindings.map(({ name }) => name)));
  const inNewBundle = namesIn(current);
  const inNewView = namesIn(viewOf(current, after));

  return viewOf(old, before)
    .validating.flatMap(({ bindings }) => bindings)
    .filter(({ validationActions }) => validationActions.includes('Deny'))
    .map(({ name }) => name)
    .filter((name) => !inNewView.has(name) && (orAbsent || inNewBundle.has(name)));
}

/** Throws `InputError` if a cluster would lose Deny bindings. `lost` is the result of `lostDenials`. */
export function refuseLostDenials(cluster: string, { labels }: View, lost: readonly string[]): void {
  if (lost.length > 0)
    throw new InputError(
      `${cluster} would lose the Deny binding ${someOf(lost, 'bindings')}: check its channel, its labels (${labelsText(labels)}) and \`postern/clusters\`, or publish that with --allow-any-loss`,
    );
}

interface Binding {
  readonly name: string;
  /** Like `Warn+Audit`, or `mutating`. */
  readonly action: string;
  readonly denies?: boolean;
  /** The JSON of the other fields of a validating binding. */
  readonly rest?: string;
}

/** Keyed by phase and name: `validate a`, `mutate b`. */
type Bindings = ReadonlyMap<string, Binding>;

function bindingActions(view: CompiledPolicies | undefined): Bindings {
  const { validating = [], mutating = [] } = view ?? {};
  const byKey = new Map<string, Binding>();

  for (const { name, validationActions, ...rest } of validating.flatMap(({ bindings }) => bindings)) {
    const action = validationActions.join('+');
    byKey.set(`validate ${name}`, {
      name,
      action,
      denies: validationActions.includes('Deny'),
      rest: canonicalJson(rest),
    });
  }
  for (const { name } of mutating.flatMap(({ bindings }) => bindings))
    byKey.set(`mutate ${name}`, { name, action: 'mutating' });

  return byKey;
}
