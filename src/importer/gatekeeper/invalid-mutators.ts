/**
 * Recognises mutators that Gatekeeper refuses, and so never applies (Gatekeeper pkg/mutation/mutators, `MutatorFor…`).
 * An import of such a mutator would change objects that Gatekeeper leaves unchanged.
 */

import { isObject, own } from '#engine/values';
import type { Input } from '../input.ts';
import type { LocationSegment } from './location.ts';

const LONGEST_NAME = 63;

/** What Gatekeeper takes for each parameter of an AssignImage, with an example for the report. */
const IMAGE_PARTS: readonly (readonly [string, RegExp, string])[] = [
  ['assignDomain', /^(?:\w[\w-]*\.[\w.-]*\w|localhost)(?::\d+)?$/, '`registry.example.com`'],
  ['assignPath', /^[a-z\d]+(?:(?:[./]|__?|-+)[a-z\d]+)*$/, '`team/app`'],
  ['assignTag', /^(?::\w[\w.-]{0,127}|@[a-z][a-z\d]*(?:[-_+.][a-z][a-z\d]*)*:[\da-f]{32,})$/i, '`:tag` or `@digest`'],
];

/** Throws `Unsupported` for a mutator that Gatekeeper refuses. `segments` are those of its `location`. */
export function refuseInvalid(mutator: Input, segments: readonly LocationSegment[]): void {
  const fault = faultOf(mutator, segments);
  if (fault !== undefined) mutator.refuse(`Gatekeeper refuses it, so it has no effect there: ${fault}`);
}

/** Returns the first reason for which Gatekeeper refuses a mutator, or `undefined`. */
function faultOf(mutator: Input, segments: readonly LocationSegment[]): string | undefined {
  const { kind, name } = mutator.manifest;
  const parameters = mutator.at('spec', 'parameters');
  const [last, parent] = segments.toReversed();
  if (name.length > LONGEST_NAME) return `its name has more than ${LONGEST_NAME} characters`;
  if (kind === 'AssignMetadata') return metadataFault(segments, parameters.at('assign', 'value'));
  if (segments[0]?.field === 'metadata') return 'only an AssignMetadata may change `metadata`';
  if (last?.key !== undefined)
    return kind === 'Assign' ? itemFault(last, parameters.at('assign', 'value')) : '`location` must end with a field';
  if (kind !== 'ModifySet' && parent?.key !== undefined && parent.field === last?.field)
    return `it changes \`${parent.field}\`, which selects the item`;
  return kind === 'AssignImage' ? imageFault(parameters) : undefined;
}

function metadataFault(segments: readonly LocationSegment[], value: Input): string | undefined {
  const [root, map] = segments.map(({ field }) => field);
  const isEntry = segments.length === 3 && segments.every(({ key }) => key === undefined);
  if (!isEntry || root !== 'metadata' || (map !== 'labels' && map !== 'annotations'))
    return '`location` must be one label or annotation';
  return value.isGiven && typeof value.value !== 'string' ? 'the value must be a string' : undefined;
}

/**
 * Checks an Assign whose `location` ends with an item of a list, such as `spec.volumes[name: ca]`. Its value must keep
 * that key.
 */
function itemFault({ field, key }: LocationSegment, { value }: Input): string | undefined {
  if (key === null) return '`location` must not end with `*`';
  return isObject(value) && own(value, field) === key
    ? undefined
    : `the value must be an object whose \`${field}\` is ${key}`;
}

function imageFault(parameters: Input): string | undefined {
  const given = IMAGE_PARTS.filter(([name]) => !parameters.at(name).isEmpty);
  if (given.length === 0) return 'it has none of `assignDomain`, `assignPath` and `assignTag`';

  const wrong = given.find(([name, pattern]) => !pattern.test(parameters.at(name).string()));
  if (wrong) return `\`${wrong[0]}\` must be like ${wrong[2]}`;

  const beginsWithDomain = /^(?:[^/]*\.[^/]*|localhost)\//.test(parameters.at('assignPath').string());
  return beginsWithDomain && parameters.at('assignDomain').isEmpty
    ? '`assignPath` begins like a domain, so it needs `assignDomain`'
    : undefined;
}
