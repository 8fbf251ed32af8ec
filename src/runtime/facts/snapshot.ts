/**
 * Reads snapshots, and answers a review's needs from them. A snapshot is the facts of a cluster as one document, pushed
 * into the store or given to the command as a file:
 *
 * `{"facts": 1, "time": …, "namespaces": […], "params": {"v1/ConfigMap": […]}, "access": {…}}`
 *
 * It may have `rbac` in place of `access`. What a missing object means depends on `time`:
 *
 * - With a `time`, the document knows what there was then. An object that it lacks may be younger, so it is unknown.
 *   Only a param counts as absent, if the snapshot knows its namespace or it has none: see `hasLookedFor`.
 * - Without one, the document describes the whole cluster as it is. An object that it lacks does not exist.
 *
 * A section that is missing was never looked at. `facts` is the version:
 *
 * - Version 2 adds the `scope` that was read, `created` with the time of each namespace, and the sealed `secrets`.
 * - Version 3 adds `objects`, for look-ups.
 * - Version 8 has the same sections. Its sender's note names `sources` that are old or incomplete.
 *
 * `snapshots/document.ts` writes version 8. Released functions refuse an unknown version or member, so a new one needs
 * a new store format.
 */

import { labelsOf, parseSelector, selectorMatches } from '#engine/kubernetes';
import {
  type AccessAnswer,
  type AccessNeed,
  type Fact,
  type Facts,
  type Needs,
  NO_FACTS,
  type ParamNeed,
} from '#engine/policy';
import { readBy } from '#engine/schema';
import { isObject, type Json, type JsonObject, objectAt, objectsAt, own, stringAt } from '#engine/values';
import { type AccessRules, decideAccess, readAccessRules } from './access-rules.ts';
import { FactError } from './fact-source.ts';
import { NARROWING_KEY } from './narrowing.ts';
import { fromNameList, UNSERVED_KINDS, unservedKind } from './presence.ts';
import { decideByRbac, type Rbac, readRbac } from './rbac.ts';
import { type FactsScope, type ParamScope, paramNeedOf, scopesFor } from './scope.ts';
import { FACTS_SCOPE } from './scope-schema.ts';
import { type NameMap, paramsSection, type SectionChanges, type ShardedList, selectWithChanges } from './sections.ts';
import { SENDER_NOTE, SENDER_NOTE_KEY, type SenderNote } from './sender-note.ts';
import { answerLookup } from './snapshot-objects.ts';
import { NAMESPACES_SOURCE, paramSource, RBAC_SOURCE, refuseLeftOut, stateOfSource } from './sources.ts';
import { objectsWhere } from './value-index.ts';

/** A snapshot after it was checked and indexed. Its lists must not change: they are indexed by identity. */
export interface Snapshot {
  /** When the facts were read, in milliseconds since the epoch. */
  readonly time?: number;
  readonly namespaces?: NameMap<JsonObject>;
  /** The params by `<apiVersion>/<Kind>`. */
  readonly params: ReadonlyMap<string, readonly JsonObject[]>;
  /** A list for each look-up of the scope, in its order. */
  readonly objects?: readonly (readonly JsonObject[])[];
  /** Set in a compact snapshot. It reads the lists that are left empty in `params` and `objects` from the shards. */
  readonly shardedList?: ShardedList;
  readonly access?: AccessRules;
  readonly rbac?: Rbac;
  /** What was looked for. If absent, each kind in `params` was read whole. */
  readonly scope?: FactsScope;
  /** When each namespace was created, in milliseconds since the epoch. */
  readonly created?: NameMap<number>;
  /** What the sender says of this snapshot, such as which sources are old (`sender-note.ts`). */
  readonly sender?: SenderNote;
  /** Its Secrets, if the reader has no key for them. */
  readonly sealedSecrets?: string;
  /** What has changed in `params` and `objects`, by section (changes.ts). */
  readonly changes?: ReadonlyMap<string, SectionChanges>;
}

/** The most bytes that a snapshot may have in the store. A larger one is not read. */
export const MAX_PACKED_FACTS_BYTES = 16 * 1024 * 1024;

