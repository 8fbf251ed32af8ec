/** What the generated configurations look like. `reach.long.test.ts` shows that they send the right requests. */
import { describe, expect, test } from 'vitest';
import { compilePolicies } from '#compiler/compile';
import { loadManifests, writeYaml } from '#compiler/manifest';
import {
  configurationsOf,
  type GeneratedWebhooks,
  type Webhook,
  type WebhookOptions,
  webhookConfigurations,
} from '#compiler/webhook';
import type { JsonObject } from '#engine/values';
import { compile, policy as policyNamed } from '../../support/fixtures/manifests.ts';
import { entry as entryWith, SETTINGS } from './fixtures.ts';

/** A server-side apply can leave these null. */
const OR_NULL_LABEL =
  " || [object, oldObject].exists(o, o.?metadata[?'labels'].orValue(dyn(0)) == null || o.?metadata[?'labels'][?'app'].orValue(dyn(0)) == null)";
const TARGET = { url: 'https://postern.example.com/v1/clusters/prod/token' };
const PODS = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] };
const DEPLOYMENTS = { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['deployments'] };

interface Policy {
  readonly spec?: JsonObject;
  readonly match?: JsonObject;
  /** `matchResources` of each binding. */
  readonly bindings?: readonly JsonObject[];
  readonly mutates?: boolean;
}

