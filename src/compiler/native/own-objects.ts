/**
 * Writes the CEL that recognises a request for one of the objects that postern installs, such as the sender's roles.
 *
 * Webhooks and native copies skip such a request. Flux tries each object of a folder as a dry run, and applies none if
 * one is refused. So a policy that denied one of these objects could be neither corrected nor removed.
 */
import { singleQuoted } from '#compiler/cel-text';
import type { NamedRule } from '#engine/kubernetes';
import { commonRule } from '#engine/webhook';

/** The objects that have one of these groups, one of these resources and one of these names. */
export interface OwnObjects {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly names: readonly string[];
  /** Absent for objects without a namespace, and for those that can be in any. */
  readonly namespace?: string;
}

/** The name of the match condition. */
export const NOT_OWN_OBJECT = 'postern/not-its-own-object';

/**
 * Writes the match condition that is false if a request is for one of the objects, and its user passes `accessCheck`.
 * Returns `undefined` if the rules match none of the objects. The condition cannot fail.
 *
 * Anybody can use one of the names. So `accessCheck` must be CEL for a right that lets its holder switch the policies
 * off anyway. It comes last, because it is expensive.
 */
export function unlessOwnObject(
  all: readonly OwnObjects[],
  rules: readonly NamedRule[],
  accessCheck: string,
): string | undefined {
  const matched = all.filter((objects) => rules.some((rule) => commonRule(rule, writesOf(objects))));
  if (matched.length === 0) return undefined;

  return `!(has(request.name) && (${matched.map(requestText).join(' || ')}) && ${accessCheck})`;
}

function writesOf({ apiGroups, resources }: OwnObjects): NamedRule {
  return { apiGroups, apiVersions: ['*'], operations: ['CREATE', 'UPDATE', 'DELETE'], resources };
}

function requestText({ apiGroups, resources, names, namespace }: OwnObjects): string {
  const list = (values: readonly string[]): string => `[${values.map(singleQuoted).join(', ')}]`;
  return [
    `request.name in ${list(names)}`,
    ...(namespace === undefined ? [] : ['has(request.namespace)', `request.namespace == ${singleQuoted(namespace)}`]),
    `request.resource.group in ${list(apiGroups)}`,
    `request.resource.resource in ${list(resources)}`,
  ].join(' && ');
}
