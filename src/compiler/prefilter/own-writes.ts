/**
 * Moves the API server's own writes from the closed webhook to the open one. An upgraded API server writes its built-in
 * roles before it gets ready, and exits if it cannot. So no outage may refuse those writes.
 *
 * The *closed* webhook has `failurePolicy: Fail`, and ../webhook/parts.ts gives it the negation of `IS_API_SERVER`.
 * entry-filter.ts adds `isOwnWrite` to the *open* one, so that the function still decides these requests while it
 * answers.
 */
import { DEFAULT_VERSION } from '#engine/kubernetes';
import { memoFor, once } from '#engine/values';
import { API_SERVER } from '#engine/webhook';
import type { Case } from './cases.ts';
import { constantEvaluatorFor } from './constants.ts';
import { closedEffects, type EntryMember, termsOfRequest } from './tests.ts';
import { and } from './tree/logic.ts';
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

const evaluator = once(() => constantEvaluatorFor(DEFAULT_VERSION));

/**
 * Lists the cases in which the open webhook must send the API server's writes, because the closed one leaves them out.
 * They are sent without a look at the object, which saves a second copy of each filter.
 *
 * A policy that exempts this user, as the shipped ones for roles do, adds no case. In an outage, each call could delay
 * the API server's start by its timeout.
 */
export function ownWriteCases(members: readonly EntryMember[]): readonly Case[] {
  const filters = members.flatMap((member) => (closedEffects(member).length > 0 ? member.filter.cases : []));
  return filters.filter(({ matches }) => !isExempt(matches)).map(({ of }) => of);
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

/**
 * Builds the condition that the API server itself writes a resource of these cases, such as
 * `<IS_API_SERVER> && request.resource.resource in ['pods', 'services']`. It is `false` without cases.
 */
export function isOwnWrite(cases: readonly Case[]): Node {
  const resources = new Set(cases.map(({ resource }) => resource ?? '*'));
  const isMatched = resources.has('*')
    ? TRUE
    : inList(select(ident('request'), 'resource', 'resource'), [...resources].sort());
  return and(IS_API_SERVER, isMatched);
}
