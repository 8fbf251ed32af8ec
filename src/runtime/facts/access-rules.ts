/**
 * Answers policies' `authorizer` checks from the `access` section of a file of facts, which people write by hand. A
 * sender's snapshot has the cluster's roles instead (`rbac.ts`).
 *
 * `{"default": "NoOpinion", "rules": [{"user": "ann", "verb": "get", "decision": "Allow"}]}`
 *
 * The first rule that fits decides. A member that a rule leaves out fits anything. Where no rule fits, `default`
 * answers. See docs/guides/facts.md#facts-in-a-file.
 */

import type { AccessAnswer, AccessNeed } from '#engine/policy';
import { isObject, type Json, type JsonObject, own } from '#engine/values';
import { FactError } from './fact-source.ts';

export interface AccessRules {
  /** The answer where no rule fits; without it, nothing is known. */
  readonly default?: AccessAnswer;
  readonly rules: readonly AccessRule[];
}

interface AccessRule {
  readonly answer: AccessAnswer;
  /** Members that must be equal to those of the question. */
  readonly members: ReadonlyMap<string, string>;
  /** The user must be in all of these groups. */
  readonly groups: readonly string[];
}

const DECISIONS: ReadonlySet<string> = new Set(['Allow', 'Deny', 'NoOpinion']);
/** The members that a rule can match by equality. `questionOf` must give a value for each. */
const MATCHED_MEMBERS = [
  'user',
  'verb',
  'apiGroup',
  'apiVersion',
  'resource',
  'subresource',
  'namespace',
  'name',
  'path',
  'fieldSelector',
  'labelSelector',
];
/** The other members that a rule may have. */
const OTHER_MEMBERS = ['groups', 'decision', 'reason', 'error'];

/** Checks and reads the `access` section of a document of facts. Throws `FactError` if it is malformed. */
export function readAccessRules(value: Json): AccessRules {
  if (!isObject(value)) throw malformed('`access` is not an object');
  const rules = own(value, 'rules') ?? [];
  if (!Array.isArray(rules)) throw malformed('`access.rules` is not a list');

  const decision = own(value, 'default');
  const defaultAnswer = decision !== undefined && {
    decision: readDecision(decision, 'access.default'),
    ...optionalText(value, 'reason', 'access'),
  };
  return {
    ...(defaultAnswer && { default: defaultAnswer }),
    rules: rules.map((rule: Json, index) => readRule(rule, `access.rules[${index}]`)),
  };
}

/** The answer to one question; `undefined` when the rules have none. */
export function decideAccess(access: AccessRules, need: AccessNeed): AccessAnswer | undefined {
  const asked = questionOf(need);
  const groups = need.user.groups ?? [];
  const fits = (rule: AccessRule): boolean =>
    [...rule.members].every(([key, text]) => asked[key] === text) &&
    rule.groups.every((group) => groups.includes(group));
  return access.rules.find(fits)?.answer ?? access.default;
}

/** Flattens an access check into the `MATCHED_MEMBERS`, with `''` for each that it lacks. */
function questionOf({ user, verb, path = '', resource }: AccessNeed): Readonly<Record<string, string>> {
  return {
    user: user.username ?? '',
    verb,
    path,
    apiGroup: resource?.group ?? '',
    apiVersion: resource?.version ?? '',
    resource: resource?.resource ?? '',
    subresource: resource?.subresource ?? '',
    namespace: resource?.namespace ?? '',
    name: resource?.name ?? '',
    fieldSelector: resource?.fieldSelector ?? '',
    labelSelector: resource?.labelSelector ?? '',
  };
}

/** Checks and reads one rule. `place` names it in the error for a malformed one. */
function readRule(value: Json, place: string): AccessRule {
  if (!isObject(value)) throw malformed(`\`${place}\` is not an object`);
  for (const key of Object.keys(value)) {
    if (!MATCHED_MEMBERS.includes(key) && !OTHER_MEMBERS.includes(key))
      throw malformed(`unknown member \`${key}\` in \`${place}\``);
  }

  const members = new Map<string, string>();
  for (const key of MATCHED_MEMBERS) {
    const text = own(value, key);
    if (text === undefined) continue;
    if (typeof text !== 'string') throw malformed(`\`${place}.${key}\` is not a string`);
    members.set(key, text);
  }

  const groups = own(value, 'groups') ?? [];
  if (!isTextList(groups)) throw malformed(`\`${place}.groups\` is not a list of strings`);

  const answer = {
    decision: readDecision(own(value, 'decision'), `${place}.decision`),
    ...optionalText(value, 'reason', place),
    ...optionalText(value, 'error', place),
  };
  return { answer, members, groups };
}

function isTextList(value: Json): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

function readDecision(value: Json | undefined, place: string): AccessAnswer['decision'] {
  if (typeof value === 'string' && isDecision(value)) return value;
  throw malformed(`\`${place}\` must be Allow, Deny or NoOpinion`);
}

function isDecision(text: string): text is AccessAnswer['decision'] {
  return DECISIONS.has(text);
}

/** Returns `{ [key]: text }` to spread, or `{}` if the member is missing. Throws `FactError` for other types. */
function optionalText<K extends string>(value: JsonObject, key: K, place: string): { readonly [key in K]?: string } {
  const text = own(value, key);
  if (text === undefined) return {};
  if (typeof text !== 'string') throw malformed(`\`${place}.${key}\` is not a string`);
  return { [key]: text } as { readonly [key in K]?: string };
}

function malformed(why: string): FactError {
  return new FactError('unavailable', `invalid facts: ${why}`);
}
