/** After `postern add --enforce --workloads`, a workload is denied exactly where its Pods are, whatever a team has edited. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { loadPolicies, viewOf } from '#engine/policy';
import { compile, object, requestOf } from '../support/fixtures/manifests.ts';
import { decide, namespaces } from '../support/fixtures/policies.ts';
import { random } from '../support/random.ts';
import { runPostern } from '../support/run-postern.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const documentsOf = (path) => parseAllDocuments(readFileSync(path, 'utf8')).map((document) => document.toJS());

/** A copy of a shipped policy that denies Pods. */
async function copyOf(name) {
  const folder = temporaryFolder('edited');
  const run = async (...args) => {
    const { code, out, err } = await runPostern(args);
    return { code, text: out + err };
  };
  await run('add', name, '--deny', '--to', folder);

  const pathOf = (file) => join(folder, name, file);
  return {
    pathOf,
    bindings: documentsOf(pathOf('binding.yaml')),
    write: (file, documents) => writeFileSync(pathOf(file), documents.map((one) => stringify(one)).join('---\n')),
    text: () => readFileSync(pathOf('binding.yaml'), 'utf8'),
    switchOn: () => run('add', name, '--enforce', '--workloads', '--to', folder),
    lint: async () => (await run('lint', folder)).text,
  };
}

const selecting = (field, key, operator, value) => (binding) => {
  binding.spec.matchResources[field] = { matchExpressions: [{ key, operator, values: [value] }] };
};
const inClusters = (selector) => (binding) => {
  binding.metadata.annotations = { 'postern/clusters': selector };
};
const EXEMPT = selecting('namespaceSelector', 'kubernetes.io/metadata.name', 'NotIn', 'monitoring');
const EDITS = [
  EXEMPT,
  selecting('namespaceSelector', 'tier', 'In', 'gold'),
  inClusters('env=prod'),
  (binding) => Object.assign(binding.spec.paramRef ?? {}, { name: 'loose' }),
  (binding) => Object.assign(binding.metadata, { name: `our-${binding.metadata.name.length}` }),
];

const LOOSE = object('ConfigMap', 'loose', 'kube-system', { data: { registries: 'docker.io/' } });
const FACTS = namespaces({ shop: { tier: 'gold' }, monitoring: { 'kubernetes.io/metadata.name': 'monitoring' } });

/** For each cluster and namespace, whether a violating Pod and its Deployment are denied. */
function denialsBy(copy) {
  const files = ['policy.yaml', 'params.yaml', 'binding.yaml'];
  const compiled = compile([...files.flatMap((file) => documentsOf(copy.pathOf(file))), LOOSE]);
  const spec = { hostNetwork: true, containers: [{ name: 'app', image: 'docker.io/app:1' }] };

  return ['prod', 'dev'].flatMap((env) => {
    const policies = loadPolicies(viewOf(compiled, { labels: { env } }));
    return ['shop', 'monitoring'].map((place) => {
      const pod = { ...object('Pod', 'web', place), spec };
      const workload = { ...object('Deployment', 'web', place), apiVersion: 'apps/v1', spec: { template: { spec } } };
      return [pod, workload].map((sent) => !decide(policies, 'validate', requestOf(sent), FACTS).verdict.allowed);
    });
  });
}

it.each(['pod-security-baseline', 'image-registries'])('seeded edits of %s', async (name) => {
  const { chance, pick } = random(Number(process.env['POSTERN_TEST_SEED'] ?? 1));
  const seen = new Set();

  for (let round = 0; round < 12; round++) {
    const copy = await copyOf(name);
    const [forPods, forWorkloads] = copy.bindings;
    for (const edit of EDITS.filter(() => chance(0.4)))
      for (const binding of pick([[forPods], [forPods], [forWorkloads], copy.bindings])) edit(binding);

    const forDev = structuredClone({ ...forPods, metadata: { name: 'for-dev' } });
    inClusters('env=dev')(forDev);
    forDev.spec.validationActions = [pick(['Deny', 'Warn'])];
    copy.write('binding.yaml', [forPods, ...(chance(0.8) ? [forWorkloads] : []), ...(chance(0.4) ? [forDev] : [])]);
    const podsBefore = denialsBy(copy).map(([pod]) => pod);

    expect(await copy.switchOn()).toMatchObject({ code: 0, text: expect.stringContaining('workloads too') });
    expect(denialsBy(copy), copy.text()).toEqual(podsBefore.map((pod) => [pod, pod]));
    expect(await copy.lint()).not.toContain('workloads-differ');
    for (const pod of podsBefore) seen.add(pod);

    const switched = copy.text();
    expect([(await copy.switchOn()).code, copy.text()]).toEqual([0, switched]);
  }

  expect(seen.size).toBe(2);
});

it.each([
  [
    'an objectSelector',
    ({ bindings }) => bindings.forEach(selecting('objectSelector', 'legacy', 'NotIn', 'true')),
    'selects Pods by their labels',
  ],
  [
    'a binding in another file',
    ({ bindings, write }) =>
      write('ours.yaml', [
        { ...bindings[0], metadata: { name: 'ours', annotations: { 'postern/clusters': 'env=dev' } } },
      ]),
    '`ours` is in another file',
  ],
  [
    'workloads that are denied in more places',
    ({ bindings: [forPods, forWorkloads] }) => {
      EXEMPT(forPods);
      forWorkloads.spec.validationActions = ['Deny'];
    },
    'differ in `namespaceSelector`',
  ],
])('with %s it changes nothing, and says what to edit', async (_, edit, reason) => {
  const copy = await copyOf('privileged-containers');
  edit(copy);
  copy.write('binding.yaml', copy.bindings);
  const before = copy.text();

  expect(await copy.switchOn()).toMatchObject({ code: 2, text: expect.stringContaining(reason) });
  expect(copy.text()).toBe(before);
});

it.each(['Warn', 'Deny'])('`lint` names two bindings that differ, if that for workloads has %s', async (action) => {
  const copy = await copyOf('privileged-containers');
  expect(await copy.lint()).not.toContain('workloads-differ');

  EXEMPT(copy.bindings[0]);
  copy.bindings[1].spec.validationActions = [action];
  copy.write('binding.yaml', copy.bindings);
  expect((await copy.lint()).match(/workloads-differ.*/g)).toEqual([
    expect.stringContaining(
      '`privileged-containers` and `privileged-containers-workloads` differ in `namespaceSelector`',
    ),
  ]);
});
