/** Beside other webhooks, a mutation gives the object that a native policy gives, and an imported rule that of its engine. */
import { isDeepStrictEqual } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { lateNamespaceSelectorsIn, planRouting } from '#compiler/webhook';
import { apply, kyvernoCommand, nameOf } from '../../fuzz/kyverno.ts';
import { add, compile, object } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';
import { askGatekeeper, gatekeeperMutators, imported, kyvernoPolicies, LABELS } from './imports.ts';
import { NAMESPACES, namespaceScenes } from './namespaces.ts';
import { APP, GATEWAY, joinedScene, ofPods, PODS, podWith, randomScenes, shipped } from './scenes.ts';
import { openSite } from './site.ts';

const seed = Number(process.env['POSTERN_TEST_SEED'] ?? 1);
const count = process.env['POSTERN_TEST_ALL'] ? 60 : 10;

const kyverno = await kyvernoCommand();
const site = await openSite();
afterAll(() => site.stop());

const beside = (...names) => names.map((neighbour) => ({ neighbour }));
const containerOf = ({ spec }, name) =>
  [...spec.containers, ...(spec.initContainers ?? [])].find((container) => container.name === name);

it('seeded mutations store what native policies store, and without `mutateFirst` they do not', async () => {
  const scenes = randomScenes(seed, count);
  const senders = await site.stage(scenes, ['native', 'plain', 'filtered', 'unordered']);
  let differences = 0;

  for (const [index, send] of senders.entries())
    for (const pod of PODS) {
      const { native, unordered, ...first } = await send(pod);
      expect(native.refusal).toBeUndefined();
      expect(first, `scene ${index} of seed ${seed}`).toEqual({ plain: native, filtered: native });
      if (!isDeepStrictEqual(unordered, native)) differences++;
    }

  expect(differences).toBeGreaterThan(count / 2);
});

it('so do seeded mutations of Namespaces, unless the plan names a selector that is matched too late', async () => {
  const scenes = namespaceScenes(seed, 2 * count);
  const senders = await site.stage(scenes, ['native', 'plain', 'filtered', 'unordered']);
  const counts = { compared: 0, unordered: 0 };

  for (const [index, send] of senders.entries()) {
    const compiled = compile(scenes[index].manifests);
    const { routing } = planRouting([compiled], { mutateFirst: true });
    if (lateNamespaceSelectorsIn(routing, compiled).length > 0) continue;

    counts.compared++;
    for (const sent of NAMESPACES) {
      const { native, unordered, ...first } = await send(sent);
      expect(native.refusal).toBeUndefined();
      expect(first, `scene ${index} of seed ${seed}`).toEqual({ plain: native, filtered: native });
      if (!isDeepStrictEqual(unordered, native)) counts.unordered++;
    }
  }

  // The warning must not excuse most scenes, and the order must matter in some.
  expect(counts.compared).toBeGreaterThanOrEqual(scenes.length / 2);
  expect(counts.unordered).toBeGreaterThan(0);
});

it('so do mutations that share one call, also for a sidecar that arrives after it', async () => {
  const [send] = await site.stage([joinedScene()], ['native', 'plain', 'filtered']);

  for (const pod of [podWith([APP]), GATEWAY]) {
    const { native, ...first } = await send(pod);
    expect(native.spec.containers.map(({ stdin }) => stdin)).not.toContain(undefined);
    expect(first).toEqual({ plain: native, filtered: native });
  }
});

describe('shipped mutations, compared with fixed results', async () => {
  const mirrors = object('ConfigMap', 'image-mirror', 'kube-system', { data: { 'docker.io': 'mirror.example.com' } });
  const [contexts, secure, requests, mirror] = await site.stage(
    [
      { manifests: shipped('security-context-defaults'), neighbours: beside('kuma', 'istio') },
      { manifests: shipped('secure-defaults'), neighbours: beside('kuma', 'istio') },
      { manifests: shipped('default-resource-requests'), neighbours: beside('istio') },
      { manifests: [...shipped('image-mirror'), mirrors], neighbours: beside('istio') },
    ],
    ['plain', 'filtered'],
  );
  const inBothWays = async (send, pod) => {
    const { plain, filtered } = await send(pod);
    expect(filtered).toEqual(plain);
    return plain;
  };

  it.each([
    ['security-context-defaults', contexts],
    ['secure-defaults', secure],
  ])('%s lets an injected root container start, and weakens nothing else', async (_, send) => {
    const mustBeNonRoot = (pod) =>
      ['app', 'kuma'].map(
        (name) => containerOf(pod, name).securityContext.runAsNonRoot ?? pod.spec.securityContext.runAsNonRoot,
      );
    const gateway = await inBothWays(send, GATEWAY);
    const strict = await inBothWays(send, podWith([APP], {}, { securityContext: { runAsNonRoot: true } }));

    expect(mustBeNonRoot(gateway)).toEqual([true, false]);
    expect(mustBeNonRoot(strict)).toEqual([true, true]);
    expect(containerOf(gateway, 'istio-proxy').securityContext.allowPrivilegeEscalation).toBe(true);
  });

  it("a placeholder gets the mesh's requests", async () => {
    const { spec } = await inBothWays(requests, GATEWAY);
    expect(spec.containers.map(({ resources }) => resources.requests.cpu)).toEqual(['100m', '10m']);
  });

  it("a placeholder gets the mesh's image, from the mirror", async () => {
    expect(containerOf(await inBothWays(mirror, GATEWAY), 'istio-proxy').image).toBe(
      'mirror.example.com/istio/proxy:1',
    );
  });
});

