import { expect, inject, it, onTestFinished } from 'vitest';
import { impersonate } from '#authoring/simulate';
import { startCluster } from '../harness/cluster.ts';

const ACCOUNT = 'system:serviceaccount:ci:deployer';
const USERS = [
  ['alice'],
  ['alice', 'ops'],
  ['alice', 'system:authenticated', 'ops'],
  ['alice', 'system:unauthenticated'],
  ['system:anonymous'],
  ['system:anonymous', 'system:authenticated'],
  ['system:node:a'],
  ['system:node:a', 'ops'],
  ['system:node:a_b'],
  [ACCOUNT],
  [ACCOUNT, 'ops'],
  [`${ACCOUNT}:more`],
  ['system:serviceaccount:CI:deployer'],
  ['system:serviceaccount:ci:de_ployer'],
];

it('a user has the groups that `kubectl --as` gives', async () => {
  // A server of its own, and the users in this order: once the administrator has impersonated a node with groups, the
  // API server no longer adds `system:nodes` for a node without them.
  const cluster = await startCluster(inject('programs'));
  onTestFinished(() => cluster.stop());
  await cluster.kubectl([
    'create',
    'clusterrolebinding',
    'whoami',
    '--clusterrole=system:basic-user',
    '--group=system:unauthenticated',
  ]);

  for (const [name, ...groups] of USERS) {
    const answer = await cluster.kubectl([
      'auth',
      'whoami',
      '-o=json',
      `--as=${name}`,
      ...groups.map((group) => `--as-group=${group}`),
    ]);
    expect(impersonate(name, groups)).toEqual(JSON.parse(answer).status.userInfo);
  }
});
