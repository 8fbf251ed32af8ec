/** The path of a patch as CEL that reads the value there. */
import { constantString, type Expr, type ParsedExpr, RESERVED } from '#engine/cel';
import { pointerTokens } from '#engine/jsonpatch';
import { textOf } from './operations.ts';

export interface Surroundings {
  readonly parsed: ParsedExpr;
  /** Whether `variables.pod` is the Pod template at `variables.podPath`. */
  readonly hasPod: boolean;
  /** The loops around the operation, as text. One with a single variable has no `index`. */
  readonly loops: readonly { readonly range: string; readonly index?: string | undefined; readonly item: string }[];
}

/** Stands for a computed part while the path is split. */
const PLACEHOLDER = /^\0(\d+)$/;
const INDEX = /^(?:\d+|-)$/;

/**
 * An optional value: `"/spec/hostname"` gives `dyn(object).?spec.?hostname`. In a loop over the containers,
 * `"/spec/containers/" + string(i) + "/tty"` gives `dyn(container).?tty`, because a prefilter cannot read an index. `undefined` for a path
 * that is computed in another way, and for one that ends in an index, where `add` inserts an item.
 */
export function valueAtPath(path: Expr, { parsed, hasPod, loops }: Surroundings): string | undefined {
  const all = termsOf(path);
  const isInPod = hasPod && all[0] !== undefined && textOf(parsed, all[0]) === 'variables.podPath';
  const terms = isInPod ? all.slice(1) : all;
  const pointer = terms.map((term, index) => constantString(term) ?? `\0${index}`).join('');
  if (!pointer.startsWith('/')) return undefined;
  const keys = pointerTokens(pointer) ?? [];
  let [root, steps] = [isInPod ? 'variables.pod' : 'object', ''];
  for (const [position, key] of keys.entries()) {
    const isLast = position === keys.length - 1;
    const computed = terms[Number(PLACEHOLDER.exec(key)?.[1])];
    const step = computed ? computedStep(computed, isLast, parsed) : constantStep(key, isLast);
    if (step === undefined) return undefined;
    const loop = loops.find(({ range, index }) => step === `[?${index}]` && plain(range) === plain(root + steps));
    [root, steps] = loop ? [loop.item, ''] : [root, steps + step];
  }
  return `dyn(${root})${steps}`;
}

function termsOf(expr: Expr): readonly Expr[] {
  return expr.kind === 'call' && expr.name === '_+_' ? expr.args.flatMap(termsOf) : [expr];
}

/** `a.?b.orValue([])` has the items of `a.b`. */
function plain(path: string): string {
  return path.replace(/\.orValue\(\[\]\)$/, '').replaceAll('.?', '.');
}

function constantStep(key: string, isLast: boolean): string | undefined {
  if (key.includes('\0') || (isLast && INDEX.test(key))) return undefined;
  if (/^[a-z]\w*$/i.test(key) && !RESERVED.has(key)) return `.?${key}`;
  return `[?${/^\d+$/.test(key) ? key : JSON.stringify(key)}]`;
}

/** An index as `string(i)`, or a key as `jsonpatch.escapeKey(key)`. */
function computedStep(term: Expr, isLast: boolean, parsed: ParsedExpr): string | undefined {
  if (term.kind !== 'call' || !term.args[0]) return undefined;
  const isUsable = term.name === 'escapeKey' || (term.name === 'string' && !isLast);
  return isUsable ? `[?${textOf(parsed, term.args[0])}]` : undefined;
}
