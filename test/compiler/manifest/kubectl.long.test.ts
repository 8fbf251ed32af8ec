/** Random files, written in all the ways that people write them, give the objects that real kubectl reads from them. */
import { spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isSkipped, openRepository } from '#authoring/check';
import { type Json, parseJson, stringAt, stringifyJson, valueAt } from '#engine/values';
import { condaPrograms } from '../../support/conda.ts';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const programs = await condaPrograms('kubernetes-client=1.34.3');

const scalar = fc.oneof(
  fc.string({ unit: fc.constantFrom(...'0011789_.eExXob+-'), minLength: 1, maxLength: 6 }),
  fc.constantFrom(
    ...'y N yes No ON off oN True tRue ~ Null nULL 1:30 2001-01-01 2001-01-01T01:02:03Z = << a:b a#b 1.0 1e3 0400 0o17 0X1f 08 é'.split(
      ' ',
    ),
    ...'9007199254740993 -9223372036854775808 18446744073709551615 1e999 *anchor *word http://a/b a: -'.split(' '),
    ...['!!str 1', '!!int "1"', '!!float 1', '!!bool "yes"', '!!binary aGk+Pw==', '!own 1', '! 1', '&word again', ''],
    ...[
      "'it''s'",
      '"\\x41\\u00e9\\n\\\'\\_"',
      '"a\\\nb"',
      '\'{\n  "a": 1\n}\'',
      '"a\n\n\tb \\"\nc"',
      '"a\u2028b"',
      'a\tb',
    ],
  ),
);
const key = fc.constantFrom('a', 'a', 'b', '"b"', 'on', '1', '0x10', '1.50', '"<<"', '__proto__', '*word', '?c');
const merge = fc.constantFrom('<<: *anchor', '<<: {a: m}', '<<: [{b: first}, *anchor]', '!!merge "<<": {a: t}');
const gap = fc.constantFrom('', ' ', ' ', '\n', '\n ', '\n\t', ' # c\n');
const lineEnd = fc.constantFrom('', '', '', ' ', '\t', ' # c', '#c', '\n', '\n# c');

function flow(depth: number): fc.Arbitrary<string> {
  if (depth === 0) return scalar;
  const collection = (open: string, item: fc.Arbitrary<string>, close: string) =>
    fc
      .tuple(fc.array(item, { maxLength: 3 }), gap)
      .map(([items, space]) => `${open}${space}${items.join(`,${space}`)}${space}${close}`);
  const inner = flow(depth - 1);
  const pair = fc.tuple(key, inner).map((parts) => parts.join(': '));
  return fc.oneof(scalar, collection('[', inner, ']'), collection('{', fc.oneof(pair, pair, merge), '}'));
}

/** What follows the colon of a key at this indentation. */
function block(indent: string): fc.Arbitrary<string> {
  const inline = fc.tuple(flow(2), lineEnd).map(([value, end]) => ` ${value}${end}`);
  if (indent.length > 2) return inline;
  const deeper = `${indent}  `;
  const inner = block(deeper);
  const lines = (item: fc.Arbitrary<string>, start: string) =>
    fc.array(item, { minLength: 1, maxLength: 3 }).map((items) => items.map((one) => `${start}${one}`).join(''));
  const pair = fc.tuple(key, inner).map((parts) => parts.join(':'));
  return fc.oneof(
    inline,
    lines(fc.oneof(pair, pair, merge), `\n${deeper}`),
    fc
      .constantFrom('\n', '\u0085', ' # c\u2028')
      .chain((end) => lines(fc.constantFrom('a: 1', 'b: 2'), `${end}${deeper}`)),
    lines(inner, `\n${indent}-`),
    fc
      .constantFrom('|', '>', '|-', '>+', '|1', '|#c', 'plain')
      .map((head) => ` ${head}\n${deeper}one\n\n${deeper} two\n${deeper}---`),
  );
}

const HEAD = 'apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: NAME}\nbase: &anchor {a: &word w, b: 2}\nspec:';
const yaml = block('').map((spec) => `${HEAD}${spec}`);
const json = fc
  .constantFrom('1.0', '1e2', '{"a":1,"a":2}', '"}\\"\\/"', '9007199254740993', '[1,]', '"\\ud83d\\ude00"', '"\u007f"')
  .map((spec) => `{\n\t"apiVersion":"example.com/v1","kind":"Thing","metadata":{"name":"NAME"},"spec":${spec}}`);
const list = fc
  .tuple(fc.constantFrom('List', 'ConfigMap'), json)
  .map(([kind, item]) => `{"apiVersion":"v1","items":[${item},${item}],"kind":"${kind}"}`);
const joined = (document: fc.Arbitrary<string>, ...separators: string[]) =>
  fc
    .tuple(fc.array(document, { minLength: 1, maxLength: 3 }), fc.constantFrom(...separators))
    .map(([all, separator]) => all.join(separator));
const file = fc.record({
  text: fc.oneof(
    yaml,
    yaml,
    joined(fc.oneof(yaml, yaml, json), '\n---\n', '\n--- # c\n', '\n...\n---\n---\n', '\n---\n\ufeff'),
    // After broken JSON in a stream, kubectl drops the rest without a word. postern refuses the file.
    joined(
      fc.oneof(json, list).filter((text) => !text.includes(',]')),
      '',
      '\n',
    ),
  ),
  name: fc.constantFrom(
    'a.yaml',
    'a.yml',
    'a.json',
    'tests.yaml',
    '.a.yaml',
    '.b/a.yaml',
    'kustomization.yml',
    'a.txt',
    'a.YAML',
  ),
  saved: fc.constantFrom<(text: string) => string | Buffer>(
    (text) => text,
    (text) => `${text}\n`,
    (text) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
    (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  ),
});

it.skipIf(!programs)(
  'reads what kubectl reads',
  async () => {
    const root = temporaryFolder('kubectl');
    const files = fc.sample(file, { seed: Number(process.env['SEED'] ?? 1), numRuns: 1500 });
    for (const [index, { text, name, saved }] of files.entries()) {
      const path = join(root, `f${index}`, name);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, saved(text.replaceAll('NAME', `f${index}`)));
    }
    const { stdout, stderr } = spawnSync(
      join(programs ?? '', 'kubectl'),
      ['label', '--local', '-R', '-f', root, 'a=b', '-o', 'json'],
      { encoding: 'utf8', maxBuffer: 2 ** 26, env: { HOME: root } },
    );
    const theirs = stdout.split(/(?<=^\})\n(?=\{)/m).map(parseJson);
    const read = [...(await openRepository({ paths: [root], exclude: [] }, testIo()))()];
    const ours = read.flatMap((one) => (isSkipped(one) ? [] : [one.object]));
    const specs = (objects: readonly Json[], name: string) =>
      objects
        .filter((one) => stringAt(one, 'metadata', 'name') === name)
        .map((one) => parseJson(stringifyJson(valueAt(one, 'spec') ?? null)));
    for (const [index, { text }] of files.entries()) {
      const [expected, found] = [specs(theirs, `f${index}`), specs(ours, `f${index}`)];
      // kubectl stops at a fault; postern goes on, and accepts a few texts of YAML 1.2 that kubectl does not.
      const wanted = stderr.includes(`/f${index}/`) ? expect.arrayContaining(expected) : expected;
      expect.soft(found, JSON.stringify(text.replaceAll(HEAD, 'spec:'))).toEqual(wanted);
    }
    expect(theirs.length).toBeGreaterThan(1000);
  },
  120_000,
);
