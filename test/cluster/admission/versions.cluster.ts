/** What postern says of a version of Kubernetes is true on its API server. Without `--kubernetes`, a short form on one old version. */
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { buildRequest, clusterKindsFor } from '#authoring/simulate';
import { compilePolicies, lowestVersionOfExpression } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { minorOf } from '#engine/kubernetes';
import { decidingLike } from '#engine/policy';
import recorded from '../../../src/compiler/compile/versions/recorded-versions.json' with { type: 'json' };
import { type Client, connect } from '../../compiler/webhook/api-client.ts';
import { loadCases } from '../../conformance/cel.ts';
import { loadCases as loadPods } from '../../conformance/pod-security.ts';
import { NOT_FOLLOWED, outcomeIn, probeOf } from '../../conformance/probes.ts';
import { readCases } from '../../conformance/read-cases.ts';
import { VERSIONED_PODS } from '../../conformance/versioned-pods.ts';
import { apply, DEPLOYMENT, jsonPatch, mutating, neverReinvoked } from '../../support/fixtures/policies.ts';
import outcomes from '../../vectors/server-outcomes.json' with { type: 'json' };
import type { Cluster } from '../harness/cluster.ts';
import { startPostern } from '../harness/postern-server.ts';
import { programsOf, SHORT_FORM, startVersion } from '../harness/releases.ts';
import { comparePodSecurity } from '../policies/compare-pod-security.ts';
import { lackedFields } from '../record/fields.ts';
import { allFeatures, REGISTRATION, refusedFeatures, usageOf } from '../record/language.ts';
import { outcomesOn } from '../record/outcomes.ts';

const version = inject('kubernetes') ?? SHORT_FORM;
const minor = minorOf(version);
const PODS = inject('kubernetes') ? 800 : 100;

const lackedBy = (record: Record<string, number[]>) =>
  Object.keys(record).filter((key) => record[key]?.includes(minor));

const LABELLING = mutating({
  rule: '{apiGroups: ["*"], apiVersions: ["*"], operations: [CREATE], resources: ["*"]}',
  spec: neverReinvoked(
    apply("Object{metadata: Object.metadata{labels: {'merged': 'yes'}}}"),
    jsonPatch("[JSONPatch{op: 'add', path: '/metadata/labels/patched', value: 'yes'}]"),
  ),
});
const { compiled } = compilePolicies(loadManifests([{ name: 'policy.yaml', text: LABELLING }]).documents);
if (!compiled) throw new Error('the policy does not compile');

const containers = [{ name: 'app', image: 'app:1' }];
const claim = minor <= 30 ? { source: { resourceClaimName: 'gpu' } } : { resourceClaimName: 'gpu' };
const flowControl = minor < 29 ? 'v1beta2' : minor < 32 ? 'v1beta3' : 'v1';
const DEPLOYMENTS = 'apis/apps/v1/namespaces/default/deployments';
/** Specs whose form differs between versions, by their path. */
const SPECS = {
  [DEPLOYMENTS]: DEPLOYMENT.spec,
  'apis/networking.k8s.io/v1/namespaces/default/networkpolicies': { podSelector: {} },
  [`apis/flowcontrol.apiserver.k8s.io/${flowControl}/flowschemas`]: { priorityLevelConfiguration: { name: 'a' } },
  'api/v1/namespaces/default/pods': { containers, resourceClaims: [{ name: 'gpu', ...claim }] },
  'api/v1/namespaces/default/services': { ports: [{ port: 80 }], externalIPs: ['192.0.2.1'] },
  'apis/batch/v1/namespaces/default/jobs': { template: { spec: { containers, restartPolicy: 'Never' } } },
};

