/** The size tests. Sound: no condition reaches the cost limit. Tight: an outage admits large objects that comply. */
import { describe, expect, it } from 'vitest';
import { PER_CALL_LIMIT } from '#engine/policy';
import { once } from '#engine/values';
import { NAMES } from '../../cluster/kyverno/policies.ts';
import { importedCases, shippedCases } from '../../cluster/prefilter/cases.ts';
import { boundaryOf, fuzzSizes, growRandomly, metersOf } from '../../fuzz/prefilter-sizes.ts';
import { ADD_ON_POLICIES, NATIVE_POLICIES } from '../../policies/native.ts';
import { exception } from '../../support/fixtures/manifests.ts';
import {
  compliantIngress,
  compliantRole,
  compliantTemplate,
  LARGE,
  shippedDenying,
  withDomains,
} from '../../support/fixtures/workloads.ts';
import { random } from '../../support/random.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { create, GROWING, ownerReferences, pipeline, podOf, update } from './growing.ts';
import { compile, judgeOf, policy, rule } from './judge.ts';

const times = (length, make) => Array.from({ length }, (_, index) => make(index));
/** The sizes in docs/maintainers/rare-cases.md are for these. */
const WITHOUT_ADD_ONS = NATIVE_POLICIES.filter((name) => !ADD_ON_POLICIES.includes(name));
const allShipped = once(() => judgeOf(compile(withDomains(shippedDenying(WITHOUT_ADD_ONS, 200), 100))));

/** The requests of an imported case have only what a real API server needs to replay them. */
const withCreates = ({ objects, requests }) => ({ objects, requests: requests.map(({ object }) => create(object)) });

describe('no condition overruns, however a request grows', () => {
  it('under random policies', () => {
    const { findings, growths, near } = fuzzSizes(1, RUNS_ALL ? 18 : 9);
    expect(findings).toEqual([]);
    expect(near).toBeGreaterThan(growths / 20);
  });

  it('under all shipped policies', () => {
    const [source, result] = [random(1), { growths: 0, near: 0, findings: [] }];
    const withImage = (pod) => ({
      ...pod,
      spec: { ...pod.spec, containers: podOf({ containers: 2 }).spec.containers },
    });
    const [meters, pod] = [metersOf(allShipped()), podOf({ volumes: 1, variables: 1 })];
    const requests = [pod, compliantIngress(1), compliantRole(2)].flatMap((one) => [
      create(one),
      update(one === pod ? withImage(pod) : one, one),
    ]);
    for (const request of requests) growRandomly(source, meters, request, RUNS_ALL ? 3 : 1, result);
    expect(result.findings).toEqual([]);
    expect(result.near).toBeGreaterThan(result.growths / 20);
  });

  it.each([
    // The test above has all of them together, so the short form takes every third.
    ['single shipped policies', () => shippedCases().filter((_, index) => RUNS_ALL || index % 3 === 0)],
    ['imported policies', () => importedCases(NAMES).map(withCreates)],
  ])('under %s', (_, casesOf) => {
    const [source, result] = [random(1), { growths: 0, near: 0, findings: [] }];
    for (const { objects, requests } of casesOf().filter((one) => one.requests.length > 0)) {
      const meters = metersOf(judgeOf(compile(objects)));
      const passing = requests.filter((one) => one.object && meters.every((meter) => !meter(one).isSent));
      const [request] = passing.toSorted((a, b) => meters[0](b).cost - meters[0](a).cost);
      if (request) growRandomly(source, meters, request, 1, result);
    }
    expect(result.findings).toEqual([]);
    expect(result.near).toBeGreaterThan(0);
  });
});

it('a long list that the condition names once is counted at each use', () => {
  const list = `[${times(60, (index) => `'name-${index}'`)}]`;
  const matchConstraints = { resourceRules: [rule('widgets', ['example.com'])] };
  const checks = [`object.spec.tasks.all(t, !(t in ${list}))`, `!has(object.spec.a) || !(object.spec.a in ${list})`];
  const [meter] = metersOf(judgeOf(compile(policy('p', checks, { matchConstraints }))), '1.36', 'Fail');
  const widget = (size) => ({ ...pipeline(0), object: { spec: { tasks: Array(size).fill('a') } } });
  expect(boundaryOf(meter, widget, 500_000).error).toBeUndefined();
});

