/** Which denials of the shipped policies stand while the shipped mutations are skipped. */
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { runPostern } from '../../../support/run-postern.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const MUTATIONS = [
  'default-resource-requests',
  'image-mirror',
  'image-pinning',
  'inject-sidecar',
  'namespace-labels',
  'namespace-scheduling',
  'pull-secrets',
  'secure-defaults',
  'security-context-defaults',
];

const documentsOf = (name, files) =>
  files
    .map((file) => `policies/${name}/${file}`)
    .filter((file) => existsSync(file))
    .flatMap((file) => parseAllDocuments(readFileSync(file, 'utf8')).map((document) => document.toJS()));

/** A mutation that is bound by a label of the namespace, which no file has. */
function skippedMutation(name) {
  const [binding, ...others] = documentsOf(name, ['binding.yaml', 'policy.yaml', 'params.yaml']);
  binding.spec.matchResources = { namespaceSelector: { matchLabels: { mutate: 'yes' } } };
  return [binding, ...others];
}

const PRIVILEGED = { securityContext: { privileged: true } };
const ESCALATING = { securityContext: { allowPrivilegeEscalation: true } };

it.each([
  ['privileged-containers', 'Deny', MUTATIONS, PRIVILEGED, {}],
  ['pod-security-baseline', 'Deny', MUTATIONS, PRIVILEGED, {}],
  ['pod-security-baseline', 'Deny', MUTATIONS, { securityContext: { capabilities: { add: ['SYS_ADMIN'] } } }, {}],
  ['host-namespaces', 'Deny', MUTATIONS, {}, { hostPID: true }],
  ['pod-security-baseline', 'Deny', MUTATIONS, {}, { volumes: [{ name: 'root', hostPath: { path: '/' } }] }],
  ['read-only-root', 'Deny', MUTATIONS, {}, {}],
  ['pod-security-restricted', 'Deny', ['namespace-labels', 'image-pinning'], ESCALATING, {}],
  ['pod-security-restricted', 'NotChecked', ['secure-defaults'], {}, {}],
  ['image-digests', 'NotChecked', ['image-pinning'], {}, {}],
  ['image-registries', 'NotChecked', ['image-mirror'], {}, {}],
])('%s gives %s (%#)', async (name, action, mutations, container, spec) => {
  const folder = temporaryFolder('reach');
  const policies = [
    ...documentsOf(name, ['policy.yaml', 'params.yaml', 'deny.yaml.off']),
    ...mutations.flatMap(skippedMutation),
  ];
  await writeFile(join(folder, 'policies.yaml'), policies.map((policy) => `---\n${JSON.stringify(policy)}\n`).join(''));

  const containers = [{ name: 'app', image: 'app:1', ...container }];
  const metadata = { name: 'web', annotations: { 'example.com/inject-proxy': 'true' } };
  const { out } = await runPostern(
    ['check', '-', '-n', 'shop', '-f', folder, '--missing-facts', 'skip', '-o', 'json'],
    { stdin: JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, ...spec } }) },
  );

  const [{ findings }] = JSON.parse(out);
  expect(findings.map(({ policy }) => policy)).toEqual(expect.arrayContaining(mutations));
  const ofPolicy = findings.filter(({ policy }) => policy === name);
  expect(new Set(ofPolicy.map((finding) => finding.action)), JSON.stringify(ofPolicy)).toEqual(new Set([action]));
});
