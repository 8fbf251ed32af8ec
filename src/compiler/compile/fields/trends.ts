/**
 * Whether an edit of the object can turn a check from false to true.
 *
 * A sidecar satisfies "some container is the proxy", but never "no container is privileged". Both read the same list,
 * so the fields do not tell them apart. This follows the direction in which each value moves through the edit.
 */

import { children, constantString, type Expr, isSelecting } from '#engine/cel';
import { ignoresValueAt } from './other-keys.ts';
import { isAlong, isSameField, type Path } from './paths.ts';
import { nameOfVariableRead, type Reads } from './reads.ts';

export interface FieldEdit {
  /** A new item of a list, a field that was missing, or any new value of a field. */
  readonly kind: 'item' | 'field' | 'value';
  /** The edited path, such as `spec.containers.*` for an item. */
  readonly path: Path;
  /** Whether the maps on the way can be new too. */
  readonly makesParents: boolean;
}

/** `up`: a list gains items, a number rises, or false becomes true. `any`: it is not known. */
type Direction = 'none' | 'up' | 'down' | 'any';

/** The direction of a value, then that of its items, then that of theirs. What is left out is `none`. */
type Trend = readonly Direction[];

type Call = Extract<Expr, { readonly kind: 'call' }>;

const OPPOSITE: Readonly<Record<Direction, Direction>> = { none: 'none', up: 'down', down: 'up', any: 'any' };

/** Their result moves with each of their operands. */
const FOLLOWING: ReadonlySet<string> = new Set(['dyn', 'or', 'orValue', 'value', '_+_', '_&&_', '_||_']);

/** Whether an edit of a field can make the expressions pass. In doubt the answer is yes. */
export function canPassAfter(reads: Reads, edit: FieldEdit): boolean {
  const trends = new Trends(reads, edit);
  return reads.trees.some((tree) => ['up', 'any'].includes(trends.of(tree, new Map())[0] ?? 'none'));
}

/** Stands for the variable of a loop over the keys of the edited map, if no turn that it had sees another value. */
const LOOP_KEY: Trend = [];

class Trends {
  readonly #reads: Reads;
  readonly #edit: FieldEdit;
  readonly #variables = new Map<string, Trend>();

  constructor(reads: Reads, edit: FieldEdit) {
    this.#reads = reads;
    this.#edit = edit;
    for (const [name, tree] of reads.variables) this.#variables.set(name, this.of(tree, new Map()));
  }