/**
 * Store format 5: a marker that is stored, with a `time`, in place of a snapshot that is too large for a sender to
 * upload through the function.
 */
export const TOO_LARGE_SNAPSHOT = { facts: 5, isTooLarge: true } as const;
export const TOO_LARGE_MESSAGE =
  'the snapshot is too large: bind fewer params, or look up fewer fields, and run `postern sync --forget-previous`';

/** How a probe's report begins if the instance keeps an earlier snapshot. `status` knows the case by these words. */
export const REFUSED_SNAPSHOT = "an instance of the function refuses the store's snapshot";

/** Checks a parsed document, and indexes it as a `Snapshot`. Throws `FactError` if it is malformed. */
export function readSnapshot(document: Json): Snapshot {
  if (!isObject(document)) throw malformed('it is not an object');
  const version = own(document, 'facts');
  if (version !== 1 && version !== 2 && version !== 3 && version !== 8)
    throw malformed(`\`facts\` must be 1, 2, 3 or 8, its version, not \`${String(version)}\``);

  const knownMembers = [
    'facts',
    'time',
    'namespaces',
    'params',
    'access',
    'rbac',
    ...(version >= 2 ? ['scope', 'created', 'secrets'] : []),
    ...(version >= 3 ? ['objects'] : []),
  ];
  for (const key of Object.keys(document))
    if (!knownMembers.includes(key)) throw malformed(`unknown member \`${key}\``);

  const time = readTime(own(document, 'time'));
  const namespaces = own(document, 'namespaces');
  const access = own(document, 'access');
  const rbac = own(document, 'rbac');
  const params = readParams(own(document, 'params'));
  const [note] = params.get(SENDER_NOTE_KEY) ?? [];
  return {
    ...(time === undefined ? {} : { time }),
    ...(namespaces === undefined ? {} : { namespaces: readNamespaces(namespaces) }),
    params,
    ...(note && { sender: readNote(note) }),
    ...(access === undefined ? {} : { access: readAccessRules(access) }),
    ...(rbac === undefined ? {} : { rbac: readRbac(rbac) }),
    ...(version >= 2 ? readScope(document) : {}),
    ...(version >= 3 ? { objects: readObjects(own(document, 'objects')) } : {}),
  };
}

/**
 * The snapshot cannot know a fact. If `right` is set, that is an access check which it cannot decide. Otherwise the
 * fact's namespace is not in the snapshot, and may have been created since.
 */
export class NotInSnapshot extends FactError {
  readonly right: AccessNeed | undefined;

  constructor(message: string, right?: AccessNeed) {
    super('not-covered', message);
    this.right = right;
  }
}

/** Answers all of a review's needs from the snapshot. Throws `FactError` when the snapshot cannot know one. */
export function answerFrom(snapshot: Snapshot, needs: Needs): Facts {
  return {
    namespaces: new Map(needs.namespaces.map((name) => [name, namespaceFact(snapshot, name)])),
    params: new Map(needs.params.map((need) => [need.key, paramFact(snapshot, need)])),
    ...(needs.objects && { objects: new Map(needs.objects.map((need) => [need.key, answerLookup(snapshot, need)])) }),
    access: new Map(needs.access.map((need) => [need.key, accessFact(snapshot, need)])),
  };
}

function namespaceFact(snapshot: Snapshot, name: string): Fact<JsonObject> {
  // What was left out for its size is named by its namespace, or by `''` if it has none.
  refuseLeftOut(snapshot.sender, NAMESPACES_SOURCE, [name, '']);
  return toFact(snapshot, requireCovered(snapshot.namespaces, 'namespaces').get(name), `namespace \`${name}\``);
}

function paramFact(snapshot: Snapshot, need: ParamNeed): Fact<readonly JsonObject[]> {
  refuseLeftOut(snapshot.sender, paramSource(need), [need.namespace ?? '']);

  const params = findParams(snapshot, need);
  if ('error' in params) return params.error;
  if (!params.objects && hasLookedFor(snapshot, need)) return { kind: 'absent' };
  return toFact(snapshot, params.objects, `${need.kind} \`${need.name ?? '*'}\``);
}

