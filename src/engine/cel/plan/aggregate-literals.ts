/** The literals of lists, maps and structs. */
import type { Dialect } from '../dialect.ts';
import { CelError, CelMap, Optional, type Result, type Value } from '../values/values.ts';
import { createWellKnown } from '../values/well-known-values.ts';
import { charge, type Frame, type Step } from './frame.ts';

/** The host's types that struct literals can build. */
export interface Structs {
  /** The value of a literal or its error; `undefined` for an unknown type. */
  create(type: string, fields: ReadonlyMap<string, Value>): Result | undefined;
}

/** `[a, ?b]` */
export function listLiteral(elements: readonly Step[], optional: ReadonlySet<number>, dialect: Dialect): Step {
  return constructed(10, dialect, (frame) => {
    const items: Value[] = [];
    for (let index = 0; index < elements.length; index++) {
      const value = (elements[index] as Step)(frame);
      if (value instanceof CelError) return value;
      if (!optional.has(index)) items.push(value);
      else if (!(value instanceof Optional)) return notOptional(value);
      else if (value.value !== undefined) items.push(value.value);
    }
    return items;
  });
}

/** `{a: b, ?c: d}` */
export function mapLiteral(
  entries: readonly (readonly [Step, Step])[],
  optional: ReadonlySet<number>,
  dialect: Dialect,
): Step {
  return constructed(30, dialect, (frame) => {
    const map = new CelMap();
    for (let index = 0; index < entries.length; index++) {
      const [keyStep, valueStep] = entries[index] as readonly [Step, Step];
      const key = keyStep(frame);
      if (key instanceof CelError) return key;
      const value = valueStep(frame);
      if (value instanceof CelError) return value;
      if (!optional.has(index)) map.set(key, value);
      else if (!(value instanceof Optional)) return notOptional(value, key);
      else if (value.value !== undefined) map.set(key, value.value);
    }
    return map;
  });
}

/** cel-go's `StructCreateBaseCost`. */
const STRUCT_COST = 40;

/** `T{a: b, ?c: d}`. It also has its cost if the type refuses the values of the fields. */
export function structLiteral(
  type: string,
  fields: readonly (readonly [string, Step])[],
  optional: ReadonlySet<number>,
  structs: Structs,
  dialect: Dialect,
): Step {
  const fieldsOf = (frame: Frame): ReadonlyMap<string, Value> | CelError => {
    const values = new Map<string, Value>();
    for (let index = 0; index < fields.length; index++) {
      const [name, step] = fields[index] as readonly [string, Step];
      const value = step(frame);
      if (value instanceof CelError) return value;
      if (!optional.has(index)) values.set(name, value);
      else if (!(value instanceof Optional)) return notOptional(value, name);
      else if (value.value !== undefined) values.set(name, value.value);
    }
    return values;
  };
  return (frame) => {
    const values = fieldsOf(frame);
    if (values instanceof CelError) {
      if (!dialect.freeErrors) charge(frame, STRUCT_COST);
      return values;
    }
    charge(frame, STRUCT_COST);
    const known = createWellKnown(type, values);
    if (known !== undefined) return known;
    return structs.create(type, values) ?? new CelError(`unknown type '${type}'`);
  };
}

/** Charges for a literal after its parts have been evaluated. Without `freeErrors`, also when one of them failed. */
function constructed(cost: number, { freeErrors }: Dialect, build: Step): Step {
  return (frame) => {
    const value = build(frame);
    if (!(freeErrors && value instanceof CelError)) charge(frame, cost);
    return value;
  };
}

function notOptional(value: Value, key?: Value): CelError {
  const entry = key === undefined ? String(value) : String(key);
  return new CelError(`cannot initialize optional entry '${entry}' from non-optional value ${String(value)}`);
}
