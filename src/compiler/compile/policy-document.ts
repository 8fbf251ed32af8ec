/** An object to compile, with the place of each of its values. `#manifest` loads them from files. */

import type { Source, Span } from '#engine/diagnostics';
import { type FieldPath, POLICY_GROUP } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';

export interface PolicyDocument {
  /** INVARIANT: policies and bindings are converted to v1, and their fields have the declared types. */
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  readonly object: JsonObject;
  /** The places of values with the wrong type: they are reported, and absent from `object`. */
  readonly mistyped: readonly FieldPath[];
  /** The place of a value; of the nearest value around it when it is absent. */
  span(path: FieldPath): Span;
  /** The place of a field's name. */
  keySpan(path: FieldPath): Span;
  /** A string value as a source. */
  text(path: FieldPath): Source | undefined;
}

export function isPolicy({ apiVersion, kind }: PolicyDocument): boolean {
  return apiVersion === `${POLICY_GROUP}/v1` && kind.endsWith('AdmissionPolicy');
}