/** A policy for new Pods, named by its place. */
function manifestsOf(
  { spec = {}, match = {}, bindings = [{}], mutates = false }: Policy,
  index: number,
): readonly object[] {
  const kind = mutates ? 'MutatingAdmissionPolicy' : 'ValidatingAdmissionPolicy';
  const apiVersion = 'admissionregistration.k8s.io/v1';
  const name = `p${index}`;
  const mutation = { patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{}' } };
  const action = mutates
    ? { mutations: [mutation], reinvocationPolicy: 'IfNeeded' }
    : { validations: [{ expression: 'true' }] };
  return [
    {
      apiVersion,
      kind,
      metadata: { name },
      spec: { ...action, matchConstraints: { resourceRules: [PODS], ...match }, ...spec },
    },
    ...bindings.map((matchResources, place) => ({
      apiVersion,
      kind: `${kind}Binding`,
      metadata: { name: `${name}-${place}` },
      spec: { policyName: name, matchResources, ...(mutates ? {} : { validationActions: ['Deny'] }) },
    })),
  ];
}

type Options = Omit<WebhookOptions, 'url' | 'service'>;

function generate(policies: readonly Policy[], options: WebhookOptions = TARGET): GeneratedWebhooks {
  const text = policies
    .flatMap(manifestsOf)
    .map((manifest) => JSON.stringify(manifest))
    .join('\n---\n');
  const { compiled, diagnostics } = compilePolicies(loadManifests([{ name: 'policies.yaml', text }]).documents);
  if (!compiled) throw new Error(JSON.stringify(diagnostics));
  return webhookConfigurations(compiled, options);
}

function entries(policies: readonly Policy[], options: WebhookOptions = TARGET): readonly Webhook[] {
  return generate(policies, options).documents.flatMap(({ object }) => object.webhooks ?? []);
}

/** The last part of an entry's URL. */
function paths(policies: readonly Policy[], options: Options): readonly string[] {
  return entries(policies, { ...TARGET, ...options }).map(
    ({ clientConfig }) => clientConfig.url?.slice(TARGET.url.length) ?? '',
  );
}

test('the whole configuration, as YAML', () => {
  const { documents } = generate([{}, { mutates: true }], { ...TARGET, caBundle: 'PEM', provider: 'aks' });
  expect(writeYaml(documents)).toMatchInlineSnapshot(`
    "apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingWebhookConfiguration
    metadata:
      name: postern
      labels:
        admissions.enforcer/disabled: "true"
        remediation.webhook.shoot.gardener.cloud/exclude: "true"
    webhooks:
    # Policies: p1.
    # While postern does not answer, requests are admitted.
    - name: mutation.policy.admission.k8s.io
      clientConfig:
        url: https://postern.example.com/v1/clusters/prod/token/mutate
        caBundle: UEVN
      rules:
      - operations: [CREATE]
        apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        scope: Namespaced
      matchPolicy: Equivalent
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [kube-system, kube-node-lease]
      failurePolicy: Ignore
      timeoutSeconds: 5
      sideEffects: None
      admissionReviewVersions: [v1]
      reinvocationPolicy: IfNeeded
    ---
    apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata:
      name: postern
      labels:
        admissions.enforcer/disabled: "true"
        remediation.webhook.shoot.gardener.cloud/exclude: "true"
    webhooks:
    # Policies: p0.
    # While postern does not answer, requests are admitted.
    - name: validation.policy.admission.k8s.io
      clientConfig:
        url: https://postern.example.com/v1/clusters/prod/token/validate
        caBundle: UEVN
      rules:
      - operations: [CREATE]
        apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        scope: Namespaced
      matchPolicy: Equivalent
      namespaceSelector:
        matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [kube-system, kube-node-lease]
      failurePolicy: Ignore
      timeoutSeconds: 5
      sideEffects: None
      admissionReviewVersions: [v1]
    "
  `);
});

describe('as few entries as possible', () => {
  const prod = { namespaceSelector: { matchLabels: { env: 'prod' } } };
  const staging = { namespaceSelector: { matchLabels: { env: 'staging' } } };
  const ignore = { spec: { failurePolicy: 'Ignore' } };
  const never = { mutates: true, spec: { reinvocationPolicy: 'Never' } };
  test.each<[string, readonly Policy[], Options, readonly unknown[]]>([
    ['no configuration where no policy is bound', [{ bindings: [] }], {}, []],
    ['policies share an entry', [{}, { match: { resourceRules: [DEPLOYMENTS] } }], {}, ['/validate']],
    ['failure policies do not matter while all failures are ignored', [{}, ignore], {}, ['/validate']],
    // A webhook that fails closed has a twin for the API server's own writes.
    [
      'failing closed, they do',
      [{}, ignore],
      { failClosed: true },
      ['/validate/fail', '/validate/fail', '/validate/ignore'],
    ],
    ['one failure policy needs one entry', [{}, {}], { failClosed: true }, ['/validate', '/validate']],
    [
      'a policy that must not run again has an entry that is not called again',
      [{ mutates: true }, never],
      {},
      ['/mutate/never', '/mutate/ifneeded'],
    ],
    [
      'one selector of namespaces',
      [{ bindings: [prod] }, { match: prod }],
      {},
      [expect.stringMatching('/validate/checked-')],
    ],
    [
      'several selectors: the function would need the labels',
      [{}, { bindings: [prod, staging] }],
      {},
      [
        expect.stringMatching(/^\/validate\/not-\w+\.not-\w+$/),
        expect.stringMatching(/^\/validate\/only-\w+$/),
        expect.stringMatching(/^\/validate\/only-\w+$/),
      ],
    ],
    [
      'selectors by name: the request has it',
      [{}, { match: { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'shop' } } } }],
      {},
      ['/validate'],
    ],
  ])('%s', (_, policies, options, expected) => {
    expect(paths(policies, options)).toEqual(expected);
  });
});

