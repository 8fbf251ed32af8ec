/**
 * Sorts the YAML or JSON documents of one file into objects to judge, and *skips*. A skip that is `invalid` or
 * `unchecked` fails the check, and a `harmless` one does not. So a manifest that is mistaken for harmless passes CI
 * without any policy seeing it.
 */

import { basename } from 'node:path';
import {
  type DocumentText,
  DocumentTooLarge,
  guessNamespaces,
  type ReadValue,
  readValues,
  splitDocuments,
} from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { isList, isObject, type Json, type JsonObject, objectAt, once, stringAt } from '#engine/values';
import { type FileLine, isSkipped, type ObjectToJudge, type SkippedInput, skipped } from '../results.ts';
import { isBuiltin, isMeantForApi, isToolSettings, NO_OBJECT } from './foreign-documents.ts';
import { CANNOT_RENDER, isToolTemplate, YTT_VALUE } from './other-tools.ts';
import { cachingLineReader, lineInSource, type ReadLines, withTemplateLines } from './pod-template-lines.ts';

/** Where a rendered object is written. `document` is its text, and `object` is null if that cannot be read. */
export type PlaceFinder = (document: string, object: Json) => FileLine | undefined;

export interface TextInput {
  readonly file: string;
  readonly chunks: Iterable<string>;
  /**
   * `named` is a file that the user has named, and `discovered` one that was found in a folder or by a pattern, and so
   * may be no manifest. `rendered` is the output of a tool: its lines are not those of `file`.
   */
  readonly origin: 'named' | 'discovered' | 'rendered';
  readonly placeOf?: PlaceFinder;
}

const JOINED = 'the next object replaces it: put `---` between them';

/**
 * Yields an object or a skip for each document of a text, one at a time. With `wanted`, documents whose text does not
 * match are left out without being parsed. `warn` gets a line for each object or field that is lost in reading.
 */
export function* readManifestDocuments(
  input: TextInput,
  wanted?: RegExp,
  warn?: (text: string) => void,
): Generator<ObjectToJudge | SkippedInput> {
  const { file, chunks, origin, placeOf } = input;
  const linesOf = cachingLineReader();
  try {
    if (wanted && !occursIn(chunks, wanted)) return;
    for (const document of splitDocuments(chunks)) {
      if (wanted && !wanted.test(document.text)) continue;

      const isManifest = once(() => origin !== 'discovered' || looksLikeObject(document.text));
      let hasLoss = false;
      const lostObjects: SkippedInput[] = [];
      const values = readValues(document, ({ message, object }, line) => {
        hasLoss = true;
        if (!isManifest()) return;

        const place = origin === 'rendered' ? `${file}, line ${line} of its output` : `${file}:${line}`;
        warn?.(`${place}: warning: ${message}`);
        if (object !== undefined)
          lostObjects.push(skipped('warning', JOINED, { file, line: origin === 'rendered' ? 1 : line }, object));
      });
      yield* lostObjects;

      for (const [index, read] of values.entries()) {
        const value = read.kind === 'value' ? read.value : null;
        const place = placeOf?.(document.text, value) ?? { file, line: origin === 'rendered' ? 1 : read.line };
        const found =
          read.kind === 'value'
            ? readDocument(read, place, input, linesOf)
            : skipOfUnparsable(read, document, input, place);
        const carriesLoss = hasLoss && index === 0 && !isSkipped(found);
        yield carriesLoss ? { ...found, lostNamespaces: guessNamespaces(document.text) } : found;
        if (isToolTemplate(value, file)) yield skipped('warning', CANNOT_RENDER, place);
      }

      // Once for the whole text, which can be a List with many thousand items.
      const isOfYtt = origin !== 'rendered' && !document.json && YTT_VALUE.test(document.text);
      if (isOfYtt) yield skipped('warning', CANNOT_RENDER, { file, line: document.line });
    }
  } catch (error) {
    if (!(error instanceof DocumentTooLarge || error instanceof InputError)) throw error;
    yield skipped('invalid', error.message, { file, line: error instanceof DocumentTooLarge ? error.line : 1 });
  }
}

