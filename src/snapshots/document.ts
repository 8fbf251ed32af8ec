/**
 * Renders the JSON of a snapshot, and of its changes. It reuses the JSON texts that the tables hold.
 *
 * `layOutSections` assigns the tables to sections, and `wholeText` or `renderChanges` renders those.
 * `runtime/facts/snapshot.ts` and `changes.ts` read the result. They refuse an unknown top-level member, but ignore an
 * unknown kind in `params`. So new information goes there, under a made-up kind (`notesOf`), and needs no new format.
 */
import type { CompiledLookup } from '#engine/policy';
import { groupBy, type JsonObject, order, stringAt } from '#engine/values';
import {
  type FactsScope,
  NAMESPACES_SECTION,
  NARROWING_KEY,
  OVERSIZED,
  objectsSection,
  oversizedEntry,
  paramsSection,
  RBAC_RESOURCES,
  rbacSection,
  SEEN_NAMESPACES,
  toNameList,
  UNSERVED_KINDS,
} from '#runtime/facts';
import { type Content, isTooLarge } from './contents.ts';
import { type ByteText, fromByteText, type ObjectTable, type TableEntry, toByteText } from './table.ts';

/** All that a snapshot is made from. */
export interface SnapshotDraft {
  /** What was asked for. */
  readonly scope: FactsScope;
  readonly contents: readonly Content[];
  /** Whether the cluster has authorizers beside RBAC. */
  readonly otherAuthorizers: boolean;
  /** Which namespaces of the scope the cluster has, as far as that was looked for. */
  readonly named: ReadonlyMap<string, boolean | undefined>;
}

/**
 * Where the objects of a draft go in the document. A "section" is one list of objects there: the namespaces, the params
 * of one kind, one look-up, or one RBAC resource.
 */
export interface SectionLayout {
  /** The part of the draft's scope of which something is known. */
  readonly scope: FactsScope;
  /**
   * The tables of each section. A kind of params has one table for each entry of the scope, and an object can be in
   * several of them.
   */
  readonly sections: ReadonlyMap<string, readonly ObjectTable[]>;
  /** postern's own entries among the `params`. */
  readonly notes: JsonObject;
  readonly otherAuthorizers: boolean;
}

/** The member `facts` of each snapshot, base and document of changes that is written. */
export const SNAPSHOT_VERSION = 8;

/** This section is never rendered: a snapshot has its Secrets sealed, in a member of their own (see `secrets.ts`). */
const SECRETS_SECTION = paramsSection('v1/Secret');

/**
 * Assigns the draft's tables to the sections of the document, and reduces the scope to the entries that have a table.
 * RBAC is kept only if all of its lists have one.
 */
export function layOutSections({ scope, contents, otherAuthorizers, named }: SnapshotDraft): SectionLayout {
  const knownTables = contents.flatMap(({ table }) => table ?? []);
  const subjects = knownTables.map(({ part }) => part.subject);
  const params = subjects.flatMap((subject) => (subject.kind === 'params' ? [subject.param] : []));
  const lookups = subjects.flatMap((subject) => (subject.kind === 'lookup' ? [subject.lookup] : []));
  const access = subjects.filter(({ kind }) => kind === 'rbac').length === RBAC_RESOURCES.length;
  const namespaces = scope.namespaces && subjects.some(({ kind }) => kind === 'namespaces');

  const keptTables = knownTables.filter(({ part }) => access || part.subject.kind !== 'rbac');
  const sections = new Map<string, readonly ObjectTable[]>(groupBy(keptTables, (table) => sectionOf(table, lookups)));

  // A kind of params that could not be read still gets an empty section. The returned scope leaves it out, so readers
  // do not take that for "no such params".
  for (const { apiVersion, kind } of scope.params) {
    const section = paramsSection(`${apiVersion}/${kind}`);
    sections.set(section, sections.get(section) ?? []);
  }

  const { narrowing } = scope;
  return {
    scope: { namespaces, access, params, ...(lookups.length > 0 && { lookups }), ...(narrowing && { narrowing }) },
    sections,
    notes: notesOf(contents, named, narrowing),
    otherAuthorizers,
  };
}

function sectionOf({ part: { subject } }: ObjectTable, lookups: readonly CompiledLookup[]): string {
  switch (subject.kind) {
    case 'namespaces':
      return NAMESPACES_SECTION;
    case 'params':
      return paramsSection(`${subject.param.apiVersion}/${subject.param.kind}`);
    case 'lookup':
      return objectsSection(lookups.indexOf(subject.lookup));
    case 'rbac':
      return rbacSection(subject.resource);
  }
}

/**
 * Builds postern's own entries among the `params`: look-ups that are too large, kinds that the cluster does not serve,
 * the named namespaces that exist, and the narrowing. An entry is left out where it does not apply.
 */
function notesOf(
  contents: SnapshotDraft['contents'],
  named: SnapshotDraft['named'],
  narrowing: FactsScope['narrowing'],
): JsonObject {
  const oversized = contents.flatMap(({ part: { subject }, error }) =>
    subject.kind === 'lookup' && isTooLarge(error) ? [oversizedEntry(subject.lookup)] : [],
  );
  // Only params get `isUnserved`. A look-up that is not served gets an empty table or an error (`contents.ts`).
  const unserved = contents.flatMap(({ part: { subject }, isUnserved }) =>
    subject.kind === 'params' && isUnserved ? [`${subject.param.apiVersion}/${subject.param.kind}`] : [],
  );

  return {
    ...(oversized.length > 0 && { [OVERSIZED]: oversized }),
    ...(unserved.length > 0 && { [UNSERVED_KINDS]: toNameList(new Set(unserved)) }),
    ...(named.size > 0 && { [SEEN_NAMESPACES]: toNameList([...named.keys()].filter((name) => named.get(name))) }),
    ...(narrowing && { [NARROWING_KEY]: [{ metadata: { name: 'narrowing' }, narrowing }] }),
  };
}

