/** Tells a team which object an edit would decide wrongly, and what to change. */
import { mismatchText, splitBindingOf, strayDenials } from '#authoring/lint/split-bindings.ts';
import { oneLine, spanToFilePosition } from '#authoring/output';
import type { Manifest } from '#compiler/manifest';
import { type Labels, NAMESPACE_NAME } from '#engine/kubernetes';
import type { Decision } from '#engine/policy';
import { stringifyJson } from '#engine/values';
import { isBinding } from '../project-files.ts';
import { SCALING_CONDITION } from '../workload-bindings.ts';
import type { VerdictMismatch } from './find-mismatch.ts';
import { checkIn } from './trial-judge.ts';

/** The first line follows the name of the policy. `documents` are those of the edited project. */
export function explainMismatch(mismatch: VerdictMismatch, documents: readonly Manifest[]): string {
  const { found, expected, manifest, situation } = mismatch;
  const surplus = found.denials.find((decision) => !expected.denied.has(checkIn(decision)));
  const lacking = expected.denials.find((decision) => !found.denied.has(checkIn(decision)));
  const denial = surplus ?? lacking;

  const { [NAMESPACE_NAME]: _, ...namespaceLabels } = situation.namespace;
  const details = {
    cluster: [situation.cluster.cluster, labelsText(situation.cluster.labels)].filter(Boolean).join(','),
    'labels of the namespace': labelsText(namespaceLabels),
    object: stringifyJson(manifest),
    denial: denial?.message,
  };
  const lines = Object.entries(details).flatMap(([title, text]) => (text ? [`  ${title}: ${oneLine(text)}`] : []));

  const isDenied = surplus !== undefined;
  const byOtherParam = (isDenied ? expected : found).denials.find(({ check }) => check === denial?.check);
  if (denial && byOtherParam) {
    const [first, second] = [denial, byOtherParam].map(({ binding, param }) => `\`${binding}\` has ${param}`);
    const head = `would judge a workload by other params than its ${mismatch.reference}`;
    return [head, ...lines, `The binding ${first}, and ${second}. Give each param a binding for both`].join('\n');
  }

  return [headline(mismatch, isDenied), ...lines, advice(mismatch, isDenied, denial, documents)].join('\n');
}

function labelsText(labels: Labels = {}): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}

function headline({ reference, request }: VerdictMismatch, isDenied: boolean): string {
  const [verb, other] = isDenied ? ['deny', 'admit'] : ['admit', 'deny'];
  const object = `the ${request.kind.kind} ${request.namespace}/${request.name}`;
  const part = request.subResource ? `the \`${request.subResource}\` of ${object}` : object;
  const subject = request.operation === 'UPDATE' ? `an update of ${part}` : part;

  if (reference === 'before') return `would ${verb} ${subject}, which it does not ${verb} now`;
  return `would ${verb} ${subject}, but ${other} its ${reference}`;
}

function advice(
  { reference, found, expected, situation }: VerdictMismatch,
  isDenied: boolean,
  denial: Decision | undefined,
  documents: readonly Manifest[],
): string {
  const located = (noun: string, name = ''): string => {
    const document = documents.find((candidate) => candidate.name === name && candidate.kind.endsWith(noun));
    const place = document && spanToFilePosition(document.span([]));
    return `${noun.toLowerCase()} \`${name}\`${place ? ` in ${place.file}` : ''}`;
  };
  const binding = located('Binding', denial?.binding);

  if (reference === 'before')
    return isDenied
      ? `Take such requests out of the ${binding}, or set its validationActions yourself`
      : `The ${binding} denies that now. If older violators may be scaled, add this to the policy's matchConditions yourself:\n${SCALING_CONDITION}`;

  const [exception] = (isDenied ? expected : found).exceptions;
  if (exception !== undefined)
    return isDenied
      ? `The ${located('Exception', exception)} covers only the ${reference}. In its \`objects\`, name their workload instead, which covers both, and write its conditions for both. If no workload creates them, add a condition on the user who does`
      : `The ${located('Exception', exception)} covers only the workload. Write its conditions for the ${reference} too`;

  const { source } = situation.identity;
  if (source !== undefined)
    return `The cause is ${source}: a workload and its ${reference} can have different names and labels. Select by namespace instead, or write an exception that names the workload`;

  if (!isDenied)
    return `No binding denies this workload where the ${binding} applies. Give it a binding for workloads with the same selectors, clusters and params, and \`validationActions: [Deny]\``;

  const [stray] = strayDenials(documents.filter(isBinding).map(({ object }) => splitBindingOf(object)));
  return stray
    ? `Both deny, but ${mismatchText(stray)}. Give both the same`
    : `The ${binding} denies this workload, and no binding denies its ${reference}. Give the bindings the same scope`;
}
