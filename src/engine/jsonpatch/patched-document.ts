/**
 * A document while operations change it. The original is never changed: a list or map is copied the first time that an
 * operation writes to it, and all others are shared.
 */
import { copyMap, isList, isObject, type PlainObject, replaceValues, setOwn, type Work } from '#engine/values';
import { existingIndex } from './array-index.ts';

/**
 * A null that an operation stored as its value. Upstream this is a node that holds `null`, while a null of the original
 * document is not a node. The two differ in `test` and in paths through them.
 */
export const STORED_NULL: unique symbol = Symbol('null stored by an operation');

/** The list or map that the last token of a path belongs to. */
export type Container = readonly unknown[] | PlainObject | typeof STORED_NULL;

export interface Document {
  root(): unknown;
  /** Replaces the whole document. */
  reset(root: unknown): void;
  /** The container at a path; `undefined` when there is none. */
  container(tokens: readonly string[]): Container | undefined;
  /** The same container for writing. Call it only where `container` finds a list or a map. */
  writable(tokens: readonly string[]): unknown[] | Record<string, unknown>;
  /**
   * Notes that a value was put into a second place, which callers must do. From then on, every container is copied
   * again before a write.
   */
  shared(): void;
}

export function openDocument(original: unknown, work: Work): Document {
  let root = original;
  let owned = new Set<object>();

  function container(tokens: readonly string[]): Container | undefined {
    let here: unknown = root;
    for (let depth = 0; depth < tokens.length - 1; depth += 1) {
      here = child(here, tokens[depth] ?? '');
      if (here === undefined) return undefined;
    }
    return isList(here) || isObject(here) || here === STORED_NULL ? here : undefined;
  }

  function writable(tokens: readonly string[]): unknown[] | Record<string, unknown> {
    let here = claim(root);
    root = here;
    for (let depth = 0; depth < tokens.length - 1; depth += 1) {
      const token = tokens[depth] ?? '';
      const next = claim(child(here, token));
      if (Array.isArray(here)) {
        const found = existingIndex(token, here.length);
        if ('index' in found) here[found.index] = next;
      } else {
        setOwn(here, token, next);
      }
      here = next;
    }
    return here;
  }

  /** A copy that belongs to this document, or the value itself when it is such a copy already. */
  function claim(value: unknown): unknown[] | Record<string, unknown> {
    if (!isList(value) && !isObject(value)) throw new TypeError('a path leads through a scalar');
    if (owned.has(value)) return value as unknown[] | Record<string, unknown>;
    if (isList(value)) work.visitList(value.length);
    const copy = isList(value) ? [...value] : copyMap(value, work);
    owned.add(copy);
    return copy;
  }

  return {
    root: () => root,
    reset(value): void {
      root = value;
    },
    container,
    writable,
    shared(): void {
      owned = new Set();
    },
  };
}

/** The value with plain nulls for its stored nulls. */
export function withoutStoredNulls(value: unknown, work: Work): unknown {
  return replaceValues(value, (item) => (item === STORED_NULL ? null : undefined), work);
}

/** The value below a token; `undefined` when it is absent or a null of the original document. */
export function child(container: unknown, token: string): unknown {
  if (isList(container)) {
    const found = existingIndex(token, container.length);
    return 'index' in found ? (container[found.index] ?? undefined) : undefined;
  }
  if (!isObject(container) || !Object.hasOwn(container, token)) return undefined;
  return container[token] ?? undefined;
}
