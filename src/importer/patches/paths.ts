/** The path of a patch as CEL that reads the value there. */
import { constantString, type Expr, type ParsedExpr, RESERVED } from '#engine/cel';
import { pointerTokens } from '#engine/jsonpatch';
import { sourceTextOf } from './operations.ts';

export interface PathSurroundings {
  readonly parsed: ParsedExpr;
  /** CEL for the Pod template at `variables.podPath`; `undefined` in a policy without that variable. */
  readonly pod: string | undefined;
  /** The loops around the operation, as text. One with a single variable has no `index`. */
  readonly loops: readonly { readonly range: string; readonly index?: string | undefined; readonly item: string }[];
}

/** Stands for a computed part while the path is split. */
const PLACEHOLDER = /^\0(\d+)$/;
const INDEX = /^(?:\d+|-)$/;

/**
 * Returns CEL for the optional value at a path: `"/spec/hostname"` gives `dyn(object).?spec.?hostname`. In a loop over
 * the containers, `"/spec/containers/" + string(i) + "/tty"` gives `dyn(container).?tty`, because a prefilter cannot
 * read an index. `undefined` for a path that is computed in another way, and for one that ends in an index, where `add`
 * inserts. With `isReplaced`, a path may end in the index of a loop, and then reads its item.
 */
export function valueAtPath(
  path: Expr,
  { parsed, pod, loops }: PathSurroundings,
  isReplaced = false,
): string | undefined {
  const allTerms = termsOf(path);
  const isInPod =
    pod !== undefined && allTerms[0] !== undefined && sourceTextOf(parsed, allTerms[0]) === 'variables.podPath';
  const terms = isInPod ? allTerms.slice(1) : allTerms;
  const pointer = terms.map((term, index) => constantString(term) ?? `\0${index}`).join('');
  if (!pointer.startsWith('/')) return undefined;

  const keys = pointerTokens(pointer) ?? [];
  let root = isInPod ? pod : 'object';
  let steps = '';
  for (const [position, key] of keys.entries()) {
    const isLast = position === keys.length - 1;
    const computed = terms[Number(PLACEHOLDER.exec(key)?.[1])];
    const step = computed ? computedStep(computed, isLast && !isReplaced, parsed) : constantStep(key, isLast);
    if (step === undefined) return undefined;

    // At the index of a loop over this very list, the path goes on from the loop's item.
    const loop = loops.find(({ range, index }) => step === `[?${index}]` && listOf(range) === listOf(root + steps));
    [root, steps] = loop ? [loop.item, ''] : [root, steps + step];
  }
  return steps === '' ? `optional.of(dyn(${root}))` : `dyn(${root})${steps}`;
}

/** The operands of a chain of `+`. */
function termsOf(expr: Expr): readonly Expr[] {
  return expr.kind === 'call' && expr.name === '_+_' ? expr.args.flatMap(termsOf) : [expr];
}

/** The list that a range reads: `a.?b.orValue([])` gives `a.b`. */
function listOf(path: string): string {
  return path.replace(/\.orValue\(\[\]\)$/, '').replaceAll('.?', '.');
}

function constantStep(key: string, isLast: boolean): string | undefined {
  if (key.includes('\0') || (isLast && INDEX.test(key))) return undefined;
  return /^\d+$/.test(key) ? `[?${key}]` : keyStep(key);
}

/** The optional selection of a field or a key: `.?name`, or `[?"a/b"]` for a key with special characters. */
export function keyStep(key: string): string {
  return /^[a-z]\w*$/i.test(key) && !RESERVED.has(key) ? `.?${key}` : `[?${JSON.stringify(key)}]`;
}

/** An index as `string(i)`, or a key as `jsonpatch.escapeKey(key)`. */
function computedStep(term: Expr, mayInsert: boolean, parsed: ParsedExpr): string | undefined {
  if (term.kind !== 'call' || !term.args[0]) return undefined;
  const isUsable = term.name === 'escapeKey' || (term.name === 'string' && !mayInsert);
  return isUsable ? `[?${sourceTextOf(parsed, term.args[0])}]` : undefined;
}
