/** The object that somebody asks about, as kubectl would name it, and which records concern it. */
import { InputError } from '#engine/diagnostics';
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { kindOfShortName } from '#engine/kubernetes/short-names.ts';
import { isNamedAfter, MAX_GENERATE_NAME, type NamedObject, pluralsOf, withSampleSuffix } from '#engine/policy';
import type { RequestRecord } from '#runtime/bundle';

export interface AskedObject {
  /** The built-in kind; for any other, the word that was given, in lower case. */
  readonly kind: string;
  readonly name: string;
  /** Absent for a kind that is not built in. */
  readonly builtin?: { readonly resource: string; readonly namespaced: boolean };
  /** Absent if any API group may have the kind. */
  readonly group?: string;
}

/** Reads `deploy/web`, `Deployment/web`, `deployments.apps/web` or `rollouts.v1alpha1.argoproj.io/web`. Throws `InputError`. */
export function askedObject(text: string): AskedObject {
  const [, type, name] = /^([a-z][a-z\d.-]*)\/([^/]+)$/i.exec(text) ?? [];
  if (type === undefined || name === undefined)
    throw new InputError('name one object as <kind>/<name>, like deploy/web');

  const [word = '', ...rest] = type.toLowerCase().split('.');
  const group =
    rest.length === 0 ? undefined : rest.slice(/^v\d+(?:(?:alpha|beta)\d+)?$/.test(rest[0] ?? '') ? 1 : 0).join('.');

  const isNamed = ({ kind, resource }: { kind: string; resource: string }): boolean =>
    kind === kindOfShortName(word) || kind.toLowerCase() === word || resource === word;
  const row = BUILTIN_RESOURCES.find((one) => isNamed(one) && (group ?? one.group) === one.group);
  if (!row) return { kind: word, name, ...(group !== undefined && { group }) };

  return { kind: row.kind, name, group: row.group, builtin: { resource: row.resource, namespaced: row.namespaced } };
}

/** A record names only the workload above these, so their Pods are found by name. */
const BETWEEN: readonly string[] = ['ReplicaSet', 'Job'];

/** Whether a record of any namespace is about the object, or about what its controller creates. */
export function concerns(asked: AskedObject, record: RequestRecord): boolean {
  const [, resource = '', group = ''] = /^([^./]*)\.?([^/]*)/.exec(record.resource) ?? [];
  const isOwnResource = isResourceOf(asked, resource) && (asked.group ?? group) === group;
  if (isOwnResource && record.name !== undefined) return canBeNamed(record.name, asked.name);

  const workload = workloadOf(record);
  if (workload?.name === asked.name && isKindOf(asked, workload.kind)) return true;
  if (!asked.builtin) return false;

  // The patches of a workload's Pods have no name. Any of them can be the one in question.
  if (record.name === undefined)
    return workload !== undefined && isNamedAfter([workload], asked.builtin.resource, asked.name);

  // `exec` shows no owner, and an older function recorded none.
  if (workload && !BETWEEN.includes(asked.kind)) return false;
  const isBuiltin = BUILTIN_RESOURCES.some((row) => row.resource === resource && row.group === group);
  return isBuiltin && isNamedAfter([asked], resource, withSampleSuffix(record.name));
}

function isResourceOf({ kind, builtin }: AskedObject, resource: string): boolean {
  return builtin ? resource === builtin.resource : resource === kind || pluralsOf(kind).includes(resource);
}

function isKindOf({ kind, builtin }: AskedObject, other: string): boolean {
  return builtin ? other === kind : other.toLowerCase() === kind || pluralsOf(other).includes(kind);
}

/** Before a name is generated, a record has `<generateName>*`. */
function canBeNamed(recorded: string, name: string): boolean {
  if (recorded === name || !recorded.endsWith('*')) return recorded === name;
  const prefix = recorded.slice(0, -1).slice(0, MAX_GENERATE_NAME);
  return name.startsWith(prefix) && name.length === withSampleSuffix(recorded).length;
}

function workloadOf({ workload }: RequestRecord): NamedObject | undefined {
  const [, kind, name] = /^([^/]+)\/(.+)$/.exec(workload ?? '') ?? [];
  return kind === undefined || name === undefined ? undefined : { kind, name };
}