/** How many characters of a chunk are searched again with the next one. It is longer than the name of any kind. */
const OVERLAP = 64;

/** Whether a text in chunks matches a pattern. A match that spans two chunks is found if it is within `OVERLAP`. */
export function occursIn(chunks: Iterable<string>, pattern: RegExp): boolean {
  let text = '';
  for (const chunk of chunks) {
    text = text.slice(-OVERLAP) + chunk;
    if (pattern.test(text)) return true;
  }
  return false;
}

/**
 * Builds the skip for a document that cannot be parsed. It is harmless if it was not named and looks like no object.
 */
function skipOfUnparsable(
  { message, line, column }: Extract<ReadValue, { kind: 'fault' }>,
  { text }: DocumentText,
  { origin }: TextInput,
  place: FileLine,
): SkippedInput {
  const fault = `line ${line}, column ${column}: ${message}`;
  if (origin === 'discovered' && !looksLikeObject(text.replaceAll('\0', '')))
    return skipped('harmless', NO_OBJECT, place);
  if (/\{\{|\{%/.test(text))
    return skipped('unchecked', `a template (${fault}); render it, or leave it out with --exclude`, place);
  return skipped('invalid', `cannot be read: ${fault}; fix it, or leave it out with --exclude`, place);
}

/**
 * Whether a text that cannot be parsed was probably meant as a Kubernetes object. An editor's JSON with comments can
 * have a `kind` too, but none of Kubernetes.
 */
function looksLikeObject(text: string): boolean {
  if (/^(?:apiVersion|kind)\s*:|apiVersion["']?\s*:\s*["']?(?:[\w.-]+\/)?v\d/m.test(text)) return true;
  return [...text.matchAll(/\bkind["']?\s*:\s*["']?(\w+)/g)].some(([, kind]) => isBuiltin(kind));
}

/**
 * Whether a document seems to be a chart's values. Many of those have a setting such as `kind: DaemonSet`, and would
 * pass for an object.
 */
function looksLikeValues(document: JsonObject, file: string): boolean {
  if (stringAt(document, 'metadata', 'name') !== '' || Object.hasOwn(document, 'spec')) return false;

  const hasSettings = Object.keys(document).some((field) => !['kind', 'metadata'].includes(field));
  return basename(file).includes('values') || (hasSettings && !Object.hasOwn(document, 'apiVersion'));
}

/** Classifies a document that could be parsed. A custom workload also gets the lines of its Pod templates. */
function readDocument(
  { value, lineOf }: Extract<ReadValue, { kind: 'value' }>,
  place: FileLine,
  input: TextInput,
  linesOf: ReadLines,
): ObjectToJudge | SkippedInput {
  const found = classifyDocument(value, place, input);
  if (isSkipped(found)) return found;
  return withTemplateLines(found, input.origin === 'rendered' ? (path) => lineInSource(place, path, linesOf) : lineOf);
}

/** Decides whether a document is an object to judge, an invalid one, or not meant for Kubernetes at all. */
function classifyDocument(value: Json, place: FileLine, { origin }: TextInput): ObjectToJudge | SkippedInput {
  if (!isObject(value)) {
    return isList(value) && value.some((item: Json) => stringAt(item, 'kind') !== '' && objectAt(item, 'metadata'))
      ? skipped('invalid', 'kubectl does not read an array of objects; make them the `items` of a `List`', place)
      : skipped('harmless', NO_OBJECT, place);
  }
  if (origin === 'discovered' && (isToolSettings(value) || looksLikeValues(value, place.file)))
    return skipped('harmless', NO_OBJECT, place);

  if (!isMeantForApi(value)) return skipped('harmless', NO_OBJECT, place);

  const apiVersion = stringAt(value, 'apiVersion');
  const kind = stringAt(value, 'kind');
  if (apiVersion !== '' && kind !== '') return { object: value, place };
  return skipped('invalid', `the object has no \`${kind === '' ? 'kind' : 'apiVersion'}\``, place);
}
