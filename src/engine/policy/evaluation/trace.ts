/** Records an evaluation: what the policies decided, which expressions ran at what cost, and which mutations there were. */

import { CelError, type Result } from '#engine/cel/runtime.ts';
import type { CompiledException } from '../compiled/format.ts';
import { keepingNote } from '../matching/exceptions.ts';
import type { Decision, DecisionRecord, ExceptedMutation, ObjectChange, Skipped } from '../outcome.ts';

/** What all evaluations of a request have recorded so far. */
export interface Journal {
  readonly decisions: Decision[];
  readonly records: DecisionRecord[];
  undecided?: readonly Skipped[];
  excepted?: ExceptedMutation[];
  changes?: readonly ObjectChange[];
}

export interface TraceContext {
  readonly policy: string;
  readonly binding?: string | undefined;
  readonly param?: string | undefined;
  readonly pass?: number | undefined;
  readonly check?: string | undefined;
}

export interface Trace {
  /** An expression was evaluated. */
  expression(field: string, cost: number, result: Result): void;
  /** A validation failed, and the binding has this action for it. */
  decided(action: 'Deny' | 'Warn' | 'Audit', message: string): void;
  /** The policy is not configured rightly, or cannot be decided here. `message` must hold no data of objects. `ignored`: that has no effect. */
  failed(message: string, ignored: boolean): void;
  /** An expression or a mutation had an error, which can quote objects. `action` is its effect where it does not deny. */
  erred(error: string, ignored: boolean, action?: 'Warn' | 'Audit'): void;
  /** A mutation changed the object. */
  mutation(field: string): void;
  /** An exception keeps a mutating policy from running. */
  excepted(exception: CompiledException): void;
}

/** A trace that appends to a journal. There is one for each evaluation of a policy, so it must cost little. */
export function traceTo(journal: Journal, context: TraceContext): Trace {
  return new JournalTrace(journal, context);
}

class JournalTrace implements Trace {
  readonly #journal: Journal;
  readonly #context: TraceContext;

  constructor(journal: Journal, context: TraceContext) {
    this.#journal = journal;
    this.#context = context;
  }

  expression(field: string, cost: number, result: Result): void {
    const { policy, binding, param, pass } = this.#context;
    const message = result instanceof CelError ? result.message : undefined;
    this.#journal.records.push({ policy, binding, param, pass, kind: 'expression', field, cost, message });
  }

  decided(action: 'Deny' | 'Warn' | 'Audit', message: string): void {
    this.#decide({ action, message });
  }

  failed(message: string, ignored: boolean): void {
    const effect = ignored ? { ignored } : {};
    this.#decide({ action: 'Error', message, ...effect });
  }

  erred(detail: string, ignored: boolean, action: Decision['action'] = 'Error'): void {
    const message = keepingNote(detail, withoutData);
    const more = { ...(message === detail ? {} : { detail }), ...(ignored ? { ignored } : {}) };
    this.#decide({ action, message, ...more });
  }

  mutation(field: string): void {
    const { policy, binding, param, pass } = this.#context;
    this.#journal.records.push({ policy, binding, param, pass, kind: 'mutate', field });
  }

  excepted({ name, expires }: CompiledException): void {
    const { policy, binding, param, pass } = this.#context;
    this.#journal.excepted ??= [];
    this.#journal.excepted.push({ policy, binding, param, pass, exception: name, expires });
  }

  #decide(effect: Omit<Decision, 'policy' | 'binding' | 'param' | 'check'>): void {
    const { policy, binding, param, check } = this.#context;
    this.#journal.decisions.push({
      policy,
      ...(binding === undefined ? {} : { binding }),
      ...(param === undefined ? {} : { param }),
      ...(check === undefined ? {} : { check }),
      ...effect,
    });
  }
}

/**
 * The text of an evaluation's error without the data of objects that it may quote. Of an expression's error
 * only a fixed text is kept, and a missing key that the expression itself names.
 */
function withoutData(error: string): string {
  const [, expression, detail = ''] = /^(\[?expression '.*?' resulted in error): (.*)$/s.exec(error) ?? [];
  if (expression === undefined) return OF_POLICY.test(error) ? error : (error.split(': ', 1)[0] ?? '');
  const [fixed = ''] = FIXED.exec(detail) ?? [];
  if (fixed === '') return expression;
  const key = detail.slice(fixed.length + 2);
  return `${expression}: ${fixed}${key !== '' && expression.includes(key) ? `: ${key}` : ''}`;
}

/** The beginnings of errors that quote only the policy. */
const OF_POLICY = /^(?:compilation (?:error|failed)|type mismatch): /;

/** The beginnings of expression errors that quote no data. */
const FIXED =
  /^(?:composited variable "\w+" fails to evaluate: )*(?:no such (?:key|overload)|index out of (?:bounds|range)|division by zero|type conversion error from '[\w.]+' to '[\w.]+'|operation cancelled: actual cost limit exceeded)/;
