/** Faults of a sender that the judge must not excuse. They cannot be planted in a result alone, so the evidence is made up too. */
import { describe, expect, it } from 'vitest';
import { differenceOf } from './differences.ts';
import { UPGRADE } from './faults.ts';
import { FACTS } from './story.ts';

const NOW = 10_000_000;
const FIRST = FACTS.map((change) => ({ change, value: '3', at: 0 }));
const REQUEST = { request: {}, sentAt: NOW, tookMs: 20, warnings: [], audited: [], failedOpen: [], changes: FIRST };
const ADMITTED = { ...REQUEST, stored: {} };
const DENIED = { ...REQUEST, denial: "ValidatingAdmissionPolicy 'validate-label' denied request: above the limit" };

/** The row of the difference; `none` for one without a row. */
async function rowOf(native, joined, snapshot, fault, cluster = {}) {
  const facts = Object.fromEntries(FACTS.map((fact) => [fact, '3']));
  const difference = await differenceOf(native, joined, fault, {
    wasThrottled: () => false,
    readsFact: () => true,
    mayBeSkipped: (name) => name.startsWith('ignore-'),
    snapshotsOf: async () => [{ facts, time: NOW, failing: [], replacedAt: Number.POSITIVE_INFINITY, ...snapshot }],
    nativeUnder: async ({ label }) => (label === '3' ? ADMITTED : DENIED),
    ...cluster,
  });
  return difference && (difference.row ?? 'none');
}

it('a change that a later snapshot lacks is lost, and not late', async () => {
  const after = (agoMs) => ({ ...ADMITTED, changes: [...FIRST, { change: 'label', value: '1', at: NOW - agoMs }] });

  expect(await rowOf(DENIED, after(4_000), { time: NOW - 5_000 })).toBe('slow sender');
  expect(await rowOf(DENIED, after(300_000), { time: NOW - 5_000 })).toBe('none');
});

it.each([
  ['the sender is away for an hour', { time: NOW - 3_600_000 }],
  ['a conversion fails', { failing: ['Limit params'] }],
])('while %s, an admission needs its warning', async (fault, snapshot) => {
  const warned = { ...ADMITTED, warnings: ['postern: decided by the last state of the source "Limit params"'] };

  expect(await rowOf(ADMITTED, warned, snapshot, fault)).toBe('old source');
  expect(await rowOf(ADMITTED, ADMITTED, snapshot, fault)).toBe('none');
  expect(await rowOf(ADMITTED, ADMITTED, {}, fault)).toBeUndefined();
});

const changed = (fact, agoMs) => ({ changes: [...FIRST, { change: fact, value: '1', at: NOW - agoMs }] });
const skipping = (policy) => `postern: policy '${policy}' was not decided: it needs the namespace`;
const SLOW_STORE =
  'postern: the facts may be out of date by up to 9 seconds, because the function could not read a newer snapshot from the store: no answer in time';
const LAGGING =
  'postern: the source "namespaces" may be out of date by up to 40 seconds, because the cluster\'s sender has not caught up with the API server';
const LAST_STATE = 'postern: decided by the last state of the source "namespaces"';
const AWAY = 'the sender is away for an hour';
const EXPIRED = { time: NOW - 3_600_000 };
const STALE = { time: NOW - 9_000, replacedAt: NOW - 4_000 };
const THROTTLED = { cluster: { wasThrottled: () => true } };
const ALWAYS_DENIES = { cluster: { nativeUnder: async () => DENIED } };

it.each([
  ['a denial', DENIED],
  ['another patch', { ...ADMITTED, stored: { annotations: { a: 'b' } } }],
])('%s that no fact explains is replayed if it warns of the store, and else is a fault', async (_, joined) => {
  const rowWith = (warnings) => rowOf(ADMITTED, { ...joined, warnings }, STALE);

  expect([await rowWith([SLOW_STORE]), await rowWith([])]).toEqual(['unconfirmed', 'none']);
});

it('in an upgrade, a new namespace can be denied while that source fails, but no denial is skipped', async () => {
  const skipped = { ...ADMITTED, warnings: [skipping('validate-label')] };
  const refused = { ...REQUEST, denial: "the namespace is not in the cluster's facts yet" };
  const failing = { facts: undefined, failing: ['namespaces'] };

  expect(await rowOf(ADMITTED, refused, failing, UPGRADE)).toBe('old source');
  expect(await rowOf(ADMITTED, refused, { ...failing, failing: ['RBAC'] }, UPGRADE)).toBe('none');
  expect(await rowOf(ADMITTED, refused, failing, undefined)).toBe('none');
  expect(await rowOf(DENIED, skipped, failing, UPGRADE, ALWAYS_DENIES.cluster)).toBe('none');
  expect(await rowOf(DENIED, ADMITTED, failing, UPGRADE, ALWAYS_DENIES.cluster)).toBe('none');
});

