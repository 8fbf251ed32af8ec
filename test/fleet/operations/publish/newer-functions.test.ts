import { expect, it } from 'vitest';
import { requireCelFunctions } from '#fleet/operations/publish/newer-functions.ts';
import { compile, NOT_BAD, policy } from '../../../support/fixtures/manifests.ts';

const [PLAIN, MASK] = [NOT_BAD, "cidr('10.0.0.0/8').isMask()"].map((expression) =>
  compile(policy('a', expression), { kubernetes: '1.38' }),
);
const OLD = { status: 200, text: '{"documents":9}' };

it.each([
  { when: 'no policy calls it', next: PLAIN, answer: OLD, error: undefined },
  { when: 'the channel calls it already', current: MASK, answer: OLD, error: undefined },
  { when: 'the function has it', answer: { status: 200, text: '{"kubernetes":"1.38"}' }, error: undefined },
  { when: 'the function lacks it', current: PLAIN, answer: OLD, isDeployed: true, error: 'It lacks `isMask`' },
  { when: 'the function fails', answer: { status: 503, text: '{"kubernetes":"1.38"}' }, error: 'add --deployed' },
  { when: 'a proxy answers', answer: { status: 200, text: '<html>' }, error: 'add --deployed' },
  { when: 'nothing answers', error: 'add --deployed' },
  { when: 'nothing answers, with --deployed', isDeployed: true, error: undefined },
])('`isMask` is refused or not when $when', async ({ next = MASK, current, answer, isDeployed, error }) => {
  const fleet = { project: {}, isDeployed, call: async () => answer ?? Promise.reject(new Error('no answer')) };

  const message = await requireCelFunctions(fleet, next, current).catch((thrown) => thrown.message);

  expect(message).toEqual(error && expect.stringContaining(error));
});
