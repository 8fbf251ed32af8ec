/** Finds equal values without comparing each pair: only values with the same key are compared. */
import type { Work } from '#engine/values';
import { equal, type HostEquality } from '../values/equality.ts';
import { mapEntries } from '../values/maps.ts';
import { countReading, sizeOf } from '../values/size.ts';
import {
  Duration,
  isMap,
  isNumeric,
  numericValue,
  Optional,
  Timestamp,
  TypeValue,
  type Value,
} from '../values/values.ts';

export class ValueSet {
  readonly #groups = new Map<string | undefined, Value[]>();
  readonly #work: Work;
  readonly #host: HostEquality | undefined;

  constructor(work: Work, host: HostEquality | undefined, values: readonly Value[] = []) {
    this.#work = work;
    this.#host = host;
    for (const value of values) this.add(value);
  }

  add(value: Value): void {
    const key = keyOf(value, this.#work, this.#host !== undefined);
    const group = this.#groups.get(key);
    if (group) group.push(value);
    else this.#groups.set(key, [value]);
  }

  has(value: Value): boolean {
    const key = keyOf(value, this.#work, this.#host !== undefined);
    const isAmong = (group: readonly Value[]): boolean =>
      group.some((member) => {
        this.#work.spend(1);
        return equal(value, member, this.#work, this.#host) === true;
      });
    return key === undefined ? [...this.#groups.values()].some(isAmong) : isAmong(this.#groups.get(key) ?? []);
  }
}

/**
 * A text that equal values have in common. `undefined` for host types and what contains them, since only they know what
 * they are equal to; other values are never equal to them.
 */
function keyOf(value: Value, work: Work, hasHost: boolean): string | undefined {
  work.spend(10);
  countReading(value, work);
  if (typeof value === 'string') return `"${value.length}:${value}`;
  if (value === null || typeof value === 'boolean') return String(value);
  if (isNumeric(value)) return String(Number(numericValue(value)) + 0);
  if (value instanceof Uint8Array) return keyOfParts('bytes', [...value], work, hasHost);
  if (value instanceof Timestamp) return `time ${value.nanos}`;
  if (value instanceof Duration) return `duration ${value.nanos}`;
  if (value instanceof TypeValue) return `type ${value.name}`;
  if (Array.isArray(value)) return keyOfParts('list', value, work, hasHost);
  if (value instanceof Optional)
    return keyOfParts('optional', value.value === undefined ? [] : [value.value], work, hasHost);
  if (!isMap(value)) return undefined;
  const entries = mapEntries(value).map(([name, item]) =>
    keyOfParts('entry', [name, hasHost && hasOtherSpellings(item) ? null : item], work, hasHost),
  );
  return entries.includes(undefined) ? undefined : `map(${entries.sort().join()})`;
}

function keyOfParts(kind: string, parts: readonly Value[], work: Work, hasHost: boolean): string | undefined {
  work.spend(30);
  const keys = parts.map((part) => keyOf(part, work, hasHost));
  return keys.includes(undefined) ? undefined : `${kind}(${keys.join()})`;
}

/** A number with an optional exponent or unit. It must not match IP addresses, which often are all that differs. */
const QUANTITY = /^[-+]?(?=[\d.])\d*(?:\.\d*)?(?:[eE][-+]?\d+|[a-zA-Z]i?)?$/;

/**
 * Whether a host can find this value of a map equal to one that is written differently. k8s: in a struct, `1Gi` equals
 * `1073741824`, and an empty list or map equals null. Such a value must stay out of the key.
 */
function hasOtherSpellings(value: Value): boolean {
  if (typeof value === 'string') return QUANTITY.test(value);
  return (Array.isArray(value) || isMap(value)) && sizeOf(value) === 0;
}
