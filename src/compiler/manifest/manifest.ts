/** A Kubernetes object from a file, with the place of each of its values. */

import { type Source, type Span, spanAt } from '#engine/diagnostics';
import { builtinResource, type FieldPath, parseApiVersion } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';

export interface Manifest {
  /** INVARIANT: policies and bindings of any version are converted to v1, and their fields have the declared types. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** Empty for cluster-scoped objects of built-in kinds: the API server ignores what they say. */
  readonly namespace: string;
  readonly object: JsonObject;
  /** The places of values with the wrong type: they are reported, and absent from `object`. */
  readonly mistyped: readonly FieldPath[];
  /** The place of a value; of the nearest value around it when it is absent. */
  span(path: FieldPath): Span;
  /** The place of a field's name. */
  keySpan(path: FieldPath): Span;
  /** A string value as a source, whose offsets lead to places in the file. */
  text(path: FieldPath): Source | undefined;
}

/** Places of values in a file. */
export type Places = Pick<Manifest, 'span' | 'keySpan' | 'text'>;

export function manifest(object: JsonObject, places: Places, mistyped: readonly FieldPath[] = []): Manifest {
  const apiVersion = stringAt(object, 'apiVersion');
  const kind = stringAt(object, 'kind');
  const builtin = builtinResource({ group: '', version: '', ...parseApiVersion(apiVersion), kind });
  return {
    apiVersion,
    kind,
    name: stringAt(object, 'metadata', 'name'),
    namespace: builtin?.namespaced === false ? '' : stringAt(object, 'metadata', 'namespace'),
    object,
    mistyped,
    ...places,
  };
}

/** The places of an object without a file: all are the start of an empty source. */
export function noPlaces(name: string): Places {
  const source: Source = { name, text: '' };
  return { span: () => spanAt(source, 0), keySpan: () => spanAt(source, 0), text: () => undefined };
}

/** The places of a value whose fields are written elsewhere, such as an item of a list. */
export function placesAt(places: Places, writtenAt: (path: FieldPath) => FieldPath): Places {
  return {
    span: (path) => places.span(writtenAt(path)),
    keySpan: (path) => places.keySpan(writtenAt(path)),
    text: (path) => places.text(writtenAt(path)),
  };
}
