/** What the webhook that fails closed gets, for real objects and real numbers of exceptions. An outage refuses exactly that. */
import { describe, expect, it } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { planRouting } from '#compiler/webhook';
import { exception, mutation } from '../../support/fixtures/manifests.ts';
import { shippedForPods } from '../../support/fixtures/shipped.ts';
import { compliantTemplate, imageOf, LARGE, shippedDenying } from '../../support/fixtures/workloads.ts';
import { compile, judgeOf, policy, rule } from './judge.ts';

const KINDS = clusterKindsFor({});
const podOf = ({ metadata, spec }, more = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'shop', ...metadata, ...more },
  spec,
});
const ownedBy = (namespace, name, template) =>
  podOf(template, {
    namespace,
    labels: { 'pod-template-hash': '5d4f8' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${name}-5d4f8`, uid: '1', controller: true }],
  });
const violating = (...names) => ({
  spec: { containers: names.map((name) => ({ name, image: 'a:1', securityContext: { privileged: true } })) },
});
const excepting = (name, spec) => exception(name, { expires: '2099-01-01', ...spec });

/** The webhooks that get a request: `fail`, `ignore`, both, or `-`. */
function callsOf(judge, written, phase = 'validate') {
  const { calls, errors } = judge.sent(buildRequest(written, KINDS), phase);
  expect(errors).toEqual([]);
  return calls.join('+') || '-';
}

it('the shipped Pod policies fit with 200 prefixes, and no create or update of a large Pod is refused', () => {
  const folders = shippedForPods((text) => !text.includes('kind: Mutating'));
  const judge = judgeOf(compile(shippedDenying(folders, 200)));
  expect([judge.obstacles, judge.outage.refusesAll]).toEqual([[], []]);
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'web', uid: '1', controller: true }];
  const pod = (change = (_containers) => {}) => {
    const template = compliantTemplate('web', LARGE);
    change(template.spec.containers);
    return podOf(template, { ownerReferences });
  };
  const withImages = (image) => pod((all) => all.map((one) => Object.assign(one, { image: image(one.name) })));
  const update = (object) => ({ operation: 'UPDATE', object, oldObject: pod() });
  const labelled = { ...pod(), metadata: { ...pod().metadata, labels: { ...pod().metadata.labels, a: 'b' } } };
  for (const written of [{ object: pod() }, update(labelled), update(withImages((name) => imageOf(name, '1')))])
    expect(callsOf(judge, written)).not.toContain('fail');
  const bad = withImages((name) => (name === 'part-49' ? imageOf(name).replace('registry', 'other') : imageOf(name)));
  for (const written of [{ object: bad }, update(bad)]) expect(callsOf(judge, written)).toContain('fail');
});

describe('exceptions', () => {
  const baseline = shippedDenying(['pod-security-baseline']);
  const forWorkload = (index, name = `some-application-${index}`) =>
    excepting(`e${index}`, {
      policies: ['pod-security-baseline'],
      namespaces: [`team-${index % 200}`],
      objects: [{ kind: 'Deployment', name }],
    });
  const many = (nameOf) => Array.from({ length: 2_000 }, (_, index) => forWorkload(index, nameOf?.(index)));

  const UNPRIVILEGED = 'object.spec.containers.all(c, !c.?securityContext.?privileged.orValue(false))';

  it('2,000 hold exactly', () => {
    const judge = judgeOf(compile([...baseline, ...many()]));
    expect([judge.diagnostics, judge.outage.widened]).toEqual([[], undefined]);
    const calls = (namespace, name, template = violating('a')) =>
      callsOf(judge, { object: ownedBy(namespace, name, template) });
    expect([
      calls('team-199', 'some-application-1999'),
      calls('team-199', 'some-application-1998'),
      calls('shop', 'some-application-1999'),
      calls('team-199', 'other', compliantTemplate('other')),
    ]).toEqual(['ignore', 'fail', 'fail', '-']);
  });

  it('one for a workload holds for its restored Pods, and for no others', () => {
    const judge = judgeOf(compile([...baseline, forWorkload(0, 'web')]));
    const labels = { 'pod-template-hash': '5d4f8', 'velero.io/restore-name': 'nightly' };
    const calls = (name) => callsOf(judge, { object: podOf(violating('a'), { name, namespace: 'team-0', labels }) });

    expect(['web-5d4f8-x2k9z', 'web-admin-5d4f8-x2k9z'].map(calls)).toEqual(['ignore', 'fail']);
  });

  it('those that do not fit are left out and named, but not those of DaemonSets or new ones', () => {
    const long = (name) => `${'long-'.repeat(12)}${name}`;
    const agent = excepting('agent', {
      policies: ['pod-security-baseline'],
      namespaces: ['team-1'],
      objects: [{ kind: 'DaemonSet', name: long('agent-of-each-node') }],
    });
    const compiled = compile([...policy('pod-security-baseline', UNPRIVILEGED), ...many(long), agent]);
    const judge = judgeOf(compiled, { newExceptions: ['e1998'] });
    const calls = (namespace, name, template = violating('a')) =>
      callsOf(judge, { object: ownedBy(namespace, name, template) });

    const { leftOut, widened, outdated, refusesAll } = judge.outage;
    expect([widened, outdated, refusesAll]).toEqual([undefined, undefined, []]);
    expect(judge.diagnostics).toMatchObject([{ code: 'exceptions-left-out', lists: [leftOut] }]);
    expect(['e0', 'e1998', 'e1999', 'agent'].filter((name) => leftOut.includes(name))).toEqual(['e1999']);
    expect([
      calls('team-0', long(0)),
      calls('team-198', long(1998)),
      calls('team-199', long(1999)),
      calls('team-0', 'neighbour'),
      calls('team-0', 'neighbour', compliantTemplate('neighbour')),
    ]).toEqual(['ignore', 'ignore', 'fail', 'fail', '-']);
  });

  it('only those with `objects` are widened to make room', () => {
    const noHostPaths = policy('p', 'object.spec.?volumes.orValue([]).all(v, !has(v.hostPath))');
    const withPath = (index, spec) =>
      excepting(`e${index}`, {
        policies: ['p'],
        namespaces: [`team-${index}`],
        allow: { hostPaths: [{ path: `/var/lib/${index}` }] },
        ...spec,
      });
    const ofWorkloads = Array.from({ length: 100 }, (_, index) =>
      withPath(index + 1, { objects: [{ kind: 'Deployment', name: 'agent' }] }),
    );
    const judge = judgeOf(compile([...noHostPaths, withPath(0), ...ofWorkloads]));
    const isRefused = (namespace, name, path) => {
      const spec = { containers: [{ name: 'a', image: 'a:1' }], volumes: [{ name: 'v', hostPath: { path } }] };
      return callsOf(judge, { object: ownedBy(namespace, name, { spec }) }).includes('fail');
    };

    expect([judge.outage.widened, judge.outage.leftOut]).toEqual(['containers', undefined]);
    expect([
      isRefused('team-1', 'agent', '/etc'),
      isRefused('team-1', 'neighbour', '/var/lib/1'),
      isRefused('team-0', 'any', '/var/lib/0'),
      isRefused('team-0', 'any', '/etc'),
    ]).toEqual([false, true, false, true]);
  });

  it.each([
    ['its check', { checks: ['privileged'] }, ['app'], 'ignore'],
    ['another check', { checks: ['host-ports'] }, ['app'], 'fail+ignore'],
    ['its container', { containers: ['proxy'] }, ['proxy'], 'ignore'],
    ['a pattern of its container', { containers: ['pro*'] }, ['proxy'], 'ignore'],
    ['one of its two containers', { containers: ['proxy'] }, ['proxy', 'app'], 'fail+ignore'],
  ])('a privileged Pod with an exception for %s', (_, spec, containers, expected) => {
    const narrow = excepting('e', { policies: ['pod-security-baseline'], namespaces: ['shop'], ...spec });
    const [judge, written] = [judgeOf(compile([...baseline, narrow])), { object: podOf(violating(...containers)) }];
    expect(judge.outage.widened).toBeUndefined();
    expect([callsOf(judge, written), judge.decided(buildRequest(written, KINDS)).isDenied]).toEqual([
      expected,
      expected !== 'ignore',
    ]);
  });

  const when = (expression) => ({ matchConditions: [{ name: 'c', expression }] });
  const TWO = when('object.spec.containers.all(c, c.name.size() == 2)');
  it.each([
    ['its image', { images: ['a'] }, ['app'], 'ignore'],
    ['another image', { images: ['a:2'] }, ['app'], 'fail+ignore'],
    ['its image and one name', { images: ['a'], containers: ['app'] }, ['app', 'proxy'], 'fail+ignore'],
    ['its image and name', { images: ['a'], containers: ['app'] }, ['app'], 'ignore'],
    ['a condition that it meets', TWO, ['ab'], 'ignore'],
    ['a condition that it does not meet', TWO, ['app'], 'fail+ignore'],
    ['a condition with an error', when('object.spec.hostname == ""'), ['app'], 'fail+ignore'],
    ['its container and a condition that it meets', { ...TWO, containers: ['a*'] }, ['ab'], 'ignore'],
    ['its container and another condition', { ...TWO, containers: ['a*'] }, ['app'], 'fail+ignore'],
  ])('a privileged Pod with an exception of format 5 for %s', (_, spec, containers, expected) => {
    const narrow = excepting('e', { policies: ['p'], namespaces: ['shop'], ...spec });
    const unprivileged = policy('p', UNPRIVILEGED);
    const [judge, written] = [judgeOf(compile([...unprivileged, narrow])), { object: podOf(violating(...containers)) }];
    expect([
      judge.outage.widened,
      callsOf(judge, written),
      judge.decided(buildRequest(written, KINDS)).isDenied,
    ]).toEqual([undefined, expected, expected !== 'ignore']);
  });

  it.each([
    [
      'counts without it for its objects',
      { objects: [{ kind: 'Pod', name: 'web' }] },
      { widened: 'containers' },
      'ignore',
    ],
    ['is left out if it names no objects', {}, { leftOut: ['e'] }, 'fail+ignore'],
  ])('one whose condition no filter can have %s, and that is said', (_, spec, said, calls) => {
    const narrow = excepting('e', {
      policies: ['p'],
      ...when('object.spec.containers.sortBy(c, c.name)[0].name == object.kind'),
      ...spec,
    });
    const judge = judgeOf(compile([...policy('p', NO_HOST), narrow]));
    const written = { object: podOf({ spec: { ...violating('a').spec, hostNetwork: true } }) };
    const { widened, leftOut } = judge.outage;
    expect([{ widened, leftOut }, callsOf(judge, written)]).toEqual([said, calls]);
  });

  it('one for containers counts for all where a policy counts them', () => {
    const narrow = excepting('e', { policies: ['p'], namespaces: ['shop'], containers: ['proxy'] });
    const judge = judgeOf(compile([...policy('p', 'size(object.spec.containers) < 2'), narrow]));
    expect([judge.outage.widened, callsOf(judge, { object: podOf(violating('app', 'proxy')) })]).toEqual([
      'containers',
      'ignore',
    ]);
  });
});

const NO_HOST = '!object.spec.?hostNetwork.orValue(false)';
const ON_HOST = podOf({ spec: { hostNetwork: true, containers: [{ name: 'a', image: 'a' }] } });

it.each([true, false])("with prefilter %s, the API server's own writes never fail closed", (prefilter) => {
  const judge = judgeOf(compile(policy('p', NO_HOST)), { prefilter, failClosed: true });
  const request = buildRequest({ object: ON_HOST }, KINDS);
  const calls = (username) => judge.sent({ ...request, userInfo: { username } }).calls;
  expect(['jane', 'system:apiserver'].map(calls)).toEqual([['fail'], ['ignore']]);
});

it.each([true, false])('with prefilter %s, a pattern excludes namespaces', (prefilter) => {
  const judge = judgeOf(compile(policy('p', NO_HOST)), {
    prefilter,
    failClosed: true,
    excludedNamespaces: ['openshift-*'],
  });
  const calls = (namespace) => callsOf(judge, { object: { ...ON_HOST, metadata: { name: 'a', namespace } } });
  expect(['openshift-etcd', 'my-openshift-etcd'].map(calls)).toEqual(['-', 'fail']);
});

it('a pattern needs a cluster with match conditions', () => {
  const options = { kubernetes: '1.26', excludedNamespaces: ['openshift-*'] };
  expect(() => planRouting([compile(policy('p', NO_HOST))], options)).toThrow('list the namespaces by name');
});

it('a sidecar that a later webhook adds reaches the late webhook', () => {
  const judge = judgeOf(compile(shippedDenying(['default-resource-requests'])));
  const tidy = compliantTemplate('web');
  const injected = {
    ...tidy,
    spec: { ...tidy.spec, containers: [...tidy.spec.containers, { name: 'proxy', image: 'a' }] },
  };
  expect([tidy, injected].map((one) => callsOf(judge, { object: podOf(one) }, 'late'))).toEqual(['-', 'ignore']);
});

it.each([
  [
    'an annotation',
    { matchConditions: [{ name: 'c', expression: 'has(object.metadata.annotations)' }] },
    'annotations',
  ],
  [
    'a label',
    { matchConstraints: { resourceRules: [rule('pods')], objectSelector: { matchLabels: { a: 'b' } } } },
    'labels',
  ],
])('%s that a later webhook adds reaches the late webhook', (_, spec, field) => {
  const late = mutation('late', "'x'", { resources: ['pods'], spec: { ...spec, reinvocationPolicy: 'IfNeeded' } });
  const judge = judgeOf(
    compile([...shippedDenying(['default-resource-requests']), ...JSON.parse(JSON.stringify(late))]),
  );
  const tidy = { spec: compliantTemplate('web').spec };
  const pods = [podOf(tidy), podOf(tidy, { [field]: { a: 'b' } })];
  expect(pods.map((object) => callsOf(judge, { object }, 'late'))).toEqual(['-', 'ignore']);
});

it('a mutation that every request reaches is left to the reinvocation of the API server', () => {
  const always = mutation('always', "'x'", { resources: ['pods'], spec: { reinvocationPolicy: 'IfNeeded' } });
  expect(judgeOf(compile(JSON.parse(JSON.stringify(always)))).webhooks.late).toEqual([]);
});

it('under failClosed, a mutation of the previous revision fails open, and never causes a second call', () => {
  const only = (name) => ({
    resources: ['pods'],
    spec: { matchConditions: [{ name: 'c', expression: `object.metadata.name.contains('${name}')` }] },
  });
  const [main, previous] = ['a', 'b'].map((name) =>
    compile(JSON.parse(JSON.stringify(mutation(name, "'x'", only(name))))),
  );
  const judge = judgeOf(main, { failClosed: true, others: [previous] });
  const calls = (name) => callsOf(judge, { object: { ...ON_HOST, metadata: { name } } }, 'mutate');
  expect(['a', 'b', 'ab', 'c'].map(calls)).toEqual(['fail', 'ignore', 'fail', '-']);
});

describe('a binding is filtered only if its filter is exact', () => {
  const forWidgets = (...versions) => ({
    matchConstraints: { resourceRules: [rule('widgets', ['example.com'], ['CREATE'], versions)] },
  });

  it.each([
    ["object.metadata.name.indexOf('a') < 0", true],
    ['int(object.spec.a) + int(object.spec.b) < 5', true],
    ['int(object.spec.a) * 1024 < 5', true],
    ['int(object.spec.a) * int(object.spec.b) < 5', false],
    ['double(object.spec.a) * 1000.0 < 5.0', true],
    ['double(object.spec.a) * double(object.spec.b) * double(object.spec.c) < 5.0', false],
    ["'%f'.format([object.spec.a]) != ''", false],
    ['object.spec.a.indexOf(1) < 0', false],
    ["duration(object.spec.a) < duration('1h')", false],
    ["url(object.spec.a).getHost() == 'a'", false],
  ])('%s: %s', (expression, isFiltered) => {
    const { outage } = judgeOf(compile(policy('p', expression, forWidgets('v1'))));
    expect(isFiltered ? outage.refusesViolators : outage.skips).toEqual(['p']);
  });

  it('a beta version of a built-in resource is', () => {
    const [group, version] = ['resource.k8s.io', 'v1beta1'];
    const matchConstraints = { resourceRules: [rule('deviceclasses', [group], ['CREATE'], [version])] };
    const judge = judgeOf(compile(policy('p', "object.metadata.name != 'bad'", { matchConstraints })));
    const request = (name) => ({
      uid: '1',
      operation: 'CREATE',
      userInfo: { username: 'a' },
      kind: { group, version, kind: 'DeviceClass' },
      resource: { group, version, resource: 'deviceclasses' },
      object: { apiVersion: `${group}/${version}`, kind: 'DeviceClass', metadata: { name } },
    });
    expect(['good', 'bad'].map((name) => judge.sent(request(name)).calls)).toEqual([[], ['fail']]);
  });

  it.each([
    ['v1beta1', ['all']],
    ['v1', []],
  ])('a rule for all of batch/%s, beside one for Jobs', (version, skips) => {
    const matching = (...args) => ({ matchConstraints: { resourceRules: [rule(...args)] } });
    const objects = [
      ...policy('all', 'has(object.spec)', matching('*', ['batch'], ['CREATE'], [version])),
      ...policy('jobs', 'has(object.spec)', matching('jobs', ['batch'])),
    ];
    expect(judgeOf(compile(objects), { splitsVersions: false }).outage.skips).toEqual(skips);
  });

  it('a rule for all of an unknown group is, because it gets a webhook that converts for it', () => {
    const matching = (...args) => ({ matchConstraints: { resourceRules: [rule(...args)] } });
    const objects = [
      ...policy('group', 'has(object.spec)', matching('*', ['example.com'], ['CREATE'], ['v1'])),
      ...policy('any', 'has(object.metadata)', matching('*', ['*'], ['CREATE'], ['*'])),
    ];
    const [open, closed] = [false, true].map((failClosed) => judgeOf(compile(objects), { failClosed }));
    expect([open.outage.refusesViolators, closed.outage.refusesAll]).toEqual([['any', 'group'], []]);
  });

  it('one that shares its webhook with another version is not', () => {
    const objects = [
      ...policy('a', 'has(object.spec)', forWidgets('v1')),
      ...policy('b', 'has(object.spec)', forWidgets('v2')),
    ];
    expect(judgeOf(compile(objects), { splitsVersions: false }).outage.skips).toEqual(['a', 'b']);
  });
});
