/** The shipped policies behind a prefilter, with the objects of their tests and variations of them. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { compilePolicies, extensionsOf } from '#compiler/compile';
import { NO_FACTS } from '#engine/policy';
import { SYNC_DEFAULTS } from '#fleet/project';
import { completed } from '../cluster/admission/complete-object.ts';
import { judgeOf } from '../compiler/prefilter/judge.ts';
import { varied } from '../fuzz/prefilter-requests.ts';
import { namespace } from '../support/fixtures/manifests.ts';
import { shippedDocuments } from '../support/fixtures/shipped.ts';
import { random } from '../support/random.ts';
import { documentsOf, withSettings } from './all-denying.ts';
import { ADD_ON_POLICIES } from './native.ts';

/** The compliant tests that depend on a variable which the policy leaves to the function. */
const NEEDLESS_CALLS = {
  'argo-projects': /public repository|third level|^an older set (?:gains|keeps its reference)/,
  'flux-service-accounts': /keeps its kubeconfig, and gains/,
  'external-secret-keys':
    /loses empty fields|does the same|^the status (?:gains|of|keeps a key|loses)|^the same for one/,
};

/** The webhook of namespace-scheduling selects namespaces by this label. */
function inPool({ namespace: name }) {
  const value = namespace(name, { 'node-pool': 'gpu' });
  return { ...NO_FACTS, namespaces: new Map([[name, { kind: 'found', value }]]) };
}

it.for(SHIPPED_NAMES)('%s calls exactly when it does something', (name) => {
  const { tests, params = [] } = parse(readFileSync(`policies/${name}/test/tests.yaml`, 'utf8'));
  const documents = shippedDocuments([name]).map((one) => ({
    ...one,
    object: params.find(({ kind }) => kind === one.kind) ?? one.object,
  }));
  const { compiled } = compilePolicies(documents);
  const [policy] = [...compiled.validating, ...compiled.mutating];
  const phase = compiled.mutating.length > 0 ? 'mutate' : 'validate';
  const needsFacts = extensionsOf(policy).length > 0 || JSON.stringify(policy).includes('namespaceObject');
  const judge = judgeOf(compiled, { kubernetes: '1.30' });
  if (!needsFacts) expect(judge.obstacles).toEqual([]);
  const source = random(1);
  for (const test of tests) {
    const [object, oldObject] = [test.object, test.oldObject].map((one) => one && completed(one));
    const written = buildRequest({ ...test, object, oldObject }, clusterKindsFor({}));
    const variations = Array.from({ length: written.object ? 10 : 0 }, () => ({
      ...written,
      object: varied(source, written.object, written.kind),
    }));
    for (const request of [written, ...variations]) {
      const [sent, decided] = [judge.sent(request, phase, inPool(request)), judge.decided(request, phase)];
      expect(sent.errors, test.name).toEqual([]);
      // The API server refuses most variations on which a mutation fails.
      if (!decided || (phase === 'mutate' && decided.isDenied)) continue;
      // A filter cannot know the result of a look-up, or of a variable that is left to the function, so it may call without
      // need. It also sends the requests in postern's namespace without a look at the object.
      const mayBeNeedless = policy.lookups || NEEDLESS_CALLS[name]?.test(test.name) || request.namespace === 'postern';
      if (decided.isNeeded || (request === written && !mayBeNeedless))
        expect(sent.calls.length > 0, test.name).toBe(decided.isNeeded);
    }
  }
});

it('a Pod with many volumes gets a label or a new image without a call', () => {
  const judge = judgeOf(compilePolicies(shippedDocuments(['pod-security-baseline', 'image-digests'])).compiled);
  const volumes = Array.from({ length: 60 }, (_, index) => ({ name: `v${index}`, emptyDir: {} }));
  const pod = (labels, digit = '0') => ({
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', namespace: 'shop', labels } },
    spec: { volumes, containers: [{ name: 'a', image: `registry.example.com/a@sha256:${digit.repeat(64)}` }] },
  });
  const callsFor = (object) =>
    judge.sent(buildRequest({ operation: 'UPDATE', object, oldObject: pod({}) }, clusterKindsFor({}))).calls;
  expect([pod({ a: 'b' }), pod({}, '1')].map(callsFor)).toEqual([[], []]);
});

it.each([
  { operator: 'Equal', value: 'gpu', effect: 'NoSchedule' },
  { operator: 'Exists', effect: 'NoSchedule' },
  { operator: 'Equal', value: 'gpu' },
  { operator: 'Equal', value: 'cpu', effect: 'NoSchedule' },
])('namespace-scheduling does not call for a new label on a Pod that tolerates %j', (toleration) => {
  const judge = judgeOf(compilePolicies(shippedDocuments(['namespace-scheduling'])).compiled);
  const pod = (labels) => ({
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', namespace: 'shop', labels } },
    spec: {
      containers: [{ name: 'a' }],
      nodeSelector: { 'node-pool': 'gpu' },
      tolerations: [{ key: 'node-pool', ...toleration }],
    },
  });
  const request = buildRequest(
    { operation: 'UPDATE', object: pod({ a: 'b' }), oldObject: pod({}) },
    clusterKindsFor({}),
  );

  expect(judge.sent(request, 'mutate', inPool(request))).toEqual({ calls: [], errors: [] });
});

const SYSTEM = ['kube-system', 'kube-node-lease'];
/** These settings need the least room. */
const OPEN_WITH_SENDER = { failClosed: false, excludedNamespaces: [...SYSTEM, 'postern'] };

function denyingJudge(documents, settings = {}) {
  const options = { ...SYNC_DEFAULTS, kubernetes: '1.34', excludedNamespaces: SYSTEM, ...settings };
  return judgeOf(compilePolicies(documents).compiled, options);
}
const NEEDS_FACTS = /`(?:resource\.|images\.|namespaceObject)/;

it('all policies but those for add-ons fit into one configuration on Deny, and at best leave room for the shards that keep the stall short', () => {
  const names = SHIPPED_NAMES.filter((name) => !ADD_ON_POLICIES.includes(name));
  const { obstacles } = denyingJudge(names.flatMap(documentsOf));
  const { diagnostics } = denyingJudge(names.flatMap(documentsOf), { ...OPEN_WITH_SENDER, mutateFirst: false });

  expect(obstacles.filter((reason) => !NEEDS_FACTS.test(reason))).toEqual([]);
  expect(diagnostics.map(({ code }) => code)).not.toContain('slow-prefilter');
});

it('the policies for add-ons are filtered on Deny, with their settings', () => {
  const { obstacles, diagnostics } = denyingJudge(ADD_ON_POLICIES.flatMap(documentsOf).map(withSettings));

  expect([obstacles, diagnostics]).toEqual([[], []]);
});

it.each([OPEN_WITH_SENDER, {}])(
  'with the policies for add-ons beside all others and %j, no Deny binding loses its room',
  (settings) => {
    const documents = SHIPPED_NAMES.flatMap(documentsOf).map(withSettings);
    const denying = documents.filter(({ object }) => object.spec?.validationActions?.includes('Deny'));

    const unfiltered = denyingJudge(documents, settings)
      .diagnostics.filter(({ code, message }) => code === 'not-filtered' && !NEEDS_FACTS.test(message))
      .flatMap(({ message }) => message.split(': ').at(-1).split(', '));

    expect(denying.map(({ name }) => name).filter((name) => unfiltered.includes(name))).toEqual([]);
  },
);
