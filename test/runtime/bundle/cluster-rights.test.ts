import { expect, it } from 'vitest';
import { prefixesFor } from '#runtime/bundle/cluster-rights.ts';

it.each([
  { access: 'create', prefixes: ['facts/', 'probes/', 'audits/', 'inventories/', 'violations/'] },
  { access: 'replace', prefixes: ['facts/', 'probes/', 'audits/', 'inventories/'] },
])('the function may $access objects only below $prefixes', ({ access, prefixes }) => {
  expect(prefixesFor(access)).toEqual(prefixes);
});
