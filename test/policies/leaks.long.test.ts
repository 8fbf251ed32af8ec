/**
 * The judge of exceptions. A workload has one need and an exception for it, written or drafted. Then it gets worse, at
 * its creation or by a later step. What the policy denies to a twin without that need, it must deny to this workload
 * too: in the function, and in an outage. The twin has no exception, so the expected verdict rests on none of their
 * code.
 */
import { describe, expect, it } from 'vitest';
import { draftsOfViolators, judgeFor } from '#authoring/check';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { nativeFiles } from '#compiler/native';
import { loadPolicies, viewOf } from '#engine/policy';
import { completed } from '../cluster/admission/complete-object.ts';
import { judgeOf } from '../compiler/prefilter/judge.ts';
import { compile, exception } from '../support/fixtures/manifests.ts';
import { decide } from '../support/fixtures/policies.ts';
import { imageOf, shippedDenying } from '../support/fixtures/workloads.ts';
import { FOREIGN_POLICIES } from './foreign-policies.ts';

const KINDS = clusterKindsFor({});
const AGENT_IMAGE = imageOf('agent').split(':')[0];
const VENDOR_IMAGE = 'vendor.example.net/agent';

const append = (holder, field, item) => Object.assign(holder, { [field]: [...(holder[field] ?? []), item] });
const inner = (holder, field) => Object.assign(holder, { [field]: { ...holder[field] } })[field];

// Each of these gives a change of a container and of the spec of its Pod.
const adding = (name) => (container) => append(inner(inner(container, 'securityContext'), 'capabilities'), 'add', name);
const binding = (hostPort, containerPort) => (container) => append(container, 'ports', { containerPort, hostPort });
const running = (image) => (container) => Object.assign(container, { image });
const setting = (name) => (_, spec) => append(inner(spec, 'securityContext'), 'sysctls', { name, value: '1' });
const privileged = (container) => Object.assign(inner(container, 'securityContext'), { privileged: true });
const mounting = (name, readOnly) => (container, spec) => {
  const volume = { name, hostPath: { path: `/${name}` } };
  if (!spec.volumes?.some((other) => other.name === name)) append(spec, 'volumes', volume);
  append(container, 'volumeMounts', { name, mountPath: `/${name}-${readOnly}`, readOnly });
};

const CHANGES = {
  capability: adding('NET_ADMIN'),
  port: binding(9100, 80),
  path: mounting('logs', true),
  sysctl: setting('kernel.msgmax'),
  privileged,
  image: running(`${VENDOR_IMAGE}:1`),
  'another capability': adding('SYS_ADMIN'),
  'another port': binding(22, 81),
  'another path': mounting('etc', true),
  'a writable mount': mounting('logs', false),
  'another sysctl': setting('kernel.sem'),
  'another image': running('other.example.org/shell:1'),
  'an image of a registry that is named like it': running(`${VENDOR_IMAGE}:80/shell`),
  hostPID: (_, spec) => Object.assign(spec, { hostPID: true }),
};

/** What the container `agent` needs, and its exception. Without one, it is drafted. */
const BY_VALUE = Object.entries({
  capability: { capabilities: ['NET_ADMIN'] },
  port: { hostPorts: [9100] },
  path: { hostPaths: [{ path: '/logs' }] },
  sysctl: { sysctls: ['kernel.msgmax'] },
}).flatMap(([need, allow]) => [
  { need, scope: { allow } },
  { need, scope: { allow, containers: need === 'sysctl' ? ['agent', 'app'] : ['agent'] } },
  { need },
]);
const BY_CONTAINER = [
  { need: 'privileged', scope: { containers: ['agent'] } },
  { need: 'privileged', scope: { images: [AGENT_IMAGE] } },
];

const shipped = (name, grants) => [name, () => shippedDenying([name]), grants];
const POLICIES = [
  ...Object.entries(FOREIGN_POLICIES).map((entry) => [...entry, [...BY_VALUE, ...BY_CONTAINER]]),
  shipped('pod-security-baseline', [...BY_VALUE, ...BY_CONTAINER]),
  shipped('privileged-containers', BY_CONTAINER),
  shipped('image-registries', [{ need: 'image', scope: { images: [VENDOR_IMAGE] } }, { need: 'image' }]),
];

/** `changes` are pairs of a container's name and a change. The container `debugger` is an ephemeral one. */
function workload(kind, namespace, changes) {
  const spec = { containers: ['agent', 'app'].map((name) => ({ name, image: imageOf(name) })) };
  for (const [name, change] of changes) {
    if (name === 'debugger') spec.ephemeralContainers = [{ name, image: imageOf(name) }];
    change(spec.containers.find((container) => container.name === name) ?? spec.ephemeralContainers[0], spec);
  }

  const metadata = { name: 'agent', namespace };
  if (kind === 'Pod') return { apiVersion: 'v1', kind, metadata, spec };
  return completed({ apiVersion: 'apps/v1', kind, metadata, spec: { template: { spec } } });
}

