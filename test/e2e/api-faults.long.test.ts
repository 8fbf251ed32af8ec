/** Each fault at each request to the API server of a cluster. No failure may become a value. */
import pMap from 'p-map';
import { afterAll, describe, expect, it } from 'vitest';
import { createSealingKey, encodeBundle, seal } from '#runtime/bundle';
import { createDecider, liveSources } from '#runtime/serve';
import { clusterApi } from '#runtime/serve/node/cluster-api.ts';
import { FAULTS, startTlsServer, TRANSIENT } from '../runtime/faults.ts';
import { compile, object, policy, requestOf, withParam } from '../support/fixtures/manifests.ts';

const bad = (kind) => ({ ...object(kind, 'bad', 'default', { labels: { bad: 'true' } }) });
/** The objects that make the request a violation. Were one of them taken for absent, the policy would admit it. */
const REPLIES = [
  [/\/namespaces\/default$/, bad('Namespace')],
  [/\/configmaps\/bad$/, bad('ConfigMap')],
  [/continue=/, { items: [bad('ConfigMap')] }],
  [/limit=/, { items: [], metadata: { continue: 'next' } }],
  [/labelSelector=/, { items: [bad('ConfigMap')] }],
  [/subjectaccessreviews$/, { status: { allowed: true } }],
  [/^\/apis$/, { groups: [{ name: 'apps', versions: [{ groupVersion: 'apps/v1' }] }] }],
  [/^\/apis\/apps\/v1$/, { resources: [{ name: 'deployments' }] }],
];
const optionalParam = (paramRef) => withParam({ namespace: 'default', parameterNotFoundAction: 'Allow', ...paramRef });
const POLICIES = {
  'a namespace': ["!('bad' in namespaceObject.metadata.labels)"],
  'a param by name': ['false', optionalParam({ name: 'bad' })],
  'params by selector': ['false', optionalParam({ selector: {} })],
  'an access review': ["!authorizer.path('/bad').check('get').allowed()"],
  'an object': ["resource.Find('v1', 'configmaps', 'default', 'bad') == null"],
  'a list': ["resource.List('apps/v1', 'deployments', '').items == []"],
  'a look-up by value': ["resource.ListBy('apps/v1', 'deployments', '', 'metadata.name', ['bad']).items == []"],
};

/** By the token of a review: gets each URL, and returns its fault. */
const injectors = new Map();
const api = await startTlsServer(({ url, method, headers }, response) => {
  const body = JSON.stringify(REPLIES.find(([pattern]) => pattern.test(url))[1]);
  const fault = injectors.get(headers.authorization)(url);
  return fault ? fault(response, body) : response.writeHead(method === 'POST' ? 201 : 200).end(body);
});
afterAll(api.close);
const keys = await createSealingKey();
const request = requestOf(object('ConfigMap', 'new'));
const text = JSON.stringify({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', request });

describe.each(Object.entries(POLICIES))('%s', async (_, [expression, more]) => {
  const { digest, bytes } = await encodeBundle({ compiled: compile(policy('p', expression, more)) });
  const review = async (inject, { budgetMs = 60_000, trust = { certificate: api.certificate } } = {}) => {
    const token = crypto.randomUUID();
    injectors.set(`Bearer ${token}`, inject);
    const live = { server: `https://${api.host}`, ...trust, token: await seal(keys.publicKey, token) };
    const decider = createDecider({ live: liveSources(clusterApi(keys.privateKey), Date.now) });
    await decider.loadBundle(digest, bytes);
    const task = { cluster: 'prod', phase: 'validate', digest, text, facts: { live }, budgetMs, failsOpen: true };
    const { allowed, status, warnings = [] } = JSON.parse((await decider.decide(task)).body).response;
    if (!allowed) return `denied: ${status.message}`;
    return warnings.some((warning) => warning.includes('was not decided')) ? 'undecided, with a warning' : 'admitted';
  };
  const urls = [];
  const healthy = await review((url) => void urls.push(url));
  const casesOf = (faults) => urls.flatMap((url) => faults.map((fault) => ({ url, fault })));

  it('a transient fault does not change the denial', async () => {
    expect(healthy).toContain('failed expression');
    await pMap(casesOf(TRANSIENT.filter((fault) => fault !== 'stall')), async ({ url, fault }) => {
      const left = [FAULTS[fault]];
      expect(await review((one) => one === url && left.pop()), `${fault} at ${url}`).toBe(healthy);
    });
  });

  it('a lasting fault leaves the binding undecided, with a warning', async () => {
    await pMap(casesOf(Object.keys(FAULTS)), async ({ url, fault }) => {
      const result = await review((one) => one === url && FAULTS[fault], fault === 'stall' ? { budgetMs: 500 } : {});
      expect(result, `${fault} at ${url}`).toBe('undecided, with a warning');
    });
  });

  it('an untrusted certificate is no outage', async () => {
    expect(await review(() => undefined, { trust: {} })).toMatch(/^denied: .*certificate that is not trusted/);
  });
});