it('the work on the containers that an exception leaves is counted', () => {
  const hasSecret = `c.?env.orValue([]).exists(e, e.name.matches('${times(40, (index) => `secret-${index}`).join('|')}'))`;
  const check = `object.spec.containers.filter(c, ${hasSecret}).size() < 2`;
  const scope = { policies: ['p'], namespaces: ['shop'], containers: ['proxy'] };
  const judge = judgeOf(compile([...policy('p', check), exception('e', { expires: '2099-01-01', ...scope })]));
  const [meter] = metersOf(judge, '1.36', 'Fail');

  // The Pod passes only by the exception, so the filter reads the large container twice.
  const withVariables = (count) => {
    const secret = { name: 'secret-1' };
    const containers = [
      { name: 'app', env: [...Array(count).fill({ name: 'a'.repeat(100) }), secret] },
      { name: 'proxy', env: [secret] },
    ];
    return create({ ...podOf(), spec: { containers } });
  };
  const { error, size } = boundaryOf(meter, withVariables, 20_000);
  expect(error).toBeUndefined();
  expect(size).toBeGreaterThan(100);
});

it('the look-up of many patterns stays within the limit for any name', () => {
  const patterns = times(400, (index) => ({ kind: 'Job', name: `some-long-name-of-a-job-${index}-*` }));
  const exceptions = patterns.map((one, index) =>
    exception(`e${index}`, { expires: '2099-01-01', policies: ['p'], objects: [one] }),
  );
  const judge = judgeOf(compile([...policy('p', 'object.spec.containers.all(c, has(c.image))'), ...exceptions]));
  const ownedBy = (name) => {
    const owners = [{ ...ownerReferences[0], name }];
    const pod = {
      ...podOf(),
      metadata: { name: 'a'.repeat(name.length / 2), namespace: 'shop', ownerReferences: owners },
    };
    return update({ ...pod, spec: { containers: [{ name: 'a' }] } }, pod);
  };
  expect(judge.outage.widened).toBeUndefined();
  expect(judge.sent(ownedBy('some-long-name-of-a-job-399-a'))).toEqual({ calls: ['ignore'], errors: [] });
  for (const length of [100, 250, 500]) expect(judge.sent(ownedBy('a'.repeat(length))).errors).toEqual([]);
});

describe('under all shipped policies, an outage admits', () => {
  const deployment = (template) => ({
    ...{ apiVersion: 'apps/v1', kind: 'Deployment' },
    metadata: { name: 'web', namespace: 'shop', labels: template.metadata.labels },
    spec: { replicas: 2, selector: { matchLabels: { app: 'web' } }, template },
  });
  const workload = (variables) => deployment(compliantTemplate('web', { ...LARGE, variables }));

  it.each([
    ['a Pod of 50 containers, 100 volumes and 1,000 variables', () => [podOf(LARGE), podOf({ ...LARGE, volumes: 99 })]],
    ['its Deployment', () => [workload(1_000), workload(950)]],
    ['a ClusterRole of 1,000 rules', () => [compliantRole(1_000), compliantRole(999)]],
    ['an Ingress of 100 hosts', () => [compliantIngress(100), compliantIngress(99)]],
  ])('%s', (_, make) => {
    const [object, oldObject] = make();
    for (const request of [create(object), update(object, oldObject)]) {
      expect(allShipped().decided(request).isDenied).toBe(false);
      const { calls, errors } = allShipped().sent(request);
      expect([calls.includes('fail'), errors], request.operation).toEqual([false, []]);
    }
  });

  it('that Deployment also beside a rule for all resources of another API group', () => {
    const matchConstraints = { resourceRules: [rule('*', ['rbac.authorization.k8s.io'])] };
    const owned = policy('owned', "'team' in object.metadata.?labels.orValue({})", { matchConstraints });
    const judge = judgeOf(compile([...shippedDenying(WITHOUT_ADD_ONS, 200), ...owned]));
    expect(judge.sent(update(workload(1_000), workload(950))).calls).not.toContain('fail');
    expect(judge.sent(create(compliantRole(1))).calls).toContain('fail');
  });
});

describe.each(GROWING)('%s', (_, objectsOf, requestOf, most) => {
  it('the size test comes before the limit, and after a quarter of it', () => {
    const [meter] = metersOf(judgeOf(compile(objectsOf())), '1.36', 'Fail');
    const { error, cost, size } = boundaryOf(meter, requestOf, most);
    expect(error).toBeUndefined();
    expect(cost, `at ${size}`).toBeGreaterThan(PER_CALL_LIMIT / 4);
  });

  it('an excepted object is never too large', () => {
    const [objects, request] = [objectsOf(), requestOf(most)];
    const policies = objects.flatMap(({ spec }) => spec?.policyName ?? []);
    const scope = { policies, objects: [{ kind: request.kind.kind, name: request.name }] };
    const judge = judgeOf(compile([...objects, exception('e', { expires: '2099-01-01', ...scope })]));
    expect(judge.sent(request)).toEqual({ calls: ['ignore'], errors: [] });
  });
});
