/**
 * What the rules need to know of a kind of node. There are two kinds because they carry different things: the importer's nodes have
 * static types and names for readers, and the prefilter's have their text, which makes comparing large trees cheap.
 */

export interface Tree<T> {
  /** The operands of an operator, in their order. `&&` and `||` take any number. */
  readonly args: readonly T[];
  /** Of a literal. */
  readonly value?: unknown;
}

export interface Nodes<T extends Tree<T>> {
  bool(value: boolean): T;
  /** The symbol of an operator, such as `&&`, `!`, `==` or `in`; `?` for `? :`. `undefined` for any other node. */
  operatorOf(tree: T): string | undefined;
  /** A node for an operator with a boolean result, as it is given. */
  operation(symbol: string, operands: readonly T[]): T;
  /** Equal trees have equal hashes. */
  hashOf(tree: T): string;
  /** Whether two trees with the same hash are equal. */
  isSame(a: T, b: T): boolean;
  /** A tree with a part that stands for an unknown value. Two such trees can differ although they look the same. */
  isOpaque?(tree: T): boolean;
  /** The negation of a tree, where this kind of node has a better one than `!`. */
  opposite?(tree: T): T | undefined;
}

/** A map whose keys are trees. */
export class TreeMap<T extends Tree<T>, V> {
  readonly #nodes: Nodes<T>;
  readonly #buckets = new Map<string, { readonly key: T; value: V | undefined }[]>();

  constructor(nodes: Nodes<T>) {
    this.#nodes = nodes;
  }

  get(key: T): V | undefined {
    return this.#buckets.get(this.#nodes.hashOf(key))?.find((one) => this.#nodes.isSame(one.key, key))?.value;
  }

  /** `undefined` removes the value. */
  set(key: T, value: V | undefined): void {
    const hash = this.#nodes.hashOf(key);
    const bucket = this.#buckets.get(hash);
    const entry = bucket?.find((one) => this.#nodes.isSame(one.key, key));
    if (entry) entry.value = value;
    else if (bucket) bucket.push({ key, value });
    else this.#buckets.set(hash, [{ key, value }]);
  }
}
