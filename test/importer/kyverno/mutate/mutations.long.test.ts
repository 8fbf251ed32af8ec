/** Imported mutations: lists with two keys, other versions of a kind, and when a prefilter calls. */
import { describe, expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { apply, kyvernoCommand, losesPatch, nameOf } from '../../../fuzz/kyverno.ts';
import { clusterPolicy, deployment, document, pod } from '../../documents.ts';
import { engineFor } from '../../imported-engine.ts';

const importOf = (policy) => translate(manifestOf(policy).documents)[0];
const merging = (resources, patchStrategicMerge) =>
  clusterPolicy(JSON.stringify({ match: { any: [{ resources }] }, mutate: { patchStrategicMerge } }).slice(1, -1));

const inContainer = (ports) => ({ containers: [{ name: 'a', image: 'a:1', ports }] });
const PROTOCOL = ['protocol', 'TCP', 'UDP'];

/** Each has its kind, its place in `spec`, each key with two values, and another field. */
const LISTS = [
  ['Service', (ports) => ({ ports }), [['port', 80, 81], PROTOCOL], ['name', 'own', 'merged']],
  ['Pod', inContainer, [['containerPort', 80, 81], PROTOCOL], ['name', 'own', 'merged']],
  [
    'Pod',
    (topologySpreadConstraints) => ({ ...inContainer(), topologySpreadConstraints }),
    [
      ['topologyKey', 'zone', 'node'],
      ['whenUnsatisfiable', 'ScheduleAnyway', 'DoNotSchedule'],
    ],
    ['maxSkew', 1, 2],
  ],
];

it('a list with two keys merges as in Kyverno', async ({ skip }) => {
  const cases = LISTS.flatMap(([kind, specWith, [first, second], [field, own, merged]], list) => {
    const item = (a, b) => ({ [first[0]]: first[a], [second[0]]: second[b], [field]: own });
    const stored = [[item(1, 1)], [item(1, 2)], [item(2, 1)], [item(1, 2), item(1, 1)], undefined];

    return [{ [second[0]]: second[1] }, {}].map((secondKey, form) => {
      const name = `list${list}-form${form}`;
      const patch = { spec: specWith([{ [first[0]]: first[1], ...secondKey, [field]: merged }]) };
      const policy = { ...merging({ kinds: [kind], names: [`${name}-*`] }, patch), metadata: { name } };
      const objects = stored.map((items, index) => ({
        apiVersion: 'v1',
        kind,
        metadata: { name: `${name}-${index}`, namespace: 'shop' },
        spec: specWith(items),
      }));
      return JSON.parse(JSON.stringify({ policy, objects, fields: [first[0], second[0], field] }));
    });
  });
  const { patched } = await apply(
    (await kyvernoCommand()) ?? skip(),
    cases.map(({ policy }) => policy),
    cases.flatMap(({ objects }) => objects),
  );

  for (const { policy, objects, fields } of cases) {
    const engine = engineFor([policy]);
    // The API server fills in a missing protocol, and the CLI does not.
    const itemsOf = ({ spec }) =>
      (spec.ports ?? spec.topologySpreadConstraints ?? spec.containers[0].ports).map((item) =>
        fields.map((field) => item[field] || (field === 'protocol' ? 'TCP' : '')),
      );

    for (const object of objects) {
      const wanted = patched.findLast((result) => nameOf(result) === nameOf(object)) ?? object;
      expect(itemsOf(engine('mutate', { object }).object ?? object), nameOf(object)).toEqual(itemsOf(wanted));
    }
  }
});

describe('a mutation for autoscaling/v2', () => {
  const AUTOSCALERS = { kinds: ['autoscaling/v2/HorizontalPodAutoscaler'] };
  const constraintsOf = ({ policies }) => policies[0].policy.spec.matchConstraints;
  const trapsIn = (policy) =>
    findTraps(manifestOf(policy).documents).filter(({ code }) => code === 'unknown-conversion');

  it('also patches the metadata of v1', () => {
    const entry = importOf(merging(AUTOSCALERS, { metadata: { labels: { owner: 'a' } } }));

    expect(constraintsOf(entry).resourceRules.flatMap(({ apiVersions }) => apiVersions)).toEqual(['v2', 'v1']);
    expect(trapsIn(entry.policies[0].policy)).toEqual([]);
  });

  it.each([
    ['autoscaling/v2/HorizontalPodAutoscaler', 'v2', 'Min'],
    ['HorizontalPodAutoscaler', 'v2', 'Min'],
    ['HorizontalPodAutoscaler', 'v1', undefined],
  ])('for %s, sets a field that only v2 has in %s to %s', (kind, version, expected) => {
    const policy = merging({ kinds: [kind] }, { spec: { behavior: { scaleDown: { selectPolicy: 'Min' } } } });
    const spec = { scaleTargetRef: { kind: 'Deployment', name: 'a' }, maxReplicas: 2 };
    const object = { ...pod(), apiVersion: `autoscaling/${version}`, kind: 'HorizontalPodAutoscaler', spec };
    const outcome = engineFor([policy])('mutate', { object });

    expect(outcome.verdict.allowed).toBe(true);
    expect(outcome.object?.spec.behavior?.scaleDown.selectPolicy).toBe(expected);
  });

  it('leaves the spec of v1 alone, and lint warns of an earlier import that refuses it', () => {
    const entry = importOf(merging(AUTOSCALERS, { spec: { behavior: { scaleDown: { selectPolicy: 'Min' } } } }));
    const { policy } = entry.policies[0];
    const { matchPolicy, ...matchConstraints } = constraintsOf(entry);
    const earlier = { ...policy, spec: { ...policy.spec, matchConstraints } };

    expect([matchPolicy, trapsIn(policy)]).toEqual(['Exact', []]);
    expect(entry.notes).toContainEqual(expect.stringContaining('autoscaling/v1 is admitted without the patch'));
    expect(trapsIn(earlier).map(({ message }) => message)).toEqual([expect.stringContaining('as autoscaling/v1')]);
    expect(trapsIn({ ...earlier, spec: { ...earlier.spec, failurePolicy: 'Ignore' } })).toEqual([]);
  });
});

it.each([
  ['groups: [example.com], versions: [v2], kinds: [Widget]', 'Exact'],
  ['groups: [autoscaling], versions: [v2], kinds: [HorizontalPodAutoscaler]', 'Exact'],
  ['groups: [autoscaling], versions: [v1, v2], kinds: [HorizontalPodAutoscaler]', undefined],
])('a Gatekeeper mutator for %s gets the matchPolicy %s', (target, matchPolicy) => {
  const spec = `applyTo: [{${target}}], location: spec.minReplicas, parameters: {assign: {value: 2}}`;
  const { policies } = importOf(document('mutations.gatekeeper.sh/v1', 'Assign', spec));

  expect(policies[0].policy.spec.matchConstraints.matchPolicy).toBe(matchPolicy);
});

const MIRROR = `mutate: {foreach: [{list: request.object.spec.containers, patchStrategicMerge: {spec: {containers: [
  {name: "{{ element.name }}", image: "{{ regex_replace_all('^docker.io/(.*)$', element.image, 'mirror/$1') }}"}]}}}]}`;
const COPY = 'mutate: {patchStrategicMerge: {metadata: {labels: {place: "{{ request.namespace }}"}}}}';
// Its pattern also matches the images that it has rewritten.
const ANY_REGISTRY = MIRROR.replace('^docker.io/', '^([^/]+/)?').replace('$1', '$2');
// It reads nothing of the Pod, and is extended to workloads.
const CONSTANT = 'mutate: {patchStrategicMerge: {spec: {hostname: a}}}';
const withImage = (image) => pod('', `containers: [{name: a, ${image ? `image: "${image}"` : ''}}]`);

it.each([
  [MIRROR, withImage('docker.io/nginx'), true],
  [MIRROR, withImage('mirror/nginx'), false],
  [MIRROR, withImage(undefined), true],
  [ANY_REGISTRY, withImage('quay.io/nginx'), true],
  [ANY_REGISTRY, withImage('mirror/nginx'), false],
  [CONSTANT, pod(), true],
  [CONSTANT, pod('', 'hostname: a'), false],
  [CONSTANT, deployment('app: a'), true],
  [CONSTANT, { ...deployment('app: a'), spec: { template: { spec: pod('', 'hostname: a').spec } } }, false],
  [COPY, pod(), true],
  [COPY, pod('labels: {place: other}'), true],
  [COPY, pod('labels: {place: shop}'), false],
])('for %s, the Pod %j calls the function: %s', (rule, object, calls) => {
  expectCall(clusterPolicy(rule), object, calls);
});

function expectCall(policy, object, calls) {
  const asked = engineFor([policy], { asksNeedsPatch: true })('mutate', { object });

  expect(!asked.verdict.allowed || asked.object?.metadata.generateName !== undefined).toBe(calls);
  expect(losesPatch([policy], { object }, engineFor([policy])('mutate', { object }))).toBeFalsy();
}

const LABEL = "metadata: Object.metadata{labels: {'a/b': 'c'}}";
const inSpec = (fields) => `spec: Object.spec{${fields}}`;
const eachOf = (list, fields) => `${list}: object.spec.${list}.map(c, Object.spec.${list}{${fields}})`;
const DEFAULT_USER = inSpec(`securityContext: Object.spec.securityContext{
  runAsUser: object.spec.?securityContext.?runAsUser.hasValue() ? object.spec.securityContext.runAsUser : 7}`);
const TTY = inSpec(eachOf('containers', 'name: c.name, tty: true'));
const INIT_TTY = inSpec(
  eachOf('initContainers', 'name: c.name, tty: true').replace(': ', ': !has(object.spec.initContainers) ? [] : '),
);
const withTty = (...values) =>
  pod('', `containers: ${JSON.stringify(values.map((tty, index) => ({ name: `c${index}`, image: 'a:1', tty })))}`);

it.each([
  [LABEL, pod(), true],
  [LABEL, pod('labels: {a/b: d}'), true],
  [LABEL, pod('labels: {a/b: c}'), false],
  [DEFAULT_USER, pod(), true],
  [DEFAULT_USER, pod('', 'securityContext: {runAsUser: 1}'), false],
  [TTY, withTty(true, undefined), true],
  [TTY, withTty(true, true), false],
  [INIT_TTY, pod(), false],
  [INIT_TTY, pod('', 'initContainers: [{name: b, image: "a:1"}]'), true],
  [inSpec('dnsConfig: Object.spec.dnsConfig{}'), pod(), true],
  // These fail, although the Pod has their values.
  [inSpec("nodeSelector: {'a': 'b'}"), pod('', 'nodeSelector: {a: b}'), true],
  [inSpec('tolerations: object.spec.tolerations'), pod('', 'tolerations: [{key: a}]'), true],
  [inSpec(eachOf('containers', 'tty: true')), withTty(true), true],
  ["spec: Object.status{hostname: 'a'}", pod('', 'hostname: a'), true],
])('for the configuration %s, the Pod %j calls the function: %s', (fields, object, calls) => {
  const policy = document(
    'policies.kyverno.io/v1',
    'MutatingPolicy',
    `matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]},
    mutations: [{patchType: ApplyConfiguration, applyConfiguration: {expression: ${JSON.stringify(`Object{${fields}}`)}}}]`,
  );
  expectCall(policy, object, calls);
});

it('a rule with preconditions that also matches DELETE gets the warning about finalizers', () => {
  const { notes } = importOf(
    clusterPolicy(`preconditions: {all: [{key: "{{ request.object.spec.hostname }}", operator: Equals, value: a}]},
      validate: {pattern: {metadata: {labels: {team: "?*"}}}}`),
  );
  expect(notes).toContainEqual(expect.stringContaining('[blocks-finalizers]'));
});

it('a test in `posternNeedsPatch` hides no warning about a list that is replaced', () => {
  const policy = clusterPolicy('mutate: {patchStrategicMerge: {spec: {tolerations: [{key: a, operator: Exists}]}}}');
  policy.metadata.annotations = { 'pod-policies.kyverno.io/autogen-controllers': 'none' };

  expect(importOf(policy).notes.flatMap((note) => /warning\[(.+?)\]/.exec(note)?.[1] ?? [])).toEqual([
    'replaced-map',
    'immutable-update',
  ]);
});
