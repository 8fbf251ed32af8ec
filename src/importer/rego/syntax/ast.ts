/** The syntax tree of Rego (https://www.openpolicyagent.org/docs/policy-reference#grammar). */

import { type Input, Unsupported } from '../../input.ts';

export type RegoScalar = string | number | bigint | boolean | null;

export type CollectionKind = 'array' | 'set' | 'object';

/** An infix operator is a call of the built-in function that OPA has for it: `a + b` is `plus(a, b)`. */
export type RegoTerm =
  | { readonly kind: 'scalar'; readonly value: RegoScalar }
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'root'; readonly name: 'input' | 'data' }
  | { readonly kind: 'reference'; readonly head: RegoTerm; readonly path: readonly RegoTerm[] }
  | { readonly kind: 'array' | 'set'; readonly items: readonly RegoTerm[] }
  | { readonly kind: 'object'; readonly entries: readonly (readonly [key: RegoTerm, value: RegoTerm])[] }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly RegoTerm[] }
  | RegoComprehension;

export interface RegoComprehension {
  readonly kind: 'comprehension';
  readonly shape: CollectionKind;
  /** Only an object has keys of its own; for the other shapes this is `null`. */
  readonly key: RegoTerm;
  readonly value: RegoTerm;
  readonly body: RegoBody;
}

/** `key, value in domain`. Without a key in the source, the key is `_`. */
export interface RegoIteration {
  readonly key: RegoTerm;
  readonly value: RegoTerm;
  readonly domain: RegoTerm;
}

/**
 * A statement of a body. `declare` is `some x`, `some` is `some x in domain`, and `with` is any statement that has that
 * modifier. resolve.ts removes `assign`, `declare` and `some`.
 */
export type Statement =
  | { readonly kind: 'term'; readonly term: RegoTerm }
  | { readonly kind: 'unify' | 'assign'; readonly left: RegoTerm; readonly right: RegoTerm }
  | { readonly kind: 'not'; readonly statement: Statement }
  | { readonly kind: 'declare'; readonly variables: readonly RegoTerm[] }
  | ({ readonly kind: 'some' } & RegoIteration)
  | ({ readonly kind: 'every'; readonly body: RegoBody } & RegoIteration)
  | { readonly kind: 'with' };

export interface RegoLine {
  /** The field of the template that holds the module. */
  readonly source: Input;
  /** From 1, within that field. */
  readonly line: number;
}

/** OPA's term for a statement of a body, here with its place. It is not a constant. */
export type Literal = Statement & { readonly place: RegoLine };

export type RegoBody = readonly Literal[];

/** A head with its body. A set has its member as `key`. */
export interface RegoClause {
  readonly parameters: readonly RegoTerm[];
  readonly key: RegoTerm;
  readonly value: RegoTerm;
  readonly body: RegoBody;
  readonly place: RegoLine;
}

export interface RegoRule {
  /** Below the package. */
  readonly path: readonly string[];
  /** `nested` has a variable before the last part of its name, such as `a[x].b`. */
  readonly form: 'value' | 'function' | 'set' | 'object' | 'nested';
  readonly isDefault: boolean;
  /** The rule itself, then each `else`. */
  readonly clauses: readonly [RegoClause, ...RegoClause[]];
}

export interface Module {
  readonly packagePath: readonly string[];
  /** Whole paths, such as `['data', 'lib', 'images']`, by the name that the module uses. */
  readonly imports: ReadonlyMap<string, readonly string[]>;
  readonly rules: readonly RegoRule[];
}

export function scalarTerm(value: RegoScalar): RegoTerm {
  return { kind: 'scalar', value };
}

export const WILDCARD: RegoTerm = { kind: 'variable', name: '_' };

export function stringInTerm(term: RegoTerm | undefined): string | undefined {
  return term?.kind === 'scalar' && typeof term.value === 'string' ? term.value : undefined;
}

/**
 * Returns the terms directly inside a term. The inside of a comprehension is a scope of its own, and is not among them.
 */
export function subtermsOf(term: RegoTerm): readonly RegoTerm[] {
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

/** Applies `change` to each of `subtermsOf`, and returns the changed term. */
export function mapParts(term: RegoTerm, change: (part: RegoTerm) => RegoTerm): RegoTerm {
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
export function withRegoLine<Result>({ source, line }: RegoLine, translate: () => Result): Result {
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
