import { describe, expect, test } from 'vitest';
import { type Facts, NO_FACTS } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import {
  apply,
  decide,
  mutating,
  neverReinvoked,
  POD,
  policies,
  request,
  validating,
  validation,
  verdict,
} from '../../../support/fixtures/policies.ts';

const CONFIG_MAPS = 'paramKind: {apiVersion: v1, kind: ConfigMap}\n';

function configMap(name: string, data: JsonObject): JsonObject {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace: 'shop', labels: { use: 'limits' } },
    data,
  };
}

/** The params for the key of a need. */
function found(key: string, ...value: readonly JsonObject[]): Facts {
  return { ...NO_FACTS, params: new Map([[key, { kind: 'found', value }]]) };
}

describe('when no param is found', () => {
  const MISSING: Facts = {
    ...NO_FACTS,
    params: new Map(
      ['shop', 'cfg'].map((namespace) => [`["v1","ConfigMap","${namespace}","nope",null]`, { kind: 'absent' }]),
    ),
  };
  const binding = (action: string, paramRef: string): string =>
    `validationActions: [${action}]\nparamRef: {name: nope, ${paramRef}}`;

  test.each([
    [
      'parameterNotFoundAction Deny denies the request, even if the binding only audits',
      CONFIG_MAPS + validation('true'),
      binding('Audit', 'namespace: cfg, parameterNotFoundAction: Deny'),
      'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction',
    ],
    [
      'parameterNotFoundAction Deny allows the request under failurePolicy Ignore',
      `failurePolicy: Ignore\n${CONFIG_MAPS}${validation('true')}`,
      binding('Audit', 'parameterNotFoundAction: Deny'),
      'allowed',
    ],
    [
      'parameterNotFoundAction Allow evaluates nothing',
      CONFIG_MAPS + validation('false'),
      binding('Deny', 'parameterNotFoundAction: Allow'),
      'allowed',
    ],
  ])('%s', (_rule, spec, binding, expected) => {
    const set = policies(validating({ spec, binding }));
    expect(verdict(set, 'validate', request(POD), MISSING)).toContain(expected);
  });
});

test('params is one object, not a list', () => {
  const set = policies(
    validating({
      spec: CONFIG_MAPS + validation('params.items.size() == 1'),
      binding: 'validationActions: [Deny]\nparamRef: {name: a, parameterNotFoundAction: Deny}',
    }),
  );
  const facts = found('["v1","ConfigMap","shop","a",null]', configMap('a', {}));
  expect(verdict(set, 'validate', request(POD), facts)).toContain('no such key: items');
});

test('validations are evaluated once for each selected param, in the order of their names', () => {
  const spec =
    CONFIG_MAPS +
    validation(
      'size(object.metadata.name) <= int(params.data.max)',
      '\n  messageExpression: "\'over \' + params.metadata.name"',
    );
  const binding =
    'validationActions: [Deny]\nparamRef: {selector: {matchLabels: {use: limits}}, parameterNotFoundAction: Deny}';
  const facts = found(
    '["v1","ConfigMap","shop",null,[[["use","limits"]],[]]]',
    configMap('b', { max: '1' }),
    configMap('a', { max: '9' }),
  );
  const outcome = decide(policies(validating({ spec, binding })), 'validate', request(POD), facts);
  expect(outcome.verdict.status?.message).toContain('denied request: over b');
  expect(outcome.records.filter(({ kind }) => kind === 'expression').map(({ param }) => param)).toEqual([
    'shop/a',
    'shop/a',
    'shop/b',
    'shop/b',
  ]);
});

test('a mutation is applied for each selected param, each on the result of the one before', () => {
  const set = policies(
    mutating({
      spec:
        CONFIG_MAPS +
        neverReinvoked(
          apply(
            'Object{metadata: Object.metadata{labels: {"team": object.metadata.?labels["team"].orValue("") + params.data.team}}}',
          ),
        ),
      binding: 'paramRef: {selector: {}, parameterNotFoundAction: Deny}',
    }),
  );
  const facts = found(
    '["v1","ConfigMap","shop",null,[[],[]]]',
    configMap('b', { team: 'b' }),
    configMap('a', { team: 'a' }),
  );
  expect(decide(set, 'mutate', request(POD), facts).patch).toEqual([
    { op: 'add', path: '/metadata/labels/team', value: 'ab' },
  ]);
});

describe('one policy set for many requests', () => {
  const spec = CONFIG_MAPS + validation("params.data.open == 'yes'");
  const binding = (more) => `validationActions: [Deny]\nparamRef: {name: a, parameterNotFoundAction: Deny${more}}`;

  test('params of the cluster are not kept', () => {
    const set = policies(validating({ spec, binding: binding(', namespace: shop') }));
    const allows = (open) =>
      decide(set, 'validate', request(POD), found('["v1","ConfigMap","shop","a",null]', configMap('a', { open })))
        .verdict.allowed;
    expect(['yes', 'no', 'yes'].map(allows)).toEqual([true, false, true]);
  });

  test("a param of the bundle in the request's namespace is not kept for another one", () => {
    const params = Object.entries({ shop: 'yes', bank: 'no' }).map(([namespace, open]) =>
      JSON.stringify({ ...configMap('a', { open }), metadata: { name: 'a', namespace } }),
    );
    const set = policies([validating({ spec, binding: binding('') }), ...params].join('\n---\n'));
    const allows = (namespace) => decide(set, 'validate', request(POD, { namespace })).verdict.allowed;
    expect(['shop', 'bank', 'shop'].map(allows)).toEqual([true, false, true]);
  });
});
