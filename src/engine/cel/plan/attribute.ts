/**
 * Attributes, as cel-go calls them: a variable with the selections and indexes behind it, evaluated together. The API
 * server charges 1 for the attribute and 1 for each step into it, also for a step that fails, but not for an absent
 * optional one.
 */
import { interned } from '#engine/values';
import type { Dialect } from '../dialect.ts';
import { NO_OVERLOAD } from '../values/no-overload.ts';
import { CelError, Opaque, Optional, type Result, TypeValue, type Value } from '../values/values.ts';
import { type FieldValues, fieldStep, hasFields, isSafeName, optionalStep, presenceStep } from './field-steps.ts';
import { chargeUnits, type Frame, failedCall, type Step } from './frame.ts';
import { invalidKey, isKey, isKeyPresent, missing, qualify, refusedKey } from './qualify.ts';

export interface Attribute {
  readonly kind: 'attribute';
  readonly base: AttributeBase;
  readonly qualifiers: readonly Qualifier[];
}

export type AttributeBase =
  | { readonly kind: 'variable'; readonly slot: number; readonly name: string }
  /** A local of the frame. `init` gives its value when it is first read. */
  | { readonly kind: 'local'; readonly index: number; readonly init: Step | undefined }
  | { readonly kind: 'relative'; readonly run: Step }
  /** `yes` and `no` do not charge for the attribute that they can be. */
  | { readonly kind: 'ternary'; readonly condition: Step; readonly yes: Step; readonly no: Step };

/** A step into a value: a selection or an index. */
export interface Qualifier {
  /** A constant key, or the step that computes it. */
  readonly key: Value | Step;
  readonly optional: boolean;
  /** Whether this is the field that `has()` tests; then it is the last qualifier. */
  readonly test: boolean;
  /** Whether the expression constructs the key, rather than reads it from a variable. */
  readonly constructed?: boolean;
}

export function qualified(attribute: Attribute, qualifier: Qualifier): Attribute {
  return { ...attribute, qualifiers: [...attribute.qualifiers, qualifier] };
}

/** All have the same members, so that the loop over them sees one shape. */
interface PlannedQualifier extends Required<Qualifier> {
  /** The key, if it is a constant with a safe name. */
  readonly field: string | undefined;
}

/** The step that evaluates an attribute. `charged` is whether it charges for the attribute besides its qualifiers. */
export function attributeStep({ base, qualifiers: written }: Attribute, charged: boolean, dialect: Dialect): Step {
  const qualifiers = written.map(planQualifier);
  const test = qualifiers.at(-1)?.test === true;
  const own = charged && !test && base.kind !== 'ternary' ? 1 : 0;
  const contentOf = dialect.wholeOptionals ? wholeContent : nativeContent;
  const general: Step = (frame) => {
    const value = baseValue(frame, base);
    const result = value instanceof CelError ? value : applyAll(frame, value, qualifiers, contentOf, dialect);
    chargeUnits(frame, own);
    return result;
  };
  const fields = qualifiers.flatMap(({ field }) => field ?? []);
  if (fields.length < qualifiers.length) return general;
  if (!(base.kind === 'variable' || (base.kind === 'local' && !base.init))) return general;
  const required = qualifiers.findIndex(({ optional }) => optional);
  if (required >= 0) return test ? general : optionalStep(base, fields, required, own, general);
  return test ? presenceStep(base, fields, general) : fieldStep(base, fields, fields.length + own, general);
}

function planQualifier({ key, optional, test, constructed = false }: Qualifier): PlannedQualifier {
  const field = typeof key === 'string' && isSafeName(key) ? interned(key) : undefined;
  return { key: field ?? key, field, optional, test, constructed };
}

function baseValue(frame: Frame, base: AttributeBase): Result {
  switch (base.kind) {
    case 'variable': {
      const value = frame.vars[base.slot];
      return value === undefined ? new CelError(`no such attribute(s): ${base.name}`) : value;
    }
    case 'local':
      if (frame.locals[base.index] === undefined) frame.locals[base.index] = base.init?.(frame);
      return frame.locals[base.index] as Result;
    case 'relative':
      return base.run(frame);
    case 'ternary': {
      const chosen = base.condition(frame);
      if (chosen === true) return base.yes(frame);
      if (chosen === false) return base.no(frame);
      return chosen instanceof CelError ? chosen : NO_OVERLOAD;
    }
  }
}

/**
 * Applies the qualifiers. From the first optional one on the result is optional, and `optional.none()` if a key is
 * absent.
 */
function applyAll(
  frame: Frame,
  start: Value,
  qualifiers: readonly PlannedQualifier[],
  contentOf: (optional: Optional) => Value,
  dialect: Dialect,
): Result {
  let optional = false;
  let value = start;
  if (value instanceof Optional) {
    optional = true;
    if (value.value === undefined) return absent(qualifiers);
    value = contentOf(value);
    if (qualifiers.length === 0) return new Optional(value);
  }
  for (let index = 0; index < qualifiers.length; index++) {
    const qualifier = qualifiers[index] as PlannedQualifier;
    const { key, optional: marked, test } = qualifier;
    const resolved = typeof key === 'function' ? key(frame) : key;
    optional ||= marked;
    const errorCost = optional && !dialect.optionalErrorCosts ? 0 : 1;
    if (resolved instanceof CelError) return failedCall(frame, resolved, errorCost);
    if (test) {
      const there = isKeyPresent(value, resolved);
      if (there instanceof CelError) return failedCall(frame, there, errorCost);
      if (there || !optional) chargeUnits(frame, 1);
      return there;
    }
    const next = select(frame, value, resolved, qualifier, dialect);
    if (next === undefined) {
      if (optional) return absent(qualifiers);
      chargeUnits(frame, 1);
      return missing(value, resolved, frame.work);
    }
    if (next instanceof CelError) return failedCall(frame, next, errorCost);
    chargeUnits(frame, 1);
    value = next;
  }
  return optional ? new Optional(value) : value;
}

/** The value under a key; `undefined` when it is absent. */
function select(
  frame: Frame,
  value: Value,
  key: Value,
  { field, constructed }: PlannedQualifier,
  dialect: Dialect,
): Result | undefined {
  if (field !== undefined) {
    return hasFields(value) && !Array.isArray(value) ? (value as FieldValues)[field] : qualify(value, field);
  }
  const found = isKey(key) ? qualify(value, key) : invalidKey(key, constructed, dialect);
  return found === undefined ? refusedKey(value, key, frame) : found;
}

function wholeContent({ value = null }: Optional): Value {
  return value;
}

/**
 * The content converted to Go and back, as older versions of cel-go do: an optional inside is replaced by its content, a type by its name,
 * and some host types by an error.
 */
function nativeContent({ value = null }: Optional): Value {
  if (value instanceof Optional) return nativeContent(value);
  if (value instanceof TypeValue) return value.name;
  return value instanceof Opaque && value.native ? value.native() : value;
}

function absent(qualifiers: readonly Qualifier[]): Value {
  return qualifiers.at(-1)?.test ? false : Optional.none;
}
