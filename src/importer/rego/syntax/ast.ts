/** The syntax tree of Rego (https://www.openpolicyagent.org/docs/policy-reference#grammar). */

import { type Input, Unsupported } from '../../input.ts';

export type Scalar = string | number | bigint | boolean | null;

export type Shape = 'array' | 'set' | 'object';

/** An infix operator is a call of the built-in function that OPA has for it: `a + b` is `plus(a, b)`. */
export type Term =
  | { readonly kind: 'scalar'; readonly value: Scalar }
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'root'; readonly name: 'input' | 'data' }
  | { readonly kind: 'reference'; readonly head: Term; readonly path: readonly Term[] }
  | { readonly kind: 'array' | 'set'; readonly items: readonly Term[] }
  | { readonly kind: 'object'; readonly entries: readonly (readonly [key: Term, value: Term])[] }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Term[] }
  | Comprehension;

export interface Comprehension {
  readonly kind: 'comprehension';
  readonly shape: Shape;
  /** Only an object has keys of its own; for the other shapes this is `null`. */
  readonly key: Term;
  readonly value: Term;
  readonly body: Body;
}

/** `key, value in domain`. Without a key in the source, the key is `_`. */
export interface Iteration {
  readonly key: Term;
  readonly value: Term;
  readonly domain: Term;
}

/**
 * A statement of a body. `declare` is `some x`, `some` is `some x in domain`, and `with` is any statement that has that
 * modifier. resolve.ts removes `assign`, `declare` and `some`.
 */
export type Statement =
  | { readonly kind: 'term'; readonly term: Term }
  | { readonly kind: 'unify' | 'assign'; readonly left: Term; readonly right: Term }
  | { readonly kind: 'not'; readonly statement: Statement }
  | { readonly kind: 'declare'; readonly variables: readonly Term[] }
  | ({ readonly kind: 'some' } & Iteration)
  | ({ readonly kind: 'every'; readonly body: Body } & Iteration)
  | { readonly kind: 'with' };

export interface RegoLine {
  /** The field of the template that holds the module. */
  readonly source: Input;
  /** From 1, within that field. */
  readonly line: number;
}

/** OPA's term for a statement of a body, here with its place. It is not a constant. */
export type Literal = Statement & { readonly place: RegoLine };

export type Body = readonly Literal[];

/** A head with its body. A set has its member as `key`. */
export interface Clause {
  readonly parameters: readonly Term[];
  readonly key: Term;
  readonly value: Term;
  readonly body: Body;
  readonly place: RegoLine;
}

export interface Rule {
  /** Below the package. */
  readonly path: readonly string[];
  /** `nested` has a variable before the last part of its name, such as `a[x].b`. */
  readonly form: 'value' | 'function' | 'set' | 'object' | 'nested';
  readonly isDefault: boolean;
  /** The rule itself, then each `else`. */
  readonly clauses: readonly [Clause, ...Clause[]];
}

export interface Module {
  readonly packagePath: readonly string[];
  /** Whole paths, such as `['data', 'lib', 'images']`, by the name that the module uses. */
  readonly imports: ReadonlyMap<string, readonly string[]>;
  readonly rules: readonly Rule[];
}

export function scalar(value: Scalar): Term {
  return { kind: 'scalar', value };
}

export const WILDCARD: Term = { kind: 'variable', name: '_' };

export function stringIn(term: Term | undefined): string | undefined {
  return term?.kind === 'scalar' && typeof term.value === 'string' ? term.value : undefined;
}

/**
 * Returns the terms directly inside a term. The inside of a comprehension is a scope of its own, and is not among them.
 */
export function partsOf(term: Term): readonly Term[] {
  switch (term.kind) {
    case 'reference':
      return [term.head, ...term.path];
    case 'array':
    case 'set':
      return term.items;
    case 'object':
      return term.entries.flat();
    case 'call':
      return term.args;
    default:
      return [];
  }
}

/** Applies `change` to each of `partsOf`, and returns the changed term. */
export function mapParts(term: Term, change: (part: Term) => Term): Term {
  switch (term.kind) {
    case 'reference':
      return { ...term, head: change(term.head), path: term.path.map(change) };
    case 'array':
    case 'set':
      return { ...term, items: term.items.map(change) };
    case 'object':
      return { ...term, entries: term.entries.map(([key, value]) => [change(key), change(value)]) };
    case 'call':
      return { ...term, args: term.args.map(change) };
    default:
      return term;
  }
}

/**
 * Runs `translate`, and adds this module and line to an `Unsupported` that has no place yet. So the innermost call
 * wins.
 */
export function at<Result>({ source, line }: RegoLine, translate: () => Result): Result {
  try {
    return translate();
  } catch (error) {
    if (error instanceof Unsupported && !error.input) {
      error.input = source;
      error.message = `Rego: line ${line}: ${error.message}`;
    }
    throw error;
  }
}
