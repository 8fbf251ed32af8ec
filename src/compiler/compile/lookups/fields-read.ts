/**
 * Finds the fields of looked-up objects that a policy can read, by following values through its expressions. A value that goes where it is
 * not followed counts as read whole, so the result may be too large but never too small.
 */
import { children, constantString, dottedNameOf, type Expr, isSelecting } from '#engine/cel';

export type Call = Extract<Expr, { readonly kind: 'call' }>;

/** A value that comes from the result of a look-up, or from a root. */
interface Origin {
  /** Collects what is read of that. */
  readonly paths: (readonly string[])[];
  /** From the result to the value. `*` stands for every item of a list or map. */
  readonly path: readonly string[];
  /** What expressions have put around it, the outermost first: `IN_LIST`, or its key in a map literal. */
  readonly wrappers: readonly (string | typeof IN_LIST)[];
}

const IN_LIST = null;

type Origins = readonly Origin[];
/** The strings that the key in `map[key]` or `key in map` can be; `undefined` for any. */
type KeysOf = (key: Expr) => readonly string[] | undefined;
type Locals = ReadonlyMap<string, Origins>;

/** Their result is one of their operands, or the items of both. Scalars are always kept, so `+` reads nothing more. */
const PASSING: ReadonlySet<string> = new Set(['dyn', 'or', 'orValue', 'value', '_?_:_', '_+_']);
/** They only tell a value's presence or type. */
const SHALLOW: ReadonlySet<string> = new Set(['hasValue', 'type']);
/** Each conditional can double the origins of a value. */
const MAX_ORIGINS = 64;

export class FieldsRead {
  /** The look-ups, each with the paths that are read of its result. A last step `**` says that all below is read. */
  readonly calls: { readonly call: Call; readonly paths: (readonly string[])[] }[] = [];
  /** The same for the variables of the environment that the constructor names, such as `params`. */
  readonly roots: ReadonlyMap<string, (readonly string[])[]>;
  /** Those of all these paths whose presence is tested. */
  readonly tested: (readonly string[])[] = [];
  readonly #variables = new Map<string, Origins>();
  readonly #found = new Map<Expr, Origins>();
  readonly #readWhole = new Map<Expr, Origins>();
  readonly #keysOf: KeysOf;
  readonly #followsMaps: boolean;

  /** Without `followsMaps`, a value in a map literal counts as read whole. Bundles record that result for their facts. */
  constructor(roots: readonly string[] = [], keysOf: KeysOf = literalKey, { followsMaps = false } = {}) {
    this.#followsMaps = followsMaps;
    this.roots = new Map(roots.map((name) => [name, []]));
    this.#keysOf = keysOf;
  }

  /** Takes the expressions of one policy, its variables first and with their names. */
  add(expr: Expr, variable?: string): void {
    const origins = this.#follow(expr, new Map());
    if (variable === undefined) this.#whole(origins, expr);
    else this.#variables.set(variable, [...(this.#variables.get(variable) ?? []), ...origins]);
  }

  /** The fields of a root that a part of an added expression can be. */
  fieldsAt(expr: Expr, root: string): readonly (readonly string[])[] {
    const origins = this.#found.get(expr) ?? [];
    return origins
      .filter(({ paths, wrappers }) => paths === this.roots.get(root) && wrappers.length === 0)
      .map(({ path }) => path);
  }

  /** The fields of a root that this very node reads as a whole, such as the operands of `a == b`. */
  wholeFieldsAt(expr: Expr, root: string): readonly (readonly string[])[] {
    return (this.#readWhole.get(expr) ?? [])
      .filter(({ paths }) => paths === this.roots.get(root))
      .map(({ path }) => path);
  }

  #follow(expr: Expr, locals: Locals): Origins {
    const origins = this.#originsOf(expr, locals);
    this.#found.set(expr, origins);
    return origins.length > MAX_ORIGINS ? this.#whole(origins, expr) : origins;
  }

