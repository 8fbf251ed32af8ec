/** What the parser keeps about the nodes of a tree: their places in the text, and how deep it is below each. */
import type { Fault } from '../issues.ts';
import type { Expr } from './ast.ts';

/** A limit of cel-go's parser, for rules inside of each other and for the tree. */
export const MAX_DEPTH = 250;

/** Ends parsing at once. */
export class ParserLimitExceeded extends Error {
  readonly fault: Fault;
  constructor(fault: Fault) {
    super(fault.code);
    this.fault = fault;
  }
}

export class NodeFactory {
  /** The place of each node by its id. */
  readonly offsets = new Map<number, number>();
  /** Height of the tree as written at each node, counting the rules that cel-go's visitor counts. */
  readonly #heights = new Map<number, number>();
  #lastId = 0;

  newId(offset: number): number {
    const id = ++this.#lastId;
    this.offsets.set(id, offset);
    return id;
  }

  /** Records the height of a node above its parts; `counted` is whether the node's own rule counts. Throws `ParserLimitExceeded`. */
  measured<E extends Expr>(expr: E, parts: readonly (Expr | undefined)[], counted: boolean): E {
    let height = 0;
    for (const part of parts) height = Math.max(height, this.#height(part));
    if (counted) height++;
    if (height > MAX_DEPTH) throw new ParserLimitExceeded({ code: 'tree-too-deep' });
    if (height > 0) this.#heights.set(expr.id, height);
    return expr;
  }

  /** The expansion of a macro is as high as the call that it replaces. */
  replace(call: Expr, expansion: Expr): void {
    const height = this.#height(call);
    if (height > 0) this.#heights.set(expansion.id, height);
  }

  #height(expr: Expr | undefined): number {
    return expr ? (this.#heights.get(expr.id) ?? 0) : 0;
  }
}
