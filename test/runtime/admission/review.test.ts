import { describe, expect, it } from 'vitest';
import type { DiffOperation } from '#engine/jsonpatch';
import type { Outcome } from '#engine/policy';
import { reject } from '#runtime/admission';
import { decodeReview, encodeDenial, encodeReview, headOf } from '#runtime/admission/review.ts';
import { outcome, review } from '../../support/fixtures/served.ts';

describe('decodeReview', () => {
  it.each(['admission.k8s.io/v1', 'admission.k8s.io/v1beta1'])(
    'reads %s, absent and null objects as null',
    (apiVersion) => {
      const decoded = decodeReview(review({ oldObject: undefined, options: null }, apiVersion));
      expect(decoded).toMatchObject({
        kind: 'review',
        apiVersion,
        request: {
          operation: 'CREATE',
          name: 'web',
          oldObject: null,
          options: null,
          dryRun: false,
          object: { kind: 'Pod' },
        },
      });
    },
  );

  it('leaves out empty members', () => {
    const decoded = decodeReview(review({ name: '', namespace: undefined, subResource: '', requestSubResource: null }));
    expect(decoded).toMatchObject({ kind: 'review' });
    if (decoded.kind === 'review') {
      expect(Object.keys(decoded.request)).not.toContain('name');
      expect(Object.keys(decoded.request)).not.toContain('namespace');
      expect(Object.keys(decoded.request)).not.toContain('subResource');
      expect(Object.keys(decoded.request)).not.toContain('requestSubResource');
    }
  });

  it('policies see each member of a whole request', () => {
    const members = {
      subResource: 'scale',
      requestSubResource: 'status',
      requestKind: { group: 'apps', version: 'v1', kind: 'Deployment' },
      requestResource: { group: 'apps', version: 'v1', resource: 'deployments' },
      namespace: 'shop',
      userInfo: { username: 'jane', uid: '7', groups: ['devs'], extra: { scopes: ['a'] } },
      oldObject: { kind: 'Pod' },
      options: { kind: 'CreateOptions' },
      dryRun: true,
    };
    expect(decodeReview(review(members)).request).toMatchObject(members);
  });

  it.each([null, undefined])('members that are %s count as absent, as in Go', (none) => {
    const userInfo = { username: none, uid: none, groups: none, extra: none };
    const { request } = decodeReview(review({ userInfo, dryRun: none, requestKind: none, requestResource: none }));

    expect(request.userInfo).toStrictEqual({});
    expect(Object.keys(request).filter((key) => /^(dryRun|request)/.test(key))).toEqual([]);
  });

  it.each([
    { commas: 3_000_000, code: 400 },
    { commas: 3_000_001, code: 413 },
  ])('a body with $commas commas is counted before it is parsed: $code', ({ commas, code }) => {
    expect(decodeReview(`${',0'.repeat(commas)}x`)).toMatchObject({ code });
  });

  it('keeps integers beyond 2^53 exact', () => {
    const text = review().replace('"containers":[]', '"big":9007199254740993');
    expect(decodeReview(text)).toMatchObject({ request: { object: { spec: { big: 9007199254740993n } } } });
  });

  it('an own `__proto__` of an object is data', () => {
    const text = review().replace('"containers":[]', '"__proto__":{"polluted":true}');
    const decoded = decodeReview(text);
    expect(decoded.kind).toBe('review');
    expect(Object.hasOwn(Object.prototype, 'polluted')).toBe(false);
  });

  it.each<readonly [string, string, RegExp]>([
    ['no body', '', /not JSON/],
    ['text that is not JSON', '{', /not JSON/],
    ['trailing text', `${review()}x`, /not JSON/],
    ['200,000 nested lists', '['.repeat(200_000), /not JSON/],
    ['a list', '[]', /not a JSON object/],
    ['null', 'null', /not a JSON object/],
    ['another kind', '{"kind":"Pod","apiVersion":"v1"}', /kind AdmissionReview/],
    [
      'another version',
      '{"kind":"AdmissionReview","apiVersion":"admission.k8s.io/v2","request":{}}',
      /admission\.k8s\.io\/v1beta1/,
    ],
    ['no request', '{"kind":"AdmissionReview","apiVersion":"admission.k8s.io/v1"}', /`request`/],
    ['a response only', '{"kind":"AdmissionReview","apiVersion":"admission.k8s.io/v1","response":{}}', /`request`/],
    ['no uid', review({ uid: undefined }), /request\.uid/],
    ['a uid that is a number', review({ uid: 7 }), /request\.uid/],
    ['no operation', review({ operation: undefined }), /request\.operation/],
    ['another operation', review({ operation: 'PATCH' }), /request\.operation/],
    ['no kind', review({ kind: undefined }), /request\.kind/],
    ['a kind without its name', review({ kind: { group: '', version: 'v1' } }), /request\.kind\.kind/],
    ['no resource', review({ resource: null }), /request\.resource/],
    ['an object that is a list', review({ object: [] }), /request\.object/],
    ['an object that is a string', review({ oldObject: 'x' }), /request\.oldObject/],
    ['a name that is a number', review({ name: 1 }), /request\.name/],
    ['a dryRun that is a string', review({ dryRun: 'yes' }), /request\.dryRun/],
    ['groups that are not a list', review({ userInfo: { groups: 'admins' } }), /userInfo\.groups/],
    ['extra that is not a list', review({ userInfo: { extra: { a: 'b' } } }), /userInfo\.extra/],
    ['a group that is a number', review({ userInfo: { groups: ['admins', 7] } }), /userInfo\.groups/],
    ['extra that is a list', review({ userInfo: { extra: [] } }), /userInfo\.extra` is not an object/],
    ['a user that is a string', review({ userInfo: 'jane' }), /request\.userInfo/],
  ])('%s is refused with 400', (_, text, message) => {
    expect(decodeReview(text)).toMatchObject({ kind: 'rejection', code: 400, message: expect.stringMatching(message) });
  });
});

it('a review that nests too deeply is a 413', () => {
  const deep = `${'['.repeat(2_000)}1.5${']'.repeat(2_000)}`;
  const text = review().replace('"containers":[]', `"deep":${deep}`);
  expect(decodeReview(text)).toMatchObject({ kind: 'rejection', code: 413, message: expect.stringMatching(/nests/) });
});

describe('encodeReview', () => {
  const encoded = (answer: Outcome, apiVersion = 'admission.k8s.io/v1') => {
    const decoded = decodeReview(review({}, apiVersion));
    if (decoded.kind !== 'review') throw new Error('the fixture is not a review');
    return JSON.parse(encodeReview(decoded, answer)) as { readonly response: Record<string, unknown> };
  };
  const uid = '705ab4f5-6393-11e8-b7cc-42010a800002';
  const add: DiffOperation = { op: 'add', path: '/metadata/labels', value: { 'a€': 'ü' } };

  it('an admission has only `uid` and `allowed`', () => {
    expect(encoded(outcome())).toEqual({
      kind: 'AdmissionReview',
      apiVersion: 'admission.k8s.io/v1',
      response: { uid, allowed: true },
    });
  });

  it('the response has the version of the request', () => {
    expect(encoded(outcome(), 'admission.k8s.io/v1beta1')).toMatchObject({ apiVersion: 'admission.k8s.io/v1beta1' });
  });

  it('a patch is base64 of UTF-8, with its type', () => {
    const { response } = encoded(outcome({}, { patch: [add] }));
    expect(response['patchType']).toBe('JSONPatch');
    expect(JSON.parse(Buffer.from(String(response['patch']), 'base64').toString('utf8'))).toEqual([add]);
  });

  it('a request without an object gets no patch: the API server would fail it whatever the `failurePolicy`', () => {
    const decoded = decodeReview(review({ operation: 'DELETE', object: null }));
    if (decoded.kind !== 'review') throw new Error('the fixture is not a review');
    expect(encodeReview(decoded, outcome({}, { patch: [add] }))).not.toContain('patch');
  });

  it('an empty patch is left out, with its type', () => {
    expect(Object.keys(encoded(outcome({}, { patch: [] })).response)).toEqual(['uid', 'allowed']);
  });

  it('an admission has no status, and a denial needs none', () => {
    expect(encoded(outcome({ status: { message: 'no' } })).response).toEqual({ uid, allowed: true });
    expect(encoded(outcome({ allowed: false })).response).toEqual({ uid, allowed: false });
  });

  it('a denial has a status and no patch', () => {
    const status = { metadata: {}, status: 'Failure' as const, message: 'no', reason: 'Invalid', code: 422 };
    expect(encoded(outcome({ allowed: false, status }, { patch: [add] })).response).toEqual({
      uid,
      allowed: false,
      status,
    });
  });

  it.each([
    [undefined, 400],
    [0, 400],
    [200, 400],
    [399, 400],
    [400, 400],
    [599, 599],
    [600, 400],
    [1000, 400],
  ])('the code %s of a denial becomes %s', (code, expected) => {
    const status = { message: 'no', ...(code === undefined ? {} : { code }) };
    expect(encoded(outcome({ allowed: false, status })).response['status']).toMatchObject({ code: expected });
  });

  it('warnings of policies stay as they were raised, for the API server to filter; annotation keys lose their slash, which the API server would drop them for', () => {
    const long = `${'p'.repeat(80)}/key`;
    const auditAnnotations = {
      'validation.policy.admission.k8s.io/validation_failure': '[]',
      'my-policy/owner': 'a',
      [long]: 'b',
    };
    const rawWarnings = ["Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': two\nlines", 'a', 'a'];
    const { response } = encoded(outcome({ warnings: [], rawWarnings, auditAnnotations }));
    expect(response['warnings']).toEqual(rawWarnings);
    const keys = Object.keys(response['auditAnnotations'] as object);
    expect(keys.slice(0, 2)).toEqual(['validation_failure', 'my-policy.owner']);
    expect(keys[2]).toMatch(/^p{54}\.[0-9a-f]{8}$/);
    expect(keys[2]).toHaveLength(63);
  });

  it("a warning of postern's own loses its line breaks, for which the API server would drop it", () => {
    const { response } = encoded(outcome({ warnings: [], rawWarnings: ['two\nlines'] }));
    expect(response['warnings']).toEqual(['two lines']);
  });
});

it.each([
  { name: 'the beginning of a review', text: review().slice(0, 150), head: { apiVersion: 'admission.k8s.io/v1' } },
  { name: 'another text', text: '{"kind":"Pod"}', head: undefined },
])('a denial can name its review by $name: $head', ({ text, head }) => {
  expect(headOf(text)).toEqual(head && { ...head, uid: '705ab4f5-6393-11e8-b7cc-42010a800002' });
});

it.each([
  { warnings: [], sent: undefined },
  { warnings: ['w'], sent: ['w'] },
])("postern's own denial has its status and the warnings $warnings", ({ warnings, sent }) => {
  const { response } = JSON.parse(encodeDenial({ apiVersion: 'v', uid: 'u' }, reject(413, 'too large'), warnings));
  const status = expect.objectContaining({ code: 413, message: 'postern: too large' });
  expect(response).toEqual({ uid: 'u', allowed: false, status, warnings: sent });
});