  of(expr: Expr, locals: ReadonlyMap<string, Trend>): Trend {
    const { kind, path } = this.#edit;
    const isOuter = (field: Path): boolean => field.length < path.length && isAlong(field, path);
    if (this.#reads.wholeFieldsAt(expr).some(isOuter)) return ['any'];

    const name = nameOfVariableRead(expr);
    if (name !== undefined) return this.#variables.get(name) ?? [];
    if (expr.kind === 'ident' && locals.get(expr.name) === LOOP_KEY) return [];
    if (expr.kind === 'ident')
      return kind === 'value' && this.#is(expr, path) ? ['any'] : (locals.get(expr.name) ?? []);
    if (expr.kind === 'comprehension') return this.#ofLoop(expr, locals);

    const direct = kind === 'item' ? this.#byNewItem(expr) : this.#byField(expr, locals);
    const operands = (): readonly Trend[] => children(expr).map((child) => this.of(child, locals));
    return direct ?? combined(expr, operands());
  }

  /** The trend of a node that selects or tests the list. */
  #byNewItem(expr: Expr): Trend | undefined {
    const list = this.#edit.path.slice(0, -1);
    const isSelection = expr.kind === 'select' || (expr.kind === 'call' && isSelecting(expr.name));
    return isSelection && (this.#is(expr, list) || this.#tests(expr, list)) ? ['up'] : undefined;
  }

  /** The trend of a node that selects, tests or counts the field. */
  #byField(expr: Expr, locals: ReadonlyMap<string, Trend>): Trend | undefined {
    const { kind, path, makesParents } = this.#edit;
    // k8s: a field that is set to `false` or `''` is mostly dropped, so a new value can also remove it.
    if (kind === 'value' && this.#tests(expr, path)) return ['any'];

    const parents = makesParents ? path.map((_, length) => path.slice(0, length)) : [];
    if ([path, ...parents].some((field) => this.#tests(expr, field))) return ['up'];
    if (expr.kind !== 'call') return this.#is(expr, path) ? ['any'] : undefined;
    if (expr.name === 'size' && children(expr).some((map) => this.#is(map, path.slice(0, -1)))) return ['up'];

    // `has(a.b) && …` was false, whatever the rest says.
    if (kind === 'field' && expr.name === '_&&_' && expr.args.some((operand) => this.#tests(operand, path)))
      return ['up'];

    // In `labels.all(key, labels[key] != '')`, the turns that were there keep their values.
    const key = isSelecting(expr.name) ? expr.args[1] : undefined;
    if (key?.kind === 'ident' && locals.get(key.name) === LOOP_KEY) return [];

    return isSelecting(expr.name) && this.#is(expr, path) ? ['any'] : undefined;
  }

  #ofLoop(expr: Extract<Expr, { readonly kind: 'comprehension' }>, locals: ReadonlyMap<string, Trend>): Trend {
    const isOverParent = this.#edit.kind !== 'item' && this.#is(expr.range, this.#edit.path.slice(0, -1));
    const [ofRange = 'none', ...ofItems] = joined([this.of(expr.range, locals), isOverParent ? ['up'] : []]);

    const first = this.of(expr.init, locals);
    const turn = new Map(locals)
      .set(expr.accumulator, first)
      .set(expr.variable, [])
      .set(expr.variable2 ?? expr.variable, ofItems);
    if (isOverParent && this.#edit.kind === 'field') turn.set(expr.variable, LOOP_KEY);
    else if (isOverParent && ignoresValueAt(expr, this.#edit.path.at(-1) ?? '*'))
      turn.set(expr.variable, LOOP_KEY).set(expr.variable2 ?? expr.variable, LOOP_KEY);

    // A further turn can only make `all` false. It makes `exists` true, and the other macros give more.
    const isAll = expr.init.kind === 'const' && expr.init.value === true;
    const last = joined([first, this.of(expr.step, turn), [isAll ? OPPOSITE[ofRange] : ofRange]]);
    return this.of(expr.result, new Map(locals).set(expr.accumulator, last));
  }

  #is(expr: Expr, field: Path): boolean {
    return this.#reads.fieldsAt(expr).some((path) => isSameField(path, field));
  }

  /** `has(a.b)`, `a.?b.hasValue()` or `'b' in a`. */
  #tests(expr: Expr, field: Path): boolean {
    const isIn = (map: Expr | undefined, key: string): boolean =>
      map !== undefined && this.#reads.fieldsAt(map).some((path) => isSameField([...path, key], field));

    if (expr.kind === 'select') return expr.test && isIn(expr.operand, expr.field);
    if (expr.kind !== 'call') return false;
    if (expr.name === 'hasValue') return expr.target !== undefined && this.#is(expr.target, field);
    return expr.name === '@in' && isIn(expr.args[1], constantString(expr.args[0]) ?? '*');
  }
}

/** The trend of a node, from those of its children. */
function combined(expr: Expr, operands: readonly Trend[]): Trend {
  if (operands.flat().every((direction) => direction === 'none')) return [];
  if (expr.kind === 'list' || expr.kind === 'map') return ['none', ...joined(operands)];

  // A new item can shift the others, so `containers[0]` can become any of them.
  const [[ofSubject = 'none', ...ofItems] = [], ofKey = []] = operands;
  const isSelection = expr.kind === 'select' || (expr.kind === 'call' && isSelecting(expr.name));
  if (isSelection) return [ofSubject, ...ofKey].every((direction) => direction === 'none') ? ofItems : ['any'];

  return expr.kind === 'call' ? trendOfCall(expr, operands) : ['any'];
}

function trendOfCall({ name, args }: Call, operands: readonly Trend[]): Trend {
  const [first = [], second = [], third = []] = operands;
  const [left = 'none', right = 'none'] = [first[0], second[0]];
  const isFixed = (trend: Trend): boolean => trend.every((direction) => direction === 'none');
  // A first item also takes away those of the default, as in `list.orValue(['none'])`.
  if (name === 'orValue' && left !== 'none' && args[0]?.kind === 'list' && !isLeast(args[0])) return ['any'];
  if (FOLLOWING.has(name)) return joined(operands);

  switch (name) {
    case 'size':
    case 'hasValue':
      return [left];
    case 'distinct':
      return first;
    case 'flatten':
      return joined([[left], first.slice(1)]);
    case '!_':
      return [OPPOSITE[left]];
    case '@in':
      return isFixed([...first, ...second.slice(1)]) ? [right] : ['any'];
    case '_>_':
    case '_>=_':
      return joined([[left], [OPPOSITE[right]]]);
    case '_<_':
    case '_<=_':
      return joined([[OPPOSITE[left]], [right]]);
    case '_==_':
      return isLeast(args[1]) ? [OPPOSITE[left]] : ['any'];
    case '_!=_':
      return isLeast(args[1]) ? [left] : ['any'];
    case '_?_:_':
      if (left === 'none' || isLeast(args[2])) return joined([[left], second, third]);
      return isLeast(args[1]) ? joined([[OPPOSITE[left]], second, third]) : ['any'];
    default:
      return ['any'];
  }
}

/** A size of 0, an empty list, or the accumulator of a loop to which a turn adds nothing. */
function isLeast(expr: Expr | undefined): boolean {
  if (expr?.kind === 'const') return expr.value === 0;
  return expr?.kind === 'list' ? expr.elements.length === 0 : expr?.kind === 'ident' && expr.name === '@result';
}

/** The trend of a value that moves with each of these. */
function joined(trends: readonly Trend[]): Trend {
  const depth = Math.max(0, ...trends.map(({ length }) => length));

  return Array.from({ length: depth }, (_, level) => {
    const [direction = 'none', ...others] = new Set(
      trends.map((trend) => trend[level] ?? 'none').filter((found) => found !== 'none'),
    );
    return others.length > 0 ? 'any' : direction;
  });
}
