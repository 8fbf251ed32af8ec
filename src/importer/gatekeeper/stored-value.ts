/** What the API server makes of a value that a mutator writes: it decodes the object, and fills in defaults, after each native mutation. */
import type { Intake } from '#authoring/intake';
import { kindsOf } from '#authoring/simulate';
import { isList, isObject, type Json, once, own } from '#engine/values';
import { refuse } from '../input.ts';
import type { KindSelector } from '../kinds.ts';
import type { Segment } from './location.ts';

const builtinKinds = once(() => kindsOf({}));

/**
 * The value at a location of an object of this kind, with its defaults. It is unchanged for a custom kind. Throws `Unsupported` for a
 * field that the kind lacks: behind Gatekeeper the API server drops that, and after a native mutation it refuses the object.
 */
export function storedValue(kind: KindSelector, segments: readonly Segment[], value: Json): Json {
  return decoded(kind, segments, value) ?? value;
}

/** Whether the stored object lacks the field, as it does for `tty: false`. */
export function isDropped(kind: KindSelector, segments: readonly Segment[], value: Json): boolean {
  return decoded(kind, segments, value) === undefined;
}

/** The API server's error for a value of the wrong type. It has none if the keys of the location are at fault. */
export function typeFault(kind: KindSelector, segments: readonly Segment[], value: Json): string | undefined {
  const taken = takenIn(kind, segments, value);
  return 'error' in taken && !('error' in takenIn(kind, segments, null)) ? taken.error : undefined;
}

function takenIn(
  { group, version, kind }: KindSelector,
  segments: readonly Segment[],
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

function decoded(selector: KindSelector, segments: readonly Segment[], value: Json): Json | undefined {
  const taken = takenIn(selector, segments, value);
  if ('error' in taken) return value;
  const unknown = taken.warnings.find((warning) => warning.includes('unknown field'));
  if (unknown !== undefined)
    refuse(
      `a ${selector.kind} has an ${unknown}, so Gatekeeper's change has no effect: correct \`location\` or the value`,
    );
  return segments.reduce((outer: Json | undefined, { field, key }) => {
    if (key !== undefined) return isList(outer) ? outer[0] : undefined;
    return isObject(outer) ? own(outer, field) : undefined;
  }, taken.object);
}
