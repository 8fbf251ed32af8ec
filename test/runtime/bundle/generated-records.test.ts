import { expect, it } from 'vitest';
import { hasGeneratedName, withoutGeneratedName } from '#runtime/bundle/generated-records.ts';

const POD = { operation: 'CREATE', resource: 'pods', name: 'web-5d8f7-x2k9z', workload: 'Deployment/web' };
const LONG = 'a'.repeat(63);

it.each([
  { name: 'a new Pod of a Deployment', record: POD, isGenerated: true },
  { name: 'a Job of a CronJob', record: { ...POD, resource: 'jobs.batch', name: 'web-29000000' }, isGenerated: true },
  {
    name: 'a Pod whose workload has a long name',
    record: { ...POD, name: `${LONG.slice(0, 58)}x2k9z`, workload: `Deployment/${LONG}` },
    isGenerated: true,
  },
  { name: 'an update', record: { ...POD, operation: 'UPDATE' }, isGenerated: false },
  { name: 'a Pod without a workload', record: { ...POD, workload: undefined }, isGenerated: false },
  { name: 'a Pod of another name', record: { ...POD, workload: 'Deployment/api' }, isGenerated: false },
  { name: 'a Pod of a StatefulSet', record: { ...POD, name: 'web-0' }, isGenerated: false },
  { name: 'a ConfigMap', record: { ...POD, resource: 'configmaps' }, isGenerated: false },
])('$name counts together with its siblings: $isGenerated', ({ record, isGenerated }) => {
  expect(hasGeneratedName(record)).toBe(isGenerated);
});

it('records that count together lose their name, also in the message', () => {
  const record = { name: 'web-1', message: 'web-1 is bad' };
  expect(withoutGeneratedName({ ...record, byWorkload: true })).toMatchObject({ name: '*', message: '* is bad' });
  expect(withoutGeneratedName(record)).toEqual(record);
});
