import { expect, it } from 'vitest';
import { guessNamespaces } from '#compiler/manifest';

const NAMESPACE = ['kind: Namespace', 'metadata:', '  name: shop'];
const indented = (spaces) => NAMESPACE.map((line) => ' '.repeat(spaces) + line).join('\n');
const JSON_TEXT = '{"kind":"Namespace","metadata":{"name":"shop"}}';

it.each([
  ['a block scalar', `data:\n  a.yaml: |\n\n${indented(4)}`, []],
  ['a folded item of a list', `args:\n- >- # the manifest\n${indented(2)}`, []],
  ['a string in quotes', `data:\n  a.json: '${JSON_TEXT}'`, []],
  ['a comment', NAMESPACE.map((line) => `# ${line}`).join('\n'), []],
  ['the document itself', indented(0), ['shop']],
  ['JSON', JSON_TEXT, ['shop']],
  ['an item, after a block scalar', `items:\n- note: |\n    text\n${indented(2)}`, ['shop']],
  ['a document with a block scalar', 'kind: Namespace\nmetadata:\n  note: |\n    kind: Pod\n  name: shop', ['shop']],
])('a faulty document with a Namespace in %s', (_, text, lost) => {
  expect(guessNamespaces(text).map(({ metadata }) => metadata.name)).toEqual(lost);
});
