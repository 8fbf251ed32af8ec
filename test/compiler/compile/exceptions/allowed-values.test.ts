/** `allow` of an exception means the same in the function, in a native copy and in an outage. */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { lintAll } from '#authoring/lint/lint-sources.ts';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { nativeFiles } from '#compiler/native';
import { checksOf, loadPolicies, viewOf } from '#engine/policy';
import { FOREIGN_POLICIES } from '../../../policies/foreign-policies.ts';
import { compilation, compile, exception } from '../../../support/fixtures/manifests.ts';
import { decide } from '../../../support/fixtures/policies.ts';
import { compliantTemplate, LARGE, shippedDenying } from '../../../support/fixtures/workloads.ts';
import { judgeOf, policy, rule } from '../../prefilter/judge.ts';

const BASELINE = shippedDenying(['pod-security-baseline']);
const excepting = (spec, index = 0) =>
  exception(`e${index}`, { policies: ['pod-security-baseline'], expires: '2099-01-01', ...spec });
const requestFor = (spec, kind = 'Pod', namespace = 'shop') =>
  buildRequest({ object: { apiVersion: 'v1', kind, metadata: { name: 'a', namespace }, spec } }, clusterKindsFor({}));

describe('with the examples of the manual', () => {
  const section = readFileSync('docs/guides/exceptions.md', 'utf8').split('### Images and values')[1].split('###')[0];
  const exceptions = [
    ...[...section.matchAll(/```yaml\n(.*?)```/gs)].map(([, text]) => parse(text).spec),
    { checks: ['host-ports'], containers: ['age*'], allow: { hostPorts: [9100] } },
    { checks: ['sysctls'], containers: ['agent', 'app'], allow: { sysctls: ['kernel.msgmax'] } },
    { checks: ['host-paths'], allow: { hostPaths: [{ path: '/run', writable: true, containers: ['agent'] }] } },
  ];
  let judge: ReturnType<typeof judgeOf>;
  let native: ReturnType<typeof loadPolicies>;
  beforeAll(() => {
    const compiled = compile([
      BASELINE,
      exceptions.map((spec, at) => excepting({ namespaces: ['shop'], ...spec }, at)),
    ]);
    judge = judgeOf(compiled, { kubernetes: '1.30' });
    native = loadPolicies(compile(Object.values(nativeFiles(viewOf(compiled, { now: 0 }), '1.30').files)));
  });

  const AGENT = { name: 'agent', image: 'registry.example.com/network/agent:1' };
  const OTHER = { name: 'other', image: 'other:1' };
  const adding = (one, ...add) => ({ ...one, securityContext: { capabilities: { add } } });
  const binding = (one, hostPort) => ({ ...one, ports: [{ containerPort: 80, hostPort }, { containerPort: 81 }] });
  const mounting = (one, readOnly) => ({ ...one, volumeMounts: [{ name: 'host', mountPath: '/host', readOnly }] });
  const volume = (path) => ({ volumes: [{ name: 'host', hostPath: { path } }] });
  const sysctl = (name) => ({ securityContext: { sysctls: [{ name, value: '1' }] } });

  it.each([
    ['admits', 'its capability', [adding(AGENT, 'NET_ADMIN'), adding(OTHER, 'CHOWN')]],
    ['denies', 'another capability', [adding(AGENT, 'NET_ADMIN', 'SYS_ADMIN')]],
    ['denies', 'its capability in another image', [AGENT, adding(OTHER, 'NET_ADMIN')]],
    ['admits', 'its port', [binding(AGENT, 9100)]],
    ['denies', 'another port', [binding(AGENT, 22)]],
    ['denies', 'its port in another container', [AGENT, binding(OTHER, 9100)]],
    ['admits', 'its read-only mount', [mounting(AGENT, true), OTHER], volume('/var/log')],
    ['denies', 'a writable mount', [mounting(AGENT, false)], volume('/var/log')],
    ['denies', 'another path', [mounting(AGENT, true)], volume('/var')],
    ['denies', 'another path without a mount', [AGENT], volume('/var')],
    ['denies', 'its path in another container', [AGENT, mounting(OTHER, true)], volume('/var/log')],
    ['denies', 'its path in a Pod without its container', [OTHER], volume('/var/log')],
    ['admits', 'its writable mount', [mounting(AGENT, false)], volume('/run')],
    ['denies', 'a container that the entry does not name', [mounting(OTHER, true)], volume('/run')],
    ['admits', 'its sysctl', [AGENT], sysctl('kernel.msgmax')],
    ['denies', 'another sysctl', [AGENT], sysctl('kernel.msgmnb')],
    ['denies', 'its sysctl beside another container', [AGENT, OTHER], sysctl('kernel.msgmax')],
  ])('an exception %s %s', (verdict, _, containers, more = {}) => {
    for (const list of ['containers', 'initContainers', 'ephemeralContainers']) {
      const request = requestFor({ containers: [{ name: 'app', image: 'app:1' }], [list]: containers, ...more });
      const { calls, errors } = judge.sent(request);
      const denials = [
        judge.decided(request).isDenied,
        !decide(native, 'validate', request).verdict.allowed,
        calls.includes('fail'),
      ];
      expect([list, errors, denials]).toEqual([list, [], Array(3).fill(verdict === 'denies')]);
    }
  });

  it.each([
    ['with these exceptions', 'shop', { containers: 15, volumes: 30 }],
    ['without exceptions', 'other', LARGE],
  ])('an outage admits a large compliant Pod %s', (_, namespace, size) => {
    expect([judge.diagnostics, judge.outage.widened]).toEqual([[], undefined]);
    const sent = judge.sent(requestFor(compliantTemplate('web', size).spec, 'Pod', namespace));
    expect(sent).toEqual({ calls: expect.not.arrayContaining(['fail']), errors: [] });
  });
});

