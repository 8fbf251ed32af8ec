import { expect, it } from 'vitest';
import { validating, validation } from '../../../support/fixtures/policies.ts';
import { condition, found, rule } from './found.ts';

const EITHER = "(object == null ? oldObject : object).metadata.name != 'a'";
const IS_OPERATOR = "request.userInfo.username == 'operator'";

it.each([
  ['a namespaced kind', 'pods', validation(EITHER), 'nobody can remove it, and its namespace stays Terminating'],
  ['a cluster-scoped kind', 'nodes', validation(EITHER), 'nobody can remove it'],
  [
    'a rule that exempts a user',
    'pods',
    validation(`${IS_OPERATOR} || ${EITHER}`),
    'only a user whom the policy exempts can remove it',
  ],
  ['a rule about who may write some objects', 'pods', condition(EITHER) + validation(IS_OPERATOR), undefined],
])('blocks-deletion says what is true for %s', (_, resource, spec, effect) => {
  const [warning] = found('blocks-deletion', validating({ rule: rule(resource, '"*"'), spec }));

  expect(warning?.match(/too: (.*);/)[1]).toBe(effect);
});
