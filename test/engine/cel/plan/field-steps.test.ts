import { expect, it } from 'vitest';
import { CelError, CelMap, Opaque, Optional } from '#engine/cel/runtime.ts';
import { codeOf, planned } from '../evaluate.ts';

class Host extends Opaque {
  typeName = 'host';
  constructor(a) {
    super();
    this.get = (name) => (name === 'a' ? a : undefined);
  }
}

const LEAVES = [null, 1, 'text', [], [1], {}, new Uint8Array(1), Optional.none, new Optional({ a: 1 })];
const around = (values) => values.flatMap((a) => [{ a }, new CelMap([['a', a]]), new Host(a)]);
const INNER = [...around(LEAVES), new Host(new CelError('failed'))];
const VALUES = [...LEAVES, ...INNER, ...around(INNER), ...around(around(INNER))];

const longer = (paths) => paths.flatMap((path) => ['.a', '.?a', '.b', '.?b'].map((step) => path + step));
const PATHS = [longer(['']), longer(longer([''])), longer(longer(longer([''])))].flat();

// What follows a call has no fast step. The call and the second attribute cost 2 more.
it.each([
  ['$', 'object'],
  ['[object].map(x, $)', 'x'],
])('fast steps give the value and cost of the general one: %s', (form, name) => {
  for (const path of PATHS) {
    const [fast, general] = [name, `dyn(${name})`].map((base) => planned(codeOf(form.replace('$', base + path))));
    const results = (program, extra) =>
      VALUES.map((value) => program.evaluate([value], 1_000)).map(({ value, cost }) => [value, cost - extra]);
    expect(results(fast, 0), path).toEqual(results(general, 2));
  }
});
