/**
 * A table holds the objects of one part of a snapshot, as JSON texts. It knows its size in each namespace, and which
 * objects have changed since the last base.
 *
 * A "part" is one entry of the scope, such as the ConfigMaps that one binding reads (`lists.ts`). A listing or a mirror
 * fills the table, `budget.ts` shrinks it, and `document.ts` renders it. Each method that adds, changes or drops an
 * object must update `bytes`, and add the key to `changed`: a large snapshot uploads only those keys.
 */
import { isDeepStrictEqual } from 'node:util';
import { isNestedWithin, type JsonObject, objectAt, parseJson, stringifyJson } from '#engine/values';
import { isSecret, objectKey } from '#runtime/facts';
import type { ListPart } from './lists.ts';

/**
 * A JSON text in UTF-8, held as a string with one character for each byte. So `€` takes three characters.
 *
 * Its length is its size, both in a document and in memory. In an ordinary string, a single `€` makes V8 take two bytes
 * for every character. It is also a copy, so it does not keep the API server's whole response page in memory.
 */
export type ByteText = string;

export function toByteText(value: unknown): ByteText {
  return Buffer.from(stringifyJson(value)).toString('latin1');
}

export function fromByteText(text: ByteText): JsonObject {
  return objectAt(parseJson(Buffer.from(text, 'latin1').toString())) ?? {};
}

export type TableEntry = readonly [key: string, text: ByteText];

/** Whether a part holds params that are Secrets. */
export function isOfSecrets({ subject }: ListPart): boolean {
  return subject.kind === 'params' && isSecret(subject.param);
}

/** The objects of one namespace. A Namespace object is in its own; other objects without a namespace are in `''`. */
interface NamespaceGroup {
  bytes: number;
  /** By `objectKey`. */
  readonly texts: Map<string, ByteText>;
}

export class ObjectTable {
  readonly part: ListPart;
  /**
   * Whether it holds Secrets, which only `revealSecrets` returns. `get` and `entries`, from which all documents are
   * made, then return no object.
   */
  readonly holdsSecrets: boolean;
  bytes = 0;
  /**
   * The namespaces that were left out for their size, each with the key of its largest object. Only a new listing
   * brings them back.
   */
  leftOut = new Map<string, string>();
  /** The keys of the objects that nest too deeply to be judged by. */
  tooDeep = new Set<string>();
  /** The keys that have changed since a writer last cleared this. */
  readonly changed = new Set<string>();
  #groups = new Map<string, NamespaceGroup>();

  constructor(part: ListPart) {
    this.part = part;
    this.holdsSecrets = isOfSecrets(part);
  }

  /** Adds, updates or deletes an object as the API server has sent it. Returns whether the table has changed. */
  put(object: JsonObject, isDeleted = false): boolean {
    return this.putKept(objectKey(object), isDeleted ? undefined : this.part.cut(object));
  }

  /** Like `put`, for an object that is already reduced to its kept fields. `undefined` deletes the key. */
  putKept(key: string, kept: JsonObject | undefined): boolean {
    const namespace = this.#namespaceOf(key);
    if (this.leftOut.has(namespace)) return false;

    const group = this.#groups.get(namespace) ?? { bytes: 0, texts: new Map<string, ByteText>() };
    const before = group.texts.get(key);
    const text = kept && toByteText(kept);
    if (text === before) return false;

    // Copy the key. V8 may hold it as a slice of the response page, which would keep that whole page in memory.
    const keyCopy = structuredClone(key);
    if (text === undefined) group.texts.delete(key);
    else group.texts.set(keyCopy, text);
    if (kept && !isNestedWithin(kept)) this.tooDeep.add(keyCopy);
    else this.tooDeep.delete(key);
    this.changed.add(keyCopy);

    const growth = (text?.length ?? 0) - (before?.length ?? 0);
    group.bytes += growth;
    this.bytes += growth;

    // `namespace` is a slice of the original key, so take the group's name from the copy.
    if (group.texts.size === 0) this.#groups.delete(namespace);
    else this.#groups.set(this.#namespaceOf(keyCopy), group);
    return true;
  }

  /** Returns the text of an object by its `objectKey`, such as `shop/web`. Never returns a Secret. */
  get(key: string): ByteText | undefined {
    return this.holdsSecrets ? undefined : this.#findText(key);
  }

  entries(): Iterable<TableEntry> {
    return this.holdsSecrets ? [] : this.#allEntries();
  }

  /** The Secrets in plain text. Only secrets.ts may call this. */
  revealSecrets(): Iterable<TableEntry> {
    return this.holdsSecrets ? this.#allEntries() : [];
  }

  /** Returns the bytes of JSON in each namespace. */
  sizes(): readonly { readonly namespace: string; readonly bytes: number }[] {
    return [...this.#groups].map(([namespace, { bytes }]) => ({ namespace, bytes }));
  }

  /** Drops the objects of a namespace to save room. Later changes in it are ignored until `replaceBy`. */
  leaveOut(namespace: string): void {
    const { bytes = 0, texts = [] } = this.#groups.get(namespace) ?? {};
    let largest = { key: '', length: 0 };
    for (const [key, { length }] of texts) {
      if (length > largest.length) largest = { key, length };
      this.changed.add(key);
      this.tooDeep.delete(key);
    }

    this.leftOut.set(namespace, largest.key);
    this.#groups.delete(namespace);
    this.bytes -= bytes;
  }

  /** Takes the contents of a new listing. Only what differs counts as changed. Returns whether anything does. */
  replaceBy(listed: ObjectTable): boolean {
    const differing: string[] = [];
    for (const [key] of this.#allEntries()) if (listed.#findText(key) === undefined) differing.push(key);
    for (const [key, text] of listed.#allEntries()) if (this.#findText(key) !== text) differing.push(key);
    for (const key of differing) this.changed.add(key);
    const isChanged = differing.length > 0 || !isDeepStrictEqual(this.leftOut, listed.leftOut);

    this.#groups = listed.#groups;
    this.bytes = listed.bytes;
    this.leftOut = listed.leftOut;
    this.tooDeep = listed.tooDeep;
    return isChanged;
  }

  #findText(key: string): ByteText | undefined {
    return this.#groups.get(this.#namespaceOf(key))?.texts.get(key);
  }

  *#allEntries(): Generator<TableEntry> {
    for (const { texts } of this.#groups.values()) yield* texts;
  }

  /** Returns the group of a key: `shop` for `shop/web`, and `''` for `web`. A Namespace is in the group of its name. */
  #namespaceOf(key: string): string {
    return this.part.subject.kind === 'namespaces' ? key : key.slice(0, Math.max(key.indexOf('/'), 0));
  }
}
