/** Who wrote a stored object, which verdicts depend on that, and what a published error says. */
import { expect, it } from 'vitest';
import { publishedMessage } from '#authoring/check/judge/error-texts.ts';
import { dependsOnWriter, knownWriter } from '#authoring/check/stored/writers.ts';
import { withoutControls } from '#authoring/output';
import { testIo } from '../../../support/fake-io.ts';
import { compile, object, policy, withParam } from '../../../support/fixtures/manifests.ts';

it.each([
  [{ users: '', namespaces: 'kube-system' }, false],
  [{ users: 'operator' }, true],
  [undefined, true],
])('a policy that exempts the users of the param %j depends on the writer: %s', (data, expected) => {
  const { spec, binding } = withParam({ name: 'exempt', namespace: 'shop' }, 'ConfigMap');
  const expression = "!(request.userInfo.username in params.?data.?users.orValue('').split('\\n'))";
  const exempting = policy('p', undefined, {
    binding,
    spec: { ...spec, matchConditions: [{ name: 'a', expression }] },
  });
  const compiled = compile([exempting, ...(data ? [object('ConfigMap', 'exempt', 'shop', { data })] : [])]);
  expect(dependsOnWriter(compiled, { policy: 'p' })).toBe(expected);
});

it.each([
  ['system:node', 'rbac-defaults', 'system:apiserver'],
  ['system:node', 'other', undefined],
  ['my-role', 'rbac-defaults', undefined],
])('the role %s with the label %s is written by %s', (name, label, username) => {
  const metadata = { name, labels: { 'kubernetes.io/bootstrapping': label } };
  expect(knownWriter({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata })?.username).toBe(
    username,
  );
});

it.each([
  ['kube-apiserver', 'f:rules', 'system:apiserver'],
  ['kubectl-label', 'f:metadata', 'system:apiserver'],
  ['kubectl-edit', 'f:rules', undefined],
])('a role of Kubernetes of which %s manages %s is written by %s', (manager, field, username) => {
  const managedFields = [{ manager, fieldsV1: { [field]: {} } }];
  const metadata = { name: 'system:node', labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' }, managedFields };
  expect(knownWriter({ apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata })?.username).toBe(
    username,
  );
});

it('a mutation that fails gives its cause, and no path', () => {
  const cause = 'JSON Patch: replace operation does not apply: doc is missing key';
  expect(publishedMessage({ message: 'JSON Patch', detail: `${cause}: /hunter2: missing value` })).toBe(cause);
});

it.each(['##[error]', '##vso[task.complete]', '##teamcity[a]'])('%s in a message is no command for CI', (text) => {
  const io = testIo();
  withoutControls(io).out(`a ${text}`);
  expect(io.output()).toBe(`a \\u0023${text.slice(1)}`);
});