function accessFact(snapshot: Snapshot, need: AccessNeed): Fact<AccessAnswer> {
  const what = `access to ${need.verb} ${need.resource?.resource ?? 'a URL path'}`;
  return toFact(snapshot, accessIn(snapshot, need), what, need);
}

/** Wraps a value as a fact. A missing one is absent in a snapshot without a time, and throws in one with a time. */
function toFact<T>({ time }: Snapshot, value: T | undefined, what: string, right?: AccessNeed): Fact<T> {
  if (value !== undefined) return { kind: 'found', value };
  if (time === undefined) return { kind: 'absent' };

  const taken = new Date(time).toISOString();
  throw new NotInSnapshot(`${what} is not in the cluster's facts of ${taken}: push newer ones`, right);
}

/** Answers an access question by RBAC, or by the access rules if the snapshot has no RBAC. `undefined` if unknown. */
function accessIn({ rbac, access, sender }: Snapshot, need: AccessNeed): AccessAnswer | undefined {
  if (!rbac) return decideAccess(requireCovered(access, 'access rules'), need);

  // Roles only add rights, so roles that were left out for their size cannot undo an "Allow".
  const answer = decideByRbac(rbac, need);
  if (answer?.decision !== 'Allow') refuseLeftOut(sender, RBAC_SOURCE, ['', need.resource?.namespace ?? '']);
  return answer;
}

export interface MissingParam {
  readonly scope: ParamScope;
  /** The cluster does not even serve its kind. */
  readonly isUnserved: boolean;
}

/** Returns the params that were looked for, and found nowhere. Secrets that are still sealed are not among them. */
export function missingParamsIn(snapshot: Snapshot): readonly MissingParam[] {
  const isWhole = (scope: ParamScope): boolean => !stateOfSource(snapshot.sender, paramSource(scope))?.leftOut;
  const readable = snapshot.scope?.params.filter(
    (scope) => snapshot.params.has(`${scope.apiVersion}/${scope.kind}`) && isWhole(scope),
  );

  return (readable ?? []).flatMap((scope) => {
    const found = findParams(snapshot, paramNeedOf(scope));
    return 'error' in found || !found.objects ? { scope, isUnserved: 'error' in found } : [];
  });
}

/**
 * Whether a param that the snapshot lacks is really absent. That is so if it has no namespace, if its namespace existed
 * when the snapshot was taken, or if the scope names that namespace.
 */
function hasLookedFor({ scope, created, namespaces }: Snapshot, need: ParamNeed): boolean {
  const { namespace } = need;
  if (namespace === undefined || created?.has(namespace) || namespaces?.has(namespace)) return true;
  return scope !== undefined && scopesFor(scope, need).some((param) => param.namespace === namespace);
}

/** Returns a section, or throws a `not-covered` error if the snapshot lacks it. */
function requireCovered<T>(section: T | undefined, what: string): T {
  if (section === undefined) throw new FactError('not-covered', `the cluster's facts hold no ${what}`);
  return section;
}

/** Returns the request's namespace as a fact for the engine's first round, or no facts if the snapshot lacks it. */
export function atHandIn(snapshot: Snapshot, namespace: string | undefined): Facts {
  const object = namespace === undefined ? undefined : snapshot.namespaces?.get(namespace);
  if (namespace === undefined || !object) return NO_FACTS;
  return { ...NO_FACTS, namespaces: new Map([[namespace, { kind: 'found', value: object }]]) };
}

/**
 * Finds the params that fit a need; `objects` is `undefined` if there are none. A kind that is not served, or an
 * invalid selector, gives an `error` fact. Throws `FactError` if the snapshot did not look for them.
 */