describe('the API server matches, not the function', () => {
  const UPDATES = { ...PODS, operations: ['CREATE', 'UPDATE'] };
  const ANY = { apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE'], resources: ['*'] };
  const condition = (expression: string): JsonObject => ({ matchConditions: [{ name: 'a', expression }] });
  const conditions = (policies: readonly Policy[]): readonly string[] =>
    entries(policies).flatMap(({ matchConditions = [] }) => matchConditions.map(({ expression }) => expression));

  test.each<[string, Policy, readonly string[]]>([
    ['a policy without exceptions needs no condition', {}, []],
    [
      'resourceNames',
      { match: { resourceRules: [{ ...PODS, resourceNames: ['web'] }] } },
      ["has(request.name) && request.name == 'web'"],
    ],
    [
      'excluded resources, without what the rules say already',
      { match: { excludeResourceRules: [{ ...PODS, resourceNames: ['web'] }] } },
      ["!(has(request.name) && request.name == 'web')"],
    ],
    [
      'an exact version',
      {
        match: {
          matchPolicy: 'Exact',
          resourceRules: [{ ...PODS, apiGroups: ['example.com'], resources: ['widgets'] }],
        },
      },
      ["request.resource.version == 'v1'"],
    ],
    [
      'a condition on the request',
      { spec: condition("request.userInfo.username != 'jane'") },
      ['!has(request.userInfo.username) || request.userInfo.username != "jane"'],
    ],
    [
      'a condition on labels: where it would fail, the policy decides',
      { spec: condition("object.metadata.labels['app'] == 'web'") },
      [
        '!has(object.metadata.labels) || !("app" in object.metadata.labels) || object.metadata.labels["app"] == "web"' +
          OR_NULL_LABEL,
      ],
    ],
    [
      'a condition that asks the authorizer',
      { spec: condition("!authorizer.group('').resource('x').check('bypass').allowed()") },
      ["!authorizer.group('').resource('x').check('bypass').allowed()"],
    ],
    ['no condition that could fail', { spec: condition('object.spec.hostNetwork == true') }, []],
    [
      'no condition of a policy with params: a missing param counts before it',
      {
        spec: { ...condition('request.dryRun'), paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } },
      },
      [],
    ],
  ])('%s', (_, policy, expected) => {
    expect(conditions([policy])).toEqual(expected);
  });

  test('an object selector that all policies have is one of the entry', () => {
    const objectSelector = { matchLabels: { app: 'web' } };
    const [entry] = entries([{ match: { objectSelector } }, { bindings: [{ objectSelector }] }]);
    expect(entry?.objectSelector).toEqual({ matchExpressions: [{ key: 'app', operator: 'In', values: ['web'] }] });
    expect(entry?.matchConditions).toBeUndefined();
  });

  test('what differs between policies is one condition', () => {
    const objectSelector = { matchLabels: { app: 'web' } };
    expect(conditions([{ match: { objectSelector } }, { match: { resourceRules: [DEPLOYMENTS] } }])).toEqual([
      "(request.resource.group == 'apps' && request.resource.resource == 'deployments' && !has(request.subResource)) ||\n" +
        "(request.resource.group == '' && request.resource.resource == 'pods' && !has(request.subResource) && " +
        "([object, oldObject].exists(o, o != null && has(o.metadata) && has(o.metadata.labels) && 'app' in o.metadata.labels && o.metadata.labels['app'] == 'web')" +
        `${OR_NULL_LABEL}))`,
    ]);
  });

  test('conditions do not matter for what another policy always gets', () => {
    expect(conditions([{ spec: condition('request.dryRun') }, { match: { resourceRules: [UPDATES] } }])).toEqual([]);
  });

  test('rules are what policy and binding have in common, merged', () => {
    const [entry] = entries([
      {
        match: { resourceRules: [{ ...PODS, operations: ['*'], resources: ['pods', 'pods/*'] }] },
        bindings: [{ resourceRules: [PODS] }],
      },
      { match: { resourceRules: [UPDATES] } },
      { match: { resourceRules: [{ ...UPDATES, resources: ['secrets'] }] } },
    ]);
    expect(entry?.rules).toEqual([{ ...UPDATES, resources: ['pods', 'secrets'], scope: 'Namespaced' }]);
  });

  test('a wildcard does not cover what nodes and the control plane write all the time', () => {
    const [text = ''] = conditions([{ match: { resourceRules: [{ ...ANY, resources: ['*/*'] }] } }]);
    for (const name of ['leases', 'events', "'nodes', 'pods'", 'certificatesigningrequests', 'authorization.k8s.io']) {
      expect(text).toContain(name);
    }
    const leases = { ...ANY, apiGroups: ['coordination.k8s.io'], resources: ['leases'] };
    expect(conditions([{ match: { resourceRules: [leases] } }])).toEqual([]);
  });

  test('a paramKind that does not exist fails all requests of the policy, whatever its binding matches', () => {
    const spec = { paramKind: { apiVersion: 'example.com/v1', kind: 'Limit' } };
    const binding = { resourceRules: [DEPLOYMENTS], namespaceSelector: { matchLabels: { env: 'prod' } } };
    const [entry] = entries([{ spec, bindings: [binding] }]);
    expect(entry?.rules).toEqual([{ ...PODS, scope: 'Namespaced' }]);
    expect(entry?.namespaceSelector?.matchExpressions).toHaveLength(1);
  });

  test('mutating policies never get a DELETE', () => {
    const [entry] = entries([{ mutates: true, match: { resourceRules: [{ ...PODS, operations: ['*'] }] } }]);
    expect(entry?.rules?.[0]?.operations).toEqual(['CREATE', 'UPDATE', 'CONNECT']);
  });
});

