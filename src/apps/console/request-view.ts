/** Presents one judged request: what kubectl prints, what has changed, and what each policy did. */
import type { JudgedRequest } from '#authoring/check/judge/context.ts';
import { notingUnknownLabels } from '#authoring/check/judge/unknown-labels.ts';
import { isSkipped, type ObjectFinding, type ObjectResult } from '#authoring/check/results.ts';
import { diffAsYaml, yamlOf } from '#authoring/output/object-changes.ts';
import { type Admission, combinePhases, type Submission } from '#authoring/simulate';
import type { Application, Explainer } from '#compiler/explain';
import { writeYaml } from '#compiler/manifest';
import type { Outcome } from '#engine/policy';
import { objectAt, stringAt, stringifyJson, stringsAt } from '#engine/values';
import type { PolicyView, RequestView } from './answer.ts';
import { kubectlLines } from './kubectl.ts';
import type { Viewer } from './policy-views.ts';

/** `result` is that of the object which has caused the request. */
export function requestView(
  judged: JudgedRequest,
  result: ObjectResult,
  engine: Explainer,
  views: Viewer,
): RequestView {
  const { answer, dependent, description, submission } = judged;
  const ofDependent = dependent !== undefined && {
    dependent,
    fields: {
      object: writeYaml([{ object: objectAt(description, 'object') ?? {}, comments: [] }]),
      user: stringAt(description, 'user', 'username'),
      groups: stringsAt(description, 'user', 'groups').join(', '),
    },
  };
  if (answer.kind === 'undecided')
    return { ...ofDependent, client: [], auditAnnotations: {}, changes: [], policies: [] };

  // The result also has each denial that a mutation without its facts might have prevented.
  const ofResult = isSkipped(result) ? [] : result.findings.filter((finding) => finding.dependent === dependent);
  const unchecked = [...judged.findings, ...ofResult].filter(({ action }) => action === 'NotChecked');
  const storyOf = (outcome: Outcome | undefined): readonly Application[] =>
    notingUnknownLabels(outcome ? engine.explain(outcome) : [], judged.unknownNamespace);
  const policies = [
    ...views.policies('MutatingAdmissionPolicy', storyOf(answer.mutated)),
    ...views.policies('ValidatingAdmissionPolicy', answer.outcome === answer.mutated ? [] : storyOf(answer.outcome)),
  ];

  const { verdict } = combinePhases(answer);
  const isCertain = unchecked.length === 0;
  const changes = answer.original && answer.object ? diffAsYaml(answer.original, answer.object) : [];
  return {
    ...ofDependent,
    client: isCertain && !ofDependent ? kubectlLines(submission.request, nameOf(answer, submission), verdict) : [],
    auditAnnotations: isCertain ? verdict.auditAnnotations : {},
    changes,
    ...(changes.length > 0 && { patched: patchedTexts(answer) }),
    policies: policies.map((policy) => markedIfUnchecked(policy, unchecked, ofResult)),
  };
}

/** The API server gives a name to an object that only has the beginning of one. */
function nameOf({ validated }: Admission, { request }: Submission): string {
  return stringAt(validated ?? request.oldObject, 'metadata', 'name');
}

function patchedTexts(result: Admission): NonNullable<RequestView['patched']> {
  const operations = combinePhases(result).patch.map((operation) => `  ${stringifyJson(operation)}`);
  return { object: `${yamlOf(result.object ?? {})}\n`, patch: `[\n${operations.join(',\n')}\n]\n` };
}

/** The story of a policy takes the page for the whole cluster. So its effect counts only if the judge confirms it. */
function markedIfUnchecked(
  view: PolicyView,
  unchecked: readonly ObjectFinding[],
  findings: readonly ObjectFinding[],
): PolicyView {
  const isUnchecked = unchecked.some(({ policy }) => policy === view.name);
  const denies = findings.some(({ policy, action }) => policy === view.name && action === 'Deny');
  return isUnchecked && !denies ? { ...view, effect: 'unchecked', reasons: [] } : view;
}