it('the other shipped mutations work beside an injector', async () => {
  const manifests = [
    ...['namespace-labels', 'namespace-scheduling', 'pull-secrets', 'inject-sidecar'].flatMap(shipped),
    object('ConfigMap', 'namespace-labels', 'kube-system', { data: { labels: 'team', annotations: '' } }),
    object('ConfigMap', 'pull-secrets', 'kube-system', { data: { secrets: 'registry' } }),
  ];
  const scene = {
    manifests,
    neighbours: beside('istio'),
    hasFacts: true,
    labels: { team: 'shop', 'node-pool': 'gpu' },
  };
  const [send] = await site.stage([scene], ['plain', 'filtered']);

  const annotations = { 'example.com/inject-proxy': 'true' };
  const pods = await send({ ...GATEWAY, metadata: { ...GATEWAY.metadata, annotations } });

  for (const pod of [pods.plain, pods.filtered]) {
    expect(pod).toMatchObject({
      labels: { team: 'shop' },
      spec: { nodeSelector: { 'node-pool': 'gpu' }, imagePullSecrets: [{ name: 'registry' }] },
    });
    expect(containerOf(pod, 'proxy')).toBeDefined();
    expect(containerOf(pod, 'istio-proxy').image).not.toBe('auto');
  }
});

describe('the table of differences', async () => {
  const matchConditions = [{ name: 'has-sidecar', expression: 'size(object.spec.containers) > 1' }];
  const late = ofPods('late', add('/spec/hostname', "'late'"), { reinvocationPolicy: 'IfNeeded', matchConditions });
  const [lateMatch, limited] = await site.stage(
    [
      { manifests: late, neighbours: beside('linkerd') },
      { manifests: shipped('default-resource-requests'), neighbours: beside('linkerd'), hasLimitRange: true },
    ],
    ['native', 'plain', 'filtered'],
  );

  it('late match: a condition that only a sidecar makes true', async () => {
    const results = Object.values(await lateMatch(podWith([APP])));
    expect(results.map(({ spec }) => spec.hostname)).toEqual([undefined, 'late', 'late']);
  });

  it('early default: only with a prefilter, and only if the LimitRange has left no trace in the Pod', async () => {
    for (const pod of Object.values(await limited(podWith([APP]))))
      expect(containerOf(pod, 'linkerd').resources.requests).toEqual({ cpu: '20m', memory: '32Mi' });

    const { native, plain, filtered } = await limited(
      podWith([{ ...APP, resources: { limits: { cpu: '1', memory: '1Gi' } } }]),
    );
    expect(plain).toEqual(native);
    expect(filtered.refusal).toContain('must be less than or equal to cpu limit');
  });
});

/** Each row has `documents` to import, a `pod`, and the `nodeSelector` that their engine gives it. */
async function expectOrderOf(rows) {
  const scenes = rows.map(({ documents }) => ({ manifests: imported(documents), labels: LABELS, failClosed: true }));
  const senders = await site.stage(scenes, ['plain', 'filtered', 'unordered']);
  let differences = 0;

  for (const [index, { documents, pod, nodeSelector }] of rows.entries()) {
    const [plain, filtered, unordered] = Object.values(await senders[index](pod)).map(
      ({ spec, refusal }) => refusal ?? spec.nodeSelector,
    );
    expect([plain, filtered], JSON.stringify(documents)).toEqual([nodeSelector, nodeSelector]);
    if (!isDeepStrictEqual(unordered, nodeSelector)) differences++;
  }

  expect(differences).toBeGreaterThan(0);
}

it.skipIf(!kyverno)("imported rules give the object of Kyverno's CLI", async () => {
  const source = random(seed);
  const rows = Array.from({ length: count / 2 }, (_, index) => ({
    documents: kyvernoPolicies(`web${index}`, source),
    pod: { ...podWith([APP]), metadata: { name: `web${index}` } },
  }));

  const pods = rows.map(({ pod }) => ({ ...pod, metadata: { ...pod.metadata, namespace: 'bank' } }));
  const { patched } = await apply(
    kyverno,
    rows.flatMap(({ documents }) => documents),
    pods,
    undefined,
    { bank: LABELS },
  );
  const resultOf = (pod) => patched.findLast((result) => nameOf(result) === nameOf(pod)).spec.nodeSelector;

  await expectOrderOf(rows.map((row) => ({ ...row, nodeSelector: resultOf(row.pod) })));
});

describe('imported mutators', () => {
  /** Gatekeeper's answers. It takes minutes to build, so only a full run asks it again. */
  const RECORDED = ['c', 'a', 'a', 'a', 'a'].map((pool) => ({ pool }));
  const source = random(1);
  const rows = RECORDED.map((nodeSelector) => ({
    documents: gatekeeperMutators(source),
    pod: podWith([APP]),
    nodeSelector,
  }));

  it('give the object of Gatekeeper', () => expectOrderOf(rows));

  it.runIf(process.env['POSTERN_TEST_ALL'])(
    'were recorded as Gatekeeper answers, which needs POSTERN_TEST_ALL',
    async () => {
      for (const { documents, pod, nodeSelector } of rows)
        expect.soft((await askGatekeeper(documents, pod)).spec.nodeSelector).toEqual(nodeSelector);
    },
  );
});
