/** What a trap is: something that the API server accepts, but that does not do what its author wants. */

import type { ExpressionQuery, MatchedKinds, PolicyDocument, PolicySpec, ServedKind } from '#compiler/compile';
import type { Expr } from '#engine/cel';
import type { Edit } from '#engine/diagnostics';
import type { FieldPath, NativeSchema, ValidatingAdmissionPolicyBinding } from '#engine/kubernetes';
import type { ParsedExpression, Readings } from './readings.ts';

export interface TrapPolicy extends Readings {
  readonly document: PolicyDocument;
  readonly spec: PolicySpec;
  /** A query over all its expressions. */
  readonly query: ExpressionQuery;
  /** The specs of its bindings among the documents. */
  readonly bindings: readonly Partial<ValidatingAdmissionPolicyBinding['spec']>[];
  /** Whether its `paramKind` is known to have namespaces. */
  readonly hasNamespacedParams: boolean;
  /** The CustomResourceDefinitions among the documents. */
  readonly definitions: readonly PolicyDocument[];
  /** The params among the documents that its bindings refer to. */
  readonly params: readonly PolicyDocument[];
  /** The Attestors among the documents. */
  readonly attestors: readonly PolicyDocument[];
  /** The built-in resources, and those of the definitions. */
  readonly served: readonly ServedKind[];
  readonly matched: MatchedKinds;
  readonly native: NativeSchema;
}

export interface Trap {
  /** The stable name, in kebab-case. `docs/reference/lint.md` has a row for it. */
  readonly code: string;
  /** Searches a policy. `all` are the policies that are checked together, this one among them. */
  readonly find: (policy: TrapPolicy, all: readonly TrapPolicy[]) => readonly TrapFinding[];
}

export interface TrapFinding {
  /** The document that has the place, if that is not the policy. */
  readonly document?: PolicyDocument;
  readonly place: PlaceInExpression | FieldPath;
  /** One sentence: what happens. */
  readonly message: string;
  /** How to correct it. */
  readonly help: string;
  /** Edits that correct it without any other effect. */
  readonly fix?: readonly Edit[];
}

/** A node of an expression, or a range of UTF-16 offsets. */
export type PlaceInExpression = { readonly expression: ParsedExpression } & (
  | { readonly node: Expr }
  | { readonly start: number; readonly end: number }
);
