/**
 * The access checks of a policy that a webhook's match conditions can make too.
 *
 * On a managed cluster only the API server knows what the provider's IAM allows. So such a policy gets one webhook for
 * each combination of answers, and the URL tells the function which one was called (`carried-access.ts`).
 *
 * This module is for the function as well, so it has no parser. A match inside a string or a comment does no harm: the
 * API server then answers a question that the policy never asks.
 *
 * INVARIANT: installed URLs have digests of these checks. To recognise more of them, give the URLs a new word.
 */
import { dns1123Label, dns1123Subdomain } from '#engine/kubernetes';
import type { Phase } from '#engine/policy';

/** A string, or the path of a field such as `['object', 'spec', 'storageClassName']`. */
export type AccessArgument = string | readonly string[];

/** The calls after `authorizer`, up to `check`. */
export type AccessCheck = readonly { readonly method: string; readonly args: readonly AccessArgument[] }[];

/** Printable ASCII without escapes, so that CEL and JSON write it alike. */
const STRING = String.raw`'[ -&(-\[\]-~]*'|"[ !#-\[\]-~]*"`;
const ARGUMENT = String.raw`(?:${STRING}|\w+(?:\.[a-zA-Z_]\w*)+)`;
const CALL = String.raw`\s*\.\s*(\w+)(?:\(\s*(${ARGUMENT})\s*(?:,\s*(${ARGUMENT})\s*)?\))?`;
const CHAIN = new RegExp(String.raw`\bauthorizer(?:${CALL})*?\s*\.\s*check\(\s*(?:${STRING})\s*\)`, 'g');
const CALLS = new RegExp(CALL, 'g');

/** The chains that compile and cannot fail, each call with `s` for a string and `f` for a field. */
const REFINEMENTS = '( (namespace|name|subresource):[sf]| (field|label)Selector:s)*';
const SHAPE = new RegExp(
  `^(requestResource:${REFINEMENTS}|(serviceAccount:ss )?(path:s|group:[sf] resource:s${REFINEMENTS})) check:s$`,
);

/** Fields that usually have the value of another one, which no mutation changes. Where they differ, RBAC answers. */
const REQUEST_FIELDS = new Map([
  ['request.namespace', 'namespace'],
  ['object.metadata.namespace', 'namespace'],
  ['oldObject.metadata.namespace', 'namespace'],
  ['namespaceObject.metadata.name', 'namespace'],
  ['request.name', 'name'],
  ['object.metadata.name', 'name'],
  ['oldObject.metadata.name', 'name'],
]);

/** CEL cannot select these as fields. */
const KEYWORDS = ['in', 'null', 'true', 'false'];

/** The checks in the source of an expression, in their order. */
export function accessChecksIn(source: string, phase: Phase): readonly AccessCheck[] {
  const chains = [...source.matchAll(CHAIN)].map(([chain]) =>
    [...chain.matchAll(CALLS)].map(([, method = '', ...args]) => ({
      method,
      args: args.filter(Boolean).map(parseArgument),
    })),
  );
  return chains.filter((check) => SHAPE.test(shapeOf(check)) && check.every((call) => hasValidArguments(call, phase)));
}

function parseArgument(text: string): AccessArgument {
  if (/^['"]/.test(text)) return text.slice(1, -1);

  const field = REQUEST_FIELDS.get(text);
  return field === undefined ? text.split('.') : ['request', field];
}

function shapeOf(check: AccessCheck): string {
  const letterOf = (argument: AccessArgument): string => (typeof argument === 'string' ? 's' : 'f');
  return check.map(({ method, args }) => `${method}:${args.map(letterOf).join('')}`).join(' ');
}

/** k8s: pkg/cel/library/authz.go fails for a blank path or resource, and for an invalid service account. */
function hasValidArguments({ method, args: [first = '', second = ''] }: AccessCheck[number], phase: Phase): boolean {
  if (typeof first !== 'string') return isStableField(first, phase);
  if (method === 'serviceAccount') return dns1123Label(first).length + dns1123Subdomain(String(second)).length === 0;
  return !['path', 'resource'].includes(method) || first.trim() !== '';
}

/** Mutating webhooks run one after the other, so a patch could make the conditions of a second one hold as well. */
function isStableField(path: readonly string[], phase: Phase): boolean {
  if (path.some((step) => KEYWORDS.includes(step))) return false;
  return (
    REQUEST_FIELDS.has(path.join('.')) || path[0] === 'oldObject' || (path[0] === 'object' && phase === 'validate')
  );
}
