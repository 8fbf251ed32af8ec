/**
 * Moves the writes that no outage may refuse from the closed webhook to the open one:
 *
 * - The API server's own. An upgraded one writes its built-in roles before it gets ready, and exits if it cannot.
 * - Those in postern's namespace. A cluster can host the function there, whose Pods must start while none answers.
 *
 * The *closed* webhook has `failurePolicy: Fail`, and ../webhook/parts.ts gives it the negation of `sparedCondition`.
 * entry-filter.ts adds `ownWritesOf` to the *open* one, so that the function still decides these requests while it
 * answers. Mutations in postern's namespace get a webhook of their own instead (`ownNamespaceParts` in parts.ts).
 */
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { memoFor, once } from '#engine/values';
import { API_SERVER, OWN_NAMESPACE } from '#engine/webhook';
import type { Case } from './cases.ts';
import { constantEvaluatorFor } from './constants.ts';
import { closedEffects, type EntryMember, termsOfRequest } from './tests.ts';
import { and, or } from './tree/logic.ts';
import { call, constant, has, ident, inList, method, type Node, replaceNode, select, TRUE } from './tree/node.ts';

const USER = select(ident('request'), 'userInfo');

/**
 * The condition that the API server itself makes the request:
 * `request.userInfo.?username.orValue('') == 'system:apiserver'`.
 */
export const IS_API_SERVER: Node = call(
  '_==_',
  method('orValue', call('_?._', USER, constant('username')), constant('')),
  constant(API_SERVER),
);

/** The condition that a request is in postern's namespace. */
export const IS_IN_OWN_NAMESPACE: Node = call(
  '_==_',
  method('orValue', call('_?._', ident('request'), constant('namespace')), constant('')),
  constant(OWN_NAMESPACE),
);

/** Builds the condition that no outage may refuse a request. Without `sparesOwnNamespace`, that namespace is excluded. */
export function sparedCondition(sparesOwnNamespace: boolean): Node {
  return sparesOwnNamespace ? or(IS_API_SERVER, IS_IN_OWN_NAMESPACE) : IS_API_SERVER;
}

const evaluator = once(() => constantEvaluatorFor(DEFAULT_VERSION));

export interface OwnWrites {
  /** The cases in which the condition can hold. */
  readonly cases: readonly Case[];
  /** Like `<by the API server> && request.resource.resource in ['pods', 'services']`. `false` without cases. */
  readonly condition: Node;
}

/**
 * Describes the writes that the open webhook must send, because the closed one leaves them out. They are sent without a
 * look at the object, which saves a second copy of each filter.
 *
 * The API server's writes are not sent for a policy that exempts this user, as the shipped ones for roles do. In an
 * outage, each call could delay the API server's start by its timeout.
 */
export function ownWritesOf(members: readonly EntryMember[], sparesOwnNamespace: boolean): OwnWrites {
  const filters = members.flatMap((member) => (closedEffects(member).length > 0 ? member.filter.cases : []));
  const ofApiServer = filters.filter(({ matches }) => !isExempt(matches)).map(({ of }) => of);
  const inOwnNamespace = sparesOwnNamespace ? filters.map(({ of }) => of) : [];

  const byApiServer = isForResourceOf(ofApiServer);
  const byNamespace = isForResourceOf(inOwnNamespace);
  const condition =
    byApiServer.text === byNamespace.text
      ? and(sparedCondition(true), byApiServer)
      : or(and(IS_API_SERVER, byApiServer), and(IS_IN_OWN_NAMESPACE, byNamespace));
  return { cases: [...ofApiServer, ...inOwnNamespace], condition };
}

const exemptions = memoFor<boolean>();

/** Whether a policy's match conditions are false for the API server's user name, whatever else the request holds. */
function isExempt(matches: Node): boolean {
  return exemptions(matches, '', () => {
    // Put the user's name into the conditions that read no object, and see whether they fold to `false`.
    const withUser = replaceNode(and(...termsOfRequest(matches)), has(USER, 'username'), TRUE);
    const asApiServer = replaceNode(withUser, select(USER, 'username'), constant(API_SERVER));
    return evaluator().folded(asApiServer).value === false;
  });
}

/** Builds the condition that a request is for a resource of these cases. It is `false` without cases. */
function isForResourceOf(cases: readonly Case[]): Node {
  const resources = new Set(cases.map(({ resource }) => resource ?? '*'));
  return resources.has('*') ? TRUE : inList(select(ident('request'), 'resource', 'resource'), [...resources].sort());
}
