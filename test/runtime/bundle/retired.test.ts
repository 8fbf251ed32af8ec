import { expect, it } from 'vitest';
import { decodeRetired, encodeRetired } from '#runtime/bundle/retired.ts';

const pin = { routing: 'r', revision: 1, digest: `sha256-${'a'.repeat(64)}` };
const facts = { namespaces: true, access: false, params: [] };

it.each([
  { name: 'no pin', retired: {}, format: 3 },
  { name: 'facts', retired: { pin: { ...pin, facts } }, format: 3 },
  { name: 'a narrowing', retired: { pin: { ...pin, facts: { ...facts, narrowing: {} } } }, format: 7 },
])('a retired routing with $name states format $format', ({ retired, format }) => {
  expect(JSON.parse(new TextDecoder().decode(encodeRetired(retired)))).toEqual({ retired: format, ...retired });
});

it('a retired routing comes back with its pin', () => {
  expect(decodeRetired(encodeRetired({ pin: { ...pin, facts } }))).toEqual({ pin: { ...pin, facts } });
});
