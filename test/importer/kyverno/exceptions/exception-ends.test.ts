/** A PolicyException that ends, or that cannot be translated, never becomes a permanent one, and never costs its policy. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { clusterPolicy, document, NEEDS_TEAM, pod, yaml } from '../../documents.ts';
import { engineFor } from '../../imported-engine.ts';

const NOW = Date.parse('2027-01-10T00:00:00Z');
const PODS =
  'matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}';
const IN_SHOP = 'match: {any: [{resources: {kinds: [Pod], namespaces: [shop]}}]}';

const withMetadata = (exception, metadata) => ({
  ...exception,
  metadata: { name: 'e', namespace: 'shop', ...yaml(metadata) },
});
const classic = (metadata, spec = IN_SHOP) =>
  withMetadata(
    document('kyverno.io/v2', 'PolicyException', `exceptions: [{policyName: p, ruleNames: [r]}], ${spec}`),
    metadata,
  );
const inCel = (spec, kind = 'ValidatingPolicy') =>
  withMetadata(
    document(
      'policies.kyverno.io/v1',
      'PolicyException',
      `policyRefs: [{name: p, kind: ${kind}}], matchConditions: [{name: a, expression: "request.namespace == 'shop'"}], ${spec}`,
    ),
    '',
  );
const ttl = (value, more = '') => `labels: {cleanup.kyverno.io/ttl: "${value}"}, ${more}`;

const CLASSIC = clusterPolicy(NEEDS_TEAM);
const CEL = document('policies.kyverno.io/v1', 'ValidatingPolicy', `${PODS}, validations: [{expression: "false"}]`);
const CREATED = 'creationTimestamp: "2027-01-09T00:00:00Z"';
const entriesOf = (...documents) =>
  translate(
    documents.flatMap((one) => manifestOf(one).documents),
    false,
    NOW,
  );

it.each([
  ['a date', CLASSIC, classic(ttl('2027-03-01')), '2027-03-01T00:00:00Z'],
  ['a time', CLASSIC, classic(ttl('2027-03-01T123000Z')), '2027-03-01T12:30:00Z'],
  ['days since its creation', CLASSIC, classic(ttl('2d', CREATED)), '2027-01-11T00:00:00Z'],
  ['hours in a file', CLASSIC, classic(ttl('1h30m')), '2027-01-10T01:30:00Z'],
  ['expiresAt', CEL, inCel('expiresAt: "2027-03-01T02:00:00+02:00"'), '2027-03-01T00:00:00Z'],
  [
    'the earlier of both',
    CEL,
    withMetadata(inCel('expiresAt: "2028-01-01T00:00:00Z"'), ttl('1w')),
    '2027-01-17T00:00:00Z',
  ],
])('an exception with %s holds until its end, and only for what it matches', (_, policy, exception, end) => {
  const allows = (now, object = pod()) =>
    engineFor([policy, exception], { importedAt: NOW, now })('validate', { object }).verdict.allowed;

  expect([allows(Date.parse(end) - 1), allows(Date.parse(end)), allows(NOW, pod('namespace: blog'))]).toEqual([
    true,
    false,
    false,
  ]);
});

it('an exception from a mutation ends too', () => {
  const documents = [clusterPolicy('mutate: {patchStrategicMerge: {metadata: {labels: {a: b}}}}'), classic(ttl('1d'))];
  const labelsAt = (now) =>
    engineFor(documents, { importedAt: NOW, now })('mutate', { object: pod() }).object.metadata.labels;

  expect([labelsAt(NOW), labelsAt(NOW + 86_400_000)]).toEqual([undefined, { a: 'b' }]);
});

it.each([
  [CLASSIC, classic(ttl('2025-03-01')), 'it ended at 2025-03-01T00:00:00Z', false],
  [CLASSIC, classic(ttl('12h', CREATED)), 'it ended at 2027-01-09T12:00:00Z', false],
  [CEL, inCel('expiresAt: "2025-03-01T00:00:00Z"'), 'it ended at', false],
  [CLASSIC, classic(ttl('2d')), 'counts from now', true],
  [CLASSIC, classic(ttl('soon')), 'neither a date nor a duration', true],
  [
    CEL,
    inCel('expiresAt: "2099-01-01T00:00:00Z", properties: {ticket: a}'),
    'becomes a document of kind Exception',
    true,
  ],
])('case %# has a note', (policy, exception, note, isAllowed) => {
  const engine = engineFor([policy, exception], { importedAt: NOW, now: NOW });

  expect(entriesOf(policy, exception).flatMap(({ notes }) => notes)).toContainEqual(expect.stringContaining(note));
  expect(engine('validate', { object: pod() }).verdict.allowed).toBe(isAllowed);
});

const BASELINE = clusterPolicy('validate: {podSecurity: {level: baseline, version: latest}}');
const BY_LABEL = 'match: {any: [{resources: {kinds: [Pod], namespaceSelector: {matchLabels: {a: b}}}}]}';

it.each([
  ['unknown field `until`', CEL, inCel('until: tomorrow')],
  ['unknown field `exclude`', CLASSIC, classic('', `${IN_SHOP}, exclude: {}`)],
  ['expected a time', CEL, inCel('expiresAt: tomorrow')],
  ['expected one of Kubernetes', CEL, inCel('evaluationMode: JSON')],
  ['only an exception from a whole rule', CEL, inCel('expiresAt: "2099-01-01T00:00:00Z", images: [a]')],
  [
    'only an exception from a whole rule',
    BASELINE,
    classic(ttl('2d'), `${IN_SHOP}, podSecurity: [{controlName: Host Namespaces}]`),
  ],
  ['cannot use `namespaceObject`', CLASSIC, classic(ttl('2d'), BY_LABEL)],
])('an exception is left out by itself: %s', (reason, policy, exception) => {
  const entries = entriesOf(policy, exception);

  expect(entries.flatMap(({ policies }) => policies)).toEqual(entriesOf(policy).flatMap(({ policies }) => policies));
  expect(entries.flatMap(({ source, refusal }) => (refusal ? [[source.manifest.kind, refusal.message]] : []))).toEqual([
    ['PolicyException', expect.stringContaining(reason)],
  ]);
});
