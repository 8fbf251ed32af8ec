import { expect, it } from 'vitest';
import { withoutVariables } from '#fleet/operations/objects/manifest-text.ts';

// A real API server and Flux's library read such texts in test/cluster/gitops/gitops.cluster.ts.
it.each([
  ["a.matches('^b$') && c == '$(d) $e'", "a.matches('^b$') && c == '$(d) $e'"],
  ['\'$$$\' + "#{a}"', '\'\\x24\\x24$\' + "\\x24{a}"'],
  ["'it\\'s $$' + r'\\d$'", "'it\\'s \\x24$' + r'\\d$'"],
  ["r'\\$$' + R\"\\\" + bR'\\#{'", "'\\\\\\x24$' + R\"\\\" + b'\\\\\\x24{'"],
  ["r'''a'\n\\$$''' + '''b'$$'''", "'''a'\n\\\\\\x24$''' + '''b'\\x24$'''"],
  ["// it's $$\nr'\\$$'", "// it's \\x24$\n'\\\\\\x24$'"],
  ["a.`b//c` + 'd//' + r'$$'", "a.`b//c` + 'd//' + '\\x24$'"],
])('%j is written as %j', (given, expected) => {
  expect(withoutVariables(given.replace('#', '$'))).toBe(expected);
  expect(withoutVariables(expected)).toBe(expected);
});