/** The members of a JSON object, in order. */
type JsonMembers = readonly (readonly [name: string, value: Pieces])[];
/** A JSON text in pieces. They are never joined into one string, because a snapshot can have 64 MiB. */
export type Pieces = readonly ByteText[];

export interface WholeOptions {
  /**
   * The first members of the document. `time` and `facts` (the version) must lead, in this order, because the store
   * routes recognize a snapshot by them.
   */
  readonly head: JsonObject;
  /** Further entries of `params`. */
  readonly notes?: JsonObject;
}

/** Renders a whole snapshot, in the form that `readSnapshot` reads. */
export function wholeText(layout: SectionLayout, { head, notes = {} }: WholeOptions): Pieces {
  const { scope, sections, otherAuthorizers } = layout;
  const { narrowing: _, ...storedScope } = scope;
  const sectionText = (section: string): Pieces =>
    sortedText(sections.get(section)?.flatMap((table) => [...table.entries()]) ?? []);

  const prefix = paramsSection('');
  const params: JsonMembers = [...sections.keys()]
    .filter((section) => section.startsWith(prefix) && section !== SECRETS_SECTION)
    .map((section) => [section.slice(prefix.length), sectionText(section)]);
  const rbac: JsonMembers = RBAC_RESOURCES.map((resource) => [resource, sectionText(rbacSection(resource))]);
  const objects = (scope.lookups ?? []).map((_, index) => sectionText(objectsSection(index)));

  const members: [string, Pieces][] = jsonMembers({ ...head, scope: storedScope, created: createdOf(layout) });
  if (scope.namespaces) members.push(['namespaces', sectionText(NAMESPACES_SECTION)]);
  members.push(['params', joinMembers([...params, ...jsonMembers({ ...layout.notes, ...notes })])]);
  members.push(['objects', listText(objects)]);
  if (scope.access) members.push(['rbac', joinMembers([...rbac, ...jsonMembers({ otherAuthorizers })])]);
  return joinMembers(members);
}

/**
 * Renders the objects that were put or deleted since each table's `changed` was cleared, in the form that `readChanges`
 * reads. A key counts as deleted only if no table of its section has it. Secrets are left out.
 */
export function renderChanges({ sections }: SectionLayout, head: JsonObject): Pieces {
  const changed = [...sections].filter(
    ([section, tables]) => section !== SECRETS_SECTION && tables.some((table) => table.changed.size > 0),
  );
  const changes: JsonMembers = changed.map(([section, tables]) => [section, sectionChangesText(tables)]);

  return joinMembers([...jsonMembers(head), ['changes', joinMembers(changes)]]);
}

/** Renders the changes of one section: `{"put": [<object>, …], "deleted": ["shop/web", …]}`. */
function sectionChangesText(tables: readonly ObjectTable[]): Pieces {
  const changedKeys = new Set(tables.flatMap((table) => [...table.changed]));
  const put: Pieces[] = [];
  const deleted: string[] = [];

  for (const key of [...changedKeys].sort(order)) {
    // As in `sortedText`, the last table with the key wins.
    const text = tables.findLast((table) => table.get(key) !== undefined)?.get(key);
    if (text === undefined) deleted.push(key);
    else put.push([text]);
  }
  return joinMembers([['put', listText(put)], ...jsonMembers({ deleted })]);
}

/** Renders objects as a JSON list, sorted by key. Of two with the same key, the later one is kept. */
export function sortedText(entries: readonly TableEntry[]): Pieces {
  const texts = new Map(entries);
  return listText([...texts].sort(([a], [b]) => order(a, b)).map(([, text]) => [text]));
}

/** Maps each namespace to its `creationTimestamp`. One that is left out for its size still exists, and gets `''`. */
function createdOf({ sections }: SectionLayout): JsonObject {
  const created: [string, string][] = [];
  for (const table of sections.get(NAMESPACES_SECTION) ?? []) {
    for (const [name, text] of table.entries())
      created.push([name, stringAt(fromByteText(text), 'metadata', 'creationTimestamp')]);
    for (const name of table.leftOut.keys()) created.push([name, '']);
  }
  return Object.fromEntries(created.sort(([a], [b]) => order(a, b)));
}

function jsonMembers(object: JsonObject): [string, Pieces][] {
  return Object.entries(object).map(([name, value]) => [name, [toByteText(value)]]);
}

function joinMembers(members: JsonMembers): Pieces {
  return [
    '{',
    ...members.flatMap(([name, value], index) => [`${index ? ',' : ''}${toByteText(name)}:`, ...value]),
    '}',
  ];
}

function listText(items: readonly Pieces[]): Pieces {
  return ['[', ...items.flatMap((item, index) => (index ? [',', ...item] : item)), ']'];
}

/** Joins the pieces into UTF-8 bytes. `latin1` writes each character of a `ByteText` as the byte that it stands for. */
export function toBuffer(pieces: Pieces): Buffer {
  const buffer = Buffer.allocUnsafe(pieces.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const piece of pieces) offset += buffer.write(piece, offset, 'latin1');
  return buffer;
}
