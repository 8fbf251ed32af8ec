/** The shipped policies on Rollouts and CloneSets. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readsPodTemplates } from '#authoring/catalog/kinds/kind-rule.ts';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { loadManifests } from '#compiler/manifest';
import { judgeOf } from '../compiler/prefilter/judge.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { clusterWith, readmeOf, VALIDATING } from './all-denying.ts';
import { compileFolder, judgeFolder } from './judge-folder.ts';

const NAMES = VALIDATING.filter((name) =>
  readsPodTemplates(name, readFileSync(`policies/${name}/policy.yaml`, 'utf8')),
);
const KINDS = ['--kind', 'rollouts.argoproj.io', '--kind', 'clonesets.apps.kruise.io'];
const TYPES = { Deployment: 'apps/v1', Rollout: 'argoproj.io/v1alpha1', CloneSet: 'apps.kruise.io/v1beta1' };

const [plain, extended] = [temporaryFolder('plain'), temporaryFolder('extended')];

beforeAll(async () => {
  const add = async (...args) => {
    const { code, out, err } = await runPostern(['add', ...NAMES, ...args]);
    expect(code, out + err).toBe(0);
  };
  await add('--deny', '--to', plain);
  await add('--to', extended, ...KINDS);
  await add('--enforce', '--to', extended);
}, 120_000);

it('the policies for Pod templates take a kind, and no others', () => {
  expect(NAMES).toEqual(expect.arrayContaining(['pod-security-restricted', 'image-registries', 'probes']));
  expect(NAMES.filter((name) => ['replicas', 'drainable-budgets', 'required-labels'].includes(name))).toEqual([]);
});

it('their tests still pass, and lint only names the two placeholder Attestors', async () => {
  const [tested, linted] = [await runPostern(['test', extended]), await runPostern(['lint', extended, '-o', 'json'])];
  const messages = JSON.parse(linted.out).diagnostics.map(({ message }) => message);
  expect([tested.code, messages]).toEqual([0, Array(2).fill(expect.stringContaining('is still for registry.invalid'))]);
});

it('each binding stays filtered, the closed webhooks stay the same, and all grow by less than 6 kB a kind', async () => {
  const planOf = async (folder) => {
    const compiled = await compileFolder(folder);
    const { webhooks, diagnostics } = judgeOf(compiled, { kubernetes: '1.34' });
    const closed = webhooks.validate.filter(({ failurePolicy }) => failurePolicy === 'Fail');
    return {
      bytes: JSON.stringify(webhooks).length,
      unfiltered: diagnostics.flatMap(({ code, lists }) => (code === 'not-filtered' ? lists[0] : [])),
      closed: closed.map(({ rules, matchConditions }) => ({ rules, matchConditions })),
    };
  };
  const [before, after] = [await planOf(plain), await planOf(extended)];

  expect(after.unfiltered.filter((name) => !/-(?:rollouts|clonesets)$/.test(name))).toEqual(before.unfiltered);
  expect(after.closed).toEqual(before.closed);
  // The filter of a kind has the match conditions of each policy.
  expect(after.bytes - before.bytes).toBeLessThan(2 * 6_000);
}, 120_000);

async function findingsOn(objects, folder) {
  const judge = await judgeFolder(folder);
  const decisions = await Promise.all(objects.map(judge));
  return decisions.map((ofObject) => ofObject.map(({ action, check = '' }) => `${action} ${check}`));
}

const workloadsWith = (template) =>
  Object.entries(TYPES).map(([kind, apiVersion]) => ({
    apiVersion,
    kind,
    metadata: { name: 'web', namespace: 'shop' },
    spec: { replicas: 3, template },
  }));

it.each(NAMES)('%s says the same of the Pods of its tests in a Deployment, a Rollout and a CloneSet', async (name) => {
  const { tests } = parse(readFileSync(`policies/${name}/test/tests.yaml`, 'utf8'));
  const templates = tests
    .filter(({ object, raw }) => object && !raw)
    .map(({ object }) => object.spec?.template ?? { metadata: { labels: object.metadata?.labels }, spec: object.spec })
    .filter(({ spec }) => spec?.containers?.length > 0);

  const findings = await findingsOn(templates.flatMap(workloadsWith), join(extended, name));
  const differing = templates.filter(
    (_, index) => new Set(findings.slice(index * 3, index * 3 + 3).map(String)).size > 1,
  );
  expect([templates.length > 0, differing]).toEqual([true, []]);
});

const withVolume = (source) => ({ volumes: [{ name: 'tmp', ...source }] });
const withResources = (resources) => ({ containers: [{ ...HARDENED, resources }] });
const HARDENED = {
  name: 'app',
  image: 'app:1',
  securityContext: {
    allowPrivilegeEscalation: false,
    runAsNonRoot: true,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  },
};
const REQUESTS = { cpu: 0.5, memory: '1Gi' };
const NO_TOKEN = { automountServiceAccountToken: false };

it.each([
  ['pod-security-restricted', withVolume({}), true],
  ['pod-security-restricted', withVolume({ emptyDir: null }), true],
  ['pod-security-restricted', withVolume({ nfs: null }), true],
  ['pod-security-restricted', withVolume({ secret: null, nfs: { server: 'files', path: '/' } }), false],
  ['pod-security-baseline', withVolume({ hostPath: null, emptyDir: {} }), true],
  ['resource-limits', withResources({ requests: REQUESTS, limits: { memory: 0 } }), false],
  ['resource-limits', withResources({ requests: REQUESTS, limits: { memory: '0Mi' } }), false],
  ['resource-limits', withResources({ requests: { ...REQUESTS, cpu: '0m' }, limits: { memory: '1Gi' } }), false],
  ['resource-limits', withResources({ requests: REQUESTS, limits: { memory: '1Gi', cpu: null } }), true],
  ['default-service-account', { serviceAccountName: '' }, false],
  ['default-service-account', { serviceAccount: 'web' }, true],
  [
    'default-service-account',
    { ...NO_TOKEN, ...withVolume({ projected: { sources: [{ serviceAccountToken: null }] } }) },
    true,
  ],
  ['topology-spread', { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [] } } }, false],
])('%s says the same of %j in each kind, although only a Deployment is normalised', async (name, spec, passes) => {
  const findings = await findingsOn(workloadsWith({ spec: { containers: [HARDENED], ...spec } }), join(extended, name));
  expect(findings.map((found) => found.length === 0)).toEqual([passes, passes, passes]);
});

it('an update of a Rollout calls the function only for a new template, or for replicas that a policy reads', async () => {
  const [, rollout] = workloadsWith({ spec: { containers: [HARDENED] } });
  const callsFor = (judge, change) => {
    const object = { ...rollout, spec: { ...rollout.spec, ...change } };
    const { calls, errors } = judge.sent(buildRequest({ object, oldObject: rollout }, clusterKindsFor({})));
    return [calls.length > 0, ...errors];
  };
  const changes = [{ paused: true }, { replicas: 5 }, { template: { spec: { containers: [{ name: 'other' }] } } }];

  for (const name of NAMES) {
    const judge = judgeOf(await compileFolder(join(extended, name)), { kubernetes: '1.30' });
    expect(
      changes.flatMap((change) => callsFor(judge, change)),
      name,
    ).toEqual([false, name === 'topology-spread', true]);
  }
}, 120_000);

it.each(['Rollout', 'CloneSet'])(
  'an exception for a container or a value covers that in a %s, and no more',
  async (kind) => {
    const exception = (name, spec) => ({
      apiVersion: 'postern.dev/v1',
      kind: 'Exception',
      metadata: { name },
      spec: {
        policies: ['pod-security-baseline'],
        namespaces: ['shop'],
        objects: [{ kind, name: 'web' }],
        reason: 'r',
        owner: 'o',
        expires: '2099-03-31',
        ...spec,
      },
    });
    const items = [
      exception('agent', { containers: ['agent'] }),
      exception('time', { allow: { capabilities: ['SYS_TIME'] } }),
    ];
    const folder = temporaryFolder('exceptions');
    writeFileSync(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await runPostern(['add', 'pod-security-baseline', '--deny', '--workloads', '--to', folder, ...KINDS]);

    const withContainer = (name, securityContext) =>
      workloadsWith({ spec: { containers: [{ name, image: 'app:1', securityContext }] } }).find(
        (object) => object.kind === kind,
      );
    const objects = [
      withContainer('agent', { privileged: true }),
      withContainer('app', { privileged: true }),
      withContainer('app', { capabilities: { add: ['SYS_TIME'] } }),
      withContainer('app', { capabilities: { add: ['SYS_ADMIN'] } }),
    ];
    const findings = await findingsOn(objects, folder);
    expect(findings.map((found) => String(found).includes('Deny'))).toEqual([false, true, false, true]);
  },
);

it.each(['replicas', 'drainable-budgets'])(
  'the exception in the README of %s lets Argo scale a Deployment down',
  async (name) => {
    const [, text] = /## Move to a Rollout.*?```yaml\n(.*?)```/s.exec(readmeOf(name));
    const exceptions = loadManifests([{ name: 'README.md', text }]).documents;

    const metadata = { name: 'cart', namespace: 'shop' };
    const selector = { matchLabels: { app: 'cart' } };
    const template = {
      metadata: { labels: selector.matchLabels },
      spec: { containers: [{ name: 'app', image: 'app:1' }] },
    };
    const deployment = (replicas) => ({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, selector, template },
    });
    const budget = {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata,
      spec: { minAvailable: 1, selector },
    };
    const isDenied = async (cluster, user) => {
      const decisions = await cluster({ object: deployment(1), oldObject: deployment(2), user }, [
        deployment(2),
        budget,
      ]);
      return decisions.some(({ action }) => action === 'Deny');
    };

    const argo = 'system:serviceaccount:argo-rollouts:argo-rollouts';
    const [without, excepted] = [clusterWith([name]), clusterWith([name], exceptions)];
    expect([await isDenied(without, argo), await isDenied(excepted, argo), await isDenied(excepted, 'dev')]).toEqual([
      true,
      false,
      true,
    ]);
  },
);
