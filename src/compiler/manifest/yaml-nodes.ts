/** Builds the values of parsed YAML as kubectl does: the last of repeated keys wins, and a merge key overrides the keys before it. */
import { EVENT_ID, type Event, getScalarValue, SCALAR_STYLE, type ScalarEvent } from 'js-yaml';
import { INVISIBLE_CHARACTER } from '#engine/diagnostics';
import { type Json, setOwn } from '#engine/values';
import { type Parsed, SyntaxFault } from './yaml-events.ts';
import { MAX_YAML_DEPTH } from './yaml-faults.ts';
import { plainValue, taggedValue, type YamlScalar } from './yaml-scalars.ts';

/** A value with its offsets in `Parsed.text`. A collection has no extent, and an empty scalar has the offset -1. */
export interface YamlNode {
  readonly value: Json;
  readonly start: number;
  readonly end: number;
  readonly items?: readonly YamlNode[];
  readonly entries?: readonly Entry[];
}

interface Entry {
  readonly name: string;
  readonly key: YamlNode;
  readonly node: YamlNode;
}

/** Something that kubectl accepts and that its author probably did not mean. */
export interface Remark {
  readonly code: 'duplicate-key' | 'invisible-character' | 'invisible-indent' | 'yaml-boolean' | 'yaml-tag';
  readonly node: YamlNode;
}

/** The root of each document that is not empty. Throws `SyntaxFault`. */
export function buildNodes(parsed: Parsed): {
  readonly roots: readonly YamlNode[];
  readonly remarks: readonly Remark[];
} {
  const builder = new Builder(parsed);
  return { roots: builder.readRoots(), remarks: builder.remarks };
}

/** The most values, and characters in hundreds, that aliases may repeat. */
const MAX_REPEATED = 1_000_000;

function weightOf(event: Event): number {
  return event.type === EVENT_ID.SCALAR ? 1 + (event.valueEnd - event.valueStart) / 100 : 1;
}

/** A key or a name with an invisible character. Sentences and words of other scripts can need one, so they do not count. */
function isWordWithInvisible(text: string): boolean {
  return INVISIBLE_CHARACTER.test(text) && /^[!-~]*$/.test(text.split(INVISIBLE_CHARACTER).join(''));
}

/** YAML 1.1 reads these words as booleans too. */
const BOOLEAN_WORD = /^(?:y|n|yes|no|on|off)$/i;

/**
 * Reads the parser's events from first to last. A document or a collection is one event for its start, the events of
 * its content, and a `POP` for its end. The methods named `take…` and `read…` move the cursor, and no other does.
 */
class Builder {
  readonly remarks: Remark[] = [];
  readonly #parsed: Parsed;
  /** The index of the event that each anchor names, and of the one that each alias refers to. */
  readonly #anchors = new Map<string, number>();
  readonly #targets = new Map<Event, number>();
  /** The index of the next event. */
  #cursor = 0;
  /** How many aliases are being read, one inside the other. */
  #openAliases = 0;
  /** How much aliases have repeated, in the unit of `MAX_REPEATED`. */
  #repeated = 0;

  constructor(parsed: Parsed) {
    this.#parsed = parsed;
  }

  readRoots(): readonly YamlNode[] {
    const roots: YamlNode[] = [];
    while (this.#takeDocumentStart()) {
      while (!this.#takeEnd()) roots.push(this.#readNode(0));
    }
    return roots.filter(({ value }) => value !== null);
  }

  #peekEvent(): Event | undefined {
    return this.#parsed.events[this.#cursor];
  }

