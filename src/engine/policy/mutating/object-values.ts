/**
 * The values of the literals `Object{…}`, `Object.spec{…}` and `JSONPatch{…}` (API server: pkg/cel/mutation). Their fields are
 * CEL values. They are converted to a patch after the expression was evaluated.
 */
import { CelError, CelMap, equal, Opaque, type Result, typeName, type Value } from '#engine/cel/runtime.ts';
import { goQuote, unbounded, type Work } from '#engine/values';
import { goType } from '../library/go-type.ts';

export class ObjectValue extends Opaque {
  override readonly typeName: string;
  /** The fields, in the order of the literal. */
  readonly fields: ReadonlyMap<string, Value>;

  constructor(typeName: string, fields: ReadonlyMap<string, Value>) {
    super();
    this.typeName = typeName;
    this.fields = fields;
  }

  override native(): Value {
    return new CelMap(this.fields);
  }

  /** A field that is not set is null. */
  override get(field: string): Result {
    return this.fields.get(field) ?? null;
  }

  override has(field: string): boolean {
    return this.fields.has(field);
  }

  override equals(other: Value, work: Work): boolean | CelError {
    if (!(other instanceof ObjectValue)) return false;
    if (this.typeName !== other.typeName || this.fields.size !== other.fields.size) return false;
    return [...this.fields].every(([name, value]) => {
      const theirs = other.fields.get(name);
      return theirs !== undefined && sameRaw(value, theirs, work);
    });
  }
}

/** Equality by Go's reflection: an int never equals a uint or double, and a list equals only itself. */
function sameRaw(a: Value, b: Value, work: Work): boolean {
  if (a === b) return true;
  return typeName(a) === typeName(b) && !Array.isArray(a) && equal(a, b, work) === true;
}

const PATCH_FIELDS: ReadonlySet<string> = new Set(['op', 'path', 'from', 'value']);

export class JsonPatchValue extends Opaque {
  override readonly typeName = 'JSONPatch';
  readonly op: string;
  readonly path: string;
  readonly from: string;
  /** `undefined` when it is not set. */
  readonly value: Value | undefined;

  constructor(texts: { readonly op: string; readonly path: string; readonly from: string }, value: Value | undefined) {
    super();
    this.op = texts.op;
    this.path = texts.path;
    this.from = texts.from;
    this.value = value;
  }

  override get(field: string): Result {
    if (field === 'op') return this.op;
    if (field === 'path') return this.path;
    if (field === 'from') return this.from;
    if (field === 'value') return this.value ?? null;
    return new CelError(`unsupported indexer: ${field}`);
  }

  override has(field: string): boolean {
    return field === 'value' ? this.value !== undefined : PATCH_FIELDS.has(field) && this.get(field) !== '';
  }

  override equals(other: Value, work: Work): boolean | CelError {
    if (!(other instanceof JsonPatchValue)) return false;
    if (this.op !== other.op || this.path !== other.path || this.from !== other.from) return false;
    if (this.value === undefined || other.value === undefined) return this.value === other.value;
    return equal(this.value, other.value, work);
  }
}

/** Makes the values of struct literals, for `planProgram`. */
export const patchStructs = {
  create(typeName: string, fields: ReadonlyMap<string, Value>): Value | CelError | undefined {
    if (typeName === 'Object' || typeName.startsWith('Object.')) return new ObjectValue(typeName, fields);
    if (typeName !== 'JSONPatch') return undefined;
    const texts = { op: '', path: '', from: '' };
    let value: Value | undefined;
    for (const [name, field] of fields) {
      if (name === 'value') value = field;
      else if (name === 'op' || name === 'path' || name === 'from') {
        if (typeof field !== 'string') {
          return new CelError(`unexpected type ${goType(field)} for JSONPatchType '${name}' field`);
        }
        texts[name] = field;
      } else return new CelError(`unexpected JSONPatchType field: ${name}`);
    }
    return new JsonPatchValue(texts, value);
  },
};

/**
 * Checks that the type name of each nested Object is its path, like `Object.spec.template`; returns an error for each other
 * name (API server: pkg/cel/mutation/dynamic/objects.go typeCheck). Lists and maps add nothing to the path, and objects inside
 * an optional are not checked.
 */
export function typeNameFaults(value: Value, path: string, work: Work = unbounded()): readonly string[] {
  const faults: string[] = [];
  collectFaults(value, path, faults, work);
  return faults;
}

function collectFaults(value: Value, path: string, faults: string[], work: Work): void {
  if (typeof value !== 'object' || value === null) return;
  if (value instanceof ObjectValue) {
    if (value.typeName !== path) {
      work.write(path.length);
      faults.push(
        `unexpected type name ${goQuote(value.typeName)}, expected ${goQuote(path)}, which matches field name path from root Object type`,
      );
    }
    for (const [name, field] of value.fields) {
      if (typeof field === 'object' && field !== null) collectFaults(field, `${path}.${name}`, faults, work);
    }
  } else if (Array.isArray(value)) {
    work.visitList(value.length);
    for (const item of value) collectFaults(item, path, faults, work);
  } else if (value instanceof CelMap) {
    work.visitMap(value.size);
    for (const [, item] of value.entries.values()) collectFaults(item, path, faults, work);
  }
}