it('in an upgrade, a failing source excuses only its own facts', async () => {
  const joined = { ...ADMITTED, ...changed('label', 60_000), warnings: [LAST_STATE] };

  expect(await rowOf(DENIED, joined, { failing: ['namespaces'] }, UPGRADE)).toBe('old source');
  expect(await rowOf(DENIED, joined, { failing: ['Limit params (v1)'] }, UPGRADE)).toBe('none');
});

/** By row: evidence that proves it for "native denies, we admit", and what takes the proof away, by another cause. */
const EXCUSES = [
  [
    'throttled call',
    { ...THROTTLED, joined: { failedOpen: ['validating'] } },
    {
      'a repetition was answered': { joined: { failedOpen: [] } },
      'only a mutating call was lost': { joined: { failedOpen: ['mutating'] } },
      'the call failed for another reason': { cluster: { wasThrottled: () => false } },
    },
  ],
  [
    'late answer',
    { joined: { tookMs: 5_000, failedOpen: ['validating'] } },
    {
      'the slow answer arrived': { joined: { failedOpen: [] } },
      'the call failed at once': { joined: { tookMs: 20 } },
    },
  ],
  [
    'old fact',
    { joined: changed('label', 1_000) },
    {
      'another fact has changed': { joined: changed('named', 1_000), ...ALWAYS_DENIES },
      'the old fact denies too': ALWAYS_DENIES,
    },
  ],
  [
    'slow sender',
    { joined: changed('label', 8_000), snapshot: { time: NOW - 9_000 } },
    {
      'the store had a newer snapshot': { snapshot: STALE },
      'the snapshot is dated after the change': { snapshot: { time: NOW - 4_000 } },
      'the old fact denies too': ALWAYS_DENIES,
    },
  ],
  [
    'slow sender',
    { joined: { ...changed('label', 35_000), warnings: [LAGGING] } },
    { 'a source lags without a warning': { joined: { warnings: [] } }, 'the lagging fact denies too': ALWAYS_DENIES },
  ],
  [
    'slow sender',
    {
      joined: {
        changes: changed('label', 0).changes.map((step) => ({ ...step, at: NOW - 500 })),
        warnings: [skipping('ignore-label')],
      },
      snapshot: { facts: undefined },
      native: { denial: DENIED.denial.replace('validate-', 'ignore-') },
      ...ALWAYS_DENIES,
    },
    {
      'the policy that denies was not skipped': { native: { denial: DENIED.denial } },
      'a policy that must deny was skipped': {
        native: { denial: DENIED.denial },
        joined: { warnings: [skipping('validate-label')] },
      },
      'it was skipped in silence': { joined: { warnings: [] } },
    },
  ],
  [
    'slow store',
    { joined: { ...changed('label', 8_000), warnings: [SLOW_STORE] }, snapshot: STALE },
    { 'there is no warning': { joined: { warnings: [] } }, 'the old fact denies too': ALWAYS_DENIES },
  ],
  [
    'slow store',
    {
      joined: { tookMs: 4_400, warnings: [skipping('validate-label'), SLOW_STORE] },
      snapshot: { ...STALE, time: -1, facts: undefined },
      ...ALWAYS_DENIES,
    },
    {
      'the warning does not name the store': { joined: { warnings: [skipping('validate-label')] } },
      'the instance did not wait': { joined: { tookMs: 20 } },
      'another policy was skipped': { joined: { warnings: [skipping('validate-named'), SLOW_STORE] } },
    },
  ],
  [
    'old source',
    { joined: { ...changed('label', 60_000), warnings: [LAST_STATE] }, snapshot: EXPIRED, fault: AWAY },
    {
      'an old source does not warn': { joined: { warnings: [] } },
      'a current snapshot has lost the change': { joined: { warnings: [] }, snapshot: { time: NOW } },
      'the last state denies too': ALWAYS_DENIES,
    },
  ],
];

describe.each(EXCUSES)('"native denies, we admit" as %s', (row, proven, otherCauses) => {
  const rowWith = (planted) => {
    const merged = (part) => ({ ...proven[part], ...planted[part] });
    const [native, joined] = [
      { ...DENIED, ...merged('native') },
      { ...ADMITTED, ...merged('joined') },
    ];
    return rowOf(native, joined, merged('snapshot'), proven.fault, merged('cluster'));
  };

  it('is excused with its proof', async () => {
    expect(await rowWith({})).toBe(row);
  });

  it.each(Object.entries(otherCauses))('is a fault if %s', async (_, planted) => {
    expect(await rowWith(planted)).toBe('none');
  });
});
