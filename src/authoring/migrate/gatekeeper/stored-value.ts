/** What the API server makes of a value that a mutator writes: it decodes the object, and fills in defaults, after each native mutation. */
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
export function storedValue({ group, version, kind }: KindSelector, segments: readonly Segment[], value: Json): Json {
  const content = segments.reduceRight(
    (inner: Json, { field, key }): Json =>
      key === undefined ? { [field]: inner } : [{ [field]: key ?? 'any', ...(isObject(inner) && inner) }],
    value,
  );
  const apiVersion = group === '' ? version : `${group}/${version}`;
  const taken = builtinKinds().intake.create(
    { apiVersion, kind, metadata: { name: 'any' }, ...(isObject(content) && content) },
    'default',
  );
  if ('error' in taken) return value;
  const unknown = taken.warnings.find((warning) => warning.includes('unknown field'));
  if (unknown !== undefined)
    refuse(`a ${kind} has an ${unknown}, so Gatekeeper's change has no effect: correct \`location\` or the value`);
  const stored = segments.reduce((outer: Json | undefined, { field, key }) => {
    if (key !== undefined) return isList(outer) ? outer[0] : undefined;
    return isObject(outer) ? own(outer, field) : undefined;
  }, taken.object);
  return stored ?? value;
}
