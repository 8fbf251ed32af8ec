/**
 * A mutated built-in object after it went through its Go type: what the next mutation sees, or the error.
 *
 * API server: after a JSON Patch the strict JSON decoder (sigs.k8s.io/json), after an ApplyConfiguration the converter
 * from unstructured data (apimachinery runtime/converter.go). Defaults of the API are not part of this.
 */
import { goQuote, isObject, type Json, type JsonObject, own, unbounded, type Work } from '#engine/values';
import { apiVersionOf, type ObjectKind, objectKindText, parseApiVersion } from '../group-version.ts';
import { type NativeSchema, nativeStruct, type StructType } from './go-types.ts';
import { type KeepsField, newWalk, type ReadState, readObject } from './read-object.ts';
import { describe, type Reader } from './scalar.ts';

/**
 * The object, or an error. An `internal` error is a 500 whatever the failure policy is; the caller adds
 * `Internal error occurred: `. Other errors are errors of the mutation.
 */
export type RoundTrip = { readonly object: JsonObject } | { readonly error: string; readonly internal: boolean };

export interface RoundTripOptions {
  /** An earlier result for this kind: parts that the object shares with it are not read again. */
  readonly known?: JsonObject | undefined;
  /** Counts what is read; by default it is not bounded. */
  readonly work?: Work;
  readonly keeps?: KeepsField | undefined;
}

const SCHEME = 'k8s.io/kubernetes/pkg/api/legacyscheme/scheme.go:30';

/**
 * Reads an object of `kind` into its Go type and writes it again. The result shares with the input what did not change. An
 * object of a kind that the schema does not have comes back unchanged. Throws `OutOfWork`.
 */
export function roundTrip(
  schema: NativeSchema,
  kind: ObjectKind,
  object: Json,
  reader: Reader,
  options: RoundTripOptions = {},
): RoundTrip {
  const struct = nativeStruct(schema, kind);
  if (struct === undefined) return { object: isObject(object) ? object : {} };
  return reader === 'convert' ? convert(struct, kind, object, options) : decode(schema, struct, kind, object, options);
}

function convert(
  struct: StructType,
  kind: ObjectKind,
  object: Json,
  { known, keeps, work = unbounded() }: RoundTripOptions,
): RoundTrip {
  const walk = newWalk('convert', false, work, keeps);
  const read = readObject(walk, struct, kind, object, known);
  if (walk.stop === undefined) return { object: read };
  const error = `unable to convert unstructured object to ${objectKindText(kind)}: ${walk.stop}`;
  return { error, internal: false };
}

/** The object is decoded as the kind that it states, then converted to `kind`, which only works if both are the same. */
function decode(
  schema: NativeSchema,
  struct: StructType,
  kind: ObjectKind,
  object: Json,
  { known, keeps, work = unbounded() }: RoundTripOptions,
): RoundTrip {
  const stated = statedKind(object, kind);
  if ('error' in stated) return { error: stated.error, internal: true };
  const target = nativeStruct(schema, stated);
  if (target === undefined) {
    const version = apiVersionOf({ group: '', version: '', ...parseApiVersion(stated.apiVersion) });
    const text = `no kind ${goQuote(stated.kind)} is registered for version ${goQuote(version)}`;
    return { error: `${text} in scheme ${goQuote(SCHEME)}`, internal: true };
  }
  const decoded = decodeAs(target, stated, object, { known: target === struct ? known : undefined, keeps, work });
  if ('error' in decoded || target === struct) return decoded;
  const conversion = `converting (${target.go}) to (${struct.go}): unknown conversion`;
  return { error: `failed to convert object: ${conversion}`, internal: true };
}

/** The kind that an object states; what it leaves out is taken from `kind`. */
export function statedKind(object: Json, kind: ObjectKind): ObjectKind | { readonly error: string } {
  const failed = "couldn't get version/kind; json parse error: json: cannot unmarshal";
  if (object !== null && !isObject(object)) {
    const shape =
      'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }';
    return { error: `${failed} ${describe(object)} into Go value of type ${shape}` };
  }
  const stated = { apiVersion: kind.apiVersion, kind: kind.kind };
  for (const field of ['apiVersion', 'kind'] as const) {
    const value = (object === null ? null : own(object, field)) ?? null;
    if (value === null || value === '') continue;
    if (typeof value !== 'string') {
      return { error: `${failed} ${describe(value)} into Go struct field .${field} of type string` };
    }
    stated[field] = value;
  }
  const { apiVersion } = stated;
  return parseApiVersion(apiVersion) ? stated : { error: `unexpected GroupVersion string: ${apiVersion}` };
}

function decodeAs(
  struct: StructType,
  kind: ObjectKind,
  object: Json,
  { known, keeps, work }: Required<RoundTripOptions>,
): RoundTrip {
  let walk = newWalk('decode', false, work, keeps);
  let read = readObject(walk, struct, kind, object, known);
  if (hasFaults(walk)) {
    // The decoder meets keys in order. Only the texts of faults depend on it.
    walk = newWalk('decode', true, work, keeps);
    read = readObject(walk, struct, kind, object, known);
  }
  const fault = walk.stop ?? walk.first;
  if (fault !== undefined) return { error: fault, internal: true };
  if (walk.unknown.length === 0) return { object: read };
  return { error: `strict decoding error: ${walk.unknown.join(', ')}`, internal: true };
}

/** A manifest after its Go type, with a warning for each unknown field, or the error for which it is refused. */
export type ManifestRead =
  | { readonly object: JsonObject; readonly warnings: readonly string[] }
  | { readonly error: string };

/** Reads a manifest as the API server reads the body of a request: unknown fields are dropped, unless it `keeps` them. */
export function readManifest(
  schema: NativeSchema,
  kind: ObjectKind,
  manifest: JsonObject,
  keeps?: KeepsField,
): ManifestRead {
  const struct = nativeStruct(schema, kind);
  if (struct === undefined) return { object: manifest, warnings: [] };
  const walk = newWalk('decode', true, unbounded(), keeps);
  const object = readObject(walk, struct, kind, manifest);
  const error = walk.stop ?? walk.first;
  return error === undefined ? { object, warnings: walk.unknown } : { error };
}

function hasFaults(walk: ReadState): boolean {
  return walk.stop !== undefined || walk.first !== undefined || walk.unknown.length > 0;
}
