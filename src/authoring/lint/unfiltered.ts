/** Points at what keeps a binding from being filtered. */
import { type PolicyDocument, placeOf } from '#compiler/compile';
import { filterIn, planRouting, subjectsOf } from '#compiler/webhook';
import { at, type Diagnostic } from '#engine/diagnostics';
import { fieldText } from '#engine/kubernetes';
import { type CompiledPolicies, withoutGroups } from '#engine/policy';

/** `kubernetes` is the version of the oldest cluster with a prefilter. */
export function unfilteredBindings(
  documents: readonly PolicyDocument[],
  compiled: CompiledPolicies,
  kubernetes: string,
): readonly Diagnostic[] {
  const whole = withoutGroups(compiled);
  const { entries, excluded } = planRouting([whole], { kubernetes }).routing;
  return entries
    .flatMap((entry) => subjectsOf(entry, whole, excluded).map((subject) => ({ entry, subject })))
    .flatMap(({ entry, subject }): readonly Diagnostic[] => {
      const { policy, binding } = subject;
      const { obstacle } = filterIn(entry, subject, whole, kubernetes);
      const kind = `${'mutations' in policy ? 'Mutating' : 'Validating'}AdmissionPolicy`;
      const document = documents.find((one) => one.kind === kind && one.name === policy.name);
      if (!obstacle || !document) return [];
      const { path = ['metadata', 'name'], offset } = obstacle.place ?? {};
      const text = offset === undefined ? undefined : document.text(path);
      const { start, end } = placeOf(text?.text ?? '', offset);
      const hasOtherChecks = ('mutations' in policy ? policy.mutations : policy.validations).length > 1;
      return [
        {
          severity: 'warning',
          code: 'not-filtered',
          message: `the binding \`${binding.name}\` is not filtered, because ${obstacle.name}`,
          help: `compliant requests that get here call the function, and \`failClosed\` decides in an outage${hasOtherChecks ? '; move this check into a policy of its own' : ''}`,
          field: fieldText(path),
          span: text ? at(text, start, end) : document.span(path),
        },
      ];
    });
}
