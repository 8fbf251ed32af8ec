/** A line of the decision log: what a policy said about an object, without the object. */

import { readDocument, readText } from '#authoring/files';
import { type Io, oneLine, shellCommand } from '#authoring/output';
import { podOf } from '#authoring/simulate';
import { getObjects } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { builtinResource, parseApiVersion } from '#engine/kubernetes';
import { isList, isObject, type JsonObject, own, stringAt } from '#engine/values';
import { isSkipped, type ObjectToJudge } from './results.ts';
import type { Targets } from './targets.ts';

export interface LoggedReview {
  /** `pods`, `deployments.apps`. */
  readonly resource: string;
  /** Empty for objects without a namespace. */
  readonly namespace: string;
  /** Empty when the API server made the name later. */
  readonly name: string;
  readonly operation: string;
  /** The bundle that decided. */
  readonly digest: string;
  /** `privileged-containers: Deny: …` */
  readonly decisions: readonly string[];
}

/** Reads a line that is given itself, or is in a file. Throws `InputError`. */
export async function readLogLine(given: string, io: Io): Promise<LoggedReview> {
  const text = given.trimStart().startsWith('{') ? given : await readText(given, io);
  const [line = '', ...more] = text.trim().split('\n');
  if (more.length > 0) throw new InputError('--decision takes one line of the log; choose it with grep or jq');
  const record = readDocument('--decision', line);
  if (!isObject(record) || stringAt(record, 'event') !== 'review' || stringAt(record, 'resource') === '')
    throw new InputError('--decision takes a line of the log with `"event":"review"`');
  const decisions = own(record, 'decisions');
  const resource = stringAt(record, 'resource');
  if (resource.includes('/'))
    throw new InputError(
      `no cluster keeps the objects of \`${resource}\`; write the request as a test, and run \`postern test\``,
    );
  if (!/^[a-z\d][a-z\d.-]*$/.test(resource))
    throw new InputError(oneLine(`--decision: \`${resource}\` is not the name of a resource`));
  return {
    resource,
    namespace: stringAt(record, 'namespace'),
    name: stringAt(record, 'name'),
    operation: stringAt(record, 'operation'),
    digest: stringAt(record, 'digest'),
    decisions: (isList(decisions) ? decisions.filter(isObject) : []).map(
      (one) => `${stringAt(one, 'policy')}: ${stringAt(one, 'action')}: ${stringAt(one, 'message')}`,
    ),
  };
}

/** Narrows targets to the one object that a line is about, or the workload of its Pod. Throws `InputError`. */
export async function targetOfLine(
  line: LoggedReview,
  targets: Targets,
  user: string | undefined,
  io: Io,
): Promise<Targets> {
  let found: ObjectToJudge | undefined;
  for await (const one of targets.subjects()) {
    if (isSkipped(one)) {
      if (one.severity !== 'harmless') io.err(`${oneLine(`skipped ${one.name}: ${one.reason}`)}\n`);
    } else if (isObjectOf(line, one.object)) {
      found = one;
      break;
    } else if (line.resource === 'pods' && podOf(one.object)) found ??= one;
  }
  if (!found) throw new InputError(oneLine(`found no ${objectText(line)} among the objects`));
  io.err(`${missingIn(line, found, user)}\n`);
  const subject: ObjectToJudge = {
    ...(line.namespace === '' ? {} : { target: { namespace: line.namespace, isRequired: false } }),
    ...found,
    ...(line.operation === 'DELETE' ? { isDeleted: true } : {}),
  };
  return { ...targets, subjects: () => [subject] };
}

/** What a story has to assume, because the log does not have it. */
function missingIn({ operation }: LoggedReview, { oldObject }: ObjectToJudge, user: string | undefined): string {
  const assumed = [
    ...(user === undefined ? ['the user is `tester`, unless you give --as'] : []),
    ...(operation === 'UPDATE' && !oldObject
      ? ['the object is new, unless you give --old with what it was before']
      : []),
  ];
  return `the log does not have everything${assumed.length === 0 ? '' : `: ${assumed.join('; ')}`}`;
}

/** The object as it is in a cluster now. */
export function subjectsOfLine(
  { resource, namespace, name }: Pick<LoggedReview, 'resource' | 'namespace' | 'name'>,
  context: string,
  io: Io,
): Promise<readonly ObjectToJudge[]> {
  const place = namespace === '' ? [] : [`--namespace=${namespace}`];
  const chosen = name === '' ? [] : [`--field-selector=metadata.name=${name}`];
  return getObjects(io, context, resource, ...place, ...chosen).then((objects) =>
    objects.map((object) => ({ object })),
  );
}

/** What the log says, and how to get the object that it does not have. */
export function withoutObject(line: LoggedReview): InputError {
  const { resource, namespace, name, decisions } = line;
  const place = namespace === '' ? [] : ['-n', namespace];
  // The name of a Role can look like a flag.
  const chosen = name.startsWith('-') ? `--field-selector=metadata.name=${name}` : name || '<name>';
  const lines = [
    oneLine(`${line.operation} of ${objectText(line)}`),
    ...decisions.map((text) => `  ${oneLine(text)}`),
    'The log has no objects. Give the manifest too, or --context to take the object from the cluster, or:',
    `  ${shellCommand(['kubectl', 'get', resource, chosen, ...place])} -o yaml | postern check --explain --decision <line> -`,
  ];
  return new InputError(lines.join('\n'));
}

function objectText({ resource, namespace, name }: LoggedReview): string {
  return `\`${resource}\` \`${namespace === '' ? '' : `${namespace}/`}${name || '<name>'}\``;
}

function isObjectOf({ resource, namespace, name }: LoggedReview, object: JsonObject): boolean {
  const kind = parseApiVersion(stringAt(object, 'apiVersion'));
  const known = kind && builtinResource({ ...kind, kind: stringAt(object, 'kind') });
  return (
    (!known || resource === (known.group === '' ? known.resource : `${known.resource}.${known.group}`)) &&
    (name === '' || name === stringAt(object, 'metadata', 'name')) &&
    (stringAt(object, 'metadata', 'namespace') || namespace) === namespace
  );
}
