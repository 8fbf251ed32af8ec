/**
 * Cuts looked-up objects down to the fields that policies read, and limits the size of a look-up's result. The compiler
 * finds those fields. Live look-ups and the writers of snapshots both use this, so a policy sees the same fields with
 * either.
 */
import type { CompiledLookup } from '#engine/policy';
import {
  checkNesting,
  isList,
  isObject,
  type Json,
  type JsonObject,
  OutOfWork,
  stringifyJson,
  unbounded,
} from '#engine/values';
import { FactError } from './fact-source.ts';

export interface ListLimits {
  readonly objects: number;
  /** Characters of JSON, counting only the fields that policies read. */
  readonly length: number;
}

/** For the result of one live look-up, which each review holds in memory. */
const LIVE_LIMITS: ListLimits = { objects: 20_000, length: 4_000_000 };

type Paths = CompiledLookup['fields'];

/** The fields that are always kept, because objects are found and sorted by them. */
const IDENTITY: Paths = [
  ['metadata', 'name'],
  ['metadata', 'namespace'],
];

/** Builds the error for a look-up that exceeds a limit. What depends on it is denied under any fail mode. */
export function tooLarge({ resource }: Pick<CompiledLookup, 'resource'>, why: string): FactError {
  return new FactError('too-large', `the look-up of ${resource} is too large: ${why}`);
}

/**
 * Returns a function that cuts each object of one look-up down to the fields it reads. That function adds up what it
 * has kept, and throws `FactError` as soon as the total exceeds a limit, or an object nests too deeply.
 */
export function projection(lookup: CompiledLookup, limits = LIVE_LIMITS): (object: JsonObject) => JsonObject {
  const project = fieldsOfLookup(lookup);
  let count = 0;
  let length = 0;

  return (object) => {
    const kept = project(object);
    try {
      checkNesting(kept, unbounded());
    } catch (error) {
      throw error instanceof OutOfWork ? tooLarge(lookup, error.message) : error;
    }

    length += stringifyJson(kept).length;
    if (++count > limits.objects) throw tooLarge(lookup, `it has more than ${limits.objects} objects`);
    if (length > limits.length)
      throw tooLarge(lookup, `the fields that policies read have more than ${limits.length / 1e6} MB`);
    return kept;
  };
}

/** Returns a function that cuts an object down to the fields that a look-up reads. It has no limits. */
export function fieldsOfLookup({ apiVersion, kind, fields }: CompiledLookup): (object: JsonObject) => JsonObject {
  const project = projector([...IDENTITY, ...fields]);
  // The items of a list do not say what they are.
  return (object) => project({ apiVersion, kind, ...object }) as JsonObject;
}

/**
 * Builds a function that keeps only these paths of a value. The step `*` stands for every item or key, and `**` keeps
 * all that is below. At the end of a path a scalar stays, a list keeps its length, and a map is emptied.
 *
 * With the path `['spec', 'ports']`, `{"spec": {"type": "NodePort", "ports": [{"port": 80}]}}` becomes
 * `{"spec": {"ports": [{}]}}`.
 */
export function projector(paths: Paths): (value: Json) => Json {
  const steps = new Set(paths.map(([step]) => step));
  if (steps.has('**')) return (value) => value;

  const children = new Map<string, (value: Json) => Json>();
  /** Returns the projector for the value under a key, which is built on first use. */
  const child = (key: string): ((value: Json) => Json) => {
    const projectChild = children.get(key) ?? projector(pathsBelow(paths, key));
    children.set(key, projectChild);
    return projectChild;
  };

  return (value) => {
    if (isList(value)) return value.map(child('*'));
    if (!isObject(value)) return value;
    const entries = Object.entries(value).filter(([key]) => steps.has(key) || steps.has('*'));
    return Object.fromEntries(entries.map(([key, item]) => [key, child(steps.has(key) ? key : '*')(item)]));
  };
}

/** Returns the rest of each path that leads through `key`: `['spec', 'ports']` gives `['ports']` for `spec`. */
function pathsBelow(paths: Paths, key: string): Paths {
  return paths.filter(([step]) => step === key || step === '*').map((path) => path.slice(1));
}
