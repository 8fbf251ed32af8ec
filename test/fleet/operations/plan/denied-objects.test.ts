/** An export keeps a change of postern's own objects out of its files while the cluster would refuse it. */
import { expect, it } from 'vitest';
import { parseManifestObjects } from '#fleet/operations/objects/manifest-text.ts';
import { sendProbe } from '#sender';
import { NATIVE, policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet } from '../exported-fleet.ts';

const resourceRules = [
  {
    apiGroups: ['rbac.authorization.k8s.io'],
    apiVersions: ['v1'],
    operations: ['CREATE', 'UPDATE'],
    resources: ['clusterroles'],
  },
];
const forRoles = (expression, more) =>
  policy('roles', expression, { ...more, spec: { matchConstraints: { resourceRules } } });
const HAS_OWNER = 'object.metadata.?labels.?owner.hasValue()';
/** The audit needs a new right for this policy. */
const ENDPOINTS = policy('endpoints', 'true', { resources: ['endpoints'] });

async function enforcing(manifests, settings) {
  const fleet = await exportedFleet({ prod: { sender: true, ...settings } });
  await fleet.join();
  await fleet.sync([manifests]);
  await fleet.deliver();
  return { ...fleet, hasNewRight: async () => (await fleet.textOf('facts.yaml')).includes('endpoints') };
}

const warningsIn = ({ diagnostics }) => diagnostics.filter(({ code }) => code.startsWith('own-object'));
const exceptionIn = (result) => JSON.parse(/\{.*/.exec(warningsIn(result)[0].help)[0]);

it.each([
  ['a webhook', {}],
  ['a native copy', NATIVE],
])('a role that %s denies waits until the cluster is seen to have its exception', async (_, more) => {
  const roles = forRoles(HAS_OWNER, more);
  const fleet = await enforcing(roles);
  const excepted = [roles, ENDPOINTS, exceptionIn(await fleet.sync([roles, ENDPOINTS]))];
  expect(await fleet.textOf('facts.yaml')).toMatch(/kind: ClusterRole\nmetadata:\n {2}name: postern-audit/);

  // With the new webhooks, the function has the exception at once. Only the copy is then behind.
  if (more === NATIVE) await fleet.deliver();
  for (let run = 0; run < 2; run++) {
    expect((await fleet.sync(excepted)).waiting).toContain('its new policies to be applied');
    expect(await fleet.hasNewRight()).toBe(false);
  }

  await fleet.deliver();
  const last = await fleet.sync(excepted);
  expect([last.waiting, warningsIn(last), await fleet.hasNewRight()]).toEqual([undefined, [], true]);

  await fleet.deliver();
  const role = fleet.prod.objects.get('ClusterRole postern-audit');
  const variants = [
    role,
    { ...role, rules: [...role.rules, { apiGroups: [''], resources: ['secrets'], verbs: ['list'] }] },
    { ...role, aggregationRule: { clusterRoleSelectors: [{}] } },
    { ...role, metadata: { ...role.metadata, labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } } },
  ];
  const answers = await Promise.all(variants.map((variant) => fleet.prod.create(variant)));
  expect(answers.map(({ allowed }) => allowed)).toEqual([true, false, false, false]);
});

it.each([
  ['true', []],
  ["request.userInfo.username.contains('flux-system')", ['own-object-not-checked']],
])('under `%s` the role is exported, with the warnings %j', async (expression, codes) => {
  const fleet = await enforcing(forRoles(expression));
  const result = await fleet.sync([forRoles(expression), ENDPOINTS]);

  expect([warningsIn(result).map(({ code }) => code), await fleet.hasNewRight()]).toEqual([codes, true]);
});

it('in an outage, a role that needs the function does not hold back the webhooks', async () => {
  const roles = forRoles('true');
  const fleet = await enforcing(roles, { failClosed: true, failClosedWithoutProof: true });
  const isDown = { call: () => Promise.reject(new Error('connection refused')) };

  expect((await fleet.sync([roles, ENDPOINTS], {}, isDown)).delivered).toBe(true);
  expect(await fleet.textOf('webhooks.yaml')).toContain('endpoints');
  expect(await fleet.hasNewRight()).toBe(false);

  await fleet.sync([roles, ENDPOINTS]);
  expect(await fleet.hasNewRight()).toBe(true);
});

it('webhooks that wait for facts get the exception for the role that those facts need', async () => {
  const roles = forRoles(HAS_OWNER);
  const fleet = await enforcing(roles);
  const policies = [roles, policy('frozen', 'namespaceObject != null')];
  policies.push(...warningsIn(await fleet.sync(policies)).map(({ help }) => JSON.parse(/\{.*/.exec(help)[0])));
  const exportedRole = async () =>
    parseManifestObjects(await fleet.textOf('facts.yaml')).find(
      ({ kind, metadata }) => kind === 'ClusterRole' && metadata.name === 'postern-facts',
    );

  for (let run = 0; run < 2; run++) await fleet.sync(policies);
  expect(await exportedRole()).toBeUndefined();

  // The sender can probe, but it has no right to the facts yet.
  await fleet.apply();
  await sendProbe(await fleet.senderFleet(), 'prod');
  expect(JSON.stringify(await fleet.status())).not.toContain('kubectl patch');
  await fleet.sync(policies);

  const role = await exportedRole();
  const variants = [role, { ...role, rules: [] }, { ...role, metadata: { ...role.metadata, name: 'other' } }];
  const answers = await Promise.all(variants.map((variant) => fleet.prod.create(variant)));
  expect(answers.map(({ allowed }) => allowed)).toEqual([true, false, false]);

  await fleet.deliver();
  expect((await fleet.sync(policies)).waiting).toBeUndefined();
  expect(await fleet.textOf('webhooks.yaml')).not.toContain('postern/excepted-');
});
