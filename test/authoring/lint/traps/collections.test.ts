import { expect, it } from 'vitest';
import { validating, validation } from '../../../support/fixtures/policies.ts';
import { condition, found, rule, variable } from './found.ts';

const ALL = rule('secrets', '"*"');
const NAMED = rule('secrets', 'DELETE', 'resourceNames: [key]');
const NAME = "request.name != 'key'";

const warnings = (rules, expression, spec = '', binding = '') =>
  found(
    'nameless-deletion',
    validating({ rule: rules, spec: spec + validation(expression), binding: `validationActions: [Deny]\n${binding}` }),
  );

it.each([
  ['without a guard', NAME],
  ['behind a test that lets deletions through', `request.operation != 'DELETE' || ${NAME}`],
  ['in the branch for deletions', `object == null ? ${NAME} : true`],
  ['in a variable', "variables.name != 'key'", variable('name', 'request.name')],
  ['behind a choice by something else', `(request.dryRun ? false : true) || ${NAME}`],
  ['in a condition', 'false', condition(NAME)],
  ['behind a condition for deletions', NAME, condition("request.operation in ['UPDATE', 'DELETE']")],
  ['behind a test of something else', `request.dryRun || ${NAME}`],
])('`request.name` under DELETE is reported %s', (_, expression, spec = '') => {
  expect(warnings(ALL, expression, spec)).toEqual([expect.stringContaining('has no `request.name`')]);
});

it.each([
  ['a test with `||`', `request.operation == 'DELETE' || ${NAME}`],
  ['a test with `&&` after it', `!(${NAME} && request.operation != 'DELETE')`],
  ['a negated list', `!(request.operation in ['CREATE', 'UPDATE']) || ${NAME}`],
  ['the other branch', "(object == null ? oldObject.metadata.name : request.name) != 'key'"],
  ['a condition', NAME, condition("request.operation != 'DELETE'")],
  ['a test in a variable', `variables.isDeletion || ${NAME}`, variable('isDeletion', "request.operation == 'DELETE'")],
  [
    'a test before the use of a variable',
    "object == null || variables.name != 'key'",
    variable('name', 'request.name'),
  ],
  ['a choice in a test', `(object == null ? true : request.dryRun) || ${NAME}`],
  ['a test of the name', `!has(request.name) || ${NAME}`],
])('`request.name` is guarded by %s', (_, expression, spec = '') => {
  expect(warnings(ALL, expression, spec)).toEqual([]);
});

it.each([
  ['other operations', rule('secrets', 'CREATE, UPDATE')],
  ['Namespaces, which are deleted one by one', rule('namespaces', 'DELETE')],
])('a request always has a name for %s', (_, rules) => {
  expect(warnings(rules, NAME)).toEqual([]);
});

it.each([
  ['in the policy', [NAMED, NAME], 1],
  ['in the binding', [ALL, 'false', '', `matchResources: {resourceRules: [${NAMED}]}`], 1],
  ['beside a rule without names', [`${NAMED}, ${ALL}`, 'false'], 0],
  ['for updates', [rule('secrets', 'UPDATE', 'resourceNames: [key]'), 'false'], 0],
  ['in a policy that allows each deletion', [NAMED, "request.operation == 'DELETE' || request.dryRun"], 0],
])('`resourceNames` %s', (_, policy, count) => {
  expect(warnings(...policy)).toEqual(Array(count).fill(expect.stringContaining('`resourceNames` does not match it')));
});

it.each([
  ['deletions', NAMED, 1],
  ['updates', rule('secrets', 'UPDATE', 'resourceNames: [key]'), 0],
  ['deletions, without names', rule('secrets', 'DELETE'), 0],
])('a rule that excludes %s', (_, excluded, count) => {
  const text = validating({ rule: ALL, match: `excludeResourceRules: [${excluded}]`, spec: validation('false') });

  expect(found('nameless-deletion', text)).toEqual(Array(count).fill(expect.stringContaining('does not exclude it')));
});
