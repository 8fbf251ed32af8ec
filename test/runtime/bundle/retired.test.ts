import { expect, it } from 'vitest';
import { decodeRetired, encodeRetired } from '#runtime/bundle/retired.ts';

const pin = { routing: 'r', revision: 1, digest: `sha256-${'a'.repeat(64)}` };
const facts = { namespaces: true, access: false, params: [] };

it('a retired routing states a format that older peers refuse', () => {
  expect(JSON.parse(new TextDecoder().decode(encodeRetired({ pin })))).toEqual({ retired: 11, pin });
});

it('a retired routing comes back with its pin', () => {
  expect(decodeRetired(encodeRetired({ pin: { ...pin, facts } }))).toEqual({ pin: { ...pin, facts } });
});
