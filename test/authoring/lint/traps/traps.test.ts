/** Traps: what the API server accepts, but does not do what its author wants. Rows without a warning are correct. */
import { describe, expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';
import {
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  validating,
  validation,
} from '../../../support/fixtures/policies.ts';

const rule = (resources: string, operations = 'CREATE, UPDATE'): string =>
  `{apiGroups: ["", apps, rbac.authorization.k8s.io], apiVersions: [v1], operations: [${operations}], resources: [${resources}]}`;
const PODS = rule('pods');

/** Nearly every short policy has one of these; lock-ins-and-subresources.test.ts is about them. */
const OUTAGES = ['immutable-update', 'blocks-finalizers', 'subresource-gap'];

/** The codes and messages of the traps in some manifests. */
function traps(...texts: readonly string[]): readonly string[] {
  const { documents } = loadManifests([{ name: 'a.yaml', text: texts.join('---\n') }]);
  return findTraps(documents)
    .filter(({ code }) => !OUTAGES.includes(code))
    .map(({ code, message }) => `${code}: ${message}`);
}

const check = (
  expression: string,
  more: { readonly rule?: string; readonly spec?: string; readonly match?: string } = {},
): string =>
  validating({
    rule: more.rule ?? PODS,
    spec: `${more.spec ?? ''}${validation(expression)}`,
    ...(more.match ? { match: more.match } : {}),
  });
const patch = (expression: string, spec = ''): string =>
  mutating({ rule: PODS, spec: `${spec}${neverReinvoked(jsonPatch(expression))}` });
const configure = (expression: string): string => mutating({ rule: PODS, spec: neverReinvoked(apply(expression)) });

type Row = readonly [name: string, manifest: string, warning?: string];

describe.each<readonly [string, readonly Row[]]>([
  [
    'absent-field',
    [
      [
        'labels',
        check('object.metadata.labels["a"] == "b"'),
        'an object without `metadata.labels` is denied with an error',
      ],
      ...[
        'object.spec.containers.filter(c, c.name != "proxy")',
        '(request.namespace == "legacy" ? [] : object.spec.containers)',
        'object.spec.containers.map(c, c.name != "proxy", c)',
        'object.spec.containers.sortBy(c, c.name)',
        '[object.spec.containers].flatten()',
        'object.spec.?containers.optMap(all, all.filter(c, true)).orValue([])',
      ].map(
        (list): Row => [
          `a field of the items of ${list}`,
          check(`${list}.all(c, c.workingDir == "/")`),
          'an object without `spec.containers[].workingDir` is denied with an error',
        ],
      ),
      [
        'a field that the filter tests',
        check('object.spec.containers.filter(c, has(c.workingDir)).all(c, c.workingDir == "/")'),
      ],
      [
        'labels that only one of the kinds always has',
        check('object.metadata.labels.?a.orValue("") == "b"', {
          rule: PODS.replace('pods', 'namespaces, pods').replace(', UPDATE', ''),
        }),
        'an object without `metadata.labels` is denied with an error',
      ],
      ['labels behind has()', check('!has(object.metadata.labels) || !("a" in object.metadata.labels)')],
      [
        'one label, where only the map is tested',
        check('has(object.metadata.labels) && object.metadata.labels.a == "b"'),
        'an object without `metadata.labels.a` is denied with an error',
      ],
      [
        'a label whose key has a dot',
        check('has(object.metadata.labels) && object.metadata.labels["example.com/a"] == "b"'),
        'an object without `metadata.labels.example.com/a` is denied with an error',
      ],
      [
        'a test in another validation',
        check('!has(object.metadata.labels) || object.metadata.labels.size() < 9').replace(
          'validations:\n',
          'validations:\n  - expression: object.metadata.labels.size() < 9\n',
        ),
        'an object without `metadata.labels` is denied with an error',
      ],
      [
        'a test in a match condition',
        check('object.metadata.labels.size() < 9', {
          spec: 'matchConditions: [{name: a, expression: "has(object.metadata.labels)"}]\n',
        }),
      ],
      [
        'the subresource of a request',
        check('request.subResource != "status"'),
        'a request to the resource itself has no `request.subResource`: to read it is an error',
      ],
      ['the subresource, read as an optional', check('request.?subResource.orValue("") != "status"')],
      ['labels, read as an optional', check('object.metadata.?labels.?a.orValue("") == "b"')],
      [
        'labels that each matched object has',
        check('object.metadata.labels["a"] == "b"', { match: 'objectSelector: {matchLabels: {a: b}}' }),
      ],
      [
        'the parent of a tested field',
        check('has(object.spec.affinity.nodeAffinity)'),
        'an object without `spec.affinity` is denied with an error',
      ],
      [
        'a field of each container',
        check(
          '(object.spec.containers + object.spec.?initContainers.orValue([])).all(c, c.securityContext.privileged == false)',
        ),
        'an object without `spec.containers[].securityContext` is denied with an error',
      ],
      [
        'a field of a variable',
        check('variables.hosts.all(h, h != "a")', {
          spec: 'variables: [{name: hosts, expression: "object.spec.hostAliases.map(a, a.ip)"}]\n',
        }),
        'an object without `spec.hostAliases` is denied with an error',
      ],
      ['a field with a default', check('object.spec.replicas > 1', { rule: rule('deployments') })],
      [
        'under failurePolicy Ignore',
        check('object.spec.hostNetwork == false', { spec: 'failurePolicy: Ignore\n' }),
        'an object without `spec.hostNetwork` skips the policy',
      ],
    ],
  ],
  [
    'null-object',
    [
      [
        'object on DELETE',
        check('object.metadata.name != "a"', { rule: rule('pods', 'CREATE, DELETE') }),
        '`object` is null on DELETE: the expression fails',
      ],
      [
        'oldObject on CREATE',
        check('oldObject.metadata.name != "a"'),
        '`oldObject` is null on CREATE: the expression fails',
      ],
      [
        'behind a test for null',
        check('object == null || object.metadata.name != "a"', { rule: rule('pods', 'CREATE, DELETE') }),
      ],
      [
        'behind a test of the operation',
        check('request.operation == "DELETE" || object.metadata.name != "a"', { rule: rule('pods', '"*"') }),
      ],
    ],
  ],
  [
    'namespace-in-conditions',
    [
      [
        'in matchConditions',
        check('true', { spec: 'matchConditions: [{name: a, expression: \'namespaceObject.metadata.name != "a"\'}]\n' }),
        '`namespaceObject` is always null in matchConditions',
      ],
      ['in a validation', check('namespaceObject.metadata.name != "a"')],
    ],
  ],
  [
    'init-containers',
    [
      [
        'only containers',
        check('object.spec.containers.all(c, c.image != "a")'),
        'init containers are not checked, and can do what the policy forbids',
      ],
      ['both', check('(object.spec.containers + object.spec.?initContainers.orValue([])).all(c, c.image != "a")')],
      ['probes, which init containers do not have', check('object.spec.containers.all(c, has(c.readinessProbe))')],
      [
        'a policy of their own',
        `${check('object.spec.containers.all(c, c.image != "a")')}---\n${validating({ name: 'q', rule: PODS, spec: validation('object.spec.?initContainers.orValue([]).all(c, c.image != "a")') })}`,
      ],
    ],
  ],
  [
    'expression-in-message',
    [
      [
        'an expression',
        validating({ rule: PODS, spec: validation('true', `\n  message: "'no ' + object.metadata.name"`) }),
        '`message` is a plain text: users see this expression as it is written',
      ],
      [
        'a text with the name of a field',
        validating({ rule: PODS, spec: validation('true', '\n  message: object.spec.replicas must be less than 5') }),
      ],
      ['one word', validating({ rule: PODS, spec: validation('true', '\n  message: forbidden') })],
    ],
  ],
  [
    'pattern-in-loop',
    [
      [
        'a pattern from another list',
        check('["a.*", "b.*"].exists(p, object.metadata.name.matches(p))'),
        'the pattern is not a constant: it is compiled again for each item',
      ],
      ['a constant', check('["a", "b"].exists(p, p.matches("a.*"))')],
      ['outside of a loop', check('object.metadata.name.matches("^" + request.namespace)')],
    ],
  ],
  [
    'missing-parent',
    [
      [
        'a label',
        patch('[JSONPatch{op: "add", path: "/metadata/labels/a", value: "b"}]'),
        'an object without `metadata.labels` makes the patch fail: `add` does not create the parent',
      ],
      ...['labels', 'annotations'].map(
        (field): Row => [
          `one of the ${field} of a custom kind`,
          mutating({
            rule: '{apiGroups: [example.com], apiVersions: [v1], operations: [CREATE], resources: [pools]}',
            spec: neverReinvoked(jsonPatch(`[JSONPatch{op: "add", path: "/metadata/${field}/a", value: "b"}]`)),
          }),
          `an object without \`metadata.${field}\` makes the patch fail: \`add\` does not create the parent`,
        ],
      ),
      [
        'a label with an escaped key',
        patch('[JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("a/b"), value: "b"}]'),
        'an object without `metadata.labels` makes the patch fail: `add` does not create the parent',
      ],
      [
        'a key whose slash is not escaped',
        patch('[JSONPatch{op: "add", path: "/metadata/labels/example.com/a", value: "b"}]'),
        'the patch fails: `metadata.labels.example.com` is a text, and has no `a`',
      ],
      [
        'a list that only Pods always have',
        mutating({
          rule: rule('deployments'),
          spec: neverReinvoked(
            jsonPatch('[JSONPatch{op: "add", path: "/spec/template/spec/tolerations/0", value: {"key": "a"}}]'),
          ),
        }),
        'an object without `spec.template.spec.tolerations` makes the patch fail: `add` does not create the parent',
      ],
      [
        'behind a test',
        patch('has(object.metadata.labels) ? [JSONPatch{op: "add", path: "/metadata/labels/a", value: "b"}] : []'),
      ],
      ['a field of the spec', patch('[JSONPatch{op: "add", path: "/spec/hostNetwork", value: false}]')],
    ],
  ],
  [
    'replaced-map',
    [
      [
        'all labels',
        patch('[JSONPatch{op: "add", path: "/metadata/labels", value: {"a": "b"}}]'),
        'this replaces all of `metadata.labels` where the object has it already',
      ],
      [
        'only where they are missing',
        patch('has(object.metadata.labels) ? [] : [JSONPatch{op: "add", path: "/metadata/labels", value: {"a": "b"}}]'),
      ],
      [
        'a list of each container',
        patch(
          'object.spec.containers.transformList(i, c, JSONPatch{op: "add", path: "/spec/containers/" + string(i) + "/args", value: ["a"]})',
        ),
        'this replaces all of `spec.containers[].args` where the object has it already',
      ],
      [
        'only of the containers that lack it',
        patch(
          'object.spec.containers.transformList(i, c, !has(c.args), JSONPatch{op: "add", path: "/spec/containers/" + string(i) + "/args", value: ["a"]})',
        ),
      ],
    ],
  ],
  [
    'repeated-change',
    [
      [
        'a toleration more each time',
        patch('[JSONPatch{op: "add", path: "/spec/tolerations/-", value: Object.spec.tolerations{key: "a"}}]'),
        'each time that the policy runs, it changes the object again',
      ],
      [
        'only where it is missing',
        patch(
          'object.spec.tolerations.exists(t, t.?key.orValue("") == "a") ? [] : [JSONPatch{op: "add", path: "/spec/tolerations/-", value: Object.spec.tolerations{key: "a"}}]',
        ),
      ],
      [
        'a prefix more each time',
        configure(
          'Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, image: "mirror/" + c.image})}}',
        ),
        'each time that the policy runs, it changes the object again',
      ],
      [
        'a prefix only where it is missing',
        configure(
          'Object{spec: Object.spec{containers: object.spec.containers.filter(c, !c.image.startsWith("mirror/")).map(c, Object.spec.containers{name: c.name, image: "mirror/" + c.image})}}',
        ),
      ],
    ],
  ],
])('%s', (code, rows) => {
  it.each(rows.map(([name, manifest, warning]) => ({ name, manifest, warning })))('$name', ({ manifest, warning }) => {
    expect(traps(manifest)).toEqual(warning === undefined ? [] : [`${code}: ${warning}`]);
  });
});

describe('shared-field', () => {
  const named = (name: string, expression: string, spec = ''): string =>
    mutating({ name, rule: PODS, spec: `${spec}${neverReinvoked(apply(expression))}` });
  const first = named('a', 'Object{spec: Object.spec{schedulerName: "low"}}');

  it('two policies with different values', () => {
    const second = named('b', 'Object{spec: Object.spec{schedulerName: "high"}}');
    expect(traps(first, second)).toEqual([
      'shared-field: the policy `a` writes `spec.schedulerName` too, and this one wins',
    ]);
  });

  it.each([
    ['the same value', named('b', 'Object{spec: Object.spec{schedulerName: "low"}}')],
    ['other labels', named('b', 'Object{metadata: Object.metadata{labels: {"a": "b"}}}')],
    [
      'for other objects',
      named(
        'b',
        'Object{spec: Object.spec{schedulerName: "high"}}',
        'matchConditions: [{name: a, expression: \'request.namespace == "a"\'}]\n',
      ),
    ],
  ])('%s', (_, second) => {
    expect(traps(first, second)).toEqual([]);
  });

  it.each([
    [
      'a list that is created if it is missing',
      `[has(object.spec.tolerations) ? JSONPatch{op: "add", path: "/spec/tolerations/-", value: {"key": "KEY"}}
        : JSONPatch{op: "add", path: "/spec/tolerations", value: [{"key": "KEY"}]}]`,
    ],
    [
      'a list that is written whole',
      '[JSONPatch{op: "add", path: "/spec/tolerations", value: object.spec.?tolerations.orValue([]) + [dyn({"key": "KEY"})]}]',
    ],
    ['a string', '[JSONPatch{op: "add", path: "/spec/hostname", value: object.spec.?hostname.orValue("") + "KEY"}]'],
  ])('two policies that append to %s', (_, expression) => {
    const policies = ['a', 'b'].map((name) =>
      mutating({
        name,
        rule: PODS,
        spec: neverReinvoked(jsonPatch(expression.replaceAll('KEY', name).replace(/\s+/g, ' '))),
      }),
    );
    expect(traps(...policies).filter((warning) => warning.startsWith('shared-field'))).toEqual([]);
  });
});
