/** What the playground answers: plain data, which a worker can send to its page. */
import type { ObjectResult } from '#authoring/check/results.ts';
import type { DiffLine } from '#authoring/output/diff-lines.ts';
import type { DocumentName, FleetSituation } from './situation.ts';

export type { DiffLine };

export interface Played {
  readonly problems: readonly DocumentProblem[];
  readonly answer: PlaygroundAnswer;
}

/** A range of a document, in UTF-16 offsets. */
export interface DocumentRange {
  readonly document: DocumentName;
  readonly from: number;
  readonly to: number;
}

export interface DocumentProblem extends DocumentRange {
  readonly severity: 'error' | 'warning';
  /** From 1. */
  readonly line: number;
  readonly message: string;
  readonly help?: string;
}

export type PlaygroundAnswer =
  /** A document has errors; `problems` has them. */
  | { readonly kind: 'faulty' }
  /** The pane Cluster has no policy. `isForeign` says that it has one of Kyverno or Gatekeeper. */
  | { readonly kind: 'no-policy'; readonly isForeign: boolean }
  /** The engine has failed. */
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'judged'; readonly objects: readonly ObjectAnswer[] };

/** The answer for one object of the request. */
export interface ObjectAnswer {
  /** What `postern check` finds for it. */
  readonly result: ObjectResult;
  /** Its own request, and then those that controllers would send. One that the API server refuses is absent. */
  readonly requests: readonly RequestView[];
}

export interface RequestView {
  /** Set if a controller would send it. It is the kind of its object, such as `Pod`. */
  readonly dependent?: string;
  /** The fields of the page that send the same request. Only a dependent has them. */
  readonly fields?: Pick<FleetSituation, 'object' | 'user' | 'groups'>;
  /** What kubectl prints. Empty for a dependent, and if a missing fact could change it. */
  readonly client: readonly ClientLine[];
  readonly auditAnnotations: Readonly<Record<string, string>>;
  /** What the mutating policies changed, if the request is allowed. */
  readonly changes: readonly DiffLine[];
  /** The whole object after those changes as YAML, and the JSON Patch that makes it of the object with its defaults. */
  readonly patched?: { readonly object: string; readonly patch: string };
  readonly policies: readonly PolicyView[];
}

/** A test file, or why the answer cannot be saved as one. */
export type SavedTest = { readonly text: string } | { readonly obstacle: string };

export interface ClientLine {
  readonly kind: 'command' | 'warning' | 'error' | 'output';
  readonly text: string;
}

/** What a policy did, the most important thing first. */
export type PolicyEffect =
  | 'denies'
  | 'fails'
  | 'unchecked'
  | 'warns'
  | 'audits'
  | 'changes'
  | 'passes'
  | 'may-apply'
  | 'unmatched';

export interface PolicyView {
  readonly name: string;
  readonly kind: string;
  readonly effect: PolicyEffect;
  /** Its messages, or why it does not apply. */
  readonly reasons: readonly string[];
  /** Where the policy is written. */
  readonly place?: DocumentRange;
  readonly evaluations: readonly EvaluationView[];
}

export interface EvaluationView {
  /** The binding, and the param and pass if there are several. */
  readonly title: string;
  readonly reason?: string;
  readonly expressions: readonly ExpressionView[];
}

export interface ExpressionView {
  /** Its number in the answer, to ask for its parts. */
  readonly id: number;
  /** `validations[0]`, or the name of a variable or condition. */
  readonly label: string;
  readonly place?: DocumentRange;
  readonly value: string;
  /** `good` and `bad` for what decides: validations, and errors anywhere. */
  readonly tone: 'good' | 'bad' | 'plain';
  readonly cost: number;
  /** What a mutation changed: places with their new values. */
  readonly changes?: readonly DiffLine[];
}

/** A part of an expression, or a turn of a macro. */
export interface PartView {
  readonly text: string;
  /** Where the part is in the document. Absent for a turn. */
  readonly place?: DocumentRange;
  /** The part's value as text. Absent when the engine did not need this part. */
  readonly value?: string;
  /** The CEL cost, including that of its own parts. */
  readonly cost?: number;
  readonly parts: readonly PartView[];
}
