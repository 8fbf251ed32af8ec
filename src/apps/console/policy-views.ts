/** What each policy did, as plain data with places in the document. */

import { notingOtherClusters } from '#authoring/simulate';
import { type Application, type ExpressionRun, formatCelValue, type Part, tellingTurns } from '#compiler/explain';
import type { Manifest } from '#compiler/manifest';
import { CelError } from '#engine/cel/runtime.ts';
import type { Source } from '#engine/diagnostics';
import type { FieldPath } from '#engine/kubernetes';
import { stringifyJson } from '#engine/values';
import type { DiffLine, EvaluationView, ExpressionView, PartView, PolicyEffect, PolicyView } from './answer.ts';
import { spanToDocumentRange } from './places.ts';

export interface Viewer {
  /** The policies of one phase, from its story. */
  policies(kind: PolicyView['kind'], story: readonly Application[]): readonly PolicyView[];
  /** The parts of an expression, by its `id`. */
  parts(id: number): readonly PartView[];
}

export function viewer(documents: readonly Manifest[]): Viewer {
  const expressions: { readonly step: ExpressionRun; readonly text: Source | undefined }[] = [];
  const expressionView = (step: ExpressionRun, document: Manifest | undefined): ExpressionView => {
    const text = document?.text(pathOf(step.field));
    return {
      id: expressions.push({ step, text }) - 1,
      label: labelOf(step),
      ...(text ? { place: spanToDocumentRange({ source: text, start: 0, end: text.text.length }, 'cluster') } : {}),
      value: formatCelValue(step.result, VALUE_LENGTH),
      tone: toneOf(step),
      cost: step.cost,
      ...(step.patch ? { changes: step.patch.map(patchLine) } : {}),
    };
  };
  return {
    policies: (kind, story) =>
      [...new Set(story.map(({ policy }) => policy))].map((name) => {
        const document = documents.find((one) => one.kind === kind && one.name === name);
        const applications = notingOtherClusters(
          story.filter(({ policy }) => policy === name),
          documents,
        );
        return {
          name,
          kind,
          ...effectOf(applications),
          ...(document ? { place: spanToDocumentRange(document.span(['metadata', 'name']), 'cluster') } : {}),
          evaluations: applications
            .filter(({ binding }) => binding !== undefined)
            .map(({ binding = '', param, pass, reason, steps }): EvaluationView => {
              const title = [
                binding,
                ...(param === undefined ? [] : [`param ${param}`]),
                ...(pass === 2 ? ['again'] : []),
              ];
              return {
                title: title.join(', '),
                ...(reason ? { reason: reason.message } : {}),
                expressions: relevant(steps).map((step) => expressionView(step, document)),
              };
            }),
        };
      }),
    parts: (id) => {
      const { step, text } = expressions[id] ?? {};
      return step?.part ? innerViews(step.part, text) : [];
    },
  };
}

/** The longest text of a value, and of a value inside an expression. */
const VALUE_LENGTH = 2_000;
const PART_LENGTH = 300;

/** What is below a part: its own parts, and the turns of a macro. */
function innerViews(part: Part, text: Source | undefined): readonly PartView[] {
  const views = (parts: readonly Part[]): readonly PartView[] =>
    parts.filter(({ outline }) => !outline.isObvious).map((one) => partView(one, text));
  return [
    ...views(part.parts),
    ...tellingTurns(part).map(({ variables, parts }) => ({
      text: variables.map(([name]) => name).join(', '),
      value: variables.map(([, value]) => formatCelValue(value, PART_LENGTH)).join(', '),
      parts: views(parts),
    })),
  ];
}

function partView(part: Part, text: Source | undefined): PartView {
  const { outline, result, cost } = part;
  return {
    text: outline.text,
    ...(text
      ? { place: spanToDocumentRange({ source: text, start: outline.start, end: outline.end }, 'cluster') }
      : {}),
    ...(result === undefined ? {} : { value: formatCelValue(result, PART_LENGTH), cost }),
    parts: result === undefined ? [] : innerViews(part, text),
  };
}

const EFFECTS: Readonly<Record<string, PolicyEffect>> = {
  Deny: 'denies',
  Error: 'fails',
  Warn: 'warns',
  Audit: 'audits',
};

function effectOf(applications: readonly Application[]): Pick<PolicyView, 'effect' | 'reasons'> {
  const decisions = applications.flatMap((one) => one.decisions);
  for (const [action, effect] of Object.entries(EFFECTS)) {
    const messages = decisions.filter((one) => one.action === action).map(({ detail, message }) => detail ?? message);
    if (messages.length > 0) return { effect, reasons: [...new Set(messages)] };
  }
  if (applications.some(({ steps }) => steps.some(({ patch = [] }) => patch.length > 0)))
    return { effect: 'changes', reasons: [] };
  const reasons = applications.flatMap(({ reason }) => reason ?? []);
  if (reasons.length < applications.length) return { effect: 'passes', reasons: [] };

  const effect = reasons.some(({ isUnknown }) => isUnknown) ? 'may-apply' : 'unmatched';
  return { effect, reasons: [...new Set(reasons.map(({ message }) => message))] };
}

/** Each expression once, without the messages of validations that pass. The engine evaluates these too, and variables again for them. */
function relevant(steps: readonly ExpressionRun[]): readonly ExpressionRun[] {
  const byField = new Map<string, ExpressionRun>();
  for (const step of steps) if (!byField.has(step.field)) byField.set(step.field, step);
  return [...byField.values()].filter(({ field }) => {
    const validation = field.replace(/messageExpression$/, 'expression');
    return validation === field || byField.get(validation)?.result !== true;
  });
}

function toneOf({ field, result }: ExpressionRun): ExpressionView['tone'] {
  if (result instanceof CelError) return 'bad';
  if (!/^spec\.validations.*\.expression$/.test(field)) return 'plain';
  return result === true ? 'good' : 'bad';
}

function patchLine(operation: NonNullable<ExpressionRun['patch']>[number]): DiffLine {
  const { op, path } = operation;
  return {
    kind: op === 'remove' ? 'removed' : 'added',
    text: op === 'remove' ? path : `${path} ${stringifyJson(operation.value)}`,
  };
}

/** `spec.validations[0].expression` as a path. */
function pathOf(field: string): FieldPath {
  return field.split(/[.[\]]+/).flatMap((step) => (step === '' ? [] : /^\d+$/.test(step) ? Number(step) : step));
}

/** `variables.images`, `matchConditions.is-new`; or the field without `spec` where nothing has a name. */
function labelOf({ field, name }: ExpressionRun): string {
  const [, section = ''] = pathOf(field);
  return name === undefined ? field.replace(/^spec\.|\.expression$/g, '') : `${section}.${name}`;
}
