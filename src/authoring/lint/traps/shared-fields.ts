/** Two mutating policies that write different values to one field: the last by name wins. */
import { type Expr, partsOf } from '#engine/cel';
import type { Trap, TrapPolicy } from './trap.ts';
import { type WrittenField, writtenFields } from './written-fields.ts';

export const sharedFields: Trap = {
  code: 'shared-field',
  find: (policy, all) => {
    const before = all.filter(
      (one) => one.document.name < policy.document.name && isForAll(one) && overlap(one, policy),
    );
    if (!isForAll(policy)) return [];

    const overwrites = writtenFields(policy.expressions).filter((write) => !keepsEarlierValue(write, policy));
    return overwrites.flatMap(({ expression, node, steps, value }) => {
      const field = steps.join('.');
      // items of lists are merged by their names
      const other = field.includes('[]') ? undefined : before.find((one) => value && writesOther(one, field, value));
      if (!other) return [];
      return [
        {
          place: { expression, node },
          message: `the policy \`${other.document.name}\` writes \`${field}\` too, and this one wins`,
          help: 'write the field in one policy, or let `matchConditions` tell the objects apart',
        },
      ];
    });
  },
};

/** Whether a write only fills in a missing field, or appends to it, as `object.spec.tolerations + [...]` does. */
function keepsEarlierValue({ steps, value, missing }: WrittenField, { reads, tests }: TrapPolicy): boolean {
  if (missing !== undefined) return true;

  const path = ['object', ...steps].join('.');
  const looksAtField = tests.has(path) || reads.some((read) => read.path === path);
  return (
    looksAtField && value !== undefined && partsOf(value).some((part) => part.kind === 'call' && part.name === '_+_')
  );
}

/** Whether a policy changes all objects that its rules match. */
function isForAll({ spec }: TrapPolicy): boolean {
  const { matchConstraints, matchConditions = [] } = spec;
  const selectors = [matchConstraints?.objectSelector, matchConstraints?.namespaceSelector];
  return matchConditions.length === 0 && selectors.every((selector) => Object.keys(selector ?? {}).length === 0);
}

function writesOther({ expressions }: TrapPolicy, field: string, value: Expr): boolean {
  return writtenFields(expressions).some(
    (one) => one.steps.join('.') === field && one.value !== undefined && textOf(one.value) !== textOf(value),
  );
}

/** The tree as text, without the numbers of its nodes. */
function textOf(expr: Expr): string {
  return JSON.stringify(expr, (key, value) => {
    if (key === 'id') return undefined;
    return typeof value === 'bigint' ? String(value) : value;
  });
}

function overlap(a: TrapPolicy, b: TrapPolicy): boolean {
  return a.matched.kinds.some((one) =>
    b.matched.kinds.some(({ apiVersion, kind }) => apiVersion === one.apiVersion && kind === one.kind),
  );
}