  #takeEvent(): Event | undefined {
    return this.#parsed.events[this.#cursor++];
  }

  /** Between documents, each event starts one. Returns false at the end of the text. */
  #takeDocumentStart(): boolean {
    return this.#takeEvent() !== undefined;
  }

  /** Takes the next event only if it ends the open document or collection, and returns whether it did. */
  #takeEnd(): boolean {
    const isEnd = this.#peekEvent()?.type === EVENT_ID.POP;
    if (isEnd) this.#takeEvent();
    return isEnd;
  }

  #readNode(depth: number): YamlNode {
    const index = this.#cursor;
    const event = this.#takeEvent();
    if (!event || event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT) this.#fail('a value is missing', 0);

    const anchor = event.anchorStart < 0 ? '' : this.#parsed.text.slice(event.anchorStart, event.anchorEnd);
    if (event.type === EVENT_ID.ALIAS) return this.#readAlias(event, anchor, event.anchorStart - 1, depth);

    if (this.#openAliases > 0) this.#repeated += weightOf(event);
    else if (anchor !== '') this.#anchors.set(anchor, index);

    if (event.type === EVENT_ID.SCALAR) return this.#scalar(event);
    if (event.type === EVENT_ID.MAPPING) return this.#readMapping(event.start, depth);
    return this.#readSequence(event.start, depth);
  }

  /** Reads the anchored value again, so that no two places of a document share an object. */
  #readAlias(event: Event, anchor: string, start: number, depth: number): YamlNode {
    const target = this.#targets.get(event) ?? this.#anchors.get(anchor);
    if (target === undefined) this.#fail(`unknown anchor \`${anchor}\``, start);
    if (depth > MAX_YAML_DEPTH) this.#fail(`values nest deeper than ${MAX_YAML_DEPTH} levels`, start);
    if (this.#repeated > MAX_REPEATED) this.#fail('aliases make the document too large', start);
    this.#targets.set(event, target);

    const afterAlias = this.#cursor;
    this.#cursor = target;
    this.#openAliases++;
    const node = this.#readNode(depth);
    this.#openAliases--;
    this.#cursor = afterAlias;
    return node;
  }

  #readSequence(start: number, depth: number): YamlNode {
    const items: YamlNode[] = [];
    while (!this.#takeEnd()) items.push(this.#readNode(depth + 1));
    return { value: items.map(({ value }) => value), start, end: start, items };
  }

  #readMapping(start: number, depth: number): YamlNode {
    const value: Record<string, Json> = {};
    const entries: Entry[] = [];
    // The names that a merge key has set. Overriding one of them does not count as a duplicate.
    let merged: Set<string> | undefined;

    while (!this.#takeEnd()) {
      const isMerge = this.#isMergeKey();
      const key = this.#readNode(depth + 1);
      this.#remarkOnTag(key);
      const node = this.#readNode(depth + 1);

      if (isMerge && key.value === '<<') {
        merged ??= new Set();
        for (const entry of this.#mergedEntries(key, node)) {
          merged.add(entry.name);
          entries.push(entry);
          setOwn(value, entry.name, entry.node.value);
        }
        continue;
      }

      if (typeof key.value === 'object') this.#fail('a key must be a string or a number', Math.max(start, key.start));
      const name = String(key.value);
      const overridesMerged = merged?.delete(name);
      if (Object.hasOwn(value, name) && !overridesMerged) this.#remark('duplicate-key', key);
      entries.push({ name, key, node });
      setOwn(value, name, node.value);
    }
    return { value, start, end: start, entries };
  }

  /** Remarks on the next value if it is an expression whose `!` has become a tag. */
  #remarkOnTag(key: YamlNode): void {
    const event = this.#peekEvent();
    if (event?.type !== EVENT_ID.SCALAR || event.tagStart < 0) return;

    if (/expression$/i.test(String(key.value)) && !this.#tag(event).startsWith('!!'))
      this.#remark('yaml-tag', { value: null, start: event.tagStart, end: event.tagEnd });
  }

  /** Whether the next key merges, if it is `<<`. */
  #isMergeKey(): boolean {
    const event = this.#peekEvent();
    if (event?.type !== EVENT_ID.SCALAR) return false;
    return event.tagStart < 0 ? event.style === SCALAR_STYLE.PLAIN : ['!', '!!merge'].includes(this.#tag(event));
  }

  /** Of several mappings, the first wins. */
  #mergedEntries(key: YamlNode, node: YamlNode): readonly Entry[] {
    return (node.items ?? [node])
      .toReversed()
      .flatMap(({ entries }) => entries ?? this.#fail('`<<` takes a mapping or a list of mappings', key.start));
  }

  #scalar(event: ScalarEvent): YamlNode {
    const { style, valueStart, valueEnd } = event;
    const text = valueStart < 0 ? '' : getScalarValue(this.#parsed.text, event);
    const value = this.#value(event, text);
    if (typeof value === 'number' && !Number.isFinite(value)) this.#fail(`JSON has no number \`${text}\``, valueStart);
    if (isWordWithInvisible(text)) this.#remark('invisible-character', { value, start: valueStart, end: valueEnd });
    else if (style === SCALAR_STYLE.PLAIN && INVISIBLE_CHARACTER.test(text.charAt(0)))
      this.#remark('invisible-indent', { value, start: valueStart, end: valueEnd });
    if (style === SCALAR_STYLE.SINGLE_QUOTED || style === SCALAR_STYLE.DOUBLE_QUOTED)
      return { value, start: valueStart - 1, end: valueEnd + 1 };
    const node = { value, start: style === SCALAR_STYLE.PLAIN ? valueStart : this.#header(valueStart), end: valueEnd };
    if (typeof value === 'boolean' && BOOLEAN_WORD.test(text)) this.#remark('yaml-boolean', node);
    return node;
  }

  #value(event: ScalarEvent, text: string): YamlScalar {
    if (event.tagStart < 0) return event.style === SCALAR_STYLE.PLAIN ? plainValue(text) : text;
    const value = taggedValue(this.#tag(event), text);
    return value === undefined ? this.#fail(`the value is not a ${this.#tag(event)}`, event.tagStart) : value;
  }

  #tag({ tagStart, tagEnd }: ScalarEvent): string {
    return this.#parsed.text
      .slice(tagStart, tagEnd)
      .replace(/%([\da-f]{2})/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)))
      .replace(/^!<tag:yaml\.org,2002:(\w+)>$/, '!!$1');
  }

  /** The offset of the `|` or `>` in the line before the content of a block scalar. */
  #header(content: number): number {
    const { text } = this.#parsed;
    const line = text.lastIndexOf('\n', content - 2) + 1;
    return line + Math.max(0, text.slice(line, content).search(/[|>][-+\d]*\s*(?:#|$)/));
  }

  #remark(code: Remark['code'], node: YamlNode): void {
    if (this.#openAliases === 0) this.remarks.push({ code, node });
  }

  #fail(message: string, offset: number): never {
    throw new SyntaxFault(message, this.#parsed.originalOffset(offset));
  }
}