it.each([{ hostPaths: [{ path: '/data' }] }, { sysctls: [] }])('%j admits no object without a Pod', (allow) => {
  const spec = { policies: ['host-path-volumes'], checks: ['host-path'], allow };
  const set = loadPolicies(viewOf(compile([shippedDenying(spec.policies), excepting(spec)]), { now: 0 }));
  const { verdict } = decide(set, 'validate', requestFor({ hostPath: { path: '/' } }, 'PersistentVolume', ''));
  expect(verdict.status.message).toContain('hostPath.path is /');
});

const PATHS = { containers: ['agent'], allow: { hostPaths: [] } };
it.each([
  [{ checks: ['host-ports'], allow: {} }, /^error: .*a map with capabilities/],
  [{ checks: ['privileged'], allow: { sysctls: [] } }, /^warning: no check of this exception reads sysctls/],
  [{ ...PATHS, checks: ['host-network', 'host-paths'] }, /^error: the check `host-network` reads no list/],
  [{ ...PATHS, checks: ['privileged', 'host-paths'] }, /^error: the check `host-paths` is about the whole Pod/],
])('the compiler reports %j', (spec, text) => {
  const [{ severity, message }] = compilation([BASELINE, excepting(spec)]).diagnostics;
  expect(`${severity}: ${message}`).toMatch(text);
});

it.each([
  [['.containers'], ['`initContainers` and `ephemeralContainers`']],
  [["['containers']", '.?initContainers'], ['read `ephemeralContainers`']],
  [['.containers', '.?initContainers', '.ephemeralContainers'], []],
  [['.volumes'], []],
])('lint of conditions that read %j', (fields, texts) => {
  const matchConditions = fields.map((field, at) => ({ name: `c${at}`, expression: `dyn(object.spec${field}) != 1` }));
  const { found } = lintAll([{ name: 'e.json', text: JSON.stringify(excepting({ matchConditions })) }], undefined);
  const messages = found.filter(({ code }) => code === 'init-containers').map(({ message }) => message);
  expect(messages).toEqual(texts.map((text) => expect.stringContaining(text)));
});

it('without `checks`, a bundle names those that read the lists, so that an older function opens no others', () => {
  const { exceptions } = compile([BASELINE, excepting({ allow: { capabilities: ['NET_ADMIN'], hostPorts: [80] } })]);
  expect(exceptions[0].checks).toEqual(['host-ports', 'added-capabilities']);
});

