/** Messages that quote the user or a Secret. */
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { policy, withParam } from '../../../support/fixtures/manifests.ts';

const VARIABLES = {
  user: 'request.userInfo',
  greeting: "'hello ' + variables.user.username",
  isAdmin: "'admins' in request.userInfo.groups",
  secret: 'dyn(object)',
};
const SECRETS = { resources: ['secrets'] };

it.each([
  ["'no, ' + request.userInfo.username", {}, 'request.userInfo'],
  ["request.?userInfo.?groups.orValue([]).join(', ')", {}, 'request.userInfo'],
  ["'%s'.format([dyn(request)['userInfo'].uid])", {}, 'request.userInfo'],
  ['variables.greeting', {}, 'request.userInfo'],
  ["'no, ' + request.name", {}],
  ["variables.isAdmin ? 'ask a peer' : 'ask an admin'", {}],
  ["string(request.userInfo.groups.exists(g, g == 'a'))", {}],
  ['object.data.password', SECRETS, 'a Secret'],
  ["oldObject.?stringData[?'a'].orValue('')", { resources: ['*'] }, 'a Secret'],
  ['variables.secret.data.password', SECRETS, 'a Secret'],
  ['params.data.token', withParam({ name: 'a' }, 'Secret'), 'a Secret'],
  ["resource.Get('v1', 'secrets', 'shop', 'a').data.token", {}, 'a Secret'],
  ["object.metadata.name + ' has ' + string(size(object.data))", SECRETS],
  ['object.data.mode', {}],
  ['params.data.limit', { ...SECRETS, ...withParam({ name: 'a' }) }],
])('%s, with %j', (messageExpression, more, quoted = undefined) => {
  const variables = Object.entries(VARIABLES).map(([name, expression]) => ({ name, expression }));
  const spec = { ...more.spec, variables, validations: [{ expression: 'false', messageExpression }] };
  const documents = JSON.parse(JSON.stringify(policy('p', '', { ...more, spec }))).flatMap(
    (one) => manifestOf(one).documents,
  );

  const found = findTraps(documents).filter(({ code }) => code === 'private-data-in-message');
  expect(found.map(({ message }) => message)).toEqual(quoted ? [expect.stringContaining(quoted)] : []);
});
