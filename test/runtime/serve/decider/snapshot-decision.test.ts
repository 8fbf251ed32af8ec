import { describe, expect, it } from 'vitest';
import { isDenial, loadEngine } from '#runtime/admission';
import { decideBySnapshot } from '#runtime/serve/decider/snapshot-decision.ts';
import { compile, namespace, object, policy, requestOf } from '../../../support/fixtures/manifests.ts';

const NOW = Date.parse('2027-01-01T12:00:00Z');
const ANY = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }];
const matchConditions = [{ name: 'not-free', expression: "object.metadata.name != 'free'" }];
const forAll = (name, expression) =>
  policy(name, expression, { spec: { matchConstraints: { resourceRules: ANY }, matchConditions } });

/** No policy matches the object `free`, `bad` is denied without any, and `frozen` is denied by its namespace. */
const engine = loadEngine(
  compile([
    forAll('by-namespace', 'namespaceObject.metadata.labels.frozen != object.metadata.name'),
    forAll('by-name', "object.metadata.name != 'bad'"),
  ]),
);

const SNAPSHOT = {
  time: NOW - 5_000,
  namespaces: new Map([['shop', namespace('shop', { frozen: 'frozen' })]]),
  created: new Map([['shop', 0]]),
  params: new Map(),
  sender: { delayMs: 1_100 },
};
const SENDER_IS_AWAY = { time: NOW - 61_000 };
const LIST_FAILS = { sender: { failure: 'forbidden' } };

/** The Role with which a sync gives the sender its permissions back. */
const REPAIR = {
  name: 'postern-facts',
  kind: { group: 'rbac.authorization.k8s.io', version: 'v1', kind: 'Role' },
  resource: { group: 'rbac.authorization.k8s.io', version: 'v1', resource: 'roles' },
};
const routingsFor = (namespace) => [{ facts: { params: [{ apiVersion: 'v1', resource: 'configmaps', namespace }] } }];

async function decideWith({ name = 'web', place = 'shop', snapshot = {}, reference, request, question, ...webhook }) {
  const stored = {
    reference: { id: 'a', etag: 'etag', maxAgeSeconds: 60, ...reference },
    snapshot: snapshot ? { ...SNAPSHOT, ...snapshot } : undefined,
    now: NOW,
  };
  const sent = { ...requestOf(object('ConfigMap', name, place)), ...request };
  const { failsOpen = false, isStrict = true } = webhook;

  const { result, ...rest } = await decideBySnapshot(
    { engine, phase: 'validate', request: sent, ...question },
    stored,
    { failsOpen, isStrict: () => isStrict },
    routingsFor(place),
  );
  const verdict = isDenial(result) ? 'denied' : { decided: 'admitted', undecided: 'undecided' }[result.kind];
  return { verdict, says: result.message ?? result.outcome.verdict.rawWarnings.join(), ...rest };
}

const LAST_STATE = 'decided by the last state';

it.each([
  { case: 'a compliant object', verdict: 'admitted' },
  { case: 'a violator', name: 'frozen', verdict: 'denied' },
  {
    case: 'a new namespace',
    place: 'new',
    failsOpen: true,
    verdict: 'denied',
    says: "policy 'by-namespace' needs the namespace `new`",
  },
  { case: 'a new namespace, for a policy that only warns', place: 'new', isStrict: false, verdict: 'undecided' },
  {
    case: 'no sender, failing open',
    snapshot: SENDER_IS_AWAY,
    failsOpen: true,
    verdict: 'undecided',
    says: LAST_STATE,
  },
  {
    case: 'no sender, failing open, a violator',
    name: 'frozen',
    snapshot: SENDER_IS_AWAY,
    failsOpen: true,
    verdict: 'denied',
    says: LAST_STATE,
  },
  {
    case: 'no sender, failing closed',
    snapshot: SENDER_IS_AWAY,
    verdict: 'undecided',
    says: 'older than the 60 seconds',
  },
  { case: 'no sender, failing closed, a violator', name: 'frozen', snapshot: SENDER_IS_AWAY, verdict: 'undecided' },
  {
    case: 'a failing list, failing closed',
    snapshot: LIST_FAILS,
    verdict: 'undecided',
    says: 'cannot renew its facts',
  },
  {
    case: 'a failing list, failing closed, a violator',
    name: 'frozen',
    snapshot: LIST_FAILS,
    verdict: 'denied',
    says: LAST_STATE,
  },
  {
    case: 'the reserve, a violator',
    name: 'frozen',
    snapshot: SENDER_IS_AWAY,
    reference: { isFromReserve: true },
    failsOpen: true,
    verdict: 'undecided',
  },
  {
    case: 'a repair',
    request: REPAIR,
    name: 'frozen',
    snapshot: LIST_FAILS,
    verdict: 'admitted',
    says: 'pass undecided',
  },
  { case: 'a repair, failing open', request: REPAIR, snapshot: LIST_FAILS, failsOpen: true, verdict: 'undecided' },
  { case: 'a repair that current facts deny', request: REPAIR, name: 'frozen', verdict: 'denied' },
  { case: 'a repair, which another read can decide', request: REPAIR, snapshot: null, verdict: 'undecided' },
  { case: 'a repair in a new namespace', request: REPAIR, place: 'new', verdict: 'denied' },
])(
  'old or missing facts admit nothing but their own repair: $case is $verdict',
  async ({ verdict, says = '', ...row }) => {
    expect(await decideWith(row)).toMatchObject({ verdict, says: expect.stringContaining(says) });
  },
);

describe('a review waits for a newer snapshot only if that can change a denial', () => {
  const awaiting = (completeUntil, more) => ({
    awaited: { completeUntil, delayMs: 1_100, isRepeatable: true, ...more },
  });

  it.each([
    { case: 'no fact is read', name: 'free', place: '' },
    { case: 'a policy denies by the object alone', name: 'bad' },
    { case: 'a policy denies before a missing fact is read', name: 'bad', place: 'new' },
    { case: 'the request is admitted', use: { isEvicted: false } },
    { case: 'the snapshot was evicted', snapshot: null, use: { isEvicted: true } },
    { case: 'an old source denies', name: 'frozen', snapshot: LIST_FAILS, use: { isEvicted: false } },
    { case: 'a current source denies', name: 'frozen', use: awaiting(NOW - 5_000) },
    {
      case: 'the clock of the sender is a second ahead',
      name: 'frozen',
      snapshot: { time: NOW + 1_000 },
      use: awaiting(NOW + 1_000),
    },
    { case: 'it is further ahead', name: 'frozen', snapshot: { time: NOW + 1_001 }, use: awaiting(0) },
    { case: 'the namespace is new', place: 'new', use: awaiting(0, { delayMs: undefined }) },
    {
      case: 'the policies verify images',
      name: 'frozen',
      question: { images: {} },
      use: awaiting(NOW - 5_000, { isRepeatable: false }),
    },
  ])('$case', async ({ use, ...row }) => {
    const { snapshotUse, snapshot } = await decideWith(row);
    expect({ snapshotUse, snapshot }).toEqual({ snapshotUse: use, snapshot: use && 'etag' });
  });
});
