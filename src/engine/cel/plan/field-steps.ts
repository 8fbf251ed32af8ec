/** Fast steps for the fields of JSON objects. For all other values they call the general step of the attribute. */
import { Boxed } from '#engine/values';
import { Opaque, Optional, type Result, type Value } from '../values/values.ts';
import { chargeUnits, type Frame, type Step } from './frame.ts';

/** Names that arrays, bytes and JSON objects inherit from their prototypes. */
const INHERITED: ReadonlySet<string> = new Set(
  [Object.prototype, Array.prototype, Uint8Array.prototype, Object.getPrototypeOf(Uint8Array.prototype)].flatMap(
    (prototype) => Object.getOwnPropertyNames(prototype),
  ),
);

/** Whether a field of that name can only be an entry of a JSON object, so that it can be read without a check. */
export function isSafeName(name: string): boolean {
  return !INHERITED.has(name) && !/^\d/.test(name);
}

export type FieldValues = Readonly<Record<string, Value | undefined>>;

/**
 * Whether fields can be read from a value: from a JSON object, or from an array or bytes, which have none with a safe
 * name.
 */
export function hasFields(value: unknown): value is FieldValues {
  return typeof value === 'object' && value !== null && !(value instanceof Boxed);
}

type PlainBase =
  | { readonly kind: 'variable'; readonly slot: number }
  | { readonly kind: 'local'; readonly index: number };

/**
 * Reads fields of JSON objects, the most common attribute by far. Whenever a field is not found, `general` evaluates
 * the attribute from the start; nothing has been charged until then. INVARIANT: all names are safe.
 */
export function fieldStep(base: PlainBase, fields: readonly string[], cost: number, general: Step): Step {
  const [a = '', b = '', c = ''] = fields;
  if (base.kind === 'variable') {
    const { slot } = base;
    switch (fields.length) {
      case 0:
        return (frame) => found(frame, frame.vars[slot], cost, general);
      case 1:
        return (frame) => {
          const value = frame.vars[slot];
          return found(frame, hasFields(value) ? value[a] : hostField(value, a), cost, general);
        };
      case 2:
        return (frame) => {
          const value = frame.vars[slot];
          const inner = hasFields(value) ? value[a] : hostField(value, a);
          return found(frame, hasFields(inner) ? inner[b] : undefined, cost, general);
        };
      case 3:
        return (frame) => {
          const value = frame.vars[slot];
          const inner = hasFields(value) ? value[a] : hostField(value, a);
          const innermost = hasFields(inner) ? inner[b] : undefined;
          return found(frame, hasFields(innermost) ? innermost[c] : undefined, cost, general);
        };
      default:
        return (frame) => found(frame, follow(frame.vars[slot], fields), cost, general);
    }
  }
  const { index } = base;
  switch (fields.length) {
    case 0:
      return (frame) => found(frame, frame.locals[index], cost, general);
    case 1:
      return (frame) => {
        const value = frame.locals[index];
        return found(frame, hasFields(value) ? value[a] : undefined, cost, general);
      };
    case 2:
      return (frame) => {
        const value = frame.locals[index];
        const inner = hasFields(value) ? value[a] : undefined;
        return found(frame, hasFields(inner) ? inner[b] : undefined, cost, general);
      };
    default:
      return (frame) => found(frame, follow(frame.locals[index], fields), cost, general);
  }
}

/** A field of a host value, such as `variables.spec`. */
function hostField(value: Result | undefined, name: string): Result | undefined {
  return value instanceof Opaque ? value.get?.(name) : undefined;
}

/** Fields of which one is optional, as in `a.b.?c.d`. The first `required` ones stand before it. `own` is the cost of the attribute. */
export function optionalStep(
  base: PlainBase,
  fields: readonly string[],
  required: number,
  own: number,
  general: Step,
): Step {
  return (frame) => {
    let value = base.kind === 'variable' ? frame.vars[base.slot] : frame.locals[base.index];
    let index = 0;
    if (value instanceof Opaque && fields.length > 1) value = hostField(value, fields[index++] as string);
    for (; index < fields.length; index++) {
      if (!hasFields(value) || Array.isArray(value)) return general(frame);
      value = (value as FieldValues)[fields[index] as string];
      if (value === undefined) return found(frame, index < required ? undefined : Optional.none, index + own, general);
    }
    return found(frame, new Optional(value as Value), index + own, general);
  };
}

function found(frame: Frame, value: Result | undefined, cost: number, general: Step): Result {
  if (value === undefined) return general(frame);
  chargeUnits(frame, cost);
  return value;
}

function field(value: Result | undefined, name: string): Value | undefined {
  return hasFields(value) ? value[name] : undefined;
}

function follow(base: Result | undefined, fields: readonly string[]): Result | undefined {
  let value = base;
  for (let index = 0; index < fields.length; index++) value = field(value, fields[index] as string);
  return value;
}

/** `has()` of a field of a JSON object: each field is charged for, the attribute is not. */
export function presenceStep(base: PlainBase, fields: readonly string[], general: Step): Step {
  const cost = fields.length;
  const parents = fields.slice(0, -1);
  const [parent = ''] = parents;
  const name = fields.at(-1) as string;
  if (base.kind === 'variable') {
    const { slot } = base;
    return (frame) => {
      const value = follow(frame.vars[slot], parents);
      return tested(frame, value, hasFields(value) ? value[name] : undefined, cost, general);
    };
  }
  const { index } = base;
  switch (parents.length) {
    case 0:
      return (frame) => {
        const value = frame.locals[index];
        return tested(frame, value, hasFields(value) ? value[name] : undefined, cost, general);
      };
    case 1:
      return (frame) => {
        const value = frame.locals[index];
        const inner = hasFields(value) ? value[parent] : undefined;
        return tested(frame, inner, hasFields(inner) ? inner[name] : undefined, cost, general);
      };
    default:
      return (frame) => {
        const value = follow(frame.locals[index], parents);
        return tested(frame, value, hasFields(value) ? value[name] : undefined, cost, general);
      };
  }
}

/** Whether a JSON object has a field. For arrays and bytes the question is an error, which `general` gives. */
function tested(
  frame: Frame,
  value: Result | undefined,
  found: Value | undefined,
  cost: number,
  general: Step,
): Result {
  if (found === undefined && (!hasFields(value) || Array.isArray(value) || value instanceof Uint8Array))
    return general(frame);
  chargeUnits(frame, cost);
  return found !== undefined;
}
