import { expect, it } from 'vitest';
import { withoutOwnRequests } from '#compiler/native/own-requests.ts';
import { SYNC_RULES } from '#fleet/operations/roles/rules.ts';

it('a native copy skips a sync for each webhook configuration that the sync may write, and for no other', () => {
  const writable = SYNC_RULES.filter(
    ({ resources, verbs }) => resources.includes('validatingwebhookconfigurations') && verbs.includes('delete'),
  ).flatMap(({ resourceNames }) => resourceNames);

  const policy = {
    matchConstraints: { resourceRules: [{ apiGroups: ['admissionregistration.k8s.io'] }] },
    matchConditions: [],
  };
  const [{ expression }] = withoutOwnRequests(policy, { usesFirstName: true }).matchConditions;
  const skipped = [...expression.source.matchAll(/request\.name in \['(.*?)'\]/g)].flatMap(([, names]) =>
    names.split("', '"),
  );

  expect(new Set(skipped)).toEqual(new Set(writable));
});
