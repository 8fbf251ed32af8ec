/**
 * Finds out what the API server makes of a value that a mutator writes. After each native mutation it decodes the
 * object and fills in defaults. This builds a smallest object with the value at the mutator's location, and runs it
 * through the simulated API server.
 */
import type { Intake } from '#authoring/intake';
import { clusterKindsFor } from '#authoring/simulate';
import { isList, isObject, type Json, once, own } from '#engine/values';
import { refuse } from '../input.ts';
import type { KindSelector } from '../kinds.ts';
import type { LocationSegment } from './location.ts';

const builtinKinds = once(() => clusterKindsFor({}));

/**
 * Returns the value with the defaults that it gets at this location. It is unchanged for a custom kind, and if the API
 * server drops or rejects it.
 *
 * Throws `Unsupported` for a field that the kind lacks: behind Gatekeeper the API server drops that, and after a native
 * mutation it refuses the object.
 */
export function storedValue(kind: KindSelector, segments: readonly LocationSegment[], value: Json): Json {
  return decoded(kind, segments, value) ?? value;
}

/** Whether the stored object lacks the field, as it does for `tty: false`. */
export function isDropped(kind: KindSelector, segments: readonly LocationSegment[], value: Json): boolean {
  return decoded(kind, segments, value) === undefined;
}

/**
 * Returns the API server's error for a value of the wrong type. It is `undefined` if the object fails with `null` too,
 * because the keys of the location are then at fault.
 */
export function typeFault(kind: KindSelector, segments: readonly LocationSegment[], value: Json): string | undefined {
  const created = createWithValue(kind, segments, value);
  return 'error' in created && !('error' in createWithValue(kind, segments, null)) ? created.error : undefined;
}

/** Creates an object with only this value in the simulated API server. A key `*` becomes `any`. */
function createWithValue(
  { group, version, kind }: KindSelector,
  segments: readonly LocationSegment[],
  value: Json,
): ReturnType<Intake['create']> {
  const content = segments.reduceRight(
    (inner: Json, { field, key }): Json =>
      key === undefined ? { [field]: inner } : [{ [field]: key ?? 'any', ...(isObject(inner) && inner) }],
    value,
  );
  const apiVersion = group === '' ? version : `${group}/${version}`;
  return builtinKinds().intake.create(
    { apiVersion, kind, metadata: { name: 'any' }, ...(isObject(content) && content) },
    'default',
  );
}

/**
 * Reads the value back from the created object. Returns `undefined` if it was dropped, and `value` if the object was
 * rejected.
 */
function decoded(selector: KindSelector, segments: readonly LocationSegment[], value: Json): Json | undefined {
  const created = createWithValue(selector, segments, value);
  if ('error' in created) return value;

  const unknown = created.warnings.find((warning) => warning.includes('unknown field'));
  if (unknown !== undefined)
    refuse(
      `a ${selector.kind} has an ${unknown}, so Gatekeeper's change has no effect: correct \`location\` or the value`,
    );

  return segments.reduce((outer: Json | undefined, { field, key }) => {
    if (key !== undefined) return isList(outer) ? outer[0] : undefined;
    return isObject(outer) ? own(outer, field) : undefined;
  }, created.object);
}
