import { expect, it } from 'vitest';
import { inOrderOfTime } from '#fleet/report/merge-batches.ts';

it('records of the same time are sorted by their content, in whatever order their fields were written', () => {
  const time = '2027-01-01T00:00:00Z';
  const violations = [
    { name: 'web-b', policy: 'tags', time },
    { policy: 'tags', name: 'web-a', time },
  ];

  const sorted = inOrderOfTime({ violations }, () => true);

  expect(sorted.violations.map(({ name }) => name)).toEqual(['web-a', 'web-b']);
});
