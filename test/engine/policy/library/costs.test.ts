import { describe, expect, it } from 'vitest';
import { CelError, CelMap, type Value } from '#engine/cel/runtime.ts';
import { parsePrefix } from '#engine/policy/library/address.ts';
import { CidrValue } from '#engine/policy/library/cidr.ts';
import { kubernetesCosts } from '#engine/policy/library/costs.ts';
import { FormatValue } from '#engine/policy/library/formats.ts';
import { IpValue } from '#engine/policy/library/ip.ts';
import { NAMED_FORMATS } from '#engine/policy/library/named-formats.ts';
import { someWork } from '../../../support/rows.ts';

const cost = (name: string, args: readonly Value[], result: Value | CelError = true, overload?: string) =>
  kubernetesCosts[name]?.(args, result, overload, someWork());

function cidr(text: string): CidrValue {
  const prefix = parsePrefix(text);
  if ('error' in prefix) throw new Error(prefix.error);
  return new CidrValue(prefix);
}

function ip(): IpValue {
  return new IpValue({ bytes: new Array(16).fill(0), zone: '' });
}

const uuid = NAMED_FORMATS.get('uuid');

describe('the cost of', () => {
  it.each<readonly [string, string, readonly Value[], number]>([
    ['an authorization check is 350,000', 'check', [], 350_000],
    ['a selector grows with its length', 'fieldSelector', [null, 'a'.repeat(20)], 512],
    ['a list function is 1 for each int', 'sum', [[1, 2, 3]], 3],
    ['a list function is 0 for short strings', 'indexOf', [['a', 'b']], 0],
    ['a list function is a tenth of the bytes of a string, rounded down', 'indexOf', ['é'.repeat(10)], 2],
    [
      'a list function includes the keys and values of maps',
      'indexOf',
      [
        [
          new CelMap([
            ['k', 1],
            ['l', 'm'],
          ]),
        ],
      ],
      1,
    ],
    ['trim is a tenth of the code points, rounded up', 'trim', ['é'.repeat(11)], 2],
    ['split is a fifth of the code points, rounded up', 'split', ['a'.repeat(11)], 3],
    ['find is the product of text and pattern', 'find', ['a'.repeat(11), '[0-9]+'], 4],
    ['findAll in an empty text is not 0', 'findAll', ['', 'a'.repeat(9)], 3],
    ['isIP is one traversal', 'isIP', ['1.2.3.4'], 1],
    ['ip.isCanonical is two traversals', 'ip.isCanonical', ['1.2.3.4'], 2],
    ['containsIP is 0 for a prefix without bits', 'containsIP', [cidr('0.0.0.0/0'), '1.2.3.4'], 0],
    ['containsIP grows with the prefix', 'containsIP', [cidr('::/128'), '::'], 4],
    ['containsCIDR grows with the prefix', 'containsCIDR', [cidr('::/128'), cidr('::/128')], 7],
    ['== of two addresses is 1', '_==_', [ip(), ip()], 1],
  ])('%s', (_rule, name, args, expected) => {
    expect(cost(name, args)).toBe(expected);
  });

  it('join is a fifth of its result, rounded up', () => {
    expect(cost('join', [['a', 'b']], 'a'.repeat(11))).toBe(3);
    expect(cost('join', [['a', 1]], new CelError('join: invalid input: 1'))).toBe(1);
  });

  it('parsing a string argument counts only if the overload is known', () => {
    const args = [cidr('::/128'), 'a'.repeat(20)];
    expect(cost('containsIP', args, true, 'cidr_contains_ip_string')).toBe(6);
    expect(cost('containsCIDR', args, true, 'cidr_contains_cidr_string')).toBe(9);
    expect(cost('ip', [cidr('::/128')], true, 'cidr_ip')).toBe(1);
    expect(cost('ip', [cidr('::/128')])).toBe(2);
  });

  it('validate depends on the length of the pattern', () => {
    if (!uuid) throw new Error('there is no format uuid');
    expect(cost('validate', [new FormatValue(uuid), 'a'.repeat(10)])).toBe(36);
    expect(cost('validate', [1, 'a'])).toBeUndefined();
  });

  it('== has no rule here for other types', () => {
    expect(cost('_==_', ['a', ip()])).toBeUndefined();
  });
});
