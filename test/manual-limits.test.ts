/**
 * An example that promises a limit admits what it names, and denies each attempt to get more. Those with `allow` are in
 * compiler/compile/exceptions/allowed-values.test.ts.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { runSuite } from '#authoring/testing';
import { readPage } from './support/documentation.ts';
import { testIo } from './support/fake-io.ts';
import { exception, policy } from './support/fixtures/manifests.ts';
import { shippedDenying } from './support/fixtures/workloads.ts';
import { temporaryFolder } from './support/temporary-folder.ts';

/** The documents of the YAML blocks of a page that have this text. */
function example(page, text) {
  const blocks = readPage(`docs/${page}.md`).match(/(?<=```yaml\n).*?(?=```)/gs);
  return blocks.filter((one) => one.includes(text)).flatMap((one) => parseAllDocuments(one).map((each) => each.toJS()));
}

/** The policy, the binding and the exception that the tutorial writes with here-documents. */
const TUTORIAL = readFileSync('docs/start/tutorial.md', 'utf8')
  .match(/^apiVersion.*?(?=^EOF)/gms)
  .flatMap((text) => parseAllDocuments(text).map((one) => one.toJS()));

const APP = { name: 'app', image: 'app:1' };
const PRIVILEGED = { containers: [{ ...APP, securityContext: { privileged: true } }] };
const HOST = { hostNetwork: true };
const named = (path) => ({ namespace: path.split('/')[0], name: path.split('/')[1] });
const pod = (path, spec) => ({
  object: { apiVersion: 'v1', kind: 'Pod', metadata: named(path), spec: { containers: [APP], ...spec } },
});
const adding = (...add) => ({ containers: [{ ...APP, securityContext: { capabilities: { add } } }] });
const allowing = (capability, index) =>
  exception(`allows-${index}`, {
    policies: ['pod-security-baseline'],
    checks: ['added-capabilities'],
    allow: { capabilities: [capability] },
    expires: '2099-01-01',
  });
const init = (name, more) => ({
  initContainers: [{ ...APP, name, securityContext: { capabilities: { add: ['NET_ADMIN'] }, ...more } }],
});
const baselineWith = ([{ spec }]) => [
  shippedDenying(['pod-security-baseline']),
  exception('example', { policies: ['pod-security-baseline'], expires: '2099-01-01', ...spec }),
];

const scan = (day, critical) => ({
  attestor: 'scans',
  predicateType: 'https://cosign.sigstore.dev/attestation/vuln/v1',
  predicate: {
    metadata: { scanFinishedOn: `2026-01-0${day}T02:00:00Z` },
    scanner: {
      result: { SchemaVersion: 2, Results: [{ Vulnerabilities: [{ Severity: critical ? 'CRITICAL' : 'LOW' }] }] },
    },
  },
});
const SCANS = { clean: [scan(2, 0), scan(1, 1)], critical: [scan(1, 0), scan(2, 1)], unscanned: [] };
const [{ spec: SCAN_POLICY }] = example('guides/images', 'images.newestAttestations');
const containersOf = (name) => [{ name, image: `ghcr.io/shop/${name}:1` }];
const scanned = (list, name) => ({
  ...pod('shop/a', { containers: containersOf('clean'), [list]: containersOf(name) }),
  images: Object.entries(SCANS).map(([one, attestations]) => ({ image: containersOf(one)[0].image, attestations })),
});

const [WEB] = example('guides/policies', '# web.yaml');
const web = (replicas) => ({ ...WEB, spec: { ...WEB.spec, replicas } });
const scale = (replicas) => ({
  apiVersion: 'autoscaling/v1',
  kind: 'Scale',
  metadata: WEB.metadata,
  spec: { replicas },
});

const ingress = (path, ...hosts) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: named(path),
  spec: { rules: hosts.map((host) => ({ host })) },
});
const beside = (object, oldObject) => ({ object, oldObject, params: [ingress('shop/web', 'shop.example.com')] });

