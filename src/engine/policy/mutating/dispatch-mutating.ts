/**
 * One pass of the mutating phase. First all invocations are found, for the object as it is before the pass. Then they run
 * one after the other, each on the result of the one before (API server: plugin/policy/mutating/dispatcher.go).
 */
import { type GroupVersionKind, notFound, type Status, sameKind } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { type Dispatch, namespaceFor } from '../evaluation/dispatch.ts';
import { isInability } from '../facts/needs.ts';
import type { ObjectChange } from '../outcome.ts';
import { Interrupted } from '../undecided.ts';
import { findInvocations, type Invocation } from './find-invocations.ts';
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
}

export function dispatchMutating(dispatch: Dispatch, reinvocation: Reinvocation, pass: 1 | 2): MutatingResult {
  const { attributes, collector } = dispatch;
  const errors: PolicyError[] = [];
  const invocations = findInvocations(dispatch, errors);
  const unchanged: MutatingResult = { object: attributes.object, errors, changed: false };
  if (invocations.length === 0) return unchanged;

  const isRead = invocations.some(({ loaded }) => loaded.readsNamespace);
  const namespace = collector.attempt(() => namespaceFor(dispatch, isRead));
  if (!namespace) return unchanged;
  // k8s: any error of reading the namespace is reported as a missing one
  if (namespace.status) {
    return { ...unchanged, status: notFound({ group: '', resource: 'namespaces' }, attributes.namespace) };
  }
  const isDue = (invocation: Invocation): boolean => pass === 1 || reinvocation.isRequired(invocation);
  const context = { dispatch, pass, namespace: namespace.value, errors, isDue };
  return { ...unchanged, ...runAll(context, invocations, reinvocation) };
}

/** What a pass changes in the result. */
type Changes = Partial<Pick<MutatingResult, 'object' | 'status' | 'changed'>>;

function runAll(context: InvocationContext, invocations: readonly Invocation[], reinvocation: Reinvocation): Changes {
  const versions = versionsOf(context.dispatch);
  let last: VersionedObject | undefined;
  const changes: (ObjectChange & { readonly target: VersionedObject })[] = [];
  for (const invocation of invocations) {
    const target = orSkip(context, invocation, () => versions(invocation.as.kind));
    const before = target.object;
    const result = orSkip(context, invocation, () =>
      context.dispatch.collector.attempt(() => invoke(context, invocation, target)),
    );
    if (!result || result === 'skipped') continue;
    if (result !== 'ran') return { status: result };
    if (invocation.loaded.mutations.length > 0) last = target;
    if (target.object !== before) {
      reinvocation.objectChanged();
      changes.push({ policy: invocation.loaded.policy.name, before, after: target.object, target });
    }
    reinvocation.ran(invocation);
  }
  // k8s: only the version that the last invocation mutated is written back to the request
  if (!last?.object || !last.isMutated) return { changed: changes.length > 0 };
  reinvocation.objectChanged();

  const { journal } = context.dispatch;
  const kept = changes.flatMap(({ target, policy, before, after }) =>
    target === last ? { policy, before, after } : [],
  );
  if (kept.length > 0) journal.changes = [...(journal.changes ?? []), ...kept];
  return { changed: true, ...last.inRequestKind(last.object) };
}

/** Runs a part of an invocation. Throws `Interrupted` when its binding cannot be decided. */
function orSkip<T>({ dispatch }: InvocationContext, { loaded, binding }: Invocation, part: () => T): T {
  try {
    return part();
  } catch (cause) {
    if (!isInability(cause)) throw cause;
    dispatch.skipped.push({ policy: loaded.policy.name, binding: binding.name, cause });
    throw new Interrupted();
  }
}

/** Finds the object in a kind; it is converted when a policy first needs it. */
function versionsOf(dispatch: Dispatch): (kind: GroupVersionKind) => VersionedObject {
  const versions: VersionedObject[] = [];
  return (kind) => {
    const known = versions.find((version) => sameKind(version.kind, kind));
    if (known) return known;
    const version = new VersionedObject(dispatch, kind);
    versions.push(version);
    return version;
  };
}
