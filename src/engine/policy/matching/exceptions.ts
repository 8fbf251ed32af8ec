/** Which requests an exception is for. `#compiler/native` says the same in CEL, and a test compares the two. */
import { type Json, stringAt } from '#engine/values';
import type { CompiledException, CompiledPolicies } from '../compiled/format.ts';
import type { Attributes } from './attributes.ts';
import {
  CLAIM_CREATORS,
  claimPattern,
  MAX_GENERATE_NAME,
  podPattern,
  type Workloads,
  workloadByName,
} from './generated-names.ts';
import { isPattern, matchesName } from './name-patterns.ts';
import { controllerReference, type NamedObject, pluralsOf, workloadsOf } from './ownership.ts';
import { isRestored, restoredWorkloads } from './restored.ts';

/** Whether an exception is for this policy and this request. Its checks, containers, images and conditions can narrow it further. */
export function exempts(exception: CompiledException, policy: string, attributes: Attributes): boolean {
  const { object, oldObject, subresource, operation, userInfo } = attributes;
  if (!isInScope(exception, policy, attributes.namespace)) return false;
  if (!exception.objects) return true;
  const { kind } = attributes.kind;
  // k8s: the requests that delete a collection have no name
  const name = attributes.name || stringAt(oldObject, 'metadata', 'name');
  const owners = [object, oldObject].flatMap((one) => workloadsOf(one, kind, exception.namespaces !== undefined));
  const isOrphan = ![object, oldObject].some(controllerReference);
  const own = [{ kind, name }, ...owners, ...(isOrphan ? restoredWorkloads(object, { kind, name }) : [])];
  if (
    exception.objects.some((named) => own.some((one) => one.kind === named.kind && matchesName(named.name, one.name)))
  )
    return true;
  if (owners.some((owner) => owner.kind === 'Pod' && coversName(exception, 'pods', owner.name))) return true;
  const showsNoOwner =
    kind === 'PersistentVolumeClaim'
      ? operation !== 'CREATE' || CLAIM_CREATORS.includes(userInfo.username ?? '') || isRestored(object)
      : subresource !== '' && kind !== 'Pod';
  return showsNoOwner && coversName(exception, attributes.resource.resource, name);
}

/** A request as a record has it. `resource` is a plural without its group. */
interface Named extends Readonly<Record<'policy' | 'namespace' | 'resource' | 'name', string>> {
  readonly check?: string | undefined;
}

/** The same where only names are known, as in a report. The containers of a request are not known there, so all count. */
export function exemptsByName(exception: CompiledException, named: Named): boolean {
  const { policy, check, namespace, resource, name } = named;
  if (check !== undefined && !exceptsCheck(exception, policy, check)) return false;
  return isInScope(exception, policy, namespace) && (!exception.objects || coversName(exception, resource, name));
}

/** Whether an object of a resource is one of `objects`, or has a name that a controller generates for one of them. */
export function isNamedAfter(objects: readonly NamedObject[], resource: string, name: string): boolean {
  const candidates = objects.filter((one) => name.includes(one.name.slice(0, MAX_GENERATE_NAME)));
  const owner = workloadByName({ kind: CONTROLLED_KINDS.get(resource) ?? '', name });
  return (
    coversName({ objects: candidates, namespaces: [] }, resource, name) ||
    candidates.some((one) => one.kind === owner.kind && one.name === owner.name)
  );
}

const CONTROLLED_KINDS: ReadonlyMap<string, string> = new Map([
  ['jobs', 'Job'],
  ['replicasets', 'ReplicaSet'],
]);

/** Whether an exception is for this check of this policy, for all containers or for some. */
export function exceptsCheck({ policies, checks }: CompiledException, policy: string, check: string): boolean {
  return policies.includes(policy) && (!checks || checks.includes(check));
}

/** Whether it lets its requests pass all of its policies, whatever fails in them. */
export function isWholeException(exception: CompiledException): boolean {
  return !exception.checks && !exception.containers && !namesValues(exception);
}

/** Whether an exception has `images`, `matchConditions` or `containerValues`. Functions that read only bundle format 4 know none. */
export function namesValues({ images, matchConditions, containerValues }: CompiledException): boolean {
  return (images ?? matchConditions ?? containerValues) !== undefined;
}

/** What of an exception decides which requests pass, for digests. An exception without the fields of format 5 keeps its digest. */
export function scopeOfException(exception: CompiledException): readonly Json[] {
  const { namespaces = [], objects = [], checks = [], containers = [], images = [], matchConditions = [] } = exception;
  const values = namesValues(exception) ? [images, matchConditions.map(({ expression }) => expression.source)] : [];
  return [
    namespaces,
    objects,
    checks,
    containers,
    ...values,
    ...(exception.containerValues ? [exception.containerValues] : []),
  ];
}

/** Whether an exception has checks, containers or a pattern. Functions that read only bundle format 3 know none of these. */
export function hasNarrowExceptions({ exceptions = [] }: CompiledPolicies): boolean {
  return exceptions.some(
    (one) =>
      !isWholeException(one) ||
      [...(one.namespaces ?? []), ...(one.objects ?? []).map(({ name }) => name)].some(isPattern),
  );
}

function isInScope({ policies, namespaces }: CompiledException, policy: string, namespace: string): boolean {
  return policies.includes(policy) && (!namespaces || namespaces.some((one) => matchesName(one, namespace)));
}

/** k8s: no Pod or claim has a longer name. The limit bounds the backtracking of a pattern with `*`. */
const MAX_NAME = 253;

function coversName(exception: Workloads, resource: string, name: string): boolean {
  if (exception.objects?.some((one) => matchesName(one.name, name) && pluralsOf(one.kind).includes(resource)))
    return true;
  const pattern = GENERATED_NAMES.get(resource)?.(exception);
  return pattern !== undefined && name.length <= MAX_NAME && new RegExp(pattern).test(name);
}

/** Builds, by resource, a regular expression for the objects that are named after an exception's workloads. */
export const GENERATED_NAMES: ReadonlyMap<string, (exception: Workloads) => string | undefined> = new Map([
  ['pods', podPattern],
  ['persistentvolumeclaims', claimPattern],
]);

/** What is added to the message of a validation that an exception lets pass. */
export function exceptionNote({ name, expires }: CompiledException): string {
  return `(allowed by exception '${name}' until ${expires})`;
}

/** A message can quote an object, whose author can make it look like a note. With the colon it is none, wherever the message is cut. */
export function withoutForgedNotes(message: string): string {
  return message.replaceAll("(allowed by exception '", "(allowed by exception: '");
}

const NOTE = / \(allowed by exception '([a-z0-9.-]{1,253})' until [\dTZ:.-]{20,24}\)$/;

/** The names of the exceptions whose notes end a message. There are several where each covers other containers. */
export function notedExceptions(message: string): readonly string[] {
  return notesOf(message).names;
}

/** Shortens a message, but not the notes of exceptions: reports read them. */
export function keepingNote(message: string, shorten: (text: string) => string): string {
  const { start } = notesOf(message);
  return shorten(message.slice(0, start)) + message.slice(start);
}

/** In a stored record, a message can imitate any number of notes. */
const MAX_NOTES = 8;

function notesOf(message: string): { readonly start: number; readonly names: readonly string[] } {
  const names: string[] = [];
  let start = message.length;
  while (names.length < MAX_NOTES) {
    const note = NOTE.exec(message.slice(0, start));
    if (!note) break;
    names.unshift(note[1] ?? '');
    start = note.index;
  }
  return { start, names };
}
