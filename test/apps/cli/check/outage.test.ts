/** What `check` and `test` say about a prefilter: what an outage would refuse, and which patches it would lose. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { compile, policy, rule } from '../../../compiler/prefilter/judge.ts';
import { exception } from '../../../support/fixtures/manifests.ts';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { fakeKubectl } from '../fake-kubectl.ts';

const apiVersion = 'admissionregistration.k8s.io/v1';
const HAS_TEAM = "'team' in object.metadata.?labels.orValue({})";
const READS_FACTS = 'has(namespaceObject.metadata)';
const FOR_SERVICES = { matchConstraints: { resourceRules: [rule('services')] } };

const addsTeam = (needsPatch) => [
  {
    apiVersion,
    kind: 'MutatingAdmissionPolicy',
    metadata: { name: 'add-team' },
    spec: {
      reinvocationPolicy: 'Never',
      matchConstraints: { resourceRules: [rule('pods')] },
      variables: [{ name: 'posternNeedsPatch', expression: needsPatch }],
      mutations: [
        {
          patchType: 'ApplyConfiguration',
          applyConfiguration: { expression: "Object{metadata: Object.metadata{labels: {'team': 'a'}}}" },
        },
      ],
    },
  },
  {
    apiVersion,
    kind: 'MutatingAdmissionPolicyBinding',
    metadata: { name: 'add-team' },
    spec: { policyName: 'add-team' },
  },
];
const pod = (name, labels = { app: name }) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'shop', labels },
  spec: { containers: [{ name: 'app', image: 'app:1' }] },
});
const yaml = (objects) => objects.map((one) => JSON.stringify(one)).join('\n---\n');

async function folderWith(objects) {
  const folder = temporaryFolder('outage');
  await writeFile(join(folder, 'policy.yaml'), yaml(objects));
  return folder;
}

const run = (args, objects = []) => runPostern(args, { stdin: yaml(objects) });

it('--outage lists what complies only through a patch, and neither violators nor compliant objects', async () => {
  const folder = await folderWith([
    ...policy('team', HAS_TEAM),
    ...policy('names', "object.metadata.name != 'violator'"),
    ...addsTeam(`!(${HAS_TEAM})`),
  ]);
  const check = ['check', '-', '-f', folder, '--outage'];
  const [complete, ...others] = [pod('complete', { team: 'a' }), pod('patched'), pod('violator')];
  const { code, out } = await run([...check, '-o', 'json'], [complete, ...others]);
  expect([code, JSON.parse(out)]).toEqual([
    1,
    {
      checked: 3,
      refusals: [
        {
          name: 'Pod shop/patched',
          reason: expect.stringMatching(/through a patch.*team says/),
          fix: expect.any(String),
        },
      ],
    },
  ]);
  expect(await run(check, [complete])).toMatchObject({ code: 0, out: expect.stringContaining('refuses 0 of 1') });
  expect(await run([...check, '--explain'], [complete])).toMatchObject({ code: 2 });
});

it('--outage of a cluster also tries the webhooks that it has, which lack a new exception', async () => {
  const team = policy('team', HAS_TEAM);
  const excepted = exception('new', { policies: ['team'], namespaces: ['shop'], expires: '2099-01-01' });
  const folder = await folderWith([...team, excepted]);
  const url = `https://postern.test/v1/clusters/prod/${'a'.repeat(43)}`;
  const { documents } = webhookConfigurations(compile(team), { url, prefilter: true, kubernetes: '1.36' });
  const PATH = await fakeKubectl(await folderWith([]), {
    old: { objects: [pod('web')] },
    bare: { objects: [pod('web')] },
  });
  const listing = join(PATH.split(':')[0], 'old', 'mutatingwebhookconfigurations,validatingwebhookconfigurations');
  await writeFile(listing, JSON.stringify({ items: documents.map(({ object }) => object) }));
  const check = async (context) => {
    const { code, out } = await runPostern(['check', '--context', context, '-f', folder, '--outage'], {
      env: { PATH },
    });
    return [code, out];
  };
  expect(await check('old')).toEqual([1, expect.stringMatching(/^Pod shop\/web.*\n.*\n {2}fix: run `postern sync`/)]);
  expect(await check('bare')).toEqual([0, expect.stringContaining('refuses 0 of 1')]);
});

it.each([
  [false, policy('team', HAS_TEAM), 'give the cluster a prefilter'],
  [
    true,
    [...policy('facts', READS_FACTS), ...policy('elsewhere', READS_FACTS, FOR_SERVICES)],
    'the prefilter cannot judge facts',
  ],
  [
    true,
    addsTeam('true').map((one) => ({ ...one, spec: { ...one.spec, variables: undefined } })),
    'is sent for add-team',
  ],
  [
    true,
    policy('deep', 'variables.posternUnfilteredTeam', {
      variables: [{ name: 'posternUnfilteredTeam', expression: HAS_TEAM }],
    }),
    'deep can keep a check out of the prefilter',
  ],
])('under failClosed with prefilter %s, --outage names the cause %#', async (prefilter, policies, cause) => {
  const folder = await folderWith(policies);
  const clusters = { prod: { failClosed: true, prefilter, kubernetes: '1.36' } };
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', policies: ['policy.yaml'], clusters }),
  );
  const { out } = await run(['check', '-', '-C', folder, '--cluster', 'prod', '--outage'], [pod('web', { team: 'a' })]);
  expect(out).toContain(cause);
});

it('for an object that is too large, --outage names the policies whose exception makes it pass', async () => {
  const policies = [
    ...policy('patterns', `object.spec.containers.all(c, !c.image.matches('${'(a|b)'.repeat(100)}'))`),
    ...policy('names', "object.spec.containers.all(c, c.name != 'bad')"),
    ...policy('maps', 'has(object.data)', { matchConstraints: { resourceRules: [rule('configmaps')] } }),
    ...policy('warns', "object.spec.containers.all(c, c.name != 'bad')", {}, { validationActions: ['Warn'] }),
  ];
  const large = { ...pod('web'), spec: { containers: [{ name: 'app', image: 'x'.repeat(79_000) }] } };
  const check = async (more) =>
    run(['check', '-', '-f', await folderWith([...policies, ...more]), '--outage'], [large]);
  const { code, out } = await check([]);
  expect([code, out]).toEqual([1, expect.stringMatching(/too large.*\n.*for these policies: names, patterns\n/)]);
  const scope = { policies: ['names', 'patterns'], objects: [{ kind: 'Pod', name: 'web' }] };
  expect((await check([exception('e', { expires: '2099-01-01', ...scope })])).code).toBe(0);
});

it.for([
  ['false', 1],
  [`!(${HAS_TEAM})`, 0],
])('with posternNeedsPatch as %s, check and test exit with %i', async ([needsPatch, code]) => {
  const folder = await folderWith(addsTeam(needsPatch));
  await mkdir(join(folder, 'test'));
  const tests = { policies: ['..'], tests: [{ name: 'no team', object: pod('web'), expect: { allowed: true } }] };
  await writeFile(join(folder, 'test', 'tests.yaml'), JSON.stringify(tests));
  for (const result of [await run(['check', '-', '-f', folder], [pod('web')]), await run(['test', folder])])
    expect([result.code, result.out.includes('that patch is lost')]).toEqual([code, code === 1]);
});

it.each([
  ['a missing patch', addsTeam(`!(${HAS_TEAM})`), 'only through a patch'],
  ['the unknown writer', [], 'its writer is not known'],
])('with an exception for some users, --outage blames %s and not the size', async (_, mutation, cause) => {
  const matchConditions = [{ name: 'on-call', expression: "'on-call' in request.userInfo.groups" }];
  const onCall = exception('on-call', { policies: ['team'], matchConditions, expires: '2099-01-01' });
  const folder = await folderWith([...policy('team', HAS_TEAM), ...mutation, onCall]);

  const { out } = await runPostern(['check', '--context', 'prod', '-f', folder, '--outage'], {
    env: { PATH: await fakeKubectl(await folderWith([]), { prod: { objects: [pod('web')] } }) },
  });
  expect(out).toContain(cause);
});

/** A mutation without `posternNeedsPatch`, for which each request that it matches is sent. */
function alwaysSent(name, spec = {}, bindingSpec = {}) {
  const [mutation, binding] = addsTeam('true');
  return [
    { ...mutation, metadata: { name }, spec: { ...mutation.spec, variables: undefined, ...spec } },
    { ...binding, metadata: { name }, spec: { policyName: name, ...bindingSpec } },
  ];
}
const ifNamed = (name) => ({ matchConditions: [{ name: 'name', expression: `object.metadata.name == '${name}'` }] });

it.each([
  ['one that is always sent', alwaysSent('for-web', ifNamed('web')), /Each request is sent for for-web: /],
  ['one that says when it patches', addsTeam(`!(${HAS_TEAM})`), /or give the policy `failurePolicy: Ignore`$/],
])('under failClosed, --outage names no mutation that does not match, beside %s', async (_, matching, fix) => {
  const folder = await folderWith([
    ...matching,
    ...alwaysSent('by-resource', FOR_SERVICES),
    ...alwaysSent('by-label', {}, { matchResources: { objectSelector: { matchLabels: { app: 'other' } } } }),
    ...alwaysSent('by-condition', ifNamed('other')),
  ]);
  const clusters = { prod: { failClosed: true, prefilter: true, kubernetes: '1.36' } };
  await writeFile(
    join(folder, 'postern.yaml'),
    JSON.stringify({ store: 'store', policies: ['policy.yaml'], clusters }),
  );

  const { out } = await run(['check', '-', '-C', folder, '--cluster', 'prod', '--outage', '-o', 'json'], [pod('web')]);
  expect(JSON.parse(out).refusals).toMatchObject([{ name: 'Pod shop/web', fix: expect.stringMatching(fix) }]);
});
