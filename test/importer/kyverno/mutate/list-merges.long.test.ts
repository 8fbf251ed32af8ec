/** Each list of each built-in kind merges as in Kyverno's CLI. */
import { expect, it } from 'vitest';
import { diff } from '#engine/jsonpatch';
import { apiVersionOf } from '#engine/kubernetes';
import { apply, kyvernoCommand, nameOf } from '../../../fuzz/kyverno.ts';
import { WIDGETS } from '../../../fuzz/kyverno-objects.ts';
import { random } from '../../../support/random.ts';
import { RUNS_ALL } from '../../../support/runs-all.ts';
import { clusterPolicy, settings } from '../../documents.ts';
import { engineFor, normalised } from '../../imported-engine.ts';
import { casesOf, itemsIn, LISTS, pathOf } from '../../list-cases.ts';

/** The CLI tries each rule on each object, so its time grows with the square of this number. */
const LISTS_PER_CALL = 40;

const titleOf = ({ resource, steps }) => `${apiVersionOf(resource)} ${resource.kind} ${pathOf(steps)}`;

/** A list with two keys, one of strings, a required one, and three that are newer than Kyverno's schema. */
const ALWAYS_TRIED = [
  'v1 Service spec.ports',
  'v1 Node spec.podCIDRs',
  'v1 Pod spec.containers',
  'v1 Pod spec.schedulingGates',
  'autoscaling/v2 HorizontalPodAutoscaler metadata.finalizers',
  'autoscaling/v2 HorizontalPodAutoscaler spec.metrics',
];

function sample() {
  const source = random(1);
  const fixed = ALWAYS_TRIED.map((title) => LISTS.find((list) => titleOf(list) === title));
  return [...fixed, ...Array.from({ length: 12 }, () => source.pick(LISTS))];
}

const lists = RUNS_ALL ? LISTS : sample();
const batches = Array.from({ length: Math.ceil(lists.length / LISTS_PER_CALL) }, (_, index) => [
  index * LISTS_PER_CALL,
  lists.slice(index * LISTS_PER_CALL, (index + 1) * LISTS_PER_CALL),
]);

/** A policy that only matches the objects of its own cases. */
function trialOf(list, { patch, objects }, name) {
  const { resource } = list;
  const apiVersion = apiVersionOf(resource);
  const match = { any: [{ resources: { kinds: [`${apiVersion}/${resource.kind}`], names: [`${name}-*`] } }] };
  const rule = JSON.stringify({ match, mutate: { patchStrategicMerge: patch } }).slice(1, -1);

  const objectOf = ([variant, fields]) => {
    const metadata = { ...fields.metadata, name: `${name}-${variant}`, ...(resource.namespaced && { namespace: 'a' }) };
    return normalised({ apiVersion, kind: resource.kind, ...fields, metadata });
  };
  return { list, policy: { ...clusterPolicy(rule), metadata: { name } }, objects: objects.map(objectOf) };
}

function differencesOf({ list, policy, objects }, { patched, denied }) {
  const engine = engineFor([policy, settings()]);
  const { group, version, resource } = list.resource;

  return objects.flatMap((object) => {
    const title = `${titleOf(list)} ${nameOf(object)}`;
    const outcome = engine('mutate', { object, fields: { resource: { group, version, resource } } });
    const stored = itemsIn(object, list);

    // The two differences that the reference of the import names. First, it denies a Pod without containers.
    if (stored.length === 0 && list.steps.at(-1).name === 'containers' && list.steps.at(-1).keys)
      return outcome.verdict.allowed ? `${title}: it is admitted` : [];
    if (outcome.verdict.allowed === denied.has(`p0 ${nameOf(object)}`))
      return `${title}: ${JSON.stringify(outcome.verdict)}`;

    // Second, it keeps the items that Kyverno drops or repeats if one of them lacks a key.
    if (stored.some((item) => list.steps.at(-1).keys?.some((key) => !item[key]))) {
      const kept = itemsIn(normalised(outcome.object ?? object), list).slice(-stored.length);
      return diff(stored, kept).length === 0 ? [] : `${title}: it has changed to ${JSON.stringify(kept)}`;
    }

    const wanted = patched.findLast((result) => nameOf(result) === nameOf(object)) ?? object;
    // The CLI puts each object into a namespace, also a Node.
    const metadata = { ...wanted.metadata, namespace: object.metadata.namespace ?? '' };
    const changes = diff(normalised({ ...wanted, metadata }), normalised(outcome.object ?? object));
    return changes.length === 0 ? [] : `${title}: ${JSON.stringify(changes)}`;
  });
}

it.for(batches)(`the lists from %i on, of ${lists.length}, merge as in Kyverno`, async ([, batch], { skip }) => {
  const trials = batch.flatMap((list, index) =>
    casesOf(list).map((cases, form) => trialOf(list, cases, `p${index}0${form}`)),
  );
  // The CLI takes much longer for many policies than for one with many rules.
  const rules = trials.map(({ policy }) => ({ ...policy.spec.rules[0], name: nameOf(policy) }));
  const combined = { ...trials[0].policy, metadata: { name: 'p0' }, spec: { rules } };
  const objects = trials.flatMap((trial) => trial.objects);
  const results = await apply((await kyvernoCommand()) ?? skip(), [combined], objects);

  expect(results.skipped).toEqual([]);
  expect(trials.flatMap((trial) => differencesOf(trial, results))).toEqual([]);
});

it('a rule for several kinds merges a list in those where Kyverno does', async ({ skip }) => {
  const policy = clusterPolicy(`match: {any: [{resources: {kinds: [HorizontalPodAutoscaler, ConfigMap, Widget]}}]},
    mutate: {patchStrategicMerge: {metadata: {finalizers: [example.com/added]}}}`);
  const objects = [
    ['autoscaling/v1', 'HorizontalPodAutoscaler'],
    ['autoscaling/v2', 'HorizontalPodAutoscaler'],
    ['v1', 'ConfigMap'],
    [`${WIDGETS.spec.group}/v1`, 'Widget'],
  ].map(([apiVersion, kind], index) => ({
    apiVersion,
    kind,
    metadata: { name: `object-${index}`, namespace: 'a', finalizers: ['example.com/own'] },
  }));
  const { patched } = await apply((await kyvernoCommand()) ?? skip(), [policy], objects);
  const engine = engineFor([policy, WIDGETS, settings()]);

  const theirs = objects.map((object) => patched.findLast((result) => nameOf(result) === nameOf(object)));
  const ours = objects.map((object) => engine('mutate', { object }).object);
  expect(ours.map(({ metadata }) => metadata.finalizers)).toEqual(theirs.map(({ metadata }) => metadata.finalizers));
  expect(ours.map(({ metadata }) => metadata.finalizers.length)).toEqual([2, 1, 2, 1]);
});

it('an item of a patch that lacks the first key of its list is left out', () => {
  const policy = clusterPolicy('mutate: {patchStrategicMerge: {spec: {hostAliases: [{hostnames: [a]}]}}}');
  expect(() => engineFor([policy])).toThrow('an item of this list needs `ip`');
});
