/** Mutations that fail or delete. */
import { fieldsAt, isTested, mayBeAbsent } from './field-presence.ts';
import type { Trap, TrapPolicy } from './trap.ts';
import { writtenFields } from './written-fields.ts';

/** RFC 6902: the parent of an added member must exist. */
export const missingParent: Trap = {
  code: 'missing-parent',
  find: (policy) => {
    const written = writtenFields(policy.expressions);
    return written.flatMap(({ expression, node, steps, patch }) => {
      const parent = parentOf(steps);
      const field = parent.join('.');
      const isAdded = written.some((other) => other.expression === expression && other.steps.join('.') === field);
      if (patch?.op !== 'add' || isAdded) return [];
      const types = fieldsAt(parent, policy).map(({ type }) => type.kind);
      if (types.length > 0 && types.every((kind) => kind === 'string')) {
        return [
          {
            place: { expression, node },
            message: `the patch fails: \`${field}\` is a text, and has no \`${steps.at(-1)}\``,
            help: 'in a JSON Pointer, write `~1` for the `/` of a key, or `jsonpatch.escapeKey(…)`',
          },
        ];
      }
      if (isTested(field, policy, expression) || !mayBeAbsent(parent, policy)) return [];
      return [
        {
          place: { expression, node },
          message: `an object without \`${field}\` makes the patch fail: \`add\` does not create the parent`,
          help: `${isMerged(field) ? 'use ApplyConfiguration, which creates it, or ' : ''}add the parent first where it is missing`,
        },
      ];
    });
  },
};

/** An `add` at the path of a map or a list replaces all of it. */
export const replacedMap: Trap = {
  code: 'replaced-map',
  find: (policy) =>
    writtenFields(policy.expressions).flatMap(({ expression, node, steps: written, patch, value, missing }) => {
      const steps = withComputedIndexes(written, policy);
      const field = steps.join('.');
      const isWhole = !patch?.appends && (value?.kind === 'map' || value?.kind === 'list') && !field.endsWith('[]');
      const types = fieldsAt(steps, policy).map(({ type }) => type.kind);
      const isCollection = types.length > 0 && types.every((kind) => kind === 'map' || kind === 'list');
      if (patch?.op !== 'add' || !isWhole || !isCollection) return [];
      if (missing || isTested(field, policy, expression)) return [];
      return [
        {
          place: { expression, node },
          message: `this replaces all of \`${field}\` where the object has it already`,
          help: `${isMerged(field) ? 'use ApplyConfiguration, which merges, or ' : ''}add it only where it is missing, and then add each item`,
        },
      ];
    }),
};

/** A computed step below a list is an index: `containers`, `*` gives `containers[]`. */
function withComputedIndexes(steps: readonly string[], policy: TrapPolicy): readonly string[] {
  const joined: string[] = [];
  for (const step of steps) {
    const isIndex = step === '*' && fieldsAt(joined, policy).some(({ type }) => type.kind === 'list');
    joined.push(isIndex ? `${joined.pop()}[]` : step);
  }
  return joined;
}

/** Many other maps and lists are atomic, such as `nodeSelector`, and an ApplyConfiguration fails for those. */
function isMerged(field: string): boolean {
  return /^(?:spec\.(?:template|jobTemplate)\.)*metadata\.(?:labels|annotations)$/.test(field);
}

function parentOf(steps: readonly string[]): readonly string[] {
  const last = steps.at(-1) ?? '';
  return last.endsWith('[]') ? [...steps.slice(0, -1), last.slice(0, -2)] : steps.slice(0, -1);
}
