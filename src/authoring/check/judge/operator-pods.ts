/**
 * Judges the Pods that an operator would make from the templates of a custom workload, such as a RayCluster.
 *
 * The operator can change those Pods, so this is only a prediction. No finding here is a failure: a denial becomes a
 * warning, and what cannot be decided becomes a note.
 */
import { couldMatch, customPodTemplates } from '#authoring/simulate';
import { fieldText } from '#engine/kubernetes';
import { goJson, type JsonObject } from '#engine/values';
import { isFailure, type ObjectFinding, type ObjectToJudge, type PodTemplatePlace, strongest } from '../results.ts';
import { type JudgeContext, quiet } from './context.ts';
import { evaluateRequest, type RequestAnswer } from './evaluate-request.ts';
import { mergeFindings } from './merge-findings.ts';
import type { OwnRequest } from './own-request.ts';
import { hasUncheckedPods } from './unchecked-pods.ts';
import { workloadRefOf } from './workload-refs.ts';

export interface OperatorPods {
  readonly findings: readonly ObjectFinding[];
  readonly excepted: readonly ObjectFinding[];
  /** A line for each reason why a Pod was not checked. */
  readonly notes: readonly string[];
  /** The answers that these come from, for their assumptions and hints. */
  readonly answers: readonly RequestAnswer[];
}

export const NO_OPERATOR_PODS: OperatorPods = { findings: [], excepted: [], notes: [], answers: [] };

/** Judges the Pods of a well-known custom workload, or notes that an object's Pods are not checked. */
export async function predictOperatorPods(
  given: ObjectToJudge,
  { answer: { stored }, update }: OwnRequest,
  context: JudgeContext,
): Promise<OperatorPods> {
  if (!stored || !couldMatch(context.rules, '', 'pods')) return NO_OPERATOR_PODS;

  const notChecked = (reason: string): OperatorPods => ({
    ...NO_OPERATOR_PODS,
    notes: [`its Pods were not checked: ${reason}`],
  });
  const reference = workloadRefOf(stored);
  if (reference) return notChecked(`no valid file has the ${reference.kind} ${reference.name} of its workloadRef`);
  if (hasUncheckedPods(stored)) return notChecked('postern does not know how the operator of this kind makes them');

  const [before, after] = update?.map((object) => goJson(object['spec'] ?? null)) ?? [];
  return update && before === after ? NO_OPERATOR_PODS : judgeOperatorPods(stored, given, context);
}

/** Judges the first Pods of each template. `workload` is the subject's object as the cluster would store it. */
async function judgeOperatorPods(
  workload: JsonObject,
  { templateLines }: ObjectToJudge,
  context: JudgeContext,
): Promise<OperatorPods> {
  const podContext: JudgeContext = {
    ...context,
    // A template can have fields that a Pod lacks, such as Knative's `containerConcurrency`.
    kinds: quiet(context).kinds,
    watch: (request) => context.watch?.({ ...request, isPrediction: true }),
    // `fail` would turn what is not checked into a failure.
    missingFacts: context.missingFacts && 'skip',
  };
  const origin = { creator: workload, isStored: false, isWriterUnknown: false };

  const judged: OperatorPods[] = [];
  for (const site of customPodTemplates(workload)) {
    const answers: RequestAnswer[] = [];
    for (const { object, user } of site.makePods(site))
      answers.push(await evaluateRequest({ object, user }, origin, podContext));

    const path = fieldText(site.path);
    const line = templateLines?.[path];
    judged.push(asPrediction(answers, { path, ...(line && { line }) }, podContext));
  }

  return {
    findings: judged.flatMap(({ findings }) => findings),
    excepted: judged.flatMap(({ excepted }) => excepted),
    notes: judged.flatMap(({ notes }) => notes),
    answers: judged.flatMap(({ answers }) => answers),
  };
}

/** Turns the answers for the objects of one template into findings and notes that fail nothing. */
export function asPrediction(
  answers: readonly RequestAnswer[],
  template: PodTemplatePlace,
  context: JudgeContext,
  kind = 'Pod',
): OperatorPods {
  const all = mergeFindings(answers, undefined, context).map(({ couldDeny: _, ...finding }) => finding);
  // A failure without a policy says that the template cannot be decoded as a Pod.
  const isOpen = (finding: ObjectFinding): boolean =>
    finding.action === 'Undecided' || (isFailure(finding) && finding.policy === '');

  const predicted = (finding: ObjectFinding): ObjectFinding =>
    isFailure(finding)
      ? { ...finding, template, action: 'Warn', message: `would probably be denied: ${finding.message}` }
      : { ...finding, template };

  return {
    findings: all.filter((finding) => !isOpen(finding)).map(predicted),
    excepted: strongest(answers.flatMap(({ excepted = [] }) => excepted)).map(predicted),
    notes: all
      .filter(isOpen)
      .map(
        ({ policy, message }) =>
          `its ${kind}s from ${template.path} were not checked${policy && ` by ${policy}`}: ${message}`,
      ),
    answers,
  };
}
