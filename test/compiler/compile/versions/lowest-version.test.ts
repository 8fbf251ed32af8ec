import { expect, it } from 'vitest';
import { compilePolicies, lowestVersionOfExpression } from '#compiler/compile';
import { manifestOf } from '#compiler/manifest';

/** The warnings of a policy that states a version, or that is compiled for clusters of one. */
const warningsOf = (expression: string, stated: string, cluster?: string): readonly string[] => {
  const metadata = { name: 'a', annotations: { 'postern/kubernetes': stated } };
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
  const spec = { matchConstraints: { resourceRules }, validations: [{ expression }] };
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const { documents } = manifestOf({ apiVersion, kind: 'ValidatingAdmissionPolicy', metadata, spec });
  const { diagnostics } = compilePolicies(documents, cluster === undefined ? {} : { kubernetes: cluster });
  return diagnostics
    .filter(({ code }) => code === 'kubernetes-version' || code === 'newer-than-cluster')
    .map(({ message }) => message);
};

it.each<readonly [stated: string, expression: string, needed: string | undefined]>([
  ['1.30', 'object.spec.containers.all(c, c.name != "")', undefined],
  ['1.29', 'true', '1.30'],
  ['1.30', '!format.dns1123Label().validate(object.metadata.name).hasValue()', '1.32'],
  ['1.31', 'object.metadata.labels.all(k, v, v != "")', '1.33'],
  ['1.32', 'isSemver("1.0.0")', '1.34'],
  ['1.33', '[2, 1].sort() == [1, 2]', '1.35'],
  ['1.35', '[2, 1].sortBy(x, x) == [1, 2]', undefined],
  ['soon', 'true', '1.30'],
])('stated %s, %s', (stated, expression, needed) => {
  const message = `\`postern/kubernetes\` says ${stated}, but the policy needs Kubernetes ${needed}`;
  expect(warningsOf(expression, stated)).toEqual(needed === undefined ? [] : [message]);
});

it.each<readonly [cluster: string, expression: string, warnings: readonly string[]]>([
  ['1.30', 'true', []],
  ['1.32', 'isSemver("1.0.0")', ['Kubernetes 1.32 cannot evaluate this policy itself: `isSemver` needs 1.34']],
  ['1.34', 'isSemver("1.0.0")', []],
  ['1.37', 'object.metadata.`name` != ""', []],
])('for clusters of %s, %s', (cluster, expression, warnings) => {
  expect(warningsOf(expression, '1.37', cluster)).toEqual(warnings);
});

it.each([
  ['object.?a.orValue(1) == 1', 29],
  ['object.a.all(lists, lists.size() > 0)', 29],
  ['object.a.all(format, format.startsWith("a"))', 29],
  ['object.a.all(ip, ip.size() > 0)', 29],
  ['sets.contains([1], [1])', 30],
  ['cidr("10.0.0.0/8").containsIP("10.0.0.1")', 31],
  ['type(object) == net.IP', 31],
  ['.isIP("")', 31],
  ['authorizer.group("").resource("pods").labelSelector("a=b").check("list").allowed()', 32],
  ['[1].first().hasValue()', 33],
  ['{1: 1}.transformMap(k, v, v) == {}', 33],
  ['object.a.all(lists, lists.range(1) == [])', 35],
  ['[1].sortBy(x, x) == []', 35],
  ['object.`a` == 1', 37],
  ['[1].includes(1)', 38],
])('a new object can have %s from 1.%i on', (expression, minor) => {
  expect(lowestVersionOfExpression(expression).minor).toBe(minor);
});