function findParams(
  snapshot: Snapshot,
  need: ParamNeed,
): { readonly objects: readonly JsonObject[] | undefined } | { readonly error: Fact<never> } {
  const { apiVersion, kind, namespace, name, selector } = need;

  // Throw unless the scope has these params.
  if (snapshot.scope)
    requireCovered(
      scopesFor(snapshot.scope, need)[0],
      `${kind} ${name === undefined ? 'of this selector' : `\`${name}\``}`,
    );
  if (fromNameList(snapshot.params.get(UNSERVED_KINDS))?.includes(`${apiVersion}/${kind}`))
    return { error: unservedKind(need) };

  const type = `${apiVersion}/${kind}`;

  // Take the params of this kind in the namespace, with the changes since the base.
  const candidates = selectWithChanges(
    snapshot.shardedList?.(paramsSection(type), namespace) ??
      requireCovered(snapshot.params.get(type), `\`${type}\` objects`),
    snapshot.changes?.get(paramsSection(type)),
    (objects) => inNamespace(objects, namespace),
  );

  if (name !== undefined) {
    const named = candidates.find((object) => stringAt(object, 'metadata', 'name') === name);
    return { objects: named && [named] };
  }

  const parsed = parseSelector(selector ?? {});
  if ('error' in parsed) return { error: { kind: 'error', message: parsed.error } };
  const selected = candidates.filter((object) => selectorMatches(parsed, labelsOf(object)));
  return { objects: selected.length > 0 ? selected : undefined };
}

function inNamespace(objects: readonly JsonObject[], namespace: string | undefined): readonly JsonObject[] {
  if (namespace === undefined) return objects;
  return objectsWhere(objects, { path: ['metadata', 'namespace'], values: [namespace], match: 'equal' });
}

/** Reads `scope` and `created`. The scope's narrowing is stored apart, among the `params`, and is put back here. */
function readScope(document: JsonObject): Pick<Snapshot, 'scope' | 'created'> {
  const narrowing = objectAt(objectsAt(document, 'params', NARROWING_KEY)[0], 'narrowing');
  const read = readBy(FACTS_SCOPE, narrowing ? { ...objectAt(document, 'scope'), narrowing } : own(document, 'scope'));
  if ('faults' in read) throw malformed(`in \`scope\`, ${read.faults[0]?.message}`);
  const times = Object.entries(objectAt(document, 'created') ?? {});
  return { scope: read.value, created: new Map(times.map(([name, time]) => [name, Date.parse(String(time))])) };
}

function readNote(note: JsonObject): SenderNote {
  const read = readBy(SENDER_NOTE, note);
  if ('faults' in read) throw malformed(`in the note of the sender, ${read.faults[0]?.message}`);
  return read.value;
}

function readTime(value: Json | undefined): number | undefined {
  if (value === undefined) return undefined;
  const time = typeof value === 'string' ? Date.parse(value) : Number.NaN;
  if (Number.isNaN(time)) throw malformed('`time` must be a date in RFC 3339 form');
  return time;
}

function readNamespaces(value: Json): ReadonlyMap<string, JsonObject> {
  return new Map(readObjectList(value, 'namespaces').map((object) => [stringAt(object, 'metadata', 'name'), object]));
}

function readParams(value: Json | undefined): ReadonlyMap<string, readonly JsonObject[]> {
  if (value === undefined) return new Map();
  if (!isObject(value)) throw malformed('`params` is not an object of lists, named `<apiVersion>/<Kind>`');
  return new Map(Object.keys(value).map((kind) => [kind, readObjectList(own(value, kind), `params["${kind}"]`)]));
}

function readObjects(value: Json | undefined): readonly (readonly JsonObject[])[] {
  if (!Array.isArray(value)) throw malformed('`objects` is not a list');
  return value.map((list: Json, index) => readObjectList(list, `objects[${index}]`));
}

/** Checks that `value` is a list of objects with metadata. Throws `FactError`, with `place` in its message. */
export function readObjectList(value: Json | undefined, place: string): readonly JsonObject[] {
  if (!Array.isArray(value)) throw malformed(`\`${place}\` is not a list`);
  return value.map((item: Json, index) => {
    if (!isObject(item) || !objectAt(item, 'metadata'))
      throw malformed(`\`${place}[${index}]\` is not an object with metadata`);
    return item;
  });
}

function malformed(why: string): FactError {
  return new FactError('unavailable', `invalid facts: ${why}`);
}
