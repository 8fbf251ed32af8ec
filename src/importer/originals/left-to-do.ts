/**
 * Finds what is left of a move from the old engine in one cluster, for `sync` and `doctor`. It translates the originals
 * that the cluster has now, and compares the result with what postern serves there. So it also notices a rule that has
 * changed since the import.
 */

import { compilePolicies } from '#compiler/compile';
import { type Manifest, manifestOf } from '#compiler/manifest';
import { type CompiledPolicies, isAlwaysBundled } from '#engine/policy';
import { originalRules } from '../compare/original-rules.ts';
import type { Entry, Inventory } from '../entry.ts';
import { needsKyverno } from '../kyverno/remaining.ts';
import { documentsIn, isMutatingPolicy, type NativePolicy } from '../native.ts';
import { inventoryOf, translate } from '../translate.ts';
import { definitionsFor } from '../verify.ts';
import { shortfallOf } from './coverage.ts';
import {
  type EngineName,
  type ImportedPolicy,
  isSupporting,
  type Original,
  originalKey,
  originalOf,
  originalTitle,
} from './original.ts';
import { type StepText, stepText, stepTexts } from './step-text.ts';
import { type Step, stepsFor } from './steps.ts';
import { unsentRequests } from './unsent.ts';

/** What postern enforces in a cluster. */
export interface Enforcement {
  /** The cluster's view of the policies that it is served. */
  readonly view: CompiledPolicies;
  /** The namespaces that its settings exclude. */
  readonly excluded: readonly string[];
  /** Why a policy of the view does not hold now, such as that it is suspended. */
  obstacleTo(policy: ImportedPolicy): string | undefined;
  /** Whether the API server admits the violators of a policy while the function is down. */
  failsOpen(policy: ImportedPolicy): boolean;
}

export interface MoveState {
  readonly context: string;
  /** The engines whose kinds the cluster serves. */
  readonly engines: readonly EngineName[];
  /** Their objects and settings, and the cluster's CustomResourceDefinitions. */
  readonly manifests: readonly Manifest[];
  /** The policies of the project that name an original. */
  readonly imported: readonly ImportedPolicy[];
  /** Absent before the cluster's first sync. */
  readonly enforcement: Enforcement | undefined;
  /** In a dry run, the view that the cluster would get. */
  readonly planned?: CompiledPolicies | undefined;
  readonly now: number;
}

export interface MoveWarning {
  readonly code: 'mutates-twice' | 'original-left' | 'old-engine';
  readonly message: string;
  /** Only what Kyverno alone can do is left, so nobody has to act. */
  readonly isSettled: boolean;
}

/**
 * Returns the warnings: first the mutations that run twice, then the other steps, then whether each engine can go.
 * Throws `InputError`.
 */
export function leftToDo(state: MoveState): readonly MoveWarning[] {
  const { manifests, context, engines, now } = state;
  const inventory = inventoryOf(manifests, true, now);
  const steps = stepsFor(translate(manifests, true, now), inventory, (entry) =>
    shortfallIn(state, inventory, entry),
  ).filter(({ source }) => !isSupporting(source));

  const place = { context };
  const isSettled = steps.length > 0 && steps.every(({ entries }) => entries.every(needsKyverno));
  const warning = (code: MoveWarning['code'], message: string): MoveWarning => ({
    code,
    message,
    isSettled: isSettled && code === 'original-left',
  });

  const twice = steps.filter((step) => mutatesTwice(step, state.enforcement?.view, state.imported));
  const soon = steps.filter((step) => !twice.includes(step) && mutatesTwice(step, state.planned, state.imported));
  const others = steps.filter((step) => !twice.includes(step) && !soon.includes(step));

  const bothMutate = ({ original }: Step): string =>
    `postern and ${original.engine} both run the mutation of ${originalTitle(original)}`;
  return [
    ...twice.map((step) =>
      warning('mutates-twice', `${bothMutate(step)}, ${DOUBLE_PATCH}; ${lineOf(stepText(step, place))}`),
    ),
    ...soon.map((step) =>
      warning(
        'mutates-twice',
        `after this sync, ${bothMutate(step)}, ${DOUBLE_PATCH}; the sync will name the step that ends this`,
      ),
    ),
    ...stepTexts(others, place).map((text) => warning('original-left', lineOf(text))),
    ...engines.flatMap((engine) => {
      const advice = uninstallAdvice(engine, steps);
      return advice === undefined ? [] : warning('old-engine', advice);
    }),
  ];
}

