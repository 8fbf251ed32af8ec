import { expect, it } from 'vitest';
import { warningText } from '#engine/policy';
import { quietWarnings, sortedWarnings } from '#runtime/admission/quiet-warnings.ts';

const noted = (message, name) => `${message} (allowed by exception '${name}' until 2027-06-01T00:00:00Z)`;
const EXCEPTED = warningText('p', 'b', noted('no', 'e'));
const PLAIN = warningText('p', 'b', 'no');

it.each([
  {
    name: 'an excepted violation',
    decision: { message: noted('no', 'e') },
    sent: [EXCEPTED, EXCEPTED],
    real: [],
    excepted: [EXCEPTED],
  },
  { name: 'a plain warning', decision: { message: 'no' }, sent: [PLAIN], real: [PLAIN], excepted: [] },
  {
    name: 'a message that imitates the note',
    decision: { message: 'no' },
    sent: [EXCEPTED],
    real: [EXCEPTED],
    excepted: [],
  },
  {
    name: 'the note of an audit',
    decision: { message: noted('no', 'e'), action: 'Audit' },
    sent: [EXCEPTED],
    real: [EXCEPTED],
    excepted: [],
  },
])('only what an exception covers may be summed up: $name', ({ decision, sent, real, excepted }) => {
  const decisions = [{ policy: 'p', binding: 'b', action: 'Warn', ...decision }];
  expect(sortedWarnings({ verdict: { rawWarnings: sent }, decisions })).toEqual({ real, excepted });
});

const ofLength = (length) => noted('', 'e').padStart(length, 'x');

it.each([
  { name: 'two', excepted: [noted('1', 'a'), noted('2', 'b')] },
  {
    name: 'three',
    excepted: [noted('1', 'a'), noted('2', 'b'), noted('3', 'a')],
    summary: "3 violations are allowed by exception 'a', 'b'",
  },
  { name: 'one that no cut would reach', real: ['w'.repeat(3_000)], excepted: [ofLength(256)] },
  { name: 'a long one in a short response', real: ['w'.repeat(1_791)], excepted: [ofLength(257)] },
  {
    name: 'a long one in a long response',
    real: ['w'.repeat(1_792)],
    excepted: [ofLength(257)],
    summary: "1 violation is allowed by exception 'e'",
  },
  {
    name: 'a long and a short one',
    real: ['w'.repeat(2_000)],
    excepted: [ofLength(257), noted('1', 'e')],
    summary: "2 violations are allowed by exception 'e'",
  },
])('excepted violations hide no real warning, and keep their note: $name', ({ real = ['real'], excepted, summary }) => {
  expect(quietWarnings({ real, excepted })).toEqual([...real, ...(summary ? [summary] : excepted)]);
});

it.each([
  { secondName: 'b'.repeat(100), ending: /^3 violations are allowed by exception 'a{101}', 'b{100}' and 1 more$/ },
  { secondName: 'b'.repeat(101), ending: /^3 violations are allowed by exception 'a{101}' and 2 more$/ },
])('a summary names as many exceptions as fit into 256 characters', ({ secondName, ending }) => {
  const excepted = ['a'.repeat(101), secondName, 'c'.repeat(20)].map((name) => noted('no', name));
  expect(quietWarnings({ real: [], excepted })).toEqual([expect.stringMatching(ending)]);
});
