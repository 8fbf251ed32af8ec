import { expect, it } from 'vitest';
import { clusterWarnings } from '#compiler/compile';
import { loadPolicy } from '../../../conformance/pod-security.ts';
import {
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  policies,
  validating,
  validation,
} from '../../../support/fixtures/policies.ts';

it.each([
  ['1.25', 'drops'],
  ['1.28', 'may drop'],
  ['1.29', undefined],
  ['1.40', undefined],
])('the restartPolicy of a sidecar in %s: %s', (version, verb) => {
  const { compiled } = loadPolicy('inject-sidecar', ['policy', 'binding']);
  expect(clusterWarnings(compiled, version).map(({ message }) => message)).toEqual(
    verb
      ? [`\`inject-sidecar\` writes \`spec.initContainers.restartPolicy\`, which Kubernetes ${version} ${verb}`]
      : [],
  );
});

const GROUPS = 'spec.securityContext.supplementalGroupsPolicy';
const patch = (op: string, path: string, value: string) =>
  jsonPatch(`[JSONPatch{op: '${op}', path: ${path}, value: ${value}}]`);

it.each([
  [
    apply(
      "Object{spec: Object.spec{securityContext: Object.spec.securityContext{supplementalGroupsPolicy: 'Strict'}}}",
    ),
    [GROUPS],
  ],
  [patch('add', "'/spec/securityContext'", 'variables.context'), [GROUPS]],
  [patch('add', "'/spec/containers/' + string(0) + '/resizePolicy'", '[]'), ['spec.containers.resizePolicy']],
  [patch('add', 'request.name + "/x"', 'Object.spec{hostUsers: false}'), ['spec.hostUsers']],
  [patch('replace', "'/spec/hostUsers'", 'false'), []],
  [patch('replace', "'/spec/securityContext'", 'variables.context'), [GROUPS]],
  [patch('test', "'/spec/hostUsers'", 'false'), []],
  [patch('add', "'/metadata/labels'", "{'hostUsers': 'no'}"), []],
])('1.32 has the gates off for what this writes: %s', (mutation, paths) => {
  const variables = `variables: [{name: context, expression: "{'supplementalGroupsPolicy': 'Strict'}"}]`;
  const { compiled } = policies(mutating({ spec: `${variables}\n${neverReinvoked(mutation)}` }));
  expect(clusterWarnings(compiled, '1.32').map(({ message }) => message.split('`')[3])).toEqual(paths);
  expect(clusterWarnings(compiled, '1.33')).toEqual([]);
});

it('warns of containsCIDR where the version gets it wrong', () => {
  const { compiled } = policies(validating({ spec: validation('cidr("::/0").containsCIDR(object.a)') }));
  expect(['1.29', '1.32', '1.33'].map((version) => clusterWarnings(compiled, version).length)).toEqual([0, 1, 0]);
});
