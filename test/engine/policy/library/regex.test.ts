import { describe, expect, it } from 'vitest';
import { CelError } from '#engine/cel/runtime.ts';
import { jsonPatch } from '#engine/policy/library/json-patch.ts';
import { regex } from '#engine/policy/library/regex.ts';
import { error, outcome, rows, specialized } from '../../../support/rows.ts';

const run = rows(regex);
const row = (id: string) => regex.overloads.find((overload) => overload.id === id);

describe('a pattern that is not a constant', () => {
  it.each<readonly [string, readonly unknown[], unknown]>([
    ['string_find_string', ['abc 123', '[0-9]+'], '123'],
    ['string_find_string', ['abc', '[0-9]+'], ''],
    ['string_find_all_string', ['abc 123', '[0-9]*'], ['', '', '', '', '123']],
    ['string_find_all_string_int', ['a1b2', '[0-9]', 1], ['1']],
    ['string_find_all_string_int', ['a1b2', '[0-9]', 0], []],
    ['string_find_string', ['a', '('], error('Illegal regex: error parsing regexp: missing closing ): `(`')],
  ])('%s with the arguments %j gives %j', (id, args, result) => {
    expect(run(id, ...args)).toEqual(result);
  });
});

describe('a constant pattern', () => {
  it('is compiled once', () => {
    const find = specialized(row('string_find_string'), [undefined, 'b+']);
    expect(typeof find === 'function' && find('abbc', 'b+')).toBe('bb');
  });

  it('has an error without details for arguments of wrong types', () => {
    const find = specialized(row('string_find_all_string_int'), [undefined, 'b', undefined]);
    if (typeof find !== 'function') throw new Error('not specialized');
    expect(outcome(find(1, 'b', 1))).toEqual(error('no such overload'));
    expect(outcome(find('b', 'b', 'x'))).toEqual(error('no such overload'));
  });

  it('that is invalid is an error of the program, without a prefix', () => {
    const fault = new CelError('error parsing regexp: missing closing ): `(`');
    expect(specialized(row('string_find_string'), [undefined, '('])).toEqual(fault);
  });
});

it('jsonpatch.escapeKey escapes slashes and tildes', () => {
  const runPatch = rows(jsonPatch);
  expect(runPatch('string_jsonpatch_escapeKey_string', 'k8s.io/my~label')).toBe('k8s.io~1my~0label');
});
