/** What the engine cannot decide is `undecided`, unless no policy could have denied the request because of it. */
import { describe, expect, test } from 'vitest';
import type { AdmissionRequest } from '#engine/kubernetes';
import { admit, type Facts, NO_FACTS } from '#engine/policy';
import { type Json, type JsonObject, MAX_NESTING, Work } from '#engine/values';
import {
  answer,
  apply,
  jsonPatch,
  mutating,
  neverReinvoked,
  POD,
  policies,
  request,
  validating,
  validation,
} from '../../support/fixtures/policies.ts';

const AUTOSCALER: AdmissionRequest = request(
  { apiVersion: 'autoscaling/v1', kind: 'HorizontalPodAutoscaler', metadata: { name: 'web', namespace: 'shop' } },
  { resource: { group: 'autoscaling', version: 'v1', resource: 'horizontalpodautoscalers' } },
);
const V2 = '{apiGroups: [autoscaling], apiVersions: [v2], operations: [CREATE], resources: [horizontalpodautoscalers]}';
const ONLY_API_SERVER =
  'a policy needs autoscaling/v1, Kind=HorizontalPodAutoscaler as autoscaling/v2, Kind=HorizontalPodAutoscaler, which only the API server can convert: name `autoscaling/v2` and no other version in the rules of the webhook';

/** Lists around a value, so many that the object has `levels` levels. */
function nested(levels: number, value: Json = 1): JsonObject {
  let inner = value;
  for (let level = 1; level < levels; level++) inner = [inner];
  return { ...POD, deep: inner };
}

describe('an object that has to be converted to another version', () => {
  const CONFIG_MAP = 'paramKind: {apiVersion: v1, kind: ConfigMap}\n';
  const ANNOTATION = '\nauditAnnotations: [{key: k, valueExpression: "null"}]';

  test.each<[rule: string, spec: string, binding: string, decided: boolean]>([
    ['is undecided', validation('true'), 'validationActions: [Deny]', false],
    [
      'is undecided under failurePolicy Ignore too: the policy could deny it',
      `failurePolicy: Ignore\n${validation('true')}`,
      'validationActions: [Deny]',
      false,
    ],
    ['is allowed when the binding only audits', validation('false'), 'validationActions: [Audit]', true],
    ['is allowed when the binding only warns', validation('false'), 'validationActions: [Warn]', true],
    [
      'is undecided when an error of an audit annotation could deny it',
      validation('true') + ANNOTATION,
      'validationActions: [Audit]',
      false,
    ],
    [
      'is allowed when errors of audit annotations are ignored',
      `failurePolicy: Ignore\n${validation('true')}${ANNOTATION}`,
      'validationActions: [Audit]',
      true,
    ],
    [
      'is allowed when there is no param, so that nothing reads it',
      CONFIG_MAP + validation('true'),
      'validationActions: [Deny]\nparamRef: {name: none, parameterNotFoundAction: Allow}',
      true,
    ],
  ])('%s', (_rule, spec, binding, decided) => {
    const facts: Facts = {
      ...NO_FACTS,
      params: new Map([['["v1","ConfigMap","shop","none",null]', { kind: 'absent' }]]),
    };
    const answered = answer(policies(validating({ spec, binding, rule: V2 })), 'validate', AUTOSCALER, facts);
    if (decided) expect(answered).toMatchObject({ kind: 'outcome', verdict: { allowed: true } });
    else expect(answered).toMatchObject({ kind: 'undecided', message: ONLY_API_SERVER });
  });

  test('is recorded as an error that was ignored', () => {
    const set = policies(validating({ spec: validation('true'), binding: 'validationActions: [Audit]', rule: V2 }));
    expect(answer(set, 'validate', AUTOSCALER)).toMatchObject({
      decisions: [{ policy: 'p', binding: 'b', action: 'Error', message: ONLY_API_SERVER, ignored: true }],
    });
  });

  test('is undecided when a policy would change it, even under failurePolicy Ignore', () => {
    const spec = `failurePolicy: Ignore\n${neverReinvoked(apply('Object{metadata: Object.metadata{labels: {"a": "b"}}}'))}`;
    expect(answer(policies(mutating({ spec, rule: V2 })), 'mutate', AUTOSCALER)).toMatchObject({
      kind: 'undecided',
      message: ONLY_API_SERVER,
    });
  });
});

