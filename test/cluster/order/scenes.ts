/** A scene is a set of mutations, other webhooks, and perhaps a LimitRange. Native policies have no order, so the mutations commute. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { add, inEnv, patching } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';
import { NEIGHBOURS } from './neighbours.ts';

export const ofPods = (name, expression, spec, more) =>
  patching(name, expression, { resources: ['pods'], spec, ...more });

export const shipped = (name) =>
  ['policy', 'binding'].map((file) => parse(readFileSync(`policies/${name}/${file}.yaml`, 'utf8')));

const ONCE = { reinvocationPolicy: 'Never' };
const needsPatch = (expression) => ({ variables: [{ name: 'posternNeedsPatch', expression }] });

const MUTATIONS = [
  ...['mesh', 'identity', 'queue'].map((label) => [label, add(`/metadata/labels/${label}`, "'true'")]),
  ['first-container', add('/spec/containers/0/workingDir', "'/work'")],
  ['count', add('/metadata/labels/containers', 'string(size(object.spec.containers))')],
  ['tolerate', add('/spec/tolerations/-', "{'key': 'spot', 'operator': 'Exists'}"), ONCE],
  [
    'each-container',
    "object.spec.containers.transformList(i, c, !has(c.stdin), JSONPatch{op: 'add', path: '/spec/containers/' + string(i) + '/stdin', value: true})",
    needsPatch('object.spec.containers.exists(c, !has(c.stdin))'),
  ],
  ['selected', add('/spec/hostname', "'meshed'"), ONCE, { matchLabels: { mesh: 'true' } }],
];

/** Starts of names, on both sides of `postern`. */
const PREFIXES = ['0500', 'azure', 'istio', 'pod-identity', 'sidecar', 'vault'];
const REINVOCATIONS = ['Never', 'IfNeeded'];

export function randomScenes(seed, count) {
  const { chance, pick } = random(seed);
  const mutationOf = ([name, expression, fixed, objectSelector]) => {
    const spec = { reinvocationPolicy: pick(REINVOCATIONS), failurePolicy: pick(['Fail', 'Ignore']), ...fixed };
    const { matchResources } = pick([{}, {}, inEnv('prod').binding, inEnv('prod', 'dev').binding]);
    return ofPods(name, expression, spec, { binding: { matchResources: { ...matchResources, objectSelector } } });
  };

  return Array.from({ length: count }, () => ({
    manifests: [
      ...MUTATIONS.filter(() => chance(0.6)).flatMap(mutationOf),
      ...['default-resource-requests', 'security-context-defaults'].filter(() => chance(0.3)).flatMap(shipped),
    ],
    neighbours: Object.keys(NEIGHBOURS)
      .filter(() => chance(0.6))
      .map((neighbour) => ({ neighbour, prefix: pick(PREFIXES), reinvocationPolicy: pick(REINVOCATIONS) })),
    hasLimitRange: chance(0.3),
    failClosed: chance(0.5),
  }));
}

/** So many selectors and reinvocation policies that postern joins the calls. */
export function joinedScene() {
  const [, eachContainer] = MUTATIONS.find(([name]) => name === 'each-container');
  const matchConditions = [{ name: 'lacks-it', expression: 'object.spec.containers.exists(c, !has(c.stdin))' }];
  const labelling = (name, more) => ofPods(name, add(`/metadata/labels/${name}`, "'true'"), ONCE, more);

  return {
    manifests: [
      ofPods('each-container', eachContainer, { reinvocationPolicy: 'IfNeeded', matchConditions }),
      ofPods('tolerate', add('/spec/tolerations/-', "{'key': 'spot', 'operator': 'Exists'}"), ONCE),
      labelling('prod', inEnv('prod')),
      labelling('dev', inEnv('dev')),
      labelling('either', inEnv('prod', 'dev')),
    ].flat(),
    neighbours: [{ neighbour: 'linkerd' }],
  };
}

export const APP = { name: 'app', image: 'app:1' };

export const podWith = (containers, labels = {}, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', labels: { app: 'web', ...labels } },
  spec: { containers, ...spec },
});

export const GATEWAY = podWith([APP, { name: 'istio-proxy', image: 'auto' }], { mesh: 'true' });
export const PODS = [podWith([APP]), podWith([{ ...APP, stdin: true }], { identity: 'true' }), GATEWAY];
