/** The exceptions that follow from what kubectl prints. `cluster/delivery/own-objects` has a real API server. */
import { expect, it } from 'vitest';
import { parseDenial } from '#cluster-client/denied-writes.ts';
import { viewOf } from '#engine/policy';
import { adviseOnDenials } from '#fleet/operations/installation/denied-writes.ts';
import { predictVerdict } from '#fleet/operations/installation/own-denials.ts';
import { fluxObjects } from '#fleet/operations/join/flux.ts';
import { compile, NATIVE, object, policy } from '../../../support/fixtures/manifests.ts';

const resourceRules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] }];
const denying = (name, more) => policy(name, 'false', { ...more, spec: { matchConstraints: { resourceRules } } });
const POLICIES = [denying('copied', NATIVE), denying('owners')];
const enforce = (manifests) => ({ view: viewOf(compile(manifests), { cluster: 'prod', now: 0 }), excluded: [] });

const SECRET = object('Secret', 'postern-token', 'postern', { data: { token: 'c2VjcmV0' } });
const byPolicy = (name) => `ValidatingAdmissionPolicy '${name}' with binding 'b' denied request: it has c2VjcmV0`;
const byWebhook = (name, text) =>
  `Error from server (Forbidden): admission webhook "${name}" denied the request: ${text}`;

async function draft(sent, stderr) {
  const denial = parseDenial(sent, stderr);
  const warnings = await adviseOnDenials([denial], [sent], new Map(), enforce(POLICIES), 0);
  return { reason: denial.reason, exceptions: warnings.map(({ help }) => JSON.parse(/\{.*/.exec(help)[0])) };
}

it.each([
  [byWebhook('validation.policy.admission.k8s.io', byPolicy('owners')), [['owners', 'copied']]],
  [byPolicy('copied.shop.limits'), [['copied', 'owners']]],
  [`The secrets "a" is invalid: : ${byPolicy('owners')}`, [['owners', 'copied']]],
  [byPolicy('owners.example.com'), []],
  [byWebhook('validate.kyverno.svc', 'owners: c2VjcmV0'), []],
])('%s gets exceptions from %j, and shows no data', async (stderr, expected) => {
  const drafted = await draft(SECRET, stderr);

  expect(drafted.exceptions.map(({ spec }) => spec.policies)).toEqual(expected);
  expect(JSON.stringify(drafted)).not.toContain('c2VjcmV0');
});

it("the exception for a Kustomization allows Flux's defaults, and nothing else", async () => {
  const [, sent] = fluxObjects(
    { remote: 'https://git.example/a', branch: 'main', path: 'prod' },
    [],
    undefined,
    true,
  ).objects;
  const enforced = enforce([...POLICIES, ...(await draft(sent, byPolicy('copied'))).exceptions]);
  const verdictWith = async (fields) =>
    (await predictVerdict({ object: { ...sent, spec: { ...sent.spec, ...fields } } }, enforced)).kind;

  const postBuild = { substituteFrom: [{ ...sent.spec.postBuild.substituteFrom[0], optional: false }] };
  expect(await verdictWith({ force: false, postBuild })).toBe('admitted');
  expect(await verdictWith({ path: './team' })).toBe('denied');
  expect(await verdictWith({ patches: [] })).toBe('denied');
});