describe('a mutation of a built-in kind that the API server has converted for the webhook', () => {
  const label = neverReinvoked(apply('Object{metadata: Object.metadata{labels: {"a": "b"}}}'));
  const convertedFrom = (apiVersion, kind, resource, sent) => {
    const converted = request({ apiVersion, kind, metadata: { name: 'web', namespace: 'shop' } });
    const { group, version } = converted.kind;
    return {
      rule: `{apiGroups: ["${group}"], apiVersions: [${version}], operations: [CREATE], resources: [${resource}]}`,
      converted: {
        ...converted,
        resource: { group, version, resource },
        requestKind: { ...sent, kind },
        requestResource: { ...sent, resource },
      },
    };
  };

  // The texts are those of kube-apiserver 1.34.3.
  test.each([
    [
      convertedFrom('autoscaling/v2', 'HorizontalPodAutoscaler', 'horizontalpodautoscalers', {
        group: 'autoscaling',
        version: 'v1',
      }),
      'converting (v2.HorizontalPodAutoscaler) to (v1.HorizontalPodAutoscaler): unknown conversion',
    ],
    [
      convertedFrom('events.k8s.io/v1', 'Event', 'events', { group: '', version: 'v1' }),
      'v1.Event is not suitable for converting to "v1" in scheme "pkg/api/legacyscheme/scheme.go:30"',
    ],
  ])('fails as natively, and its failurePolicy decides %#', ({ rule, converted }, error) => {
    const under = (failurePolicy) =>
      answer(policies(mutating({ spec: `failurePolicy: ${failurePolicy}\n${label}`, rule })), 'mutate', converted);

    expect(under('Fail')).toMatchObject({
      verdict: { status: { message: expect.stringContaining(`denied request: ${error}`) } },
    });
    expect(under('Ignore')).toMatchObject({ kind: 'outcome', verdict: { allowed: true }, patch: [] });
  });
});

describe('a fact that nobody can know', () => {
  const facts: Facts = {
    ...NO_FACTS,
    namespaces: new Map([['shop', { kind: 'unknown', message: 'the facts hold no namespaces' }]]),
  };
  const reads = validation('namespaceObject != null');

  test.each([
    ['leaves the request undecided', validating({ spec: reads }), 'undecided'],
    ['does not matter when no policy reads it', validating({ spec: validation('true') }), 'outcome'],
    [
      'does not matter when the binding only audits',
      validating({ spec: reads, binding: 'validationActions: [Audit]' }),
      'outcome',
    ],
    [
      'does not matter when the binding only audits and the policy selects by it',
      validating({
        spec: validation('true'),
        binding: 'validationActions: [Audit]',
        match: 'namespaceSelector: {matchLabels: {a: b}}',
      }),
      'outcome',
    ],
  ])('%s', (_rule, yaml, kind) => {
    expect(answer(policies(yaml), 'validate', request(POD), facts).kind).toBe(kind);
  });
});

describe('an object that nests too deeply', () => {
  const TOO_DEEP = {
    kind: 'undecided',
    message: `an object nests more than ${MAX_NESTING} levels deep`,
    cause: 'excessive',
  };
  const sent = request(nested(MAX_NESTING + 1));

  test('is undecided', () => {
    expect(answer(policies(validating({ spec: validation('true') })), 'validate', sent)).toEqual(TOO_DEEP);
  });

  test('is allowed when no policy reads it', () => {
    const set = policies(validating({ spec: validation('false'), match: 'objectSelector: {matchLabels: {a: b}}' }));
    expect(answer(set, 'validate', sent)).toMatchObject({ kind: 'outcome', verdict: { allowed: true } });
  });

  test('is undecided when a policy makes it', () => {
    const spec = neverReinvoked(
      jsonPatch('[JSONPatch{op: "add", path: "/metadata/annotations", value: {"a": [object.deep]}}]'),
    );
    const set = policies(mutating({ spec }));
    expect(answer(set, 'mutate', request(nested(MAX_NESTING)))).toEqual(TOO_DEEP);
  });

  test('has one level more than one that is decided', () => {
    const set = policies(validating({ spec: validation('object.deep == oldObject.deep') }));
    const deepest = request(nested(MAX_NESTING), { operation: 'UPDATE', oldObject: nested(MAX_NESTING) });
    expect(answer(set, 'validate', deepest)).toMatchObject({ kind: 'outcome', verdict: { allowed: true } });
  });
});

