import { expect, it } from 'vitest';
import { checkPolicyName, extentWarnings, policyNamed } from '#fleet/operations/publish/suspended-name.ts';
import { compile, mutation, NATIVE, NOT_BAD, object, policy, withParam } from '../../../support/fixtures/manifests.ts';

const bindingOf = ([, binding], name) => ({ ...binding, metadata: { name } });
const withLimits = (name, more) =>
  policy(name, NOT_BAD, { ...withParam({ selector: {}, namespace: 'shop' }), ...more });
const PARAMS = [object('ConfigMap', 'small', 'shop'), object('ConfigMap', 'large', 'shop')];
const COPIED = compile([withLimits('plain'), withLimits('limits', NATIVE), ...PARAMS]);

it.each([
  { typed: 'limits', bundles: [undefined, COPIED], policy: 'limits' },
  { typed: 'limits.shop.large', bundles: [undefined, COPIED], policy: 'limits' },
  { typed: 'plain.shop.large', bundles: [COPIED], policy: 'plain.shop.large' },
  { typed: 'limits.shop.other', bundles: [COPIED], policy: 'limits.shop.other' },
  {
    typed: 'limits.shop.small',
    bundles: [COPIED, compile([policy('a'), mutation('limits.shop.small')])],
    policy: 'limits.shop.small',
  },
])('the name $typed suspends $policy', ({ typed, bundles, policy: meant }) => {
  expect(policyNamed(bundles, typed)).toBe(meant);
});

it.each([
  { suspended: 'one validation', manifests: [policy('a'), policy('b'), mutation('c')], warnings: [] },
  { suspended: 'a native copy', manifests: [policy('a')], typed: 'a.shop.small', warnings: [/whole policy/] },
  { suspended: 'a mutation', manifests: [mutation('a'), policy('b')], warnings: [/no longer get its patch/] },
  {
    suspended: 'a shared name',
    manifests: [policy('a'), mutation('a')],
    warnings: [/both are suspended/, /its patch/],
  },
  {
    suspended: 'two bindings',
    manifests: [policy('a'), bindingOf(policy('a'), 'second')],
    warnings: [/all bindings.*a, second/],
  },
])('says what else goes off with $suspended', ({ manifests, typed = 'a', warnings }) => {
  expect(extentWarnings([undefined, compile(manifests)], 'a', typed)).toEqual(
    warnings.map((text) => expect.stringMatching(text)),
  );
});

const PUBLISHED = compile([
  policy('latest-tag'),
  policy('pods-one'),
  policy('pods-two'),
  bindingOf(policy('latest-tag'), 'pods'),
]);

it.each([
  { typed: 'latest-tga', hint: 'did you mean `latest-tag`?' },
  { typed: 'pods', hint: 'did you mean `latest-tag`?' },
  { typed: 'pods-', hint: 'each needs its own command: `pods-one`, `pods-two`' },
  { typed: 'pods-on', hint: 'did you mean `pods-one`?' },
  { typed: 'something-else', hint: 'a denial and `postern why` name the policy' },
])('the unknown name $typed is refused with: $hint', ({ typed, hint }) => {
  expect(() => checkPolicyName([PUBLISHED], typed)).toThrow(hint);
});

it('with a lost bundle, only an unknown name gets a warning', () => {
  expect(checkPolicyName([PUBLISHED, undefined], 'latest-tag')).toEqual([]);
  expect(checkPolicyName([PUBLISHED, undefined], 'other')).toEqual([expect.stringContaining('not checked')]);
});
