import { describe, expect, test } from 'vitest';
import { lintWebhooks } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';
import { type Diagnostic, renderDiagnostic } from '#engine/diagnostics';
import type { JsonObject } from '#engine/values';
import { FAULTY, SOUND } from '../faulty-webhooks.ts';

function configuration(webhooks: readonly JsonObject[], kind = 'Validating', name = 'a'): JsonObject {
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${kind}WebhookConfiguration`,
    metadata: { name },
    webhooks,
  };
}

function lint(...configurations: readonly JsonObject[]): readonly Diagnostic[] {
  const text = configurations.map((one) => JSON.stringify(one)).join('\n---\n');
  return lintWebhooks(loadManifests([{ name: 'webhooks.yaml', text }]).documents);
}

test('a sound webhook has no findings', () => {
  expect(lint(configuration([SOUND]))).toEqual([]);
});

describe('what the API refuses, in its own words', () => {
  test.each(FAULTY)('%s', (_, changes, texts) => {
    const found = lint(configuration([{ ...SOUND, ...changes }])).filter(({ severity }) => severity === 'error');
    expect(found.map(({ upstream }) => upstream)).toEqual(texts.map((text) => `webhooks[0].${text}`));
  });

  test('two entries of one name', () => {
    const [found] = lint(configuration([SOUND, SOUND]));
    expect(found?.upstream).toBe('webhooks[1].name: Duplicate value: "hook.example.com"');
  });

  test('a certificate that is not in base64', () => {
    const clientConfig = { url: 'https://hook.example.com', caBundle: '-----BEGIN CERTIFICATE-----' };
    const [found] = lint(configuration([{ ...SOUND, clientConfig }]));
    expect(found?.message).toContain('illegal base64 data at input byte 0');
  });

  test('a version that is no longer served', () => {
    const old = { ...configuration([SOUND]), apiVersion: 'admissionregistration.k8s.io/v1beta1' };
    expect(lint(old).map(({ code }) => code)).toEqual(['wrong-api-version']);
  });
});

describe('what the API accepts and can hurt', () => {
  const rule = (resources: readonly string[], apiGroups: readonly string[] = ['']): JsonObject => ({
    rules: [{ operations: ['CREATE'], apiVersions: ['*'], apiGroups, resources }],
  });
  const service = { clientConfig: { service: { namespace: 'hooks', name: 'hook' }, caBundle: 'UEVN' } };
  const skipping = { objectSelector: { matchExpressions: [{ key: 'skip', operator: 'DoesNotExist' }] } };
  const everywhere = { namespaceSelector: {} };
  test.each<[string, JsonObject, readonly string[]]>([
    ['no rules', { rules: [] }, ['never-called']],
    ['a kind where a resource belongs', rule(['Pod']), ['kind-as-resource']],
    ['everything, failing closed', rule(['*'], ['*']), ['fail-closed-everything', 'fail-closed-nodes']],
    ['everything, ignoring failures', { ...rule(['*'], ['*']), failurePolicy: 'Ignore' }, []],
    ['Pods of kube-system, failing closed', everywhere, ['fail-closed-system']],
    [
      'Pods of kube-system, except those of the control plane',
      {
        ...everywhere,
        matchConditions: [{ name: 'a', expression: "!request.userInfo.username.startsWith('system:')" }],
      },
      [],
    ],
    ['custom resources everywhere', { ...everywhere, ...rule(['widgets'], ['example.com']) }, []],
    ['what nodes write', rule(['nodes/status']), ['fail-closed-nodes']],
    ['its own Pods', service, ['blocks-itself']],
    ['a long time-out', { timeoutSeconds: 30 }, ['long-timeout']],
    ['a label that skips it', skipping, ['skippable']],
    [
      'a Service without a certificate',
      { clientConfig: { service: { namespace: 'hooks', name: 'hook' } }, failurePolicy: 'Ignore' },
      ['no-ca-bundle'],
    ],
    ['a slash that is lost', { clientConfig: { url: 'https://hook.example.com/validate/' } }, ['trailing-slash']],
  ])('%s', (_, changes, codes) => {
    expect(lint(configuration([{ ...SOUND, ...changes }])).map(({ code }) => code)).toEqual(codes);
  });

  test('time-outs of mutating webhooks add up, over all configurations', () => {
    const slow = { ...SOUND, timeoutSeconds: 10 };
    const other = { ...slow, ...rule(['secrets']) };
    const found = lint(
      configuration(
        [slow, slow, other].map((one, index) => ({ ...one, name: `${index}.b.c` })),
        'Mutating',
        'first',
      ),
      configuration([slow], 'Mutating', 'second'),
      configuration([slow], 'Mutating', 'third'),
      configuration([slow], 'Validating', 'fourth'),
    );
    expect(found).toMatchObject([{ code: 'timeouts-add-up', message: expect.stringContaining('40 seconds') }]);
  });
});

test('a finding points at its field in the file, and says how to mend it', () => {
  const text = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: a}
webhooks:
- name: hook.example.com
  clientConfig: {url: "https://hook.example.com"}
  rules:
  - {operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [configmaps]}
  timeoutSeconds: 20
  failurePolicy: Ignore
  sideEffects: None
  admissionReviewVersions: [v1]
`;
  const found = lintWebhooks(loadManifests([{ name: 'webhooks.yaml', text }]).documents);
  expect(found.map(renderDiagnostic).join('\n')).toMatchInlineSnapshot(`
    "webhooks.yaml:9:19: warning: while the webhook does not answer, each request waits 20 seconds, also with \`failurePolicy: Ignore\`
       |
     9 |   timeoutSeconds: 20
       |                   ^^
      field: webhooks[0].timeoutSeconds
      help: a healthy webhook answers in less than a second: 5 seconds are enough"
  `);
});
