/** For each pair of shipped policies: whether an outage can refuse an object that complies through the patch. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { repairedObject } from '#authoring/lint';
import { ANY_REGISTRY, runnerOf } from '#authoring/lint/trial-runs.ts';
import { buildRequest, clusterKindsFor, RequestError } from '#authoring/simulate';
import { patchDependencies, planRouting } from '#compiler/webhook';
import { viewOf } from '#engine/policy';
import { compile, mutation as mutationOf, namespace, policy as policyOf } from '../support/fixtures/manifests.ts';
import { random } from '../support/random.ts';
import { RUNS_ALL } from '../support/runs-all.ts';
import { documentsOf } from './all-denying.ts';

const NAMES = SHIPPED_NAMES;
const fileOf = (path) => parse(readFileSync(`policies/${path}`, 'utf8'), { maxAliasCount: -1 });

/** What a team fills in. Without it, these two mutations do nothing. */
const MIRRORS = { 'docker.io': 'registry.example.com/hub', 'quay.io': 'registry.example.com/quay' };
const SIGNING = fileOf('image-pinning/test/attestor.yaml.off');
const ATTESTOR = { ...SIGNING, spec: { ...SIGNING.spec, images: ['ghcr.io/shop/*'] } };

const manifests = NAMES.flatMap(documentsOf).map(({ kind, name, object }) => {
  if (kind === 'ConfigMap' && name === 'image-mirror') return { ...object, data: MIRRORS };
  // An outage skips a validation that ignores failures, and a mutation that does hides its errors.
  return kind.endsWith('AdmissionPolicy') ? { ...object, spec: { ...object.spec, failurePolicy: 'Fail' } } : object;
});
const view = viewOf(compile([...manifests, ATTESTOR], { checkTypes: false }), { now: 0 });

const { routing } = planRouting([view], { prefilter: true });
/** Only the function can verify images and look objects up, so the other policies are those that can hold in an outage. */
const local = view.validating.filter(({ name, lookups }) => !lookups && !/^image-(?:provenance|signatures)/.test(name));
const native = local.map(({ name }) => name);
const candidates = patchDependencies(routing, view, native);
const keyOf = (mutation, validation) => `${mutation.name} ${validation.name}`;

it('these pairs are shown or unknown, and all others are ruled out', () => {
  const outcomes = {};
  for (const pair of candidates)
    if (outcomes[keyOf(pair.mutation, pair.validation)] !== 'shown')
      outcomes[keyOf(pair.mutation, pair.validation)] = repairedObject(pair, view) ? 'shown' : 'unknown';

  expect(outcomes).toEqual({
    'default-resource-requests resource-limits': 'shown',
    'image-mirror image-registries': 'shown',
    // These use different parts of an image, which the analysis of fields cannot tell.
    'image-mirror image-digests': 'unknown',
    'image-mirror latest-tag': 'unknown',
    'image-pinning image-registries': 'unknown',
    'image-pinning image-digests': 'shown',
    'image-pinning latest-tag': 'shown',
    // The sidecar's request for CPU becomes that of a Pod which has limits of its own.
    'inject-sidecar resource-limits': 'shown',
    'secure-defaults pod-security-restricted': 'shown',
    'security-context-defaults pod-security-restricted': 'shown',
  });
});

it('the object that shows a pair has the labels that its bindings select', () => {
  const selected = { binding: { matchResources: { objectSelector: { matchLabels: { tier: 'gold' } } } } };
  const needsOwner = 'object.metadata.?annotations.?owner.hasValue()';
  const own = viewOf(compile([mutationOf('owner', "'x'", selected), policyOf('owned', needsOwner, selected)]), {
    now: 0,
  });

  const [pair] = patchDependencies(planRouting([own], { prefilter: true }).routing, own, ['owned']);

  expect(repairedObject(pair, own)).toBeDefined();
});

const findPair = (own) => candidates.find(({ mutation, validation }) => keyOf(mutation, validation) === own);

it('a sample has an image that the params mirror into an allowed project', () => {
  const data = { registries: 'registry.example.com/quay/shop/' };
  const params = view.params.map((param) => (param.metadata.name === 'image-registries' ? { ...param, data } : param));

  const { manifest } = repairedObject(findPair('image-mirror image-registries'), { ...view, params });
  expect(manifest.spec.containers[0].image).toBe('quay.io/shop/app:1');
});

