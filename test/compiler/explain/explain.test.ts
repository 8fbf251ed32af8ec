/** The story of a decision: which policies apply, why not the others, and what their expressions gave. */
import { describe, expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { type Application, createExplainer, formatCelValue } from '#compiler/explain';
import { loadManifests } from '#compiler/manifest';
import type { AdmissionRequest } from '#engine/kubernetes';
import { type Facts, NO_FACTS, type Phase } from '#engine/policy';
import { unbounded } from '#engine/values';
import {
  apply,
  DEPLOYMENT,
  jsonPatch,
  mutating,
  namespaces,
  neverReinvoked,
  POD,
  request,
  validating,
  validation,
} from '../../support/fixtures/policies.ts';

function story(
  yaml: string,
  sent: AdmissionRequest,
  phase: Phase = 'validate',
  facts: Facts = NO_FACTS,
): readonly Application[] {
  const { documents } = loadManifests([{ name: 'policies.yaml', text: yaml }]);
  const { compiled } = compilePolicies(documents, { validate: false });
  const explainer = compiled && createExplainer(compiled);
  if (!explainer || 'error' in explainer) throw new Error(explainer?.error);
  const outcome = explainer.admit(phase, sent, facts, unbounded());
  if (outcome.kind !== 'outcome') throw new Error(JSON.stringify(outcome));
  return explainer.explain(outcome);
}

const PODS = '{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}';
const DENIES = validation('false');

describe('why a policy does not apply', () => {
  test.each<[what: string, yaml: string, sent: AdmissionRequest, field: string, message: string]>([
    [
      'another resource',
      validating({ spec: DENIES, rule: PODS }),
      request(DEPLOYMENT),
      'spec.matchConstraints.resourceRules',
      'no rule covers `deployments` of `apps/v1`',
    ],
    [
      'another operation',
      validating({ spec: DENIES, rule: PODS }),
      request(POD, { operation: 'UPDATE' }),
      'spec.matchConstraints.resourceRules.operations',
      'no rule covers UPDATE of `pods` of `v1`',
    ],
    [
      'another scope',
      validating({ spec: DENIES, rule: PODS.replace('}', ', scope: Cluster}') }),
      request(POD),
      'spec.matchConstraints.resourceRules.scope',
      'the rules for `pods` of `v1` have another scope',
    ],
    [
      'another name',
      validating({ spec: DENIES, rule: PODS.replace('}', ', resourceNames: [db]}') }),
      request(POD),
      'spec.matchConstraints.resourceRules.resourceNames',
      'no rule names `web`',
    ],
    [
      'an exclusion',
      validating({ spec: DENIES, match: `excludeResourceRules: [${PODS}]` }),
      request(POD),
      'spec.matchConstraints.excludeResourceRules',
      'a rule excludes `pods` of `v1`',
    ],
    [
      'the labels of the object',
      validating({ spec: DENIES, match: 'objectSelector: {matchLabels: {app: web, tier: db}}' }),
      request(POD),
      'spec.matchConstraints.objectSelector',
      'the labels of the object do not match `tier=db`',
    ],
    [
      'the labels of the namespace, by the policy',
      validating({
        spec: DENIES,
        match: 'namespaceSelector: {matchExpressions: [{key: env, operator: In, values: [prod]}]}',
      }),
      request(POD),
      'spec.matchConstraints.namespaceSelector',
      'the labels of namespace `shop` do not match `env in (prod)`',
    ],
    [
      'the labels of the namespace, by the binding',
      validating({
        spec: DENIES,
        binding: 'validationActions: [Deny]\nmatchResources: {namespaceSelector: {matchLabels: {env: prod}}}',
      }),
      request(POD),
      'spec.matchResources.namespaceSelector',
      'the labels of namespace `shop` do not match `env=prod`',
    ],
    [
      'a condition',
      validating({
        spec: `matchConditions: [{name: not-web, expression: "object.metadata.name != 'web'"}]\n${DENIES}`,
      }),
      request(POD),
      'spec.matchConditions[0].expression',
      'condition `not-web` is false',
    ],
    [
      'no param',
      validating({
        spec: `paramKind: {apiVersion: v1, kind: ConfigMap}\n${DENIES}`,
        binding: 'validationActions: [Deny]\nparamRef: {name: settings, parameterNotFoundAction: Allow}',
      }),
      request(POD),
      'spec.paramRef',
      'there is no ConfigMap `settings` in namespace `shop`, and parameterNotFoundAction is Allow',
    ],
    ['no binding', validating({ spec: DENIES }).split('---')[0] ?? '', request(POD), '', 'no binding names the policy'],
  ])('%s', (_what, yaml, sent, field, message) => {
    const params = JSON.stringify(['v1', 'ConfigMap', 'shop', 'settings', null]);
    const facts: Facts = { ...namespaces({ shop: { env: 'test' } }), params: new Map([[params, { kind: 'absent' }]]) };
    const [first, ...more] = story(yaml, sent, 'validate', facts);
    expect(first?.reason).toEqual({
      field,
      message,
      ...(field.endsWith('namespaceSelector') && { namespaceLabel: 'env' }),
    });
    expect(first?.decisions).toEqual([]);
    expect(more).toEqual([]);
  });
});

test('variables come before the validation that reads them, with what was decided', () => {
  const spec = `variables: [{name: a, expression: "object.metadata.name"}]\n${validation("variables.a == 'db'", '\n  message: only db')}`;
  const [application] = story(validating({ spec }), request(POD));
  expect(application?.reason).toBeUndefined();
  expect(application?.decisions).toEqual([{ policy: 'p', binding: 'b', action: 'Deny', message: 'only db' }]);
  expect(
    application?.steps.map(({ field, name, result, cost }) => [field, name, formatCelValue(result, 20), cost]),
  ).toEqual([
    ['spec.variables[0].expression', 'a', '"web"', 3],
    ['spec.validations[0].expression', undefined, 'false', 3],
  ]);
  expect(application?.steps[1]?.part?.parts.map(({ outline }) => outline.text)).toEqual(['variables.a']);
});

test('a policy that is not reached has the error that ended the request as its reason', () => {
  const facts: Facts = { ...NO_FACTS, namespaces: new Map([['shop', { kind: 'absent' }]]) };
  const [application] = story(
    validating({ spec: validation('namespaceObject != null') }),
    request(POD),
    'validate',
    facts,
  );
  expect(application?.reason?.message).toBe('the request was denied before: namespaces "shop" not found');
});

const SETTINGS = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'web', namespace: 'shop', labels: { app: 'web' } },
};

test('each mutation has its own patch, also the last one', () => {
  const spec = neverReinvoked(
    apply('Object{metadata: Object.metadata{labels: {"a": "1"}}}'),
    jsonPatch('[JSONPatch{op: "remove", path: "/metadata/labels/app"}]'),
  );
  const [application] = story(mutating({ spec }), request(SETTINGS), 'mutate');
  expect(application?.steps.map(({ patch }) => patch)).toEqual([
    [{ op: 'add', path: '/metadata/labels/a', value: '1' }],
    [{ op: 'remove', path: '/metadata/labels/app' }],
  ]);
});