test('a Service in the cluster: its namespace is excluded, since its own Pods must start without it', () => {
  const service = { namespace: 'postern', name: 'postern', path: '/v1/clusters/prod/token' };
  const [entry] = entries([{}], { service });
  expect(entry?.clientConfig).toEqual({ service: { ...service, path: '/v1/clusters/prod/token/validate' } });
  expect(entry?.namespaceSelector?.matchExpressions?.[0]?.values).toContain('postern');
});

describe('what a webhook cannot do is reported', () => {
  const widgets = (apiVersions: readonly string[]): JsonObject => ({
    resourceRules: [{ ...PODS, apiGroups: ['example.com'], resources: ['widgets'], apiVersions }],
  });
  const anything = { ...PODS, apiGroups: ['*'], resources: ['*'] };
  const configurations = {
    ...PODS,
    apiGroups: ['admissionregistration.k8s.io'],
    resources: ['validatingwebhookconfigurations'],
  };
  const onlySystem = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'kube-system' } } };
  test.each<[string, readonly Policy[], Options, readonly string[]]>([
    ['nothing', [{}, {}], {}, []],
    ['policies for webhook configurations', [{ match: { resourceRules: [configurations] } }], {}, ['never-called']],
    ['a binding for an excluded namespace', [{ bindings: [onlySystem] }], {}, ['matches-nothing']],
    ['a binding for other resources', [{ bindings: [{ resourceRules: [DEPLOYMENTS] }] }], {}, ['matches-nothing']],
    [
      'policies that see an object in different versions',
      [{ match: widgets(['v1']) }, { match: widgets(['v1', 'v1beta1']) }],
      {},
      ['mixed-versions'],
    ],
    [
      'policies that see all custom resources in different versions',
      [{ match: { resourceRules: [anything] } }, { match: { resourceRules: [{ ...anything, apiVersions: ['*'] }] } }],
      {},
      ['mixed-versions'],
    ],
    ['a URL for a control plane that does not reach it', [{}], { provider: 'aks' }, ['url-blocked']],
    [
      'rules for everything on GKE Autopilot',
      [{ match: { resourceRules: [anything] } }],
      { provider: 'gke' },
      ['wildcard-refused'],
    ],
  ])('%s', (_, policies, options, expected) => {
    expect(generate(policies, { ...TARGET, ...options }).diagnostics.map(({ code }) => code)).toEqual(expected);
  });
});

