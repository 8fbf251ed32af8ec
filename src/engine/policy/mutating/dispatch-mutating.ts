/**
 * Runs one pass of the mutating phase (API server: plugin/policy/mutating/dispatcher.go). It first finds all
 * invocations, for the object as it is before the pass. Then it runs them in order, each on the result of the one
 * before. An invocation is a policy with one of its bindings and one param.
 *
 * admit.ts calls this once, and a second time if the first pass has changed the object.
 */
import { type GroupVersionKind, notFound, type Status, sameKind } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { type Dispatch, namespaceFor } from '../evaluation/dispatch.ts';
import { isInability } from '../facts/needs.ts';
import type { MatchedAs } from '../matching/match-request.ts';
import type { ObjectChange } from '../outcome.ts';
import { Interrupted } from '../undecided.ts';
import { findInvocations, type Invocation } from './find-invocations.ts';
import { type MissesPatch, missedPatchTest } from './guard.ts';
import { type InvocationContext, invoke } from './invoke.ts';
import type { PolicyError } from './policy-errors.ts';
import type { Reinvocation } from './reinvocation.ts';
import { VersionedObject } from './versioned-object.ts';

export interface MutatingResult {
  /** The object after the pass; `null` if the request has none. */
  readonly object: JsonObject | null;
  /** The errors of policies whose failure policy is not Ignore, in order. */
  readonly errors: readonly PolicyError[];
  /** Denies the request whatever the failure policies are. */
  readonly status?: Status;
  /** Whether the object changed, so that a second pass is needed. */
  readonly changed: boolean;
  /** The pass has ended at an undecided `Fail` policy that might patch (guard.ts). */
  readonly missesPatch?: true;
}

/**
 * Runs a pass. `reinvocation` must be the same object in both passes: the first records in it what ran, and the second
 * runs only what it requires.
 *
 * If a fact such as the namespace is missing, `dispatch.collector` records that, and the result is incomplete. The
 * caller must therefore check `collector.needs()` before it uses the result. Throws `Interrupted` if a binding cannot
 * be decided, because the later mutations would depend on its result.
 */
export function dispatchMutating(dispatch: Dispatch, reinvocation: Reinvocation, pass: 1 | 2): MutatingResult {
  const { attributes, collector } = dispatch;
  const errors: PolicyError[] = [];
  const invocations = findInvocations(dispatch, errors);
  const unchanged: MutatingResult = { object: attributes.object, errors, changed: false };
  if (invocations.length === 0) return { ...unchanged, ...testEndOfPass(dispatch, missedPatchTest(dispatch)) };

  const readsNamespace = invocations.some(({ loaded }) => loaded.readsNamespace);
  const namespace = collector.attempt(() => namespaceFor(dispatch, readsNamespace));
  if (!namespace) return unchanged;
  // k8s: any error of reading the namespace is reported as a missing one
  if (namespace.status) {
    return { ...unchanged, status: notFound({ group: '', resource: 'namespaces' }, attributes.namespace) };
  }

  const isDue = (invocation: Invocation): boolean => pass === 1 || reinvocation.isRequired(invocation);
  const context = { dispatch, pass, namespace: namespace.value, errors, isDue };
  return { ...unchanged, ...runInvocations(context, invocations, reinvocation) };
}

/** The fields of the result that running the invocations can set. */
type PassEffects = Partial<Pick<MutatingResult, 'object' | 'status' | 'changed' | 'missesPatch'>>;

/** A change that a policy made, with the version of the object in which it made it. */
type VersionedChange = ObjectChange & { readonly target: VersionedObject };

/** Runs the invocations in order, each on the object in the version that its policy matched. A denial ends the pass. */
function runInvocations(
  context: InvocationContext,
  invocations: readonly Invocation[],
  reinvocation: Reinvocation,
): PassEffects {
  const { dispatch } = context;
  const objectInKind = versionCache(dispatch);
  const missesPatch = missedPatchTest(dispatch);
  const changes: VersionedChange[] = [];
  let lastTarget: VersionedObject | undefined;

  for (const invocation of invocations) {
    const target = interruptIfUndecidable(dispatch, invocation, () => objectInKind(invocation.as.kind));
    if (missesPatch?.(invocation, target)) return { missesPatch: true };

    const before = target.object;
    const result = interruptIfUndecidable(dispatch, invocation, () =>
      dispatch.collector.attempt(() => invoke(context, invocation, target)),
    );

    // Without a result, a fact was missing. The later invocations still run, so that their needs are collected too.
    if (!result || result === 'skipped') continue;
    if (result !== 'ran') return { status: result };

    if (invocation.loaded.mutations.length > 0) lastTarget = target;
    if (target.object !== before) {
      reinvocation.objectChanged();
      changes.push({ policy: invocation.loaded.policy.name, before, after: target.object, target });
    }
    // This comes after `objectChanged`, so that this change does not count as one that was made after the invocation.
    reinvocation.ran(invocation);
  }

  const missed = testEndOfPass(dispatch, missesPatch, invocations.at(-1)?.as, objectInKind);
  if (missed) return missed;

  // k8s: only the version that the last invocation mutated is written back to the request
  if (!lastTarget?.object || !lastTarget.isMutated) return { changed: changes.length > 0 };

  // Writing back counts as a change, even if the mutations left the object as it was.
  reinvocation.objectChanged();
  recordChanges(
    dispatch,
    changes.filter(({ target }) => target === lastTarget),
  );
  return { changed: true, ...lastTarget.inRequestKind(lastTarget.object) };
}

/** Asks for the policies after the last invocation. `as` is the version of that, or else the request's own. */
function testEndOfPass(
  dispatch: Dispatch,
  missesPatch: MissesPatch | undefined,
  as: MatchedAs = dispatch.attributes,
  objectInKind: (kind: GroupVersionKind) => VersionedObject = versionCache(dispatch),
): PassEffects | undefined {
  return missesPatch?.({ as }, objectInKind(as.kind)) ? { missesPatch: true } : undefined;
}

/** Appends changes to the journal of the request, which both passes share. */
function recordChanges({ journal }: Dispatch, changes: readonly VersionedChange[]): void {
  if (changes.length === 0) return;

  const entries = changes.map(({ policy, before, after }) => ({ policy, before, after }));
  journal.changes = [...(journal.changes ?? []), ...entries];
}

/**
 * Runs a step of an invocation. If the step cannot be decided here (`CannotDecide` or `OutOfWork`), it adds the binding
 * to `dispatch.skipped` and throws `Interrupted`.
 */
function interruptIfUndecidable<T>(dispatch: Dispatch, { loaded, binding }: Invocation, step: () => T): T {
  try {
    return step();
  } catch (cause) {
    if (!isInability(cause)) throw cause;
    dispatch.skipped.push({ policy: loaded.policy.name, binding: binding.name, cause });
    throw new Interrupted();
  }
}

/**
 * Returns a function that gives the request's object in a kind. It converts the object when a policy first needs that
 * kind, so policies that match the same kind see each other's changes.
 */
function versionCache(dispatch: Dispatch): (kind: GroupVersionKind) => VersionedObject {
  const versions: VersionedObject[] = [];
  return (kind) => {
    const known = versions.find((version) => sameKind(version.kind, kind));
    if (known) return known;
    const version = new VersionedObject(dispatch, kind);
    versions.push(version);
    return version;
  };
}
