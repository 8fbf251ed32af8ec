/** Whether a mutation that has not run could make an object pass a validation. It reads only the policies' text, and in doubt it says yes. */
import { readingsOf } from '#authoring/lint/traps/readings.ts';
import { writtenFields } from '#authoring/lint/traps/written-fields.ts';
import {
  type CompiledMutatingPolicy,
  type CompiledPolicies,
  type CompiledValidatingPolicy,
  expressionsOf,
} from '#engine/policy';

/** Nearly every path begins with some of these, so they tell no two fields apart. */
const OUTER_FIELDS: readonly string[] = ['metadata', 'spec', 'template', 'jobTemplate'];

/**
 * A mutation that adds a label cannot satisfy a policy that reads only `hostNetwork`. One that adds a container could satisfy any policy
 * that reads `containers`. It could also make another mutation run, if that reads the field.
 */
export function couldSatisfy({ validating, mutating }: CompiledPolicies, mutation: string, policy: string): boolean {
  const writer = mutating.find(({ name }) => name === mutation);
  const fields = writer && fieldsWrittenBy(writer);
  if (!fields) return true;

  const readers = [...validating.filter(({ name }) => name === policy), ...mutating.filter((one) => one !== writer)];
  return readers.some((reader) => {
    const words = wordsOf(reader);
    return fields.some((field) => words.has(field));
  });
}

/** For each change its first field below the outer ones, like `labels` or `containers`. `undefined` if one is not known. */
function fieldsWrittenBy({ mutations, variables }: CompiledMutatingPolicy): readonly string[] | undefined {
  if (variables.some(({ expression }) => /\b(?:JSONPatch|Object)\b/.test(expression.source))) return undefined;

  const fields = mutations.flatMap(({ patchType, expression }) => {
    const use = patchType === 'JSONPatch' ? 'jsonPatch' : 'applyConfiguration';
    const written = writtenFields(readingsOf([{ source: expression?.source ?? '', use, path: [] }]).expressions);
    const names = written.map(({ steps }) => steps.find((step) => !OUTER_FIELDS.includes(step)) ?? '');
    return names.length > 0 ? names.map((name) => name.replace('[]', '')) : [''];
  });
  return fields.every((field) => /^\w+$/.test(field)) ? fields : undefined;
}

function wordsOf(policy: CompiledValidatingPolicy | CompiledMutatingPolicy): ReadonlySet<string> {
  const selectors = [policy.matchConstraints, ...policy.bindings.map(({ matchResources }) => matchResources)];
  const selectsLabels = selectors.some((match) => Object.keys(match?.objectSelector ?? {}).length > 0);
  const words = expressionsOf(policy).flatMap(({ source }) => source.match(/\w+/g) ?? []);
  return new Set(selectsLabels ? [...words, 'labels'] : words);
}
