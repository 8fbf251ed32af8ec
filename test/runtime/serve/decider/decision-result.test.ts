import { expect, it } from 'vitest';
import { withRemark } from '#runtime/serve/decider/decision-result.ts';

const decided = (verdict) => ({ kind: 'decided', outcome: { verdict } });

it.each([
  {
    name: 'an admission',
    before: decided({ rawWarnings: ['w'] }),
    after: decided({ rawWarnings: ['postern: old', 'w'] }),
  },
  {
    name: 'a denial',
    before: decided({ rawWarnings: [], status: { message: 'no' } }),
    after: decided({ rawWarnings: ['postern: old'], status: { message: 'no (postern: old)' } }),
  },
  { name: 'an undecided result', before: { kind: 'undecided' }, after: { kind: 'undecided' } },
])('a remark reaches the user of $name', ({ before, after }) => {
  expect(withRemark(before, 'old')).toStrictEqual(after);
});