it('an imported Pod Security level has the checks of the shipped one', () => {
  const [imported, shipped] = [FOREIGN_POLICIES["Kyverno's Pod Security level"](), BASELINE].map((documents) =>
    checksOf(compile(documents).validating[0]),
  );
  // An import decides as Kyverno does, which knows no field of Kubernetes 1.38.
  expect([...imported, 'version', 'host-cgroups'].sort()).toEqual([...shipped].sort());
});

const hostVolume = (name) => ({ name, hostPath: { path: `/${name}` } });
const TWO_PATHS = { hostPaths: [{ path: '/proc' }, { path: '/sys' }] };
it.each([
  ['a further path', TWO_PATHS, {}, ['proc', 'sys', 'run'], 'volume run: hostPath is /run'],
  [
    'a mount that becomes writable',
    TWO_PATHS,
    { volumeMounts: [{ name: 'sys', mountPath: '/sys' }] },
    ['proc', 'sys'],
    'volume sys: hostPath is /sys',
  ],
  [
    'a further capability',
    { capabilities: ['NET_ADMIN'] },
    { securityContext: { capabilities: { add: ['NET_ADMIN', 'BPF'] } } },
    [],
    'container agent: securityContext.capabilities.add has BPF',
  ],
])('the denial of %s names only that, and the exception that came close', (_, allow, fields, volumes, blamed) => {
  const exceptions = ['agent', 'absent'].map((name, index) => excepting({ containers: [name], allow }, index));
  const set = loadPolicies(viewOf(compile([BASELINE, exceptions]), { now: 0 }));
  const spec = { containers: [{ name: 'agent', image: 'a', ...fields }], volumes: volumes.map(hostVolume) };

  const { message } = decide(set, 'validate', requestFor(spec)).verdict.status;
  expect(message).toMatch(new RegExp(`request: ${blamed}, [a-zA-Z ]+ \\(beyond what exception 'e0' allows\\)$`));
});

const NET_ADMIN = { capabilities: ['NET_ADMIN'] };
const ALL_LISTS = { ...NET_ADMIN, ...TWO_PATHS, hostPorts: [80], sysctls: ['kernel.sem'] };
it.each([
  [{ allow: ALL_LISTS }, []],
  [{ checks: ['added-capabilities', 'privileged'], allow: NET_ADMIN }, ['can cover nothing in the check `privileged`']],
  [{ checks: ['host-ports'], allow: { hostPorts: [] } }, ['can cover nothing in the check `host-ports`']],
  [{ policies: ['p'], allow: NET_ADMIN }, ['`p` also tests ']],
  [{ policies: ['p'], allow: ALL_LISTS }, ['`p` also tests containerPort, privileged, hostPID']],
  [{ images: ['agent'] }, []],
  [{ policies: ['read-only-root'], images: ['agent'] }, ['does not end with `kubectl set image`']],
])('lint of the exception %j says %j', (spec, texts) => {
  const documents = [
    ...BASELINE,
    ...shippedDenying(['read-only-root']),
    ...FOREIGN_POLICIES['one expression'](),
    excepting(spec),
  ];
  const { found } = lintAll(
    documents.map((document, index) => ({ name: `${index}.json`, text: JSON.stringify(document) })),
    undefined,
  );

  const messages = found.map(({ message }) => message).filter((message) => message.startsWith('exception `e0`'));
  expect(messages).toEqual(texts.map((text) => expect.stringContaining(text)));
});