  #originsOf(expr: Expr, locals: Locals): Origins {
    const inner = (): Origins => children(expr).flatMap((child) => this.#follow(child, locals));
    switch (expr.kind) {
      case 'ident':
        return locals.get(expr.name) ?? this.#global(expr.name.replace(/^\./, ''), expr);
      case 'select': {
        const isVariable = dottedNameOf(expr.operand) === 'variables' && !locals.has('variables');
        const origins = isVariable ? (this.#variables.get(expr.field) ?? []) : this.#step(inner(), expr.field);
        return expr.test ? this.#test(origins) : origins;
      }
      case 'list':
        return inList(inner());
      case 'map':
        return expr.entries.flatMap((entry) => {
          const key = this.#followsMaps ? constantString(entry.key) : undefined;
          this.#whole(this.#follow(entry.key, locals), expr);
          const origins = this.#follow(entry.value, locals);
          return key === undefined ? this.#whole(origins, expr) : wrapped(origins, key);
        });
      case 'call':
        return this.#call(
          expr,
          children(expr).map((child) => this.#follow(child, locals)),
        );
      case 'comprehension': {
        const first = this.#follow(expr.init, locals);
        const items = this.#step(this.#follow(expr.range, locals), '*');
        const turn = new Map(locals)
          .set(expr.accumulator, first)
          .set(expr.variable, [])
          .set(expr.variable2 ?? expr.variable, items);
        // INVARIANT: macros only append to their accumulator, so one turn stands for all.
        const last = [...first, ...this.#follow(expr.step, turn)];
        return this.#follow(expr.result, new Map(locals).set(expr.accumulator, last));
      }
      default:
        return this.#whole(inner(), expr);
    }
  }

  #global(name: string, node: Expr): Origins {
    if (name === 'variables') return this.#whole([...this.#variables.values()].flat(), node);
    const paths = this.roots.get(name);
    return paths ? [{ paths, path: [], wrappers: [] }] : [];
  }

  #call(call: Call, operands: readonly Origins[]): Origins {
    const { name, args } = call;
    const all = operands.flat();
    const [left, right] = args.map(this.#keysOf);
    if (isLookup(call)) {
      this.#whole(all, call);
      const paths: Origin['paths'] = [];
      this.calls.push({ call, paths });
      return [{ paths, path: [], wrappers: [] }];
    }
    if (PASSING.has(name)) return all;
    if (isSelecting(name)) return (right ?? ['*']).flatMap((key) => this.#step(operands[0] ?? [], key));
    if (name === 'flatten' && args.length === 0) return this.#flattened(all);
    if (name === 'size') this.#step(all, '*');
    else if (name === '@in' && left) for (const key of left) this.#test(this.#step(all, key));
    else if (SHALLOW.has(name) || (/^_[=!]=_$/.test(name) && args.some(isShallowOperand))) this.#test(all);
    else this.#whole(all, call);
    return [];
  }

  /** An item that is no list stays as it is. */
  #flattened(lists: Origins): Origins {
    const items = this.#step(lists, '*');
    const maps = items.filter(({ wrappers: [outer] }) => typeof outer === 'string');
    const others = items.filter((item) => !maps.includes(item));
    return inList([...maps, ...others.filter(({ wrappers }) => wrappers.length === 0), ...this.#step(others, '*')]);
  }

  #step(origins: Origins, key: string): Origins {
    return origins.flatMap((origin) => {
      const [outer, ...wrappers] = origin.wrappers;
      if (outer !== undefined) return outer === IN_LIST || key === '*' || key === outer ? { ...origin, wrappers } : [];
      const path = [...origin.path, key];
      origin.paths.push(path);
      return { ...origin, path };
    });
  }

  #test(origins: Origins): Origins {
    this.tested.push(...origins.map(({ path }) => path));
    return [];
  }

  #whole(origins: Origins, node: Expr): Origins {
    if (origins.length > 0) this.#readWhole.set(node, [...(this.#readWhole.get(node) ?? []), ...origins]);
    for (const { paths, path } of origins) paths.push([...path, '**']);
    return [];
  }
}

function literalKey(expr: Expr): readonly string[] | undefined {
  return expr.kind === 'const' && typeof expr.value === 'string' ? [expr.value] : undefined;
}

function isLookup({ target, name }: Call): boolean {
  return (
    target !== undefined && /^\.?resource\.(?:Get|Find|List|ListBy|ListByHost)$/.test(`${dottedNameOf(target)}.${name}`)
  );
}

/** A comparison with it needs only what is always kept: types, scalars and the lengths of lists. */
function isShallowOperand(expr: Expr): boolean {
  return expr.kind === 'const' || (expr.kind === 'list' && expr.elements.length === 0);
}

function inList(origins: Origins): Origins {
  return wrapped(origins, IN_LIST);
}

function wrapped(origins: Origins, wrapper: Origin['wrappers'][number]): Origins {
  return origins.map((origin) => ({ ...origin, wrappers: [wrapper, ...origin.wrappers] }));
}
