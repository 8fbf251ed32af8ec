/** `report` leaves an object out of "if they denied" only if the engine denies it now, whatever became of the bindings. */
import { expect, it } from 'vitest';
import { loadPolicies } from '#engine/policy';
import { summaryOf } from '#fleet/report/summary.ts';
import { compile, object, policy, requestOf } from '../../support/fixtures/manifests.ts';
import { decide, namespaces } from '../../support/fixtures/policies.ts';
import { random } from '../../support/random.ts';

const NAME = 'kubernetes.io/metadata.name';
const LABELS = { shop: { env: 'prod' }, blog: { env: 'dev' }, lab: {} };
const FACTS = namespaces(
  Object.fromEntries(Object.entries(LABELS).map(([name, labels]) => [name, { ...labels, [NAME]: name }])),
);

const REQUESTS = Object.keys(LABELS).flatMap((place) =>
  ['ConfigMap', 'Secret'].flatMap((kind) =>
    [
      ['plain', 'CREATE', {}],
      ['marked', 'CREATE', { tier: 'gold' }],
      ['changed', 'UPDATE', {}],
    ].map(([name, operation, labels]) => ({ ...requestOf(object(kind, name, place, { labels })), operation })),
  ),
);

const rule = (operations, resources, more) => [
  { apiGroups: [''], apiVersions: ['v1'], operations, resources, ...more },
];
const requiring = (key, operator, ...values) => ({
  matchExpressions: [{ key, operator, ...(values.length > 0 && { values }) }],
});
const CHOICES = {
  namespaceSelector: [
    requiring(NAME, 'In', 'shop'),
    requiring(NAME, 'NotIn', 'shop'),
    requiring('env', 'In', 'prod'),
    requiring('env', 'NotIn', 'dev'),
    requiring('env', 'Exists'),
  ],
  objectSelector: [requiring('tier', 'Exists'), requiring('tier', 'NotIn', 'gold')],
  resourceRules: [rule(['CREATE'], ['*']), rule(['*'], ['secrets'])],
  excludeResourceRules: [rule(['UPDATE'], ['configmaps']), rule(['*'], ['*'], { resourceNames: ['plain'] })],
};

const [POLICY, BINDING] = policy('rule', "params.metadata.name == 'loose'", {
  spec: {
    paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
    matchConstraints: { resourceRules: rule(['CREATE', 'UPDATE'], ['configmaps', 'secrets']) },
  },
});
const PARAMS = ['strict', 'loose'].map((name) => object('ConfigMap', name, 'kube-system'));

const bindingOf = (name, action, matchResources = {}, param = 'strict') => ({
  ...BINDING,
  metadata: { name },
  spec: {
    policyName: 'rule',
    validationActions: [action],
    paramRef: { name: param, namespace: 'kube-system', parameterNotFoundAction: action === 'Deny' ? 'Deny' : 'Allow' },
    matchResources,
  },
});

/** Makes the requests under each version of the bindings. Gives those that were warned about, by what became of them. */
function outcomeOf(...versions) {
  const compiled = versions.map((bindings) => compile([POLICY, ...bindings, ...PARAMS], { checkTypes: false }));
  const nameOf = ({ resource, namespace, name }) => `prod: ${resource} ${namespace}/${name}`;
  const records = compiled.map((version) => {
    const policies = loadPolicies(version);
    return REQUESTS.flatMap((request) => {
      const { operation, namespace, name } = request;
      const record = {
        time: '2027-01-01T00:00:00Z',
        operation,
        resource: request.resource.resource,
        namespace,
        name,
        count: 1,
      };
      return decide(policies, 'validate', request, FACTS).decisions.map((decision) => ({ ...record, ...decision }));
    });
  });

  const violations = records.slice(0, -1).flat();
  const batch = { reviews: 1, dropped: 0, matched: new Map(), violations };
  const [enforced, earlier] = [compiled.at(-1).validating, compiled.flatMap(({ validating }) => validating)];
  const { policies } = summaryOf([{ cluster: 'prod', batch, unreadable: 0, policies: undefined, enforced, earlier }]);

  const withAction = (some, wanted) => new Set(some.filter(({ action }) => action === wanted).map(nameOf));
  const listed = policies[0]?.wouldHit ?? [];
  const leftOut = [...withAction(violations, 'Warn')].filter((name) => !listed.includes(name));
  return { listed, leftOut, denied: [...withAction(records.at(-1), 'Deny')] };
}

it('for seeded edits of bindings', () => {
  const { chance, pick } = random(Number(process.env['POSTERN_TEST_SEED'] ?? 1));
  const someMatch = (kept = {}) => ({
    ...(chance(0.7) && kept),
    ...Object.fromEntries(
      Object.entries(CHOICES).flatMap(([field, choices]) => (chance(0.2) ? [[field, pick(choices)]] : [])),
    ),
  });
  const edited = (bindings) =>
    ['first', 'second'].flatMap((name) => {
      const kept = bindings.find(({ metadata }) => metadata.name === name)?.spec.matchResources;
      return chance(0.8)
        ? bindingOf(name, pick(['Warn', 'Deny']), someMatch(kept), chance(0.15) ? 'loose' : 'strict')
        : [];
    });

  let leftOutInAll = 0;
  for (let round = 0; round < (process.env['POSTERN_TEST_ALL'] ? 3_000 : 200); round++) {
    const first = edited([]);
    const second = edited(first);
    const versions = [first, second, edited(second)];

    const { leftOut, denied } = outcomeOf(...versions);
    expect(denied, JSON.stringify(versions.map((all) => all.map(({ spec }) => spec)))).toEqual(
      expect.arrayContaining(leftOut),
    );
    leftOutInAll += leftOut.length;
  }
  expect(leftOutInAll).toBeGreaterThan(200);
});

const IN_PROD = { namespaceSelector: requiring('env', 'In', 'prod') };

it.each([
  ['the same selectors', IN_PROD, [bindingOf('first', 'Deny', IN_PROD)]],
  ['a new name', IN_PROD, [bindingOf('second', 'Deny', IN_PROD)]],
  ['a wider selector', IN_PROD, [bindingOf('second', 'Deny', { namespaceSelector: requiring('env', 'NotIn', 'dev') })]],
  [
    'one namespace',
    {},
    [bindingOf('first', 'Deny', { namespaceSelector: requiring(NAME, 'In', 'shop') }), bindingOf('second', 'Warn')],
  ],
  ['one operation', {}, [bindingOf('first', 'Deny', { resourceRules: rule(['CREATE'], ['*']) })]],
])('after a switch with %s, it leaves out all that is denied', (_, match, bindings) => {
  const { listed, leftOut, denied } = outcomeOf([bindingOf('first', 'Warn', match)], bindings);

  expect(leftOut).not.toEqual([]);
  expect(listed.filter((name) => denied.includes(name))).toEqual([]);
});

it('a version of a binding that was for other namespaces does not hide what is denied', () => {
  const { matchExpressions } = IN_PROD.namespaceSelector;
  const inShop = { namespaceSelector: { matchLabels: { [NAME]: 'shop' }, matchExpressions } };
  const elsewhere = { namespaceSelector: requiring(NAME, 'NotIn', 'shop') };

  const { leftOut, denied } = outcomeOf(
    [bindingOf('first', 'Warn', inShop)],
    [bindingOf('first', 'Warn', elsewhere)],
    [bindingOf('first', 'Deny', IN_PROD)],
  );

  expect(denied).not.toEqual([]);
  expect(leftOut).toEqual(denied);
});