describe.skipIf(!(await programsOf(version)))(`Kubernetes ${version}`, () => {
  let cluster: Cluster;
  let client: Client;
  beforeAll(async () => {
    cluster = await startVersion(version);
    client = connect({ url: cluster.url, token: 'admin' });
  });
  afterAll(async () => {
    client?.close();
    await cluster?.stop();
  });
  const metadata = { name: 'web', labels: { test: 'versions' } };
  const created = async (path: string) =>
    JSON.parse((await client.send('POST', `${path}?dryRun=All`, { metadata, spec: SPECS[path] })).text);

  it('lacks the fields that are recorded', async () => {
    expect(await lackedFields(client)).toEqual(lackedBy(recorded.fields));
  });

  it.skipIf(minor < 29)('accepts each part of CEL that is promised for it', async () => {
    const refused = await refusedFeatures(client);
    expect(refused).toEqual(lackedBy(recorded.language));
    expect(refused.filter((feature) => lowestVersionOfExpression(usageOf(feature)).minor <= minor)).toEqual([]);
    console.log(`compared: ${allFeatures().length} parts of CEL`);
  });

  it.skipIf(minor < 30)('evaluates expressions as postern does for it', async () => {
    const vectors = ['own', 'versions'].flatMap((name) => readCases(`test/vectors/cel/${name}.jsonl`, loadCases));
    const probes = [
      ...vectors.filter(({ expr }) => !/\b(request|namespaceObject|authorizer|variables)\b/.test(expr)).map(probeOf),
      ...Object.keys(outcomes).map((condition) => ({ condition, vars: '{}' })),
    ].filter(
      (probe) =>
        !NOT_FOLLOWED.test(probe.condition) &&
        lowestVersionOfExpression(probe.condition).minor <= minor &&
        outcomeIn(version, probe) !== 'refused',
    );
    const native = await outcomesOn(client, probes);
    const rows = probes.map((probe, index) => ({
      condition: probe.condition,
      native: native[index],
      postern: outcomeIn(version, probe),
    }));
    expect(rows.filter((row) => row.native !== row.postern)).toEqual([]);
    expect(rows.length).toBeGreaterThan(100);
    console.log(`compared: ${rows.length} expressions`);
  });

  it.skipIf(minor < 30)('makes the same template of a manifest as `check` does', async () => {
    const { object } = buildRequest({ object: DEPLOYMENT }, clusterKindsFor(decidingLike(compiled, version)));
    expect(object?.spec).toEqual((await created(DEPLOYMENTS)).spec);
  });

  it('has the Pod Security of its version, and of each older one', async () => {
    const versioned = VERSIONED_PODS.map((row) => row[4]);
    const random = readCases('test/vectors/pod-security/pods.jsonl.gz', (text) => loadPods(text).slice(0, PODS));
    const { verdicts, differences } = await comparePodSecurity(client, `v${version}`, [
      ...versioned,
      ...random.map(({ row }) => row.pod),
    ]);
    for (let older = 23; older < minor; older++)
      differences.push(...(await comparePodSecurity(client, `v1.${older}`, versioned)).differences);
    expect(differences).toEqual([]);
    expect(verdicts).toBeGreaterThan(PODS);
    console.log(`compared: ${verdicts} verdicts of Pod Security`);
  });

  it('gets the labels of a mutation, and nothing else', async () => {
    const server = await startPostern(new Map([['labels', compiled]]), cluster);
    onTestFinished(() => server.stop());
    const webhook = {
      name: 'labels.example.com',
      clientConfig: { url: `${server.urlOf('labels')}/mutate`, caBundle: btoa(server.certificate) },
      rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] }],
      objectSelector: { matchLabels: metadata.labels },
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      timeoutSeconds: 30,
    };
    await client.create(`${REGISTRATION}/mutatingwebhookconfigurations`, { metadata, webhooks: [webhook] });
    const labelled = { metadata: { labels: { merged: 'yes', patched: 'yes' } } };
    await expect.poll(() => created(DEPLOYMENTS), { timeout: 60_000 }).toMatchObject(labelled);
    for (const path of Object.keys(SPECS)) expect(await created(path), path).toMatchObject(labelled);
    const operations = server.log.flatMap((record) => (record.event === 'review' ? [record.operations] : []));
    expect(new Set(operations)).toEqual(new Set([2]));
  });
});
