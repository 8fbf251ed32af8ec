import { expect, it } from 'vitest';
import { explainedDenial } from '#runtime/admission/explained-denial.ts';

const STATUS = { message: 'denied', details: { causes: [{ message: 'denied' }] } };
const deny = (policy, message = 'no', more = {}) => ({ policy, action: 'Deny', message, ...more });
const error = (policy, message = 'failed', more = {}) => deny(policy, message, { action: 'Error', ...more });

/** Policies whose names begin with `helped` have the same help. */
function explain(decisions, { status = STATUS, rawWarnings = [], mayBeHidden = false } = {}) {
  const helpOf = (policy) => (policy.startsWith('helped') ? { contact: 'ops' } : undefined);
  return explainedDenial({ verdict: { allowed: false, status, rawWarnings }, decisions }, { helpOf, mayBeHidden });
}

it.each([
  { policy: 'helped', message: 'denied (ask ops)' },
  { policy: 'plain', message: 'denied' },
])('the denial by the policy $policy reads "$message", also in its causes', ({ policy, message }) => {
  expect(explain([deny(policy)]).status).toEqual({ message, details: { causes: [{ message }] } });
});

it.each([
  { name: 'no policy has denied', decisions: [], status: STATUS },
  { name: 'it has no cause', decisions: [deny('helped'), deny('b')], status: { message: 'no such namespace' } },
])('a status stays as it is if $name', ({ decisions, status }) => {
  expect(explain(decisions, { status })).toEqual({ allowed: false, status, rawWarnings: [] });
});

const TOO_LARGE = expect.stringMatching(/^Denied by 'a': the object is too large to be checked/);
const COSTLY = 'operation cancelled: actual cost limit exceeded';

it.each([
  { name: 'one reason', decisions: [deny('a')], warnings: [] },
  {
    name: 'a second reason',
    decisions: [deny('a'), deny('b', 'no', { check: 'c' })],
    warnings: ["Denied by 'b': no [c]"],
  },
  {
    name: 'a reason that another webhook may hide',
    decisions: [deny('helped')],
    mayBeHidden: true,
    warnings: ["Denied by 'helped': no (ask ops)"],
  },
  { name: 'one reason from two bindings', decisions: [deny('a'), deny('a')], warnings: [] },
  { name: 'a warning', decisions: [deny('a'), deny('b', 'no', { action: 'Warn' })], warnings: [] },
  { name: 'an error', decisions: [deny('a'), error('b')], warnings: ["Denied by 'b': failed"] },
  { name: 'an ignored error', decisions: [deny('a'), error('b', 'failed', { ignored: true })], warnings: [] },
  { name: 'an error after a reason of its policy', decisions: [deny('a'), error('a')], warnings: [] },
  {
    name: 'the help of the status',
    decisions: [deny('helped'), deny('helped-2')],
    warnings: ["Denied by 'helped-2': no"],
  },
  {
    name: 'one help for two further reasons',
    decisions: [deny('a'), deny('helped'), deny('helped-2')],
    warnings: ["Denied by 'helped': no (ask ops)", "Denied by 'helped-2': no"],
  },
  { name: 'an exceeded cost', decisions: [error('a', COSTLY)], warnings: [TOO_LARGE] },
  { name: 'a message that only reads like it', decisions: [deny('a', COSTLY)], warnings: [] },
  { name: 'a line break', decisions: [deny('a'), deny('b', 'x\ny')], warnings: ["Denied by 'b': x y"] },
  {
    name: '400 characters',
    decisions: [deny('a'), deny('b', 'x'.repeat(400))],
    warnings: [expect.stringMatching(/ x{400}$/)],
  },
  {
    name: 'a cut in an emoji',
    decisions: [deny('a'), deny('b', `${'x'.repeat(399)}😀`)],
    warnings: [expect.stringMatching(/ x{399}…$/)],
  },
])('the user learns each further reason once: $name', ({ decisions, mayBeHidden, warnings }) => {
  expect(explain(decisions, { mayBeHidden }).rawWarnings).toEqual(warnings);
});

it.each([
  { room: 34, last: "Denied by 'c': no" },
  { room: 33, last: 'Denied by 1 more: `postern check` lists all reasons' },
])('with $room characters left of 3,500, the warnings end with "$last"', ({ room, last }) => {
  const own = 'w'.repeat(3_500 - room);
  const { rawWarnings } = explain([deny('a'), deny('b'), deny('c')], { rawWarnings: [own] });
  expect(rawWarnings).toEqual([own, "Denied by 'b': no", last]);
});