describe('one undecided binding among others', () => {
  const facts: Facts = {
    ...NO_FACTS,
    namespaces: new Map([['shop', { kind: 'unknown', message: 'no namespaces' }]]),
  };
  const selecting = { name: 'm', match: 'namespaceSelector: {matchLabels: {a: b}}' };
  const unknown = validating({ ...selecting, spec: validation('true') });
  const label = (key: string) => apply(`Object{metadata: Object.metadata{labels: {"${key}": "x"}}}`);
  const both = (...documents: string[]) => policies(documents.join('---'));
  const DENIED = { kind: 'outcome', verdict: { allowed: false } };

  test.each(['a', 'z'])('does not discard the denial of policy %s', (name) => {
    const set = both(unknown, validating({ name, spec: validation('false') }));
    expect(answer(set, 'validate', request(POD), facts)).toMatchObject(DENIED);
    expect(answer(set, 'validate', request(POD))).toMatchObject({ kind: 'needs', denial: DENIED });
  });

  test.each(['a', 'z'])('that meets the deadline does not discard the denial of policy %s', (name) => {
    const slow = validating({ name: 'm', spec: validation("object.s.replace('x', 'y') != ''") });
    const sent = request({ ...POD, s: 'x'.repeat(200_000) });
    const late = (set) => admit(set, 'validate', sent, NO_FACTS, new Work(1e9, () => true));
    expect(late(both(slow))).toMatchObject({ kind: 'undecided', skipped: [{ policy: 'm' }] });
    expect(late(both(slow, validating({ name, spec: validation('false') })))).toMatchObject(DENIED);
  });

  test('is named, and leaves the warnings of the others', () => {
    const set = both(unknown, validating({ spec: validation('false'), binding: 'validationActions: [Warn]' }));
    expect(answer(set, 'validate', request(POD), facts)).toMatchObject({
      kind: 'undecided',
      skipped: [{ policy: 'm' }],
      partial: { verdict: { warnings: [expect.stringContaining("'p'")] } },
    });
  });

  test('leaves the patches of the others, and no half of its own', () => {
    const asks = apply('authorizer.path("/").check("get").allowed() ? Object{} : Object{}');
    const set = both(
      mutating({ name: 'a', spec: neverReinvoked(label('half'), asks) }),
      mutating({ spec: neverReinvoked(label('other')) }),
    );
    const [{ key }] = answer(set, 'mutate', request(POD)).access;
    const access = new Map([[key, { kind: 'unknown', message: 'no RBAC' }]]);
    expect(answer(set, 'mutate', request(POD), { ...NO_FACTS, access })).toMatchObject({
      skipped: [{ policy: 'a', binding: 'b' }],
      partial: { patch: [{ path: '/metadata/labels/other' }] },
    });
  });

  test.each([
    ['before it denies', 'a', DENIED],
    ['after it may depend on it', 'z', { kind: 'undecided' }],
  ])('an error of a mutation %s', (_, name, expected) => {
    const failing = mutating({
      name,
      spec: neverReinvoked(jsonPatch('[JSONPatch{op: "remove", path: "/metadata/labels/k"}]')),
    });
    const answered = answer(
      both(mutating({ ...selecting, spec: neverReinvoked(label('k')) }), failing),
      'mutate',
      request(POD),
      facts,
    );
    expect(answered).toMatchObject(expected);
    expect(answered).not.toHaveProperty('partial');
  });
});
