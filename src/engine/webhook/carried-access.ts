/** The answers of the API server's authorizers that the URL of a webhook carries, as the word `access-01`. */
import type { AdmissionRequest } from '#engine/kubernetes';
import {
  type AccessNeed,
  accessKey,
  attributesOf,
  type CompiledPolicies,
  type Facts,
  type Phase,
  serviceAccountUser,
} from '#engine/policy';
import { stringAt } from '#engine/values';
import type { AccessArgument, AccessCheck } from './access-checks.ts';
import { lackingIn } from './entry.ts';
import { carriedChecksOf } from './policy-access.ts';

/** One digit for each check of the entry, in their order: 1 if it is allowed. */
export function accessWord(answers: readonly boolean[]): string {
  return `access-${answers.map(Number).join('')}`;
}

/**
 * The facts that a call to this entry proves. `policies` are those of the entry, whose word `asks-…` has selected them
 * for having the same checks. `undefined` for an entry that carries no answers.
 */
export function carriedAccess(
  policies: CompiledPolicies,
  phase: Phase,
  entry: string,
): ((request: AdmissionRequest) => Facts['access']) | undefined {
  const digits = /\basks-[0-9a-f]{8}\b.*\.access-([01]+)$/.exec(entry)?.[1];
  const [policy] = phase === 'validate' ? policies.validating : policies.mutating;
  if (digits === undefined || !policy) return undefined;

  const checks = carriedChecksOf(policy, lackingIn(entry));
  return (request) =>
    new Map(
      checks
        .slice(0, digits.length)
        .map((check, index) => [
          accessKey(needOf(check, request, phase)),
          { kind: 'found', value: { decision: digits[index] === '1' ? 'Allow' : 'NoOpinion' } },
        ]),
    );
}

/** The question that a check puts to the authorizer, as `library/authorizer.ts` builds it. */
function needOf(check: AccessCheck, request: AdmissionRequest, phase: Phase): Omit<AccessNeed, 'key'> {
  const { resource, subresource, namespace, name, userInfo, object, oldObject } = attributesOf(request, phase);
  const roots = { object, oldObject, request: { namespace, name: request.name ?? '' } };
  const evaluate = (argument: AccessArgument = ''): string =>
    typeof argument === 'string' ? argument : stringAt(roots, ...argument);

  const account = check.find(({ method }) => method === 'serviceAccount')?.args;
  const user = account ? serviceAccountUser(evaluate(account[0]), evaluate(account[1])) : userInfo;

  // The methods have the names of the attributes that they set.
  const given = Object.fromEntries(check.map(({ method, args }) => [method, evaluate(args[0])]));
  const { check: verb = '', path, requestResource, serviceAccount: _, ...attributes } = given;
  if (path !== undefined) return { user, verb, path };

  const start =
    requestResource === undefined
      ? { group: '', resource: '', subresource: '', namespace: '', name: '' }
      : { ...resource, subresource, namespace, name };
  return { user, verb, resource: { ...start, ...attributes, version: '*' } };
}
