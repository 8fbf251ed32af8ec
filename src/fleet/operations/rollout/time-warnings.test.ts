import { expect, it } from 'vitest';
import { describeEndings } from './time-warnings.ts';

it('reminds once of an exception that several channels have, with a date that a person reads', () => {
  const exception = { name: 'node-agent', owner: 'team-a', expires: '2027-01-13T00:00:00Z' };
  const inChannels = ['dev', 'staging', 'stable'].map((channel) => ({ ...exception, channel }));
  const earlier = { ...exception, channel: 'old', expires: '2027-01-01T09:30:00Z' };

  expect(describeEndings([...inChannels, earlier], Date.parse('2027-01-08T00:00:00Z'))).toEqual([
    'node-agent of team-a in dev, staging, stable ends at 2027-01-13 00:00 UTC',
    'node-agent of team-a in old ended at 2027-01-01 09:30 UTC',
  ]);
});
