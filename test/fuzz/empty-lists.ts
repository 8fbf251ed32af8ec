/**
 * Judges the cases in which a mutation writes `[]` into a custom resource (**Values** in docs/reference/cel.md).
 *
 * The API server holds that list as a nil slice. Native validations read an empty list there, but its JSON is `null`,
 * and JSON is all that a webhook gets. So the two phases of such a case are compared apart, with JSON between them.
 */
import { parseJson, stringifyJson } from '#engine/values';

/**
 * Returns two cases to compare instead of this one: its mutations, and its validations of the oracle's mutated object.
 * Returns `undefined` if an empty list cannot explain the differences, or if postern admits what the oracle denies.
 * `text` is the case and `answer` the oracle's outcome, both as JSON.
 */
export function phasesApart(text, answer, differences) {
  const whole = parseJson(text);
  const mutated = parseJson(answer).mutate?.object;
  const documentsOf = (phase) => ({
    policies: whole.policies.filter(({ kind }) => kind.startsWith(phase)),
    bindings: whole.bindings.filter(({ kind }) => kind.startsWith(phase)),
  });

  const isCustom = whole.crds?.some(({ spec }) => spec.group === whole.request.kind.group);
  // From 1.37 on, the same happens to an empty list that it copies from the request.
  const canCopyOne = stringifyJson(whole.request).includes('[]');
  const writesEmptyList = documentsOf('Mutating')
    .policies.flatMap(({ spec }) => spec.mutations)
    .some(
      ({ applyConfiguration }) => applyConfiguration && (canCopyOne || applyConfiguration.expression.includes('[]')),
    );
  if (!isCustom || !writesEmptyList || !mutated || !hasNull(mutated)) return undefined;
  if (differences.some(({ field, actual }) => field.endsWith('.allowed') && actual)) return undefined;

  return [
    stringifyJson({ ...whole, ...documentsOf('Mutating') }),
    stringifyJson({ ...whole, ...documentsOf('Validating'), request: { ...whole.request, object: mutated } }),
  ];
}

function hasNull(value) {
  return value === null || (typeof value === 'object' && Object.values(value).some(hasNull));
}
