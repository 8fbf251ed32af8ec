/** Builds the values of parsed YAML as kubectl does: the last of repeated keys wins, and a merge key overrides the keys before it. */
import { EVENT_ID, type Event, getScalarValue, SCALAR_STYLE, type ScalarEvent } from 'js-yaml';
import { INVISIBLE_CHARACTER } from '#engine/diagnostics';
import { type Json, setOwn } from '#engine/values';
import { MAX_YAML_DEPTH, type Parsed, SyntaxFault } from './yaml-events.ts';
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
  return { roots: builder.roots(), remarks: builder.remarks };
}

/** The most values, and characters in hundreds, that aliases may repeat. */
const MAX_REPEATED = 1_000_000;

/** A key or a name with an invisible character. Sentences and words of other scripts can need one, so they do not count. */
function isWordWithInvisible(text: string): boolean {
  return INVISIBLE_CHARACTER.test(text) && /^[!-~]*$/.test(text.split(INVISIBLE_CHARACTER).join(''));
}

class Builder {
  readonly remarks: Remark[] = [];
  readonly #parsed: Parsed;
  /** The index of the event that each anchor names, and of the one that each alias refers to. */
  readonly #anchors = new Map<string, number>();
  readonly #targets = new Map<Event, number>();
  #next = 0;
  #openAliases = 0;
  #repeated = 0;

  constructor(parsed: Parsed) {
    this.#parsed = parsed;
  }

  roots(): readonly YamlNode[] {
    const roots: YamlNode[] = [];
    while (this.#parsed.events[this.#next++]) while (!this.#closes()) roots.push(this.#node(0));
    return roots.filter(({ value }) => value !== null);
  }

  #closes(): boolean {
    const isEnd = this.#parsed.events[this.#next]?.type === EVENT_ID.POP;
    if (isEnd) this.#next++;
    return isEnd;
  }

  #node(depth: number): YamlNode {
    const event = this.#parsed.events[this.#next++];
    if (!event || event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT) this.#fail('a value is missing', 0);
    const anchor = event.anchorStart < 0 ? '' : this.#parsed.text.slice(event.anchorStart, event.anchorEnd);
    if (event.type === EVENT_ID.ALIAS) return this.#alias(event, anchor, event.anchorStart - 1, depth);
    if (this.#openAliases > 0)
      this.#repeated += 1 + (event.type === EVENT_ID.SCALAR ? (event.valueEnd - event.valueStart) / 100 : 0);
    else if (anchor !== '') this.#anchors.set(anchor, this.#next - 1);
    if (event.type === EVENT_ID.SCALAR) return this.#scalar(event);
    if (event.type === EVENT_ID.MAPPING) return this.#mapping(event.start, depth);
    const items: YamlNode[] = [];
    while (!this.#closes()) items.push(this.#node(depth + 1));
    return { value: items.map(({ value }) => value), start: event.start, end: event.start, items };
  }

  /** Builds the anchored value again, so that no two places of a document share an object. */
  #alias(event: Event, anchor: string, start: number, depth: number): YamlNode {
    const target = this.#targets.get(event) ?? this.#anchors.get(anchor);
    if (target === undefined) this.#fail(`unknown anchor \`${anchor}\``, start);
    if (depth > MAX_YAML_DEPTH) this.#fail(`values nest deeper than ${MAX_YAML_DEPTH} levels`, start);
    if (this.#repeated > MAX_REPEATED) this.#fail('aliases make the document too large', start);
    this.#targets.set(event, target);
    const next = this.#next;
    this.#next = target;
    this.#openAliases++;
    const node = this.#node(depth);
    this.#openAliases--;
    this.#next = next;
    return node;
  }

  #mapping(start: number, depth: number): YamlNode {
    const value: Record<string, Json> = {};
    const entries: Entry[] = [];
    let merged: Set<string> | undefined;
    while (!this.#closes()) {
      const isMerge = this.#isMergeKey();
      const key = this.#node(depth + 1);
      this.#remarkOnTag(key);
      const node = this.#node(depth + 1);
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
      if (Object.hasOwn(value, name) && !merged?.delete(name)) this.#remark('duplicate-key', key);
      entries.push({ name, key, node });
      setOwn(value, name, node.value);
    }
    return { value, start, end: start, entries };
  }

  /** Remarks on the next value if it is an expression whose `!` has become a tag. */
  #remarkOnTag(key: YamlNode): void {
    const event = this.#parsed.events[this.#next];
    if (event?.type !== EVENT_ID.SCALAR || event.tagStart < 0) return;

    if (/expression$/i.test(String(key.value)) && !this.#tag(event).startsWith('!!'))
      this.#remark('yaml-tag', { value: null, start: event.tagStart, end: event.tagEnd });
  }

  /** Whether the next key merges, if it is `<<`. */
  #isMergeKey(): boolean {
    const event = this.#parsed.events[this.#next];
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
    if (typeof value === 'boolean' && text.length < 'true'.length) this.#remark('yaml-boolean', node);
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