test.each([
  ['', 'nodes', 'resource-refused'],
  ['', 'nodes/status', 'resource-refused'],
  ['', 'persistentvolumes', 'resource-refused'],
  ['certificates.k8s.io', 'certificatesigningrequests/approval', 'resource-refused'],
  ['authentication.k8s.io', 'tokenreviews', 'resource-refused'],
  ['', '*', 'wildcard-refused'],
  ['', '*/status', 'wildcard-refused'],
  ['*', 'nodes', 'wildcard-refused'],
  ['certificates.k8s.io', '*', 'wildcard-refused'],
  ['apps', '*', undefined],
  ['*', 'pods', undefined],
  ['longhorn.io', 'nodes', undefined],
])('GKE Autopilot and a rule for the group "%s" and %s: %s', (group, resource, code) => {
  const resourceRules = [{ apiGroups: [group], apiVersions: ['v1'], operations: ['UPDATE'], resources: [resource] }];
  const codes = (provider) =>
    generate([{ match: { resourceRules } }], { ...TARGET, provider }).diagnostics.map((one) => one.code);
  expect([codes('gke'), codes('eks')]).toEqual([code ? [code] : [], []]);
});

test('a phase without policies has no configuration', () => {
  const { documents } = webhookConfigurations(compile(policyNamed('a')), TARGET);

  expect(documents.map(({ object }) => object.kind)).toEqual(['ValidatingWebhookConfiguration']);
});

describe('the configurations of a routing', () => {
  const OPEN = { name: 'open', failurePolicy: 'Ignore', matchConditions: [] };
  const documentsOf = (routing, address = {}, ...rest) =>
    configurationsOf({ ...SETTINGS, entries: [], ...routing }, { ...TARGET, ...address }, ...rest);

  test.each([
    ['are two, even without webhooks', {}, false, 'postern:0 postern:0'],
    ['begin with one that sorts first', { mutateFirst: true }, false, '0-postern:0 postern:0'],
    ['have a late one on request', {}, true, 'postern:0 postern:0 zzz-postern:0'],
    [
      'have one for late webhooks',
      { entries: [entryWith({ phase: 'mutate', parts: [OPEN, OPEN, { ...OPEN, isLate: true }] }), entryWith()] },
      undefined,
      'postern:2 postern:1 zzz-postern:1',
    ],
  ])('%s', (_, routing, withLate, expected) => {
    const documents = documentsOf(routing, {}, undefined, withLate);

    expect(documents.map(({ object }) => `${object.metadata.name}:${object.webhooks.length}`).join(' ')).toBe(expected);
  });

  test.each([
    ['a closed webhook', {}, { routing: 'ab' }, { url: `${TARGET.url}/validate/routing-ab` }],
    ['an open one', { parts: [OPEN] }, { routing: 'ab' }, { url: `${TARGET.url}/validate/routing-ab.open` }],
    [
      'one of a pair',
      { parts: [{ ...OPEN, pair: { fingerprint: 'f00d', open: [] } }] },
      { routing: 'ab' },
      { url: expect.stringContaining('f00d') },
    ],
    [
      'an entry without a routing',
      { name: 'fail' },
      { caBundle: 'PEM' },
      { url: `${TARGET.url}/validate/fail`, caBundle: 'UEVN' },
    ],
  ])('have the address of %s', (_, fields, address, expected) => {
    expect(documentsOf({ entries: [entryWith(fields)] }, address)[1].object.webhooks[0].clientConfig).toEqual(expected);
  });

  test.each([
    ['its policies', {}, 'Policies: a, b.\nWhile postern does not answer, requests are refused.'],
    [
      'that it serves another revision',
      { name: 'ignore', parts: [OPEN] },
      'For the previous revision or the canary only.\nWhile postern does not answer, requests that its conditions send here are admitted.',
    ],
  ])('say above a webhook %s', (_, fields, text) => {
    const compiled = compile([policyNamed('a'), policyNamed('b')]);
    const reversed = { ...compiled, validating: compiled.validating.toReversed() };

    expect(documentsOf({ entries: [entryWith(fields)] }, {}, reversed)[1].comments).toEqual([
      { path: ['webhooks', 0], text },
    ]);
  });
});