const NO_HOST_PATH = 'object.spec.?volumes.orValue([]).all(v, !has(v.hostPath))';
const ONLY_SECRETS = `${NO_HOST_PATH} && object.spec.?volumes.orValue([]).all(v, size(v) == 1 || has(v.secret))`;
const FROM_CLUSTER = { paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } };
it.each([
  ['only host paths', NO_HOST_PATH, {}, undefined],
  ['a list of volume types', ONLY_SECRETS, {}, 'tests awsElasticBlockStore'],
  ['a rare field', `${NO_HOST_PATH} && !object.spec.?shareProcessNamespace.orValue(false)`, {}, 'tests shareProcess'],
  ['one value', `${NO_HOST_PATH} && object.spec.?dnsPolicy.orValue('') != 'None'`, {}, 'tests dnsPolicy'],
  ['an annotation', `${NO_HOST_PATH} && !('debug' in object.metadata.?annotations.orValue({}))`, {}, 'tests metadata'],
  ['a missing field', `${NO_HOST_PATH} && has(object.spec.priorityClassName)`, {}, 'denies a Pod without them'],
  [
    'a field under a condition',
    `${NO_HOST_PATH} && !has(object.spec.nodeName)`,
    { matchConditions: [{ name: 'prod', expression: "request.namespace == 'prod'" }] },
    'tests nodeName',
  ],
  [
    'a field of Deployments',
    `${NO_HOST_PATH} && !has(object.spec.nodeName)`.replaceAll('spec', 'spec.template.spec'),
    { matchConstraints: { resourceRules: [{ ...rule(['deployments']), apiGroups: ['apps'] }] } },
    'tests nodeName',
  ],
  ['a field beside a param', `${NO_HOST_PATH} && !has(object.spec.nodeName)`, FROM_CLUSTER, 'tests nodeName'],
])('lint tries a check that denies %s', (_, expression, spec, text) => {
  const [checked, binding] = policy('p', expression, {
    matchConstraints: { resourceRules: [rule(['pods'])] },
    ...spec,
  });
  if (spec.paramKind) binding.spec.paramRef = { name: 'limits', namespace: 'a', parameterNotFoundAction: 'Deny' };
  const documents = [checked, binding, excepting({ policies: ['p'], allow: TWO_PATHS })];

  const { found } = lintAll(
    documents.map((document, index) => ({ name: `${index}.json`, text: JSON.stringify(document) })),
    undefined,
  );

  const messages = found.filter(({ code }) => code === 'allow-in-wide-check').map(({ message }) => message);
  expect(messages).toEqual(text ? [expect.stringContaining(`also ${text}`)] : []);
});

describe('with a check that tests several things', () => {
  const allow = { hostPorts: [9100], hostPaths: [{ path: '/data', writable: true }] };
  const compiled = compile([
    FOREIGN_POLICIES['one expression'](),
    excepting({ policies: ['p'], containers: ['agent'], allow }),
  ]);
  const judge = judgeOf(compiled, { kubernetes: '1.30' });
  const native = loadPolicies(compile(Object.values(nativeFiles(viewOf(compiled, { now: 0 }), '1.30').files)));
  const mounting = (readOnly) => ({ volumeMounts: [{ name: 'data', mountPath: '/data', readOnly }] });

  it.each([
    ['admits its writable mount beside a mount that the policy permits', mounting(false), mounting(true), false],
    ['denies the writable mount of another container', mounting(false), mounting(false), true],
    ['denies another field of its port', { ports: [{ hostPort: 9100, containerPort: 23 }] }, {}, true],
  ])('an exception %s', (_, ofAgent, ofApp, isDenied) => {
    const containers = [
      { name: 'agent', image: 'a', ...ofAgent },
      { name: 'app', image: 'a', ...ofApp },
    ];
    const request = requestFor({ containers, volumes: [hostVolume('data')] });

    expect({
      function: judge.decided(request).isDenied,
      native: !decide(native, 'validate', request).verdict.allowed,
      outage: judge.sent(request).calls.includes('fail'),
    }).toEqual({ function: isDenied, native: isDenied, outage: isDenied });
  });
});

it.each([
  ["oldObject != null && object.spec.containers.exists(c, c.name == 'agent')", { containers: ['agent'] }],
  ['object.spec.containers.all(c, has(c.securityContext.capabilities.add))', { allow: NET_ADMIN }],
])('an update that passes `%s` is not denied for what its exception leaves out', (expression, scope) => {
  const judge = judgeOf(compile([policy('p', expression), excepting({ policies: ['p'], ...scope })]));
  const { object } = requestFor({
    containers: [{ name: 'agent', image: 'a', securityContext: { capabilities: { add: ['NET_ADMIN'] } } }],
  });
  const request = buildRequest({ object, oldObject: object }, clusterKindsFor({}));

  expect(judge.decided(request).isDenied).toBe(false);
  expect(judge.sent(request).calls).not.toContain('fail');
});
