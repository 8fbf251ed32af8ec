/** What is known at one place of a condition. */
import type { Builder } from './builder.ts';
import { bothOf, type Choice, choiceOf, decided } from './choices.ts';
import { type NodeAdapter, type Tree, TreeMap } from './nodes.ts';

export class KnownConditions<T extends Tree<T>> {
  readonly #nodes: NodeAdapter<T>;
  readonly #builder: Builder<T>;
  readonly #conditions: TreeMap<T, boolean>;
  /** By subject. */
  readonly #choices: TreeMap<T, Choice<T>>;
  readonly #undo: (() => void)[] = [];

  constructor(nodes: NodeAdapter<T>, builder: Builder<T>) {
    this.#nodes = nodes;
    this.#builder = builder;
    this.#conditions = new TreeMap(nodes);
    this.#choices = new TreeMap(nodes);
  }

  /** Returns the value of a condition, or `undefined` if the facts do not decide it. */
  valueOf(condition: T): boolean | undefined {
    const test = choiceOf(condition, this.#nodes);
    if (!test) return this.#conditions.get(condition);
    const fact = this.#choices.get(test.subject);
    return fact && decided(test, fact);
  }

  learn(fact: T): void {
    for (const term of this.#builder.operands('&&', fact)) {
      if (term.value !== undefined || this.#nodes.isOpaque?.(term)) continue;
      const choice = choiceOf(term, this.#nodes);
      if (choice) {
        const earlier = this.#choices.get(choice.subject);
        this.#set(this.#choices, choice.subject, earlier ? bothOf(earlier, choice) : choice);
      } else {
        this.#set(this.#conditions, term, true);
        this.#set(this.#conditions, this.#builder.not(term), false);
      }
    }
  }

  /** Forgets what is learnt during `work`. */
  temporarily<R>(work: () => R): R {
    const { length } = this.#undo;
    const result = work();
    for (const undo of this.#undo.splice(length).reverse()) undo();
    return result;
  }

  #set<V>(map: TreeMap<T, V>, key: T, value: V): void {
    const before = map.set(key, value);
    this.#undo.push(() => map.set(key, before));
  }
}