const STEPS = {
  create: { kind: 'Pod', containers: ['agent', 'app'] },
  'update a workload': { kind: 'DaemonSet', containers: ['agent', 'app'] },
  'set image': { kind: 'Pod', containers: ['agent', 'app'], only: /image/ },
  debug: { kind: 'Pod', containers: ['debugger'], only: /image|capability|privileged|^path|mount/ },
};

function requestFor(step, namespace, before, added = []) {
  const [oldObject, object] = [before, [...before, ...added]].map((changes) =>
    workload(STEPS[step].kind, namespace, changes),
  );
  if (step === 'create') return buildRequest({ object }, KINDS);
  return buildRequest({ object, oldObject, ...(step === 'debug' && { subResource: 'ephemeralcontainers' }) }, KINDS);
}

const WORSENINGS = Object.entries(STEPS).flatMap(([step, { containers, only = /./ }]) =>
  Object.keys(CHANGES)
    .filter((change) => only.test(change))
    .flatMap((change) => containers.map((container) => ({ step, container, change }))),
);

/** Whether the exception says that it covers this too. */
function isGranted({ need, scope }, { container, change }) {
  if (need === 'privileged') return container === 'agent' && /privileged|capability|port/.test(change);
  const isForAllContainers = need === 'sysctl' || (scope !== undefined && !scope.containers);
  return change === need && (container === 'agent' || isForAllContainers);
}

async function exceptionsOf({ need, scope }, namespace, compiled) {
  const expires = '2099-03-31';
  const policies = compiled.validating.map(({ name }) => name);
  if (scope) return [exception(namespace, { policies, namespaces: [namespace], expires, ...scope })];

  const judge = judgeFor({ compiled, objects: [], isDraft: true }, () => {});
  const objects = ['Pod', 'DaemonSet'].map((kind) => workload(kind, namespace, [['agent', CHANGES[need]]]));
  const results = await Promise.all(objects.map((object) => judge({ object })));
  const violators = results.flatMap((result) => result.violators);
  return draftsOfViolators(violators, { expires, view: { now: 0 }, taken: [] });
}

describe.each(POLICIES)('with %s', (_, documentsOf, grants) => {
  it('an exception admits its need, and nothing that a workload without one is denied', async () => {
    const documents = documentsOf();
    const plain = compile(documents);
    const exceptions = await Promise.all(grants.map((grant, index) => exceptionsOf(grant, `team-${index}`, plain)));
    const compiled = compile([documents, ...exceptions]);
    const judge = judgeOf(compiled);
    const native = loadPolicies(compile(Object.values(nativeFiles(viewOf(compiled, { now: 0 }), '1.36').files)));
    const strict = loadPolicies(plain);
    const denies = (set, request) => !decide(set, 'validate', request).verdict.allowed;

    const wrong = [];
    const expectVerdict = (isDenied, request, situation) => {
      const { calls, errors } = judge.sent(request);
      const verdicts = {
        function: judge.decided(request).isDenied,
        outage: errors[0] ?? calls.includes('fail'),
        // A native copy sees the whole old object (docs/guides/exceptions.md).
        ...(!(isDenied && request.oldObject) && { native: denies(native, request) }),
      };
      for (const [decider, verdict] of Object.entries(verdicts))
        if (verdict !== isDenied)
          wrong.push(`${decider} denies: ${verdict}, ${JSON.stringify(situation).replaceAll('"', '')}`);
    };

    const deniedToTwin = WORSENINGS.filter(({ step, container, change }) =>
      denies(strict, requestFor(step, 'twin', [], [[container, CHANGES[change]]])),
    );
    expect(deniedToTwin.map(({ step }) => step)).toEqual(expect.arrayContaining(['create', 'debug']));

    for (const [index, grant] of grants.entries()) {
      const namespace = `team-${index}`;
      const needs = [['agent', CHANGES[grant.need]]];
      const newTag = running(`${grant.need === 'image' ? VENDOR_IMAGE : AGENT_IMAGE}:2`);
      for (const step of ['create', 'update a workload', 'set image'])
        expectVerdict(false, requestFor(step, namespace, needs, [['agent', newTag]]), [grant, step]);
      expectVerdict(true, requestFor('create', 'unnamed', needs), [grant, 'in another namespace']);

      if (grant.scope?.images) {
        const request = requestFor('set image', namespace, needs, [['agent', CHANGES['another image']]]);
        expectVerdict(true, request, [grant, 'another image']);
      }

      for (const worsening of deniedToTwin.filter((candidate) => !isGranted(grant, candidate))) {
        const added = [[worsening.container, CHANGES[worsening.change]]];
        expectVerdict(true, requestFor(worsening.step, namespace, needs, added), [grant, worsening]);
        if (grant.scope?.images)
          expectVerdict(true, requestFor(worsening.step, namespace, [], added), [grant, 'a neighbour', worsening]);
      }
    }

    expect({ widened: judge.outage.widened, count: wrong.length, first: wrong.slice(0, 8) }).toEqual({
      count: 0,
      first: [],
    });
  });
});
