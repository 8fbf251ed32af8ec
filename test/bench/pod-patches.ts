/** Five usual mutations that postern, Kyverno and the API server can all run, and a Pod that needs each of them. */
import { type Manifest, manifestOf } from '#compiler/manifest';
import { mutation, policy } from '../support/fixtures/manifests.ts';

export const UNPATCHED_POD = {
  metadata: { name: 'web', labels: { 'app.kubernetes.io/name': 'web' } },
  spec: { containers: ['web', 'logs'].map((name) => ({ name, image: `docker.io/library/${name}:1` })) },
};

const merging = (expression) => ({ patchType: 'ApplyConfiguration', applyConfiguration: { expression } });
const inContainers = (fields) =>
  merging(
    `Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, ${fields}})}}`,
  );

/** By name: the failure policy, when the patch is needed, and the patch. */
const MUTATIONS = {
  mirror: [
    'Fail',
    "object.spec.containers.exists(c, c.image.startsWith('docker.io/'))",
    inContainers("image: c.image.replace('docker.io/', 'mirror.example.com/')"),
  ],
  'pull-secret': [
    'Fail',
    '!has(object.spec.imagePullSecrets)',
    {
      patchType: 'JSONPatch',
      jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/spec/imagePullSecrets', value: [{'name': 'mirror'}]}]" },
    },
  ],
  requests: [
    'Ignore',
    'object.spec.containers.all(c, !c.?resources.?requests.hasValue())',
    inContainers("resources: Object.spec.containers.resources{requests: {'cpu': '100m', 'memory': '64Mi'}}"),
  ],
  seccomp: [
    'Fail',
    '!object.spec.?securityContext.?seccompProfile.hasValue()',
    merging(
      "Object{spec: Object.spec{securityContext: Object.spec.securityContext{seccompProfile: Object.spec.securityContext.seccompProfile{type: 'RuntimeDefault'}}}}",
    ),
  ],
  team: [
    'Ignore',
    '!object.metadata.?labels.?team.hasValue()',
    merging("Object{metadata: Object.metadata{labels: {'team': 'unassigned'}}}"),
  ],
};

/** A text for each mutation that only the patched Pod has. */
export const PATCH_TEXTS = ['mirror.example.com/library', 'imagePullSecrets', '64Mi', 'RuntimeDefault', 'unassigned'];

/** The mutations, and a validation that warns only of the Pod `bad`. That shows when a mode is in force. */
export function podPatches(): readonly Manifest[] {
  const mutations = Object.entries(MUTATIONS).map(([name, [failurePolicy, expression, patch]]) => {
    const matchConditions = [{ name: 'needed', expression }];
    const spec = { failurePolicy, reinvocationPolicy: 'IfNeeded', matchConditions, mutations: [patch] };
    return mutation(name, undefined, { resources: ['pods'], spec });
  });
  const marker = policy('marker', undefined, {
    resources: ['pods'],
    binding: { validationActions: ['Warn'] },
    spec: {
      matchConditions: [{ name: 'bad', expression: "object.metadata.?name.orValue('') == 'bad'" }],
      validations: [{ expression: "object.metadata.name != 'bad'", message: 'the policies are in force' }],
    },
  });

  return JSON.parse(JSON.stringify([marker, ...mutations].flat())).flatMap((object) => manifestOf(object).documents);
}