it.each([
  {
    promise: 'all other checks still hold for the agent',
    manifests: baselineWith(example('guides/exceptions', 'monitoring-agent')),
    admits: pod('default/agent', HOST),
    denies: [pod('default/agent', { ...HOST, ...PRIVILEGED }), pod('default/other', HOST), pod('shop/agent', HOST)],
  },
  {
    promise: 'one init container may change the network',
    manifests: baselineWith(example('guides/exceptions', 'istio-init')),
    admits: pod('shop/a', init('istio-init')),
    denies: [
      pod('shop/a', init('other')),
      pod('blog/a', init('istio-init')),
      pod('shop/a', init('istio-init', { privileged: true })),
      pod('shop/a', init('istio-init', { capabilities: { add: ['SYS_ADMIN'] } })),
    ],
  },
  {
    promise: "the tutorial's exception is for one Pod",
    manifests: TUTORIAL,
    admits: pod('default/agent', HOST),
    denies: [pod('default/agent-2', HOST), pod('shop/agent', HOST)],
  },
  {
    promise: 'the lists of two exceptions do not add up',
    manifests: [shippedDenying(['pod-security-baseline']), ['NET_ADMIN', 'NET_RAW'].map(allowing)],
    admits: pod('shop/a', adding('NET_RAW')),
    denies: [pod('shop/a', adding('NET_ADMIN', 'NET_RAW'))],
  },
  {
    promise: 'a pattern matches whole names',
    manifests: baselineWith(example('guides/exceptions', 'runner-*')),
    admits: pod('ci-1/runner-1', HOST),
    denies: [pod('pci-1/runner-1', HOST), pod('ci-1/my-runner-1', HOST)],
  },
  {
    promise: 'an urgent exception is for one Pod',
    manifests: [shippedDenying(['privileged-containers']), example('operate/emergency', 'hotfix')],
    admits: pod('default/hotfix', PRIVILEGED),
    denies: [pod('default/hotfix-2', PRIVILEGED), pod('shop/hotfix', PRIVILEGED)],
  },
  {
    promise: 'the newest scan of each image is clean',
    manifests: [
      { ...example('guides/images', 'kind: Attestor')[0], metadata: { name: 'scans' } },
      policy('scans', SCAN_POLICY.validations[0].expression, { resources: ['pods'], spec: SCAN_POLICY }),
    ],
    admits: scanned('containers', 'clean'),
    denies: ['containers', 'initContainers'].flatMap((list) => [scanned(list, 'critical'), scanned(list, 'unscanned')]),
  },
  {
    promise: 'replicas have a limit',
    // The policy, its binding and the first param. The guide later replaces that param with one for each group.
    manifests: example('guides/policies', '# policies/max-replicas').slice(0, 3),
    admits: { object: web(1) },
    denies: [
      { object: web(99), oldObject: web(1) },
      { object: scale(99), oldObject: scale(1), resource: 'deployments', subResource: 'scale' },
    ],
  },
  {
    promise: 'a host belongs to one namespace',
    manifests: example('guides/facts', 'own-hosts'),
    admits: beside(ingress('shop/second', 'shop.example.com')),
    denies: [
      beside(ingress('blog/web', 'blog.example.com', 'shop.example.com')),
      beside(ingress('blog/web', 'shop.example.com'), ingress('blog/web', 'blog.example.com')),
    ],
  },
])('$promise', async ({ manifests, admits, denies }) => {
  const folder = temporaryFolder('limits');
  const tests = [admits, ...denies].map((one, index) => ({
    name: `${index}`,
    ...one,
    expect: { allowed: one === admits },
  }));
  writeFileSync(join(folder, 'all.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests.flat(2) }));
  writeFileSync(join(folder, 'tests.yaml'), JSON.stringify(tests));
  const io = testIo();
  const { results } = await runSuite([join(folder, 'tests.yaml')], io);
  expect(
    results.map(({ differences }) => differences),
    io.errors(),
  ).toEqual(tests.map(() => []));
});
