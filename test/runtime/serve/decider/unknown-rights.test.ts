/** Rights that RBAC does not grant, in a cluster with other authorizers, when no webhook carries the answer. */
import { expect, it } from 'vitest';
import { exception, mutation, policy } from '../../../support/fixtures/manifests.ts';
import { changingCluster } from '../changing-cluster.ts';

const may = (verb) => `authorizer.requestResource.check('${verb}').allowed()`;
const IGNORE = { spec: { failurePolicy: 'Ignore' } };
const WARN = { binding: { validationActions: ['Warn'] } };
const DENIED = { allowed: false, message: expect.stringContaining('RBAC does not grant the right to use configmaps') };
const admitted = (...texts) => ({ allowed: true, warnings: texts.map((text) => expect.stringContaining(text)) });
const fiveRights = (more) => ['use', ...'wxyz'].flatMap((verb) => policy(verb, `${may(verb)} || true`, more));
const EXCEPTION = exception('old', { policies: ['p'], namespaces: ['shop'], expires: '2027-02-01' });

async function ask(manifests, phase) {
  const cluster = await changingCluster([manifests], { roles: { otherAuthorizers: true } });
  return cluster.ask(undefined, { phase });
}

it.each([
  ['needs the right is denied with the cause', policy('p', may('use')), DENIED],
  ['needs it is also denied by a policy that ignores failures', policy('p', may('use'), IGNORE), DENIED],
  ['must not have the right is denied', policy('p', `!${may('use')}`), DENIED],
  ['fails with one right and without another is denied', policy('p', `!${may('use')} || ${may('bind')}`), DENIED],
  ['complies either way is admitted', policy('p', `${may('use')} || object.metadata.name == 'web'`), admitted()],
  ['would only get a warning gets it', policy('p', may('use'), WARN), admitted('failed expression')],
  ['has an exception is admitted', [...policy('p', may('use')), EXCEPTION], admitted('old')],
  ['asks for three rights that do not matter is admitted', fiveRights().slice(0, 6), admitted()],
  ['asks for more rights than are tried is denied', fiveRights(), { allowed: false }],
  ['asks for as many, in policies that ignore failures, is denied', fiveRights(IGNORE), { allowed: false }],
  ['asks for as many only for warnings is admitted', fiveRights(WARN), admitted()],
])('a request that %s', async (_, manifests, expected) => {
  expect(await ask(manifests, 'validate')).toMatchObject(expected);
});

it.each([
  ['depends on the right denies', mutation('m', `string(${may('use')})`), DENIED],
  [
    'depends on it, and ignores failures, is skipped',
    mutation('m', `string(${may('use')})`, IGNORE),
    admitted('not decided: RBAC does not grant'),
  ],
  ['is the same either way applies', mutation('m', `string(${may('use')} || true)`), { patch: expect.any(String) }],
])('a patch that %s', async (_, manifests, expected) => {
  expect(await ask(manifests, 'mutate')).toMatchObject(expected);
});