const DOUBLE_PATCH = 'so a patch that appends is applied twice';

const NOT_ENFORCED = 'postern does not enforce it in this cluster';

function lineOf({ sentence, command }: StepText): string {
  return command === undefined ? sentence : `${sentence}. Run \`${command}\``;
}

/** Finds the policies that name an original, and that have a binding in the view. */
function copiesOf(original: Original | undefined, view: CompiledPolicies, imported: readonly ImportedPolicy[]) {
  return imported.flatMap((copy) => {
    if (!original || originalKey(copy.original) !== originalKey(original)) return [];
    const policy = (copy.isMutating ? view.mutating : view.validating).find(({ name }) => name === copy.name);
    return policy && policy.bindings.length > 0 ? { ...copy, policy } : [];
  });
}

/**
 * Whether the old engine and a policy of the view both run a mutation of this original. A rule that verifies images
 * also has a mutation, but pinning a digest twice changes nothing. So it does not count.
 */
function mutatesTwice(
  { source }: Step,
  view: CompiledPolicies | undefined,
  imported: readonly ImportedPolicy[],
): boolean {
  if (!view) return false;
  return originalRules([source]).some(
    ({ original, isMutating }) => isMutating && copiesOf(original, view, imported).some((copy) => copy.isMutating),
  );
}

/**
 * Says why the cluster cannot do without an entry's original yet, or returns `undefined` if it can. Each policy of the
 * fresh translation needs a served one that covers it (coverage.ts), and postern must get the same requests
 * (unsent.ts).
 */
function shortfallIn(
  { enforcement, imported, manifests }: MoveState,
  inventory: Inventory,
  entry: Entry,
): string | undefined {
  if (!enforcement) return NOT_ENFORCED;
  const { view, excluded } = enforcement;
  const copies = copiesOf(originalOf(entry.source.manifest, entry.rule), view, imported);
  const documents = entry.policies.flatMap(documentsIn).flatMap((object) => manifestOf(object).documents);
  const fresh = compilePolicies([...documents, ...definitionsFor(entry.policies, manifests)], {
    checkTypes: false,
  }).compiled;

  const covering = new Map<NativePolicy, ImportedPolicy>();
  for (const native of entry.policies) {
    const isMutating = isMutatingPolicy(native);
    const wanted = (isMutating ? fresh?.mutating : fresh?.validating)?.find(({ name }) => name === native.name);
    // The policy with the same name comes first, because the first one gives the reason.
    const candidates = copies
      .filter((copy) => copy.isMutating === isMutating)
      .sort((first, second) => Number(second.name === native.name) - Number(first.name === native.name));
    if (!fresh || !wanted || candidates.length === 0) return NOT_ENFORCED;

    const reasons = candidates.map(
      (copy) =>
        enforcement.obstacleTo(copy) ?? shortfallOf({ policy: copy.policy, set: view }, { policy: wanted, set: fresh }),
    );
    const copy = candidates[reasons.indexOf(undefined)];
    if (!copy) return `postern's policy ${reasons[0]}`;
    covering.set(native, copy);
  }

  const hasParams = copies.every(({ policy: { paramKind, bindings } }) =>
    bindings.every(({ paramRef }) => paramKind && paramRef && isAlwaysBundled(paramKind, paramRef, view.params ?? [])),
  );
  const difference = entry.differences?.find(({ isAboutParams }) => !(isAboutParams && hasParams));
  if (difference) return difference.text;

  const failsOpen = (native: NativePolicy): boolean => {
    const copy = covering.get(native);
    return !copy || enforcement.failsOpen(copy);
  };
  return unsentRequests(entry, inventory, { excluded, failsOpen });
}

/**
 * Says that an engine can be uninstalled, now or after its steps. Returns `undefined` while the engine must stay: its
 * steps then say why.
 */
function uninstallAdvice(engine: EngineName, steps: readonly Step[]): string | undefined {
  const engineSteps = steps.filter(({ original }) => original.engine === engine);
  if (engineSteps.length === 0)
    return `${engine} has no policy left, and can be uninstalled. This warning ends when its CustomResourceDefinitions are gone`;
  return engineSteps.every(({ action }) => action === 'delete')
    ? `after these steps, ${engine} can be uninstalled`
    : undefined;
}
