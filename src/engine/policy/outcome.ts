/** The results of the engine. */

import type { DiffOperation } from '#engine/jsonpatch';
import type { Status } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import type { Needs } from './facts/facts.ts';

export type Phase = 'mutate' | 'validate';

export interface Outcome {
  readonly kind: 'outcome';
  readonly verdict: Verdict;
  /** Mutating: the object after all policies. Absent when the request has no object or is denied. */
  readonly object?: JsonObject;
  /** Mutating: the patch that changes the request's object into `object`. */
  readonly patch: readonly DiffOperation[];
  /** Mutating: how often the policies ran: 2 when they were reinvoked, 0 when they are never evaluated for the resource. */
  readonly passes: number;
  /** Why policies denied, warned or failed, in order. */
  readonly decisions: readonly Decision[];
  /** The evaluated expressions and the successful mutations, in order. */
  readonly records: readonly DecisionRecord[];
  /** Validating: the bindings that could not be decided, also those that the verdict does not depend on. Absent if there is none. */
  readonly undecided?: readonly Skipped[];
  /** Mutating: the invocations that an exception has left out, in order. Absent if there is none. */
  readonly excepted?: readonly ExceptedMutation[];
  /** Mutating: the invocations that gave another object, in order. It can still equal the one before. Absent if there is none. */
  readonly changes?: readonly ObjectChange[];
}

export interface ObjectChange {
  readonly policy: string;
  readonly before: JsonObject | null;
  readonly after: JsonObject | null;
}

export interface ExceptedMutation extends Pick<DecisionRecord, 'policy' | 'binding' | 'param' | 'pass'> {
  readonly exception: string;
  /** RFC 3339: when the exception ends. */
  readonly expires: string;
}

/** Something that a policy decided and operators want to know. */
export interface Decision {
  readonly policy: string;
  readonly binding?: string;
  /** `namespace/name` of the param, or its name if it has no namespace. */
  readonly param?: string;
  /** The name by which an exception can refer to the validation. Absent if it is the policy's only one and has no name. */
  readonly check?: string;
  /** The validationAction of a validation that failed or had an error; `Error` when an error denies the request. */
  readonly action: 'Deny' | 'Warn' | 'Audit' | 'Error';
  /** What the policy's author wrote. It holds no data of objects unless a messageExpression puts it there. */
  readonly message: string;
  /** The whole text of an error, with the data of objects that it quotes. For authors at their terminal; it must not be logged. */
  readonly detail?: string;
  /** Set for an error that had no effect, because the failurePolicy is Ignore or the binding cannot deny a request. */
  readonly ignored?: true;
}

export interface Verdict {
  readonly allowed: boolean;
  /** Set when denied. */
  readonly status?: Status;
  /** The warnings that the API server would send to the client, after its filter. */
  readonly warnings: readonly string[];
  /** The warnings of the policies, before that filter. */
  readonly rawWarnings: readonly string[];
  readonly auditAnnotations: Readonly<Record<string, string>>;
}

/** One step of a decision: an evaluated expression or a successful mutation. */
export interface DecisionRecord {
  readonly policy: string;
  readonly binding?: string | undefined;
  /** `namespace/name` of the param, or its name if it has no namespace. */
  readonly param?: string | undefined;
  /** The path of the expression in the policy: `spec.validations[0].expression`. */
  readonly field?: string | undefined;
  /** Mutating: the pass over the policies, 1 or 2. */
  readonly pass?: number | undefined;
  readonly kind: 'expression' | 'mutate';
  /** The cost of the expression, as the API server counts it. */
  readonly cost?: number | undefined;
  readonly message?: string | undefined;
}

/** The request cannot be decided here: what is missing, and how to mend it. Never a verdict. */
export interface Undecided {
  readonly kind: 'undecided';
  readonly message: string;
  /**
   * Set if the cause is no outage, so that the request is denied under any fail mode:
   *
   * - `excessive`: the request is larger or more complex than anything that can be decided.
   * - `untrusted`: the source of a fact has a certificate that is not trusted.
   * - `caused-by-user`: a user can cause the lack of the fact.
   */
  readonly cause?: 'excessive' | 'untrusted' | 'caused-by-user';
  /** The bindings that could not be decided, in order. */
  readonly skipped?: readonly Skipped[];
  /** What the other bindings decide. It always allows the request; only a webhook that fails open may answer with it. */
  readonly partial?: Outcome;
  /** The request may need the patch of an undecided `Fail` mutation, which its guard cannot make either. */
  readonly missesPatch?: true;
}

/** A binding that cannot be decided here, or all bindings of a policy. */
export interface Skipped {
  readonly policy: string;
  readonly binding?: string | undefined;
  readonly cause: Error;
}

/** `Needs` come with a `denial` when the request is denied whatever the missing facts are. */
export type Answer = Outcome | (Needs & { readonly denial?: Outcome }) | Undecided;
