/** Looks in one expression for one change between two versions of Kubernetes. */
import type { Expr, ParsedExpr } from '#engine/cel';
import type { VariableDeclaration } from '../expressions/compile-expression.ts';
import type { WrittenExpression } from '../expressions/policy-expressions.ts';
import type { ObjectTypes } from '../kinds/object-types.ts';
import type { KindTypes } from '../warnings/type-warnings.ts';

/** An expression with what the finders need to know of its policy. */
export interface Subject {
  readonly written: WrittenExpression;
  readonly parsed: ParsedExpr;
  /** The variables that are defined before it. */
  readonly variables: readonly VariableDeclaration[];
  /** All expressions of the policy, this one too. */
  readonly expressions: readonly (WrittenExpression & { readonly expr: Expr })[];
  readonly isMutating: boolean;
  /** The matched kinds whose types are known. */
  readonly kinds: readonly KindTypes[];
  readonly types: ObjectTypes;
  /** Whether a match condition of a mutating policy can read the object first. */
  readonly readsFirst: boolean;
}

export interface UpgradeFinding {
  /** The UTF-16 offset of the node. */
  readonly offset: number | undefined;
  readonly message: string;
  readonly help: string;
}

export type Finder = (subject: Subject) => readonly UpgradeFinding[];
