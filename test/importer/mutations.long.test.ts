/** Imported mutations: lists with two keys, other versions of a kind, and when a prefilter calls. */
import { describe, expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { apply, kyvernoCommand, losesPatch, nameOf } from '../fuzz/kyverno.ts';
import { clusterPolicy, pod } from './documents.ts';
import { engineFor } from './imported-engine.ts';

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

const MIRROR = `mutate: {foreach: [{list: request.object.spec.containers, patchStrategicMerge: {spec: {containers: [
  {name: "{{ element.name }}", image: "{{ regex_replace_all('^docker.io/(.*)$', element.image, 'mirror/$1') }}"}]}}}]}`;
const COPY = 'mutate: {patchStrategicMerge: {metadata: {labels: {place: "{{ request.namespace }}"}}}}';
const withImage = (image) => pod('', `containers: [{name: a, ${image ? `image: "${image}"` : ''}}]`);

it.each([
  [MIRROR, withImage('docker.io/nginx'), true],
  [MIRROR, withImage('mirror/nginx'), false],
  [MIRROR, withImage(undefined), true],
  [COPY, pod(), true],
  [COPY, pod('labels: {place: other}'), true],
  [COPY, pod('labels: {place: shop}'), false],
])('for %s, the Pod %j calls the function: %s', (rule, object, calls) => {
  const policy = clusterPolicy(rule);
  const asked = engineFor([policy], { asksNeedsPatch: true })('mutate', { object });

  expect(!asked.verdict.allowed || asked.object?.metadata.generateName !== undefined).toBe(calls);
  expect(losesPatch([policy], { object }, engineFor([policy])('mutate', { object }))).toBeFalsy();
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
