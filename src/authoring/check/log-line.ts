/**
 * Reads a line of the decision log, and finds the object that it is about. The line itself does not have the object.
 *
 * `postern check --explain --decision <line>` then judges that object again, and replay.ts compares the results. The
 * line can be of any age, so any field but `event` and `resource` may be missing.
 */

import { readDocument, readText } from '#authoring/files';
import { type Io, oneLine, shellCommand } from '#authoring/output';
import { podOf } from '#authoring/simulate';
import { kubectlClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { BUILTIN_RESOURCES, builtinResource, groupResourceText, parseApiVersion } from '#engine/kubernetes';
import { isNamedAfter, type NamedObject, withSampleSuffix, workloadByName } from '#engine/policy';
import { isObject, type JsonObject, objectsAt, own, stringAt } from '#engine/values';
import { isSkipped, type ObjectToJudge } from './results.ts';
import type { Targets } from './targets.ts';

/** One line of the function's decision log, which describes one review. */
export interface LoggedReview {
  /** `pods`, `deployments.apps`. */
  readonly resource: string;
  /** Empty for objects without a namespace. */
  readonly namespace: string;
  /** Empty, or `<generateName>*`, when the API server made the name later. */
  readonly name: string;
  /** The object's controller, if the line names it. */
  readonly workload?: NamedObject;
  readonly operation: string;
  /** The bundle that decided. */
  readonly digest: string;
  /**
   * This field and the next three are empty if the line lacks them. `result` is `allowed`, `denied`, `unavailable` or
   * `invalid`.
   */
  readonly time: string;
  readonly cluster: string;
  readonly phase: string;
  readonly result: string;
  readonly revision?: number;
  readonly decisions: readonly Readonly<Record<'policy' | 'check' | 'action' | 'message', string>>[];
  /** Some lines only say that there was a patch. */
  readonly isPatched: boolean;
  readonly patchedBy: readonly string[];
  /** All that the line says about its result: `privileged-containers: Deny: …`. */
  readonly reasons: readonly string[];
}

/**
 * Reads the argument of `--decision`: the line itself, or a file that has it. Throws `InputError`, also for a line
 * about a subresource, since no cluster keeps such objects.
 */
export async function readLogLine(given: string, io: Io): Promise<LoggedReview> {
  const text = given.trimStart().startsWith('{') ? given : await readText(given, io);
  const [written = '', ...more] = text.trim().split('\n');
  if (more.length > 0) throw new InputError('--decision takes one line of the log; choose it with grep or jq');
  const record = readDocument('--decision', written);
  if (!isObject(record) || stringAt(record, 'event') !== 'review' || stringAt(record, 'resource') === '')
    throw new InputError('--decision takes a line of the log with `"event":"review"`');

  const line = loggedReview(record);
  const { resource } = line;
  if (resource.includes('/')) {
    const fix = `no cluster keeps the objects of \`${resource}\`; write the request as a test, and run \`postern test\``;
    throw new InputError([oneLine(fix), ...loggedLines(line)].join('\n'));
  }
  if (!/^[a-z\d][a-z\d.-]*$/.test(resource))
    throw new InputError(oneLine(`--decision: \`${resource}\` is not the name of a resource`));
  return line;
}

function loggedReview(record: JsonObject): LoggedReview {
  const pickStrings = <Key extends string>(object: JsonObject, ...keys: readonly Key[]) =>
    Object.fromEntries(keys.map((key) => [key, stringAt(object, key)])) as Record<Key, string>;
  const decisions = objectsAt(record, 'decisions').map((decision) =>
    pickStrings(decision, 'policy', 'check', 'action', 'message'),
  );
  const patches = objectsAt(record, 'patches');
  const [, kind, name] = /^([^/]+)\/(.+)$/.exec(stringAt(record, 'workload')) ?? [];
  const revision = own(record, 'revision');

  const reasons = [
    ...decisions.map(({ policy, action, message }) => `${policy}: ${action}: ${message}`),
    ...patches.map((patch) => `${stringAt(patch, 'policy')}: changed ${[own(patch, 'paths') ?? []].flat().join(', ')}`),
    ...objectsAt(record, 'excepted').map(
      (exception) => `${stringAt(exception, 'policy')}: did not run (exception '${stringAt(exception, 'exception')}')`,
    ),
    stringAt(record, 'undecided') || stringAt(record, 'message'),
  ];

  return {
    ...pickStrings(
      record,
      'resource',
      'namespace',
      'name',
      'operation',
      'digest',
      'time',
      'cluster',
      'phase',
      'result',
    ),
    ...(kind !== undefined && name !== undefined && { workload: { kind, name } }),
    ...(typeof revision === 'number' && { revision }),
    decisions,
    isPatched: own(record, 'operations') !== undefined,
    patchedBy: patches.map((patch) => stringAt(patch, 'policy')),
    reasons: reasons.filter(Boolean),
  };
}

/** The line's own verdict and reasons, for a terminal. */
export function loggedLines(line: LoggedReview): readonly string[] {
  const { result, isPatched, time, cluster, revision, operation, reasons } = line;
  const circumstances = [
    `${result || 'no result'}${isPatched ? ' with a patch' : ''}`,
    time && `at ${time}`,
    cluster && `in ${cluster}`,
    revision !== undefined && `by revision ${revision}`,
  ];
  return [
    oneLine(`Logged: ${circumstances.filter(Boolean).join(' ')}`),
    ...[`${operation} of ${formatLoggedObject(line)}`, ...reasons].map((text) => `  ${oneLine(text)}`),
  ];
}

/**
 * Finds among the targets the object that a line is about. For a Pod that is not there, it takes a workload that
 * creates Pods, preferably the one that the line points to.
 *
 * For an update, the old object comes from `--old`, or else from the cluster. Throws `InputError` if nothing fits.
 */
export async function subjectOfLine(line: LoggedReview, targets: Targets, io: Io): Promise<ObjectToJudge> {
  const found = await findSubject(line, targets, io);
  if (!found) {
    const fix = 'give its manifest, since a cluster does not keep what was denied';
    throw new InputError(oneLine(`found no ${formatLoggedObject(line)} among the objects: ${fix}`));
  }

  const { namespace, name, operation } = line;
  // The old object of a recorded request was stored, so it has its mutations already.
  const givenOld = found.previous?.stored ?? found.previous?.manifest;
  const needsStoredOld = operation === 'UPDATE' && found.place && isObjectOf(line, found.object);
  const identity = { kind: stringAt(found.object, 'kind'), namespace, name };
  const oldObject = givenOld ?? (needsStoredOld ? await targets.storedObject(identity) : undefined);

  // The line's namespace is only a default: a `target` that the subject has already wins.
  return {
    ...(namespace !== '' && { target: { namespace, isRequired: false } }),
    ...found,
    ...(oldObject && { oldObject }),
    ...(operation === 'DELETE' && { isDeleted: true }),
  };
}

/** Returns the line's own object, or else the best workload for its Pod. Prints the serious skips that it passes. */
async function findSubject(line: LoggedReview, targets: Targets, io: Io): Promise<ObjectToJudge | undefined> {
  let workload: ObjectToJudge | undefined;

  for await (const document of targets.subjects()) {
    if (isSkipped(document)) {
      if (document.severity !== 'harmless') io.err(`${oneLine(`skipped ${document.name}: ${document.reason}`)}\n`);
      continue;
    }
    if (isObjectOf(line, document.object)) return document;

    const canStandForPod = line.resource === 'pods' && podOf(document.object);
    if (canStandForPod && (!workload || isWorkloadOf(line, document.object))) workload = document;
  }
  return workload;
}

/** Whether an object is the workload of the line's Pod: by the line's `workload`, or else by the Pod's name. */
function isWorkloadOf({ workload, name }: LoggedReview, object: JsonObject): boolean {
  const candidate = { kind: stringAt(object, 'kind'), name: stringAt(object, 'metadata', 'name') };
  if (workload) return workload.kind === candidate.kind && workload.name === candidate.name;
  return isNamedAfter([candidate], 'pods', withSampleSuffix(name));
}

/**
 * Fetches the object of a line from a cluster. A Pod that was denied, or has no name in the log, cannot be found there,
 * so it fetches the Pod's workload instead.
 */
export async function storedSubjectsOfLine(
  line: LoggedReview,
  context: string,
  io: Io,
): Promise<readonly ObjectToJudge[]> {
  const { resource, namespace, name, workload } = line;
  const byName = name.endsWith('*') ? [] : await subjectsOfLine(line, context, io);
  if (byName.length > 0 || resource !== 'pods') return byName;

  const owner = workload ?? workloadByName({ kind: 'Pod', name: withSampleSuffix(name) });
  const known = BUILTIN_RESOURCES.find(({ kind }) => kind === owner.kind && kind !== 'Pod');
  return known ? subjectsOfLine({ resource: groupResourceText(known), namespace, name: owner.name }, context, io) : [];
}

/** Fetches the object of this name as it is in a cluster now. With an empty name, it fetches all of the resource. */
export async function subjectsOfLine(
  { resource, namespace, name }: Pick<LoggedReview, 'resource' | 'namespace' | 'name'>,
  context: string,
  io: Io,
): Promise<readonly ObjectToJudge[]> {
  const query = { resource, ...(namespace && { namespace }), ...(name && { name }) };
  return (await kubectlClient(io, context).list(query)).map((object) => ({ object }));
}

/** Builds the error for a line that came without an object. It shows what the log says, and how to get the object. */
export function withoutObject(line: LoggedReview): InputError {
  const { resource, namespace, name } = line;
  const place = namespace === '' ? [] : ['-n', namespace];
  // The name of a Role can look like a flag.
  const chosen = name.startsWith('-') ? `--field-selector=metadata.name=${name}` : name || '<name>';
  const lines = [
    ...loggedLines(line),
    'The log has no objects. Give the manifest too, or --context to take the object from the cluster, or:',
    `  ${shellCommand(['kubectl', 'get', resource, chosen, ...place])} -o yaml | postern check --explain --decision <line> -`,
  ];
  return new InputError(lines.join('\n'));
}

function formatLoggedObject({ resource, namespace, name }: LoggedReview): string {
  return `\`${resource}\` \`${namespace === '' ? '' : `${namespace}/`}${name || '<name>'}\``;
}

/**
 * Whether an object could be the one of the line. What is not known does not count against it: the resource of a custom
 * kind, a namespace that the manifest lacks, or a name that the line lacks.
 */
function isObjectOf({ resource, namespace, name }: LoggedReview, object: JsonObject): boolean {
  const kind = parseApiVersion(stringAt(object, 'apiVersion'));
  const known = kind && builtinResource({ ...kind, kind: stringAt(object, 'kind') });
  const possibleNames = ['', stringAt(object, 'metadata', 'name'), `${stringAt(object, 'metadata', 'generateName')}*`];

  const fitsResource = !known || resource === groupResourceText(known);
  const fitsNamespace = ['', namespace].includes(stringAt(object, 'metadata', 'namespace'));
  return fitsResource && fitsNamespace && possibleNames.includes(name);
}
