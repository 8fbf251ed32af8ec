import { describe, expect, test } from 'vitest';
import type { AdmissionRequest } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import {
  decide,
  POD,
  podWith,
  policies,
  request,
  validating,
  validation,
  verdict,
} from '../../../support/fixtures/policies.ts';

interface Row {
  readonly rule: string;
  readonly spec: string;
  readonly request?: AdmissionRequest;
  /** `allowed`, or a part of the code and message of the denial. */
  readonly verdict: string;
}

function decideRow({ spec, request: sent = request(POD), verdict: expected }: Row): void {
  expect(verdict(policies(validating({ spec })), 'validate', sent)).toContain(expected);
}

const BROKEN_MESSAGE = '\n  messageExpression: "\'in \' + object.metadata.nope"';

describe('the message of a denial', () => {
  test.each<Row>([
    {
      rule: 'is `message` when the messageExpression fails',
      spec: validation('false', `${BROKEN_MESSAGE}\n  message: managed`),
      verdict: "422 pods \"web\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: managed",
    },
    {
      rule: 'is `message` when the messageExpression returns several lines',
      spec: validation('false', '\n  message: managed\n  messageExpression: \'"a\\nb"\''),
      verdict: 'denied request: managed',
    },
    {
      rule: 'is `message` when the messageExpression returns an empty string',
      spec: validation('false', '\n  message: managed\n  messageExpression: \'""\''),
      verdict: 'denied request: managed',
    },
    {
      rule: 'contains the expression when there is no message',
      spec: validation('false', BROKEN_MESSAGE),
      verdict: 'denied request: failed expression: false',
    },
    {
      rule: 'is the text of `message`, even if it looks like an expression',
      spec: validation('false', '\n  message: "object.kind + 1"'),
      verdict: 'denied request: object.kind + 1',
    },
  ])('$rule', decideRow);
});

const CLUSTER_ROLE_BINDING: JsonObject = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRoleBinding',
  metadata: { name: 'x' },
};
const WITHOUT_LABELS = { ...POD, metadata: { name: 'web', namespace: 'shop' } };

describe('in an expression', () => {
  test.each<Row>([
    {
      rule: 'object is null on DELETE',
      spec: validation('object.spec.hostNetwork == false'),
      request: request(null, { operation: 'DELETE', oldObject: POD }),
      verdict: 'no such key: spec',
    },
    {
      rule: 'has() with an index does not compile',
      spec: validation('has(object.metadata.labels["helm.sh/chart"])'),
      verdict: 'invalid argument to has() macro',
    },
    {
      rule: 'an absent label is an error',
      spec: validation('object.metadata.labels["helm.sh/chart"] != "x"'),
      verdict: 'no such key: helm.sh/chart',
    },
    {
      rule: 'an absent label is not an error with optional access',
      spec: validation('object.metadata.?labels["helm.sh/chart"].orValue("") != "x"'),
      verdict: 'allowed',
    },
    {
      rule: '`in` with absent labels is an error',
      spec: validation('!("helm.sh/chart" in object.metadata.labels)'),
      request: request(WITHOUT_LABELS),
      verdict: 'no such key: labels',
    },
    {
      rule: 'the escape __dot__ does not work for label keys',
      spec: validation('has(object.metadata.labels.app__dot__io)'),
      request: request({
        ...POD,
        metadata: { name: 'web', namespace: 'shop', labels: { 'app.io': 'x' } },
      }),
      verdict: 'failed expression',
    },
    {
      rule: 'an absent list is an error',
      spec: validation('object.subjects.all(s, s.name != "system:masters")'),
      request: request(CLUSTER_ROLE_BINDING, { namespace: '' }),
      verdict: 'no such key: subjects',
    },
    {
      rule: 'a pattern that would backtrack is fast, since patterns are RE2',
      spec: validation('!object.metadata.name.matches("^(a+)+$")'),
      request: request({ ...POD, metadata: { name: `${'a'.repeat(250)}!`, namespace: 'shop' } }),
      verdict: 'allowed',
    },
    {
      rule: 'a pattern with a lookahead does not compile',
      spec: validation('object.metadata.name.matches("a(?=b)")'),
      verdict: 'invalid matches argument',
    },
    {
      rule: 'a pattern can have flags',
      spec: validation('object.metadata.name.matches("(?i)^WEB$")'),
      verdict: 'allowed',
    },
    {
      rule: 'a pattern can have \\z for the end of the text',
      spec: validation("object.metadata.name.matches('web\\\\z')"),
      verdict: 'allowed',
    },
    {
      rule: 'a pattern can have Unicode classes',
      spec: validation("object.metadata.name.matches('^\\\\pL+$')"),
      verdict: 'allowed',
    },
  ])('$rule', decideRow);

  test('a cost above the limit is an error', () => {
    const containers = Array.from({ length: 200 }, (_unused, index) => ({ name: `c${index}`, image: 'a' }));
    const expression =
      'object.spec.containers.all(a, object.spec.containers.all(b, object.spec.containers.all(c, a.image.matches("(a+)+$") || true)))';
    const set = policies(validating({ spec: validation(expression) }));
    expect(verdict(set, 'validate', request(podWith({ containers })))).toContain(
      'resulted in error: operation cancelled: actual cost limit exceeded',
    );
  });
});

test('an error under validationActions Warn is a warning, and the request is allowed', () => {
  const set = policies(validating({ spec: validation('object.spec.nope == 1'), binding: 'validationActions: [Warn]' }));
  expect(decide(set, 'validate', request(POD)).verdict).toMatchObject({
    allowed: true,
    warnings: [
      "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': expression 'object.spec.nope == 1' resulted in error: no such key: nope",
    ],
  });
});

test('a policy without a binding has no effect', () => {
  const [policy = ''] = validating({ spec: validation('false') }).split('---');
  expect(verdict(policies(policy), 'validate', request(POD))).toBe('allowed');
});
