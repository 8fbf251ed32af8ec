import * as v from 'valibot';
import { expect, it } from 'vitest';
import { isInRanges, SOURCE_RANGES } from '#runtime/bundle/source-ranges.ts';

it.each([
  { name: 'in the first range', address: '203.0.113.7', isIn: true },
  { name: 'in the second range', address: '2001:db8::1', isIn: true },
  { name: 'IPv4 mapped to IPv6', address: '::ffff:203.0.113.7', isIn: true },
  { name: 'beside the first range', address: '203.0.114.7', isIn: false },
  { name: 'beside the second range', address: '2001:db9::1', isIn: false },
  { name: 'unknown', address: '', isIn: false },
])('an address that is $name may call: $isIn', ({ address, isIn }) => {
  expect(isInRanges(address, ['203.0.113.0/24', '2001:db8::/48'])).toBe(isIn);
});

it.each([
  { ranges: ['203.0.113.7/32', '2001:db8::/48'], isValid: true },
  { ranges: ['10/8'], isValid: false },
  { ranges: ['203.0.113.7'], isValid: false },
  { ranges: [], isValid: false },
])('$ranges is a list of ranges: $isValid', ({ ranges, isValid }) => {
  expect(v.is(SOURCE_RANGES, ranges)).toBe(isValid);
});
