/** The object that somebody asks about, as kubectl would name it, and which records concern it. */
import { InputError } from '#engine/diagnostics';
import { BUILTIN_RESOURCES } from '#engine/kubernetes';
import { kindOfShortName } from '#engine/kubernetes/short-names.ts';
import {
  HASH_LABELS,
  isNamedAfter,
  JOB_SUFFIX,
  MAX_GENERATE_NAME,
  type NamedObject,
  pluralsOf,
  withSampleSuffix,
} from '#engine/policy';
import { hasGeneratedName, type RequestRecord } from '#runtime/bundle';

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
  const row = BUILTIN_RESOURCES.find((known) => isNamed(known) && (group ?? known.group) === known.group);
  if (!row) return { kind: word, name, ...(group !== undefined && { group }) };

  return { kind: row.kind, name, group: row.group, builtin: { resource: row.resource, namespaced: row.namespaced } };
}

/** `possible`: only a name points to the object, and could also be that of another. */
export type Relation = 'certain' | 'possible' | 'none';

/** Whether a record of any namespace is about the object, or about what its controller creates. */
export function relationOf(asked: AskedObject, record: RequestRecord): Relation {
  const [, resource = '', group = ''] = /^([^./]*)\.?([^/]*)/.exec(record.resource) ?? [];
  const { name } = record;
  const workload = workloadOf(record);
  const isOwnResource = isResourceOf(asked, resource) && (asked.group ?? group) === group;

  // Such a record has the name of one of the Pods that it counts, but its count and times are those of all.
  const isOfSeveral = record.count > 1 && 'byWorkload' in record;

  if (isOwnResource && name === asked.name && !isOfSeveral) return 'certain';
  if (workload?.name === asked.name && isKindOf(asked, workload.kind)) return 'certain';

  // A roll-up before store format 9 has lost that mark.
  if (record.count > 1 && workload && hasGeneratedName(record) && (isOfSeveral || resource === 'pods')) {
    if (isOwnResource) return possibleIf(hasGeneratedName({ ...record, name: asked.name }));
    if (BETWEEN.includes(asked.kind) && mayOwn(workload, asked)) return 'possible';
  }

  if (isOwnResource && name !== undefined) return possibleIf(canBeNamed(name, asked.name));
  // The patches of a workload's Pods have no name. Any of them can be the one in question.
  if (isOwnResource) return possibleIf(workload !== undefined && mayOwn(workload, asked));
  if (!asked.builtin) return 'none';

  // A Pod's record names only the workload above its ReplicaSet or Job.
  if (workload && resource === 'pods' && BETWEEN.includes(asked.kind) && mayOwn(workload, asked))
    return possibleIf(name === undefined || mayOwn(asked, { kind: 'Pod', name: withSampleSuffix(name) }));
  // The claim of a Pod names only that Pod, and the Pod of a CronJob's manual run only its Job.
  if (workload) return possibleIf(mayOwn(asked, workload));

  // `exec` and the claim of a StatefulSet show no owner, and a record before store format 8 has none.
  const kind = BUILTIN_RESOURCES.find((row) => row.resource === resource && row.group === group)?.kind;
  return possibleIf(kind !== undefined && name !== undefined && mayOwn(asked, { kind, name: withSampleSuffix(name) }));
}

const BETWEEN: readonly string[] = ['ReplicaSet', 'Job'];

const possibleIf = (isPossible: boolean): Relation => (isPossible ? 'possible' : 'none');

/** k8s: the Pod of an indexed Job has `-<index>-` within its `generateName`, with up to five digits. */
const KEPT_OF_JOB_NAME = MAX_GENERATE_NAME - '-99999-'.length;

/** Whether the controller of `owner` gives names like that of `child`. */
function mayOwn(owner: NamedObject, child: NamedObject): boolean {
  const suffix = child.name.startsWith(owner.name) ? child.name.slice(owner.name.length) : '';

  switch (child.kind) {
    case 'ReplicaSet':
      return Object.hasOwn(HASH_LABELS, owner.kind) && /^-[a-z\d]+$/.test(suffix);
    case 'Job':
      return owner.kind === 'CronJob' && new RegExp(`^${JOB_SUFFIX}$`).test(suffix);
    case 'PersistentVolumeClaim':
      return owner.kind === 'StatefulSet' && /^(.+)-\d+$/.exec(child.name)?.[1]?.endsWith(`-${owner.name}`) === true;
    case 'Pod':
      if (owner.kind === 'Job' && owner.name.length > KEPT_OF_JOB_NAME)
        return child.name.startsWith(owner.name.slice(0, KEPT_OF_JOB_NAME));
      return isNamedAfter([owner], 'pods', child.name);
    default:
      return false;
  }
}

function isResourceOf({ kind, builtin }: AskedObject, resource: string): boolean {
  return builtin ? resource === builtin.resource : resource === kind || pluralsOf(kind).includes(resource);
}

function isKindOf({ kind, builtin }: AskedObject, other: string): boolean {
  return builtin ? other === kind : other.toLowerCase() === kind || pluralsOf(other).includes(kind);
}

/** Before a name is generated, a record has `<generateName>*`. */
function canBeNamed(recorded: string, name: string): boolean {
  if (!recorded.endsWith('*')) return false;
  const prefix = recorded.slice(0, -1).slice(0, MAX_GENERATE_NAME);
  return name.startsWith(prefix) && name.length === withSampleSuffix(recorded).length;
}

function workloadOf({ workload }: RequestRecord): NamedObject | undefined {
  const [, kind, name] = /^([^/]+)\/(.+)$/.exec(workload ?? '') ?? [];
  return kind === undefined || name === undefined ? undefined : { kind, name };
}
