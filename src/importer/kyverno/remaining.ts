/** Builds what Kyverno keeps of a policy after a move: the original without the rules that postern has taken over. */
import type { Manifest } from '#compiler/manifest';
import { escapeToken } from '#engine/jsonpatch';
import { editAt, type JsonObject, objectAt, stringAt } from '#engine/values';
import { categoryOf, type ImportEntry } from '../entry.ts';
import { attempt, Input } from '../input.ts';
import { asApplied } from '../originals/saved.ts';
import { AUTOGEN_ANNOTATION, preventsAutogen } from './autogen.ts';

export const REMAINING_FOLDER = 'stays-in-kyverno';

/** Whether an entry generates, cleans up or mutates existing objects, so that no rewrite can move it to postern. */
export function needsKyverno({ refusal }: ImportEntry): boolean {
  return refusal !== undefined && ['generate', 'cleanup', 'mutate existing'].includes(categoryOf(refusal));
}

/** The same change in two forms. Both keep the name of the original, so Kyverno keeps what its rules have generated. */
export interface Reduction {
  /** Ready to apply. */
  readonly object: JsonObject;
  /** A JSON Patch for the original. It fails if the rules have moved since they were read. */
  readonly patch: readonly JsonObject[];
}

/** Takes the `moved` entries out of a ClusterPolicy or a Policy, or the work at admission out of a MutatingPolicy. */
export function reductionOf(source: Manifest, moved: readonly ImportEntry[]): Reduction {
  const whole = asApplied(source);
  if (source.kind.endsWith('MutatingPolicy')) {
    const admission = { enabled: false };
    return {
      object: editAt(whole, ['spec', 'evaluation'], (evaluation) => ({ ...evaluation, admission })),
      patch: [{ op: 'add', path: '/spec/evaluation/admission', value: admission }],
    };
  }

  const rules = new Input(source).at('spec', 'rules').items();
  const isMoved = (rule: Input): boolean => moved.some((entry) => entry.source.value === rule.value);
  const kept = rules.filter((rule) => !isMoved(rule));
  const object = editAt(whole, ['spec'], (spec) => ({ ...spec, rules: kept.map(({ value }) => value) }));

  // From the last rule to the first, so that a removal does not shift the next one.
  const patch = rules
    .filter(isMoved)
    .reverse()
    .flatMap(({ path, value }) => [
      { op: 'test', path: `/${path.join('/')}/name`, value: stringAt(value, 'name') },
      { op: 'remove', path: `/${path.join('/')}` },
    ]);

  // One rule can turn autogen off for all. Without that rule, the others would begin to apply to workloads.
  const startsAutogen = rules.some(surelyPreventsAutogen) && !kept.some(surelyPreventsAutogen);
  return startsAutogen ? withoutAutogen({ object, patch }) : { object, patch };
}

/** Like `preventsAutogen`, but false for a rule that cannot be read, as one that the import has left out may be. */
export function surelyPreventsAutogen(rule: Input): boolean {
  return attempt(
    () => preventsAutogen(rule),
    () => false,
  );
}

/** Adds the annotation that turns autogen off, to both forms of a reduction. */
function withoutAutogen({ object, patch }: Reduction): Reduction {
  const others = objectAt(object, 'metadata', 'annotations');
  const annotations = { ...others, [AUTOGEN_ANNOTATION]: 'none' };
  const addition = others
    ? { op: 'add', path: `/metadata/annotations/${escapeToken(AUTOGEN_ANNOTATION)}`, value: 'none' }
    : { op: 'add', path: '/metadata/annotations', value: annotations };

  return {
    object: editAt(object, ['metadata'], (metadata) => ({ ...metadata, annotations })),
    patch: [...patch, addition],
  };
}

/**
 * Names the file for a policy. It has the kind and the namespace too, because policies that differ in those can have
 * one name.
 */
export function remainingFileName({ kind, namespace, name }: Manifest): string {
  const stem = [kind.toLowerCase(), namespace, name].filter(Boolean).join('_');
  return `${encodeURIComponent(stem)}.yaml`;
}
