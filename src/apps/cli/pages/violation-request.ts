/** The request of a violation, for the playground. The function keeps no objects, so it gets the one that the cluster has now. */

import type { FleetSituation, ObjectPresence } from '#apps/console';
import { subjectsOfLine } from '#authoring/check';
import type { Io } from '#authoring/output';
import { writeYaml } from '#compiler/manifest';
import { InputError } from '#engine/diagnostics';
import { apiVersionOf, BUILTIN_RESOURCES } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';

interface Subject {
  /** `deployments.apps`, `pods/exec`. */
  readonly resource: string;
  /** Empty for objects without a namespace. */
  readonly namespace: string;
  /** `web-7d9f8c6b5-*` when the API server made the name later. */
  readonly name: string;
}

/**
 * `violation` is one of `postern report -o json`, and `context` one of the kubeconfig. When the object cannot be fetched, the
 * request is only a comment that says why: a verdict about an object without its content would be wrong.
 */
export async function violationRequest(
  violation: JsonObject,
  context: string,
  io: Io,
): Promise<Partial<FleetSituation>> {
  const operation = stringAt(violation, 'operation');
  const object = await objectText(subjectOf(violation), context, io);
  if (operation === 'DELETE') return { object, operation };
  return operation === 'UPDATE' ? { object, oldObject: object, operation } : { object, operation: 'CREATE' };
}

/** Says whether the cluster has the object of a violation now. */
export async function objectPresence(violation: JsonObject, context: string, io: Io): Promise<ObjectPresence> {
  try {
    return (await objectNow(subjectOf(violation), context, io)) ? 'stored' : 'absent';
  } catch (error) {
    if (error instanceof InputError) return 'unreadable';
    throw error;
  }
}

function subjectOf(violation: JsonObject): Subject {
  return {
    resource: stringAt(violation, 'resource'),
    namespace: stringAt(violation, 'namespace'),
    name: stringAt(violation, 'name'),
  };
}

async function objectText(subject: Subject, context: string, io: Io): Promise<string> {
  try {
    const object = await objectNow(subject, context, io);
    if (!object) throw new InputError(`the cluster of the context \`${context}\` does not have it now`);
    return yaml(object, 'The object as it is in the cluster now.');
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    const known = builtin(subject.resource);
    const kind = { apiVersion: known ? apiVersionOf(known) : '', kind: known?.kind ?? '' };
    return commented({ ...kind, metadata: metadataOf(subject) }, `The object could not be fetched: ${error.message}`);
  }
}

/** Fetches the object. There is none for a subresource, or for a request without a name. Throws `InputError`. */
async function objectNow(
  { resource, namespace, name }: Subject,
  context: string,
  io: Io,
): Promise<JsonObject | undefined> {
  if (resource.includes('/') || name === '') return undefined;

  // Whoever can write to the bucket can write violations: none may be a flag of kubectl.
  if (!/^[a-z][a-z0-9.-]*$/.test(resource)) throw new InputError("the violation's resource has no valid name");
  const prefix = name.endsWith('*') ? name.slice(0, -1) : undefined;
  const subjects = await subjectsOfLine({ resource, namespace, name: prefix === undefined ? name : '' }, context, io);
  const found = subjects.find(
    ({ object }) => prefix === undefined || stringAt(object, 'metadata', 'generateName') === prefix,
  );
  return found?.object;
}

function metadataOf({ namespace, name }: Subject): JsonObject {
  return { name: name || 'unknown', ...(namespace === '' ? {} : { namespace }) };
}

function builtin(resource: string) {
  return BUILTIN_RESOURCES.find(({ resource: own, group }) => resource === (group === '' ? own : `${own}.${group}`));
}

/** A text without a document, from which the user can make one. */
function commented(object: object, reason: string): string {
  return yaml(object, `${reason} Paste it here, or complete what follows.`).replace(/^(?=[^#\n])/gm, '# ');
}

function yaml(object: object, comment: string): string {
  return `# ${comment.replace(/\s+/g, ' ')}\n${writeYaml([{ object, comments: [] }])}`;
}
