/**
 * Validates a value against the schema; each fault has its path and the API server's text.
 *
 * API server: structured-merge-diff typed/validate.go, typed/helpers.go. Null is valid everywhere, except as an item of a
 * keyed list or a set. Atomic lists and maps are validated inside too.
 */
import { isList, isObject, type PlainObject, type Work } from '#engine/values';
import { goDump, goSyntaxDump, goTypeName } from './go-dump.ts';
import { itemKey, itemPlace } from './item-key.ts';
import type { ListShape, MapShape, MergeNode, ScalarClass } from './schema.ts';
import { type ValueShape, valueShapeOf } from './value-shape.ts';

export interface ValidateOptions {
  /** Whether the items of a list may have equal keys: true for live objects, false for patches. */
  readonly duplicates: boolean;
  /** A valid value. Parts that the value shares with it are not validated again. */
  readonly known?: unknown;
  /** Whether a field that a map does not declare is valid all the same. */
  readonly keeps?: (shape: MapShape, name: string) => boolean;
  readonly work: Work;
}

/** The steps that the key of an item takes, without those of its characters. */
export const STEPS_PER_KEY = 10;

interface Fault {
  path: string;
  readonly text: string;
}

/** The text of all faults, or `undefined` when there are none. */
export function findSchemaFaults(node: MergeNode, value: unknown, options: ValidateOptions): string | undefined {
  const faults: Fault[] = [];
  walk(node, value, options.known, options, faults);
  if (faults.length === 0) return undefined;
  for (const { path, text } of faults) options.work.write(path.length + text.length);
  const texts = faults.map(({ path, text }) => (path === '' ? text : `${path}: ${text}`));
  return texts.length === 1 ? texts[0] : ['errors:', ...texts.map((text) => `  ${text}`)].join('\n');
}

/** The shape of a node that a value is validated against: the value's own if the node allows it, else map, scalar or list. */
export function handler(node: MergeNode, shape: ValueShape): 'map' | 'scalar' | 'list' {
  if (shape === 'list' && node.list !== undefined) return 'list';
  const scalar = shape === 'string' || shape === 'numeric' || shape === 'boolean';
  if (scalar && node.scalar !== undefined) return 'scalar';
  if (node.map !== undefined) return 'map';
  return node.scalar !== undefined ? 'scalar' : 'list';
}

function walk(node: MergeNode, value: unknown, known: unknown, options: ValidateOptions, faults: Fault[]): void {
  if (value === null || (value === known && typeof value === 'object')) return;
  if (typeof value === 'string' && (node.scalar === 'string' || node.scalar === 'untyped')) return;
  const shape = valueShapeOf(value);
  switch (handler(node, shape)) {
    case 'map':
      if (node.map !== undefined && isObject(value)) walkMap(node.map, value, known, options, faults);
      else faults.push({ path: '', text: `expected map, got ${goDump(value, options.work)}` });
      return;
    case 'list':
      if (node.list !== undefined && isList(value)) walkList(node.list, value, known, options, faults);
      else faults.push({ path: '', text: `expected list, got ${goDump(value, options.work)}` });
      return;
    case 'scalar': {
      const text = scalarFault(node.scalar, shape, value, options.work);
      if (text !== undefined) faults.push({ path: '', text });
    }
  }
}

function scalarFault(
  scalar: ScalarClass | undefined,
  shape: ValueShape,
  value: unknown,
  work: Work,
): string | undefined {
  if (shape === scalar) return undefined;
  switch (scalar) {
    case 'numeric':
      return `expected numeric (int or float), got ${goTypeName(value)}`;
    case 'string':
      return `expected string, got ${goSyntaxDump(value, work)}`;
    case 'boolean':
      return `expected boolean, got ${goDump(value, work)}`;
    default:
      if (shape === 'string' || shape === 'numeric' || shape === 'boolean') return undefined;
      return `expected any scalar, got ${goDump(value, work)}`;
  }
}

function walkMap(shape: MapShape, value: PlainObject, known: unknown, options: ValidateOptions, faults: Fault[]): void {
  const old = isObject(known) ? known : undefined;
  const keys = Object.keys(value);
  options.work.visitMap(keys.length);
  for (const key of keys) {
    const node = shape.fields.get(key) ?? shape.other;
    if (node === undefined) {
      if (options.keeps?.(shape, key)) continue;
      faults.push({ path: `.${key}`, text: 'field not declared in schema' });
      return; // k8s: the first undeclared key ends the scan of its map
    }
    const before = faults.length;
    walk(node, value[key], old && Object.hasOwn(old, key) ? old[key] : undefined, options, faults);
    if (faults.length > before) prefix(faults, before, `.${key}`, options.work);
  }
}

function walkList(
  shape: ListShape,
  value: readonly unknown[],
  known: unknown,
  options: ValidateOptions,
  faults: Fault[],
): void {
  const old = isList(known) ? known : undefined;
  const keyed = shape.keys !== 'atomic';
  options.work.visitList(value.length);
  const seen = new Set<string>();
  for (let index = 0; index < value.length; index += 1) {
    const item = value[index];
    if (keyed) {
      const key = itemKey(shape, item);
      if (typeof key !== 'string') {
        faults.push({ path: '', text: `element ${index}: ${key.error}` });
        return; // k8s: an item without a key ends the scan of its list
      }
      options.work.spend(STEPS_PER_KEY + key.length);
      if (seen.has(key) && !options.duplicates) {
        faults.push({ path: '', text: `duplicate entries for key ${itemPlace(shape, item)}` });
      }
      seen.add(key);
    }
    const before = faults.length;
    walk(shape.item, item, old?.[index], options, faults);
    if (faults.length > before) {
      prefix(faults, before, keyed ? itemPlace(shape, item) : `[${index}]`, options.work);
    }
  }
}

function prefix(faults: readonly Fault[], from: number, place: string, work: Work): void {
  work.visitList(faults.length - from);
  for (let index = from; index < faults.length; index += 1) {
    const fault = faults[index];
    if (fault !== undefined) fault.path = place + fault.path;
  }
}
