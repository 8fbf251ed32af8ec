/** The coverage of tests by file: each expression and each condition with its place. */
import { relative } from 'node:path';
import { expressionTitle } from '#authoring/output';
import type { CoveredCondition, CoveredExpression } from '#compiler/explain';
import type { Manifest } from '#compiler/manifest';
import { lineOf, type Source } from '#engine/diagnostics';
import type { FieldPath } from '#engine/kubernetes';

export interface CoveredFile {
  /** The path, relative to the present folder. */
  readonly path: string;
  readonly text: string;
  readonly expressions: readonly LocatedExpression[];
}

export interface LocatedExpression {
  readonly policy: string;
  /** `validations[0]` */
  readonly title: string;
  readonly lines: readonly [first: number, last: number];
  readonly count: number;
  readonly conditions: readonly LocatedCondition[];
}

export interface LocatedCondition extends Pick<CoveredCondition, 'isWhole' | 'taken'> {
  readonly text: string;
  readonly line: number;
  /** Offsets in the file. */
  readonly start: number;
  readonly end: number;
}

export interface CoveredPolicies {
  readonly documents: readonly Manifest[];
  readonly expressions: readonly CoveredExpression[];
}

/** Several test files can test the same policies: then their counts are added. */
export function coveredFiles(all: readonly CoveredPolicies[]): readonly CoveredFile[] {
  const files = new Map<string, { readonly text: string; readonly expressions: Map<number, LocatedExpression> }>();
  for (const { documents, expressions } of all) {
    const policies = new Map(
      documents.filter(({ kind }) => kind.endsWith('AdmissionPolicy')).map((one) => [one.name, one]),
    );
    for (const expression of expressions) {
      const source = policies.get(expression.policy)?.text(pathOf(expression.field));
      if (!source) continue;
      const { file, offset } = outermost(source);
      const path = relative('.', file.name) || file.name;
      const found = files.get(path) ?? { text: file.text, expressions: new Map<number, LocatedExpression>() };
      files.set(path, found);
      const located = locate(expression, source, offset);
      const before = found.expressions.get(offset(0));
      found.expressions.set(offset(0), before ? sum(before, located) : located);
    }
  }
  return [...files]
    .map(([path, { text, expressions }]) => ({
      path,
      text,
      expressions: [...expressions].sort(([a], [b]) => a - b).map(([, one]) => one),
    }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

function locate(
  { policy, field, name, outline, count, conditions }: CoveredExpression,
  source: Source,
  offset: (inner: number) => number,
): LocatedExpression {
  return {
    policy,
    title: expressionTitle(field, name),
    lines: [lineOf(source, outline.start), lineOf(source, outline.end)],
    count,
    conditions: conditions.map(({ isWhole, taken, outline: { text, start, end } }) => ({
      isWhole,
      taken,
      text,
      line: lineOf(source, start),
      start: offset(start),
      end: offset(end),
    })),
  };
}

function sum(a: LocatedExpression, b: LocatedExpression): LocatedExpression {
  const conditions = a.conditions.map((one, index) => {
    const { true: yes = 0, false: no = 0 } = b.conditions[index]?.taken ?? {};
    return { ...one, taken: { true: one.taken.true + yes, false: one.taken.false + no } };
  });
  return { ...a, count: a.count + b.count, conditions };
}

/** `spec.validations[0].expression` as steps. */
function pathOf(field: string): FieldPath {
  return field.split(/[.[\]]+/).map((step) => (/^\d+$/.test(step) ? Number(step) : step));
}

/** The file of a text, and where the offsets of the text are in it. */
function outermost(source: Source): { readonly file: Source; readonly offset: (inner: number) => number } {
  const { parent } = source;
  if (!parent) return { file: source, offset: (inner) => inner };
  const { file, offset } = outermost(parent.source);
  return { file, offset: (inner) => offset(parent.offset(inner)) };
}
