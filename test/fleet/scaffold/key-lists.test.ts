import { expect, it } from 'vitest';
import { editVariable, editYamlList } from '#fleet/scaffold/key-lists.ts';

const [A, B] = ['a', 'b'].map((letter) => `ed25519:${letter.repeat(43)}`);
const withB = (keys) => [...keys, B];

it.each([
  ['TOML', (keys) => `[vars]\r\nPOSTERN_PUBLIC_KEYS = "${keys}" # ours\r\n`],
  ['YAML', (keys) => `    POSTERN_PUBLIC_KEYS: ${keys}\n`],
  ['a container', (keys) => `- {name: POSTERN_PUBLIC_KEYS, value: "${keys}"}\n`],
  ['a container in block style', (keys) => `- name: POSTERN_PUBLIC_KEYS\n  value: '${keys}'\n`],
  ['a file with a former value in a comment', (keys) => `# POSTERN_PUBLIC_KEYS: ${A}\nPOSTERN_PUBLIC_KEYS: ${keys}\n`],
])('only the keys change in %s', (_, fileWith) => {
  expect(editVariable(fileWith(A), withB)).toBe(fileWith(`${A},${B}`));
});

it.each([
  ['a list with comments', `publicKeys:\r\n- ${A} # offline\r\n`, `publicKeys:\r\n- ${A} # offline\r\n- ${B}\r\n`],
  ['a list on one line', `publicKeys: [${A}]\n# next\na:   1\n`, `publicKeys: ["${A}","${B}"]\n# next\na:   1\n`],
  ['a file without the list', 'a: 1\n', `a: 1\npublicKeys:\n- ${B}\n`],
])('a key is added to %s', (_, before, after) => {
  expect(editYamlList('values.yaml', before, 'publicKeys', withB)).toBe(after);
});
