import { expect, it } from 'vitest';
import { compareShadow } from '#runtime/serve/steps/shadow.ts';

const ALLOWED = { kind: 'allowed', body: '{"allowed":true}' };
const DENIED = { kind: 'denied', body: '{"allowed":false}', subject: { reason: 'Invalid' } };
const failed = (message) => ({ kind: 'undecided', rejection: { message } });
const refused = (message) => ({ ...failed(message), kind: 'refused', body: '{}' });
const patched = (patch, policy, operations = 1) => ({
  kind: 'allowed',
  body: JSON.stringify({ patch, auditAnnotations: { patches: policy } }),
  findings: { patches: [{ policy }] },
  subject: { operations },
});
const warned = (warnings) => ({ kind: 'allowed', body: `{"warnings":${warnings}}`, subject: { warnings } });

async function compare(active, shadow) {
  const decider = { decide: async ({ digest }) => ({ trial: shadow })[digest] };
  return compareShadow(decider, { cluster: 'prod', phase: 'validate', digest: 'enforced' }, 'trial', active);
}

it.each([
  { name: 'the same response', active: ALLOWED, shadow: ALLOWED },
  { name: 'the same error', active: failed('why'), shadow: failed('why') },
  { name: 'the same patch by a renamed policy', active: patched('a', 'old'), shadow: patched('a', 'new') },
  { name: 'an overload of the enforced policies', active: { ...DENIED, isOverloaded: true }, shadow: ALLOWED },
  { name: 'an overload of the shadow', active: ALLOWED, shadow: { ...DENIED, isOverloaded: true } },
])('no difference is logged for $name', async ({ active, shadow }) => {
  expect(await compare(active, shadow)).toBeUndefined();
});

it.each([
  { active: ALLOWED, shadow: DENIED, logged: { active: 'allowed', shadow: 'denied (Invalid)' } },
  { active: ALLOWED, shadow: failed('why'), logged: { active: 'allowed', shadow: 'undecided' } },
  { active: failed('why'), shadow: failed('else'), logged: { active: 'undecided', shadow: 'undecided' } },
  { active: refused('why'), shadow: failed('why'), logged: { active: 'undecided', shadow: 'undecided' } },
  { active: failed('why'), shadow: refused('why'), logged: { active: 'undecided', shadow: 'undecided' } },
  {
    active: patched('a', 'p'),
    shadow: patched('b', 'p', 2),
    logged: { active: 'allowed, 1 change', shadow: 'allowed, 2 changes' },
  },
  { active: warned(1), shadow: warned(3), logged: { active: 'allowed, 1 warning', shadow: 'allowed, 3 warnings' } },
])('a difference is logged as $logged', async ({ active, shadow, logged }) => {
  expect(await compare(active, shadow)).toMatchObject({
    event: 'shadow',
    cluster: 'prod',
    phase: 'validate',
    ...logged,
  });
});