it("the object of a test comes with that test's namespace", () => {
  const needsOwner = policyOf('owned', 'object.metadata.?annotations.?owner.hasValue()');
  const own = viewOf(compile([mutationOf('owner', 'namespaceObject.metadata.labels.team'), needsOwner]), { now: 0 });
  const [pair] = patchDependencies(planRouting([own], { prefilter: true }).routing, own, ['owned']);
  const tests = [{ object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'blog' } } }];
  const text = JSON.stringify({ namespaces: [namespace('blog', { team: 'content' })], tests });

  expect(repairedObject(pair, own)).toBeUndefined();
  expect(repairedObject(pair, own, [{ path: 'owner/tests.yaml', text }]).place).toBe('tests[0] of owner/tests.yaml');
});

/** Each combination of these parts, valid or not. */
const IMAGES = ['', 'docker.io/', 'quay.io/', 'QUAY.io:443/', 'localhost:5000/', 'ghcr.io/', 'registry.example.com/']
  .flatMap((host) => ['api', 'shop/api', 'example/api', 'hub/a/b'].map((path) => `${host}${path}`))
  .flatMap((name) => ['', ':latest', ':1.2', ':'].map((tag) => `${name}${tag}`))
  .flatMap((name) => [name, `${name}@sha256:${'0'.repeat(64)}`]);

/** The Pods of all shipped tests. */
const PODS = NAMES.flatMap((name) => fileOf(`${name}/test/tests.yaml`).tests)
  .map(({ object }) => object)
  .filter((object) => object?.kind === 'Pod' && object.spec?.containers);

/** Mixes two values: each field comes from one of them, from both, or is left out. */
function mixed(first, second, seeded) {
  if (Array.isArray(first)) return first.map((item, index) => mixed(item, second?.[index], seeded));
  if (typeof first !== 'object' || first === null) return second !== undefined && seeded.chance(0.4) ? second : first;

  const kept = (key) => ['name', 'image', 'containers', 'metadata', 'spec', 'kind', 'apiVersion'].includes(key);
  const keys = Object.keys({ ...first, ...second }).filter((key) => kept(key) || seeded.chance(0.75));
  return Object.fromEntries(keys.map((key) => [key, mixed(first[key] ?? second?.[key], second?.[key], seeded)]));
}

it('seeded Pods are repaired only in pairs that are not ruled out', () => {
  const seeded = random(Number(process.env['POSTERN_TEST_SEED'] ?? 1));
  const kinds = { ...clusterKindsFor({}), onUnknownField: () => {} };
  const shop = namespace('shop', { team: 'shop', owner: 'ann', 'velero.io/restore-name': 'nightly' });
  const facts = { ...ANY_REGISTRY, namespaces: new Map([['shop', { kind: 'found', value: shop }]]) };

  const mutators = view.mutating.map((policy) => [policy, runnerOf({ ...view, mutating: [policy] }, 'mutate', facts)]);
  const validate = runnerOf({ ...view, validating: local }, 'validate', facts);
  const denying = (request) =>
    new Set(
      validate(request)
        .decisions.filter(({ action }) => action === 'Deny')
        .map(({ policy }) => policy),
    );

  const repairs = new Set();
  for (let round = 0; round < (RUNS_ALL ? 3_000 : 150); round++) {
    const object = mixed(seeded.pick(PODS), seeded.pick(PODS), seeded);
    if (seeded.chance(0.5)) for (const container of object.spec.containers) container.image = seeded.pick(IMAGES);
    // An API server refuses two containers of one name, but a merge would make one of them, and so "repair" the other.
    for (const [index, container] of object.spec.containers.entries()) container.name += `-${index}`;

    let request: ReturnType<typeof buildRequest>;
    try {
      request = buildRequest(
        { object: { ...object, metadata: { ...object.metadata, name: 'web', namespace: 'shop' } } },
        kinds,
      );
    } catch (error) {
      if (error instanceof RequestError) continue;
      throw error;
    }

    const before = denying(request);
    for (const [mutation, mutate] of mutators) {
      const { object: patched, patch = [] } = mutate(request) ?? {};
      const after = patch.length > 0 ? denying({ ...request, object: patched }) : before;
      for (const name of before) if (!after.has(name)) repairs.add(keyOf(mutation, { name }));
    }
  }

  const open = candidates.map(({ mutation, validation }) => keyOf(mutation, validation));
  expect([...repairs].filter((pair) => !open.includes(pair))).toEqual([]);
  expect(repairs.size).toBeGreaterThan(2);
  expect([...repairs]).toEqual(
    expect.arrayContaining(['image-mirror image-registries', 'image-pinning image-digests']),
  );
});
