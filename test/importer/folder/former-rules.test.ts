/** Under `applyRules: One`, the first rule that applies ends a policy. Each rule here applies to each ConfigMap. */
import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { withFormerRules } from '#importer/folder/former-rules.ts';
import { createMove, forbidding, policyOf, withSpec } from '../../scenarios/migration/world.ts';

/** `All ab` is a policy with the rules `a` and `b`. */
function policyFrom(version) {
  const [applyRules, names] = version.split(' ');
  return withSpec(policyOf('team', ...[...names].map((name) => forbidding(name))), { applyRules });
}

it.each([
  ['a former rule switches no present one off', ['All ab', 'One b'], 'ab'],
  ['nor does one that came first before', ['One ab', 'One b'], 'ab'],
  ['present rules still end the policy', ['All abc', 'One bc'], 'ab'],
  ['a former rule that never ran does not begin to', ['One ab', 'One a'], 'a'],
  ['nor does it when the others all run', ['One abc', 'All ac'], 'ac'],
  ['a former rule stays as it was through later updates', ['All ab', 'One b', 'One cb'], 'ac'],
  ['also after the setting has gone', ['One abc', 'All ac', 'All c'], 'ac'],
  ['a rule that comes back is a present one', ['All ab', 'One b', 'One ba'], 'b'],
])('%s', async (_, [first, ...later], denying) => {
  const clusters = { eu: [policyFrom(first)] };
  const move = createMove(clusters);
  await move.runImport();

  for (const version of later) {
    clusters.eu = [policyFrom(version)];
    await move.runImport();
  }
  await move.runImport({ isOffline: true });
  await move.sync();

  const verdicts = await Promise.all([...'abc'].map((rule) => move.denies('eu', { rule, value: 'bad', name: 'web' })));
  expect([...'abc'].filter((_, index) => verdicts[index]).join('')).toBe(denying);
});

it('a policy without `applyRules: One` is saved without a mark', () => {
  const [saved, found] = ['All ab', 'All b'].flatMap((version) => manifestOf(policyFrom(version)).documents);

  expect(withFormerRules(saved, found).object.metadata).toEqual({ name: 'team' });
});
