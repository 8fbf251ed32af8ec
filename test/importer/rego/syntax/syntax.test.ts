import { expect, it } from 'vitest';
import { manifestOf } from '#compiler/manifest';
import { attempt, Input } from '#importer/input.ts';
import { MAX_STATEMENTS, parseModule } from '#importer/rego/syntax/parse.ts';
import { MAX_LENGTH, MAX_REGO_DEPTH } from '#importer/rego/syntax/tokens.ts';
import { randomProgram } from '../../../fuzz/rego-programs.ts';
import { PARAMETERS } from '../../../fuzz/rego-terms.ts';
import { random } from '../../../support/random.ts';
import { TEMPLATE } from '../../documents.ts';
import { imported, regoDocuments } from '../../rego-documents.ts';

const [manifest] = manifestOf(TEMPLATE).documents;

/** The form of each rule, or the reason for refusing. Any other error is thrown. */
function parsed(rules: string): string {
  if (!manifest) throw new Error('the template is not read');
  const forms = (): string =>
    parseModule(new Input(manifest, [], `package p\n${rules}`))
      .rules.map(({ form }) => form)
      .join(' ');
  return attempt(forms, ({ message }) => message);
}

it.each([
  ['p[x] { x := 1 }', 'set'],
  ['p[x] if { x := 1 }', 'object'],
  ['p contains 1', 'set'],
  ['p[x] = 1 { x := 1 } { x := 2 }', 'object object'],
  ['contains(a, b) { a[_] == b }\np { contains([], 1) }', 'function value'],
  ['default f(_) := 1\nf() = 2', 'function value'],
  ['p := 1 if false else := 2 if true else := 3', 'value'],
  ['p[x].q := 1 if x := 1', 'nested'],
  ['p { every := 1; every == 1 } # a name in v0', 'value'],
  ['p { a := `\n`\n  b := }', 'Rego: line 4: expected a term, found `}`'],
  ['p { a b }', 'Rego: line 2: expected `;`, `}` or a new line, found `b`'],
  ['p { "a }', 'Rego: line 2: the string does not end'],
  ['p { "\\d" }', 'Rego: line 2: the string has an escape that JSON lacks; write it in backquotes'],
  ['p := $"{x}"', 'Rego: line 2: a template string has no translation; use `sprintf`'],
  ['p := 1e999', 'Rego: line 2: the number is too large'],
  ['import future.keywords.not', 'Rego: line 2: the import `future.keywords.not` is not known'],
])('%j: %s', (rules, wanted) => {
  expect(parsed(rules)).toBe(wanted);
});

it.each([
  ['brackets', `p := ${'['.repeat(50_000)}`, `more than ${MAX_REGO_DEPTH} levels`],
  ['operators', `p := 1${' + 1'.repeat(50_000)}`, `more than ${MAX_REGO_DEPTH} levels`],
  ['signs', `p := ${'-'.repeat(50_000)}x`, `more than ${MAX_REGO_DEPTH} levels`],
  ['bodies', `p { ${'every x in y { '.repeat(10_000)}`, `more than ${MAX_REGO_DEPTH} levels`],
  ['statements', `p { ${'true;'.repeat(MAX_STATEMENTS + 1)} }`, `more than ${MAX_STATEMENTS} statements`],
  ['characters', '#'.repeat(MAX_LENGTH), `more than ${MAX_LENGTH} characters`],
])('too many %s are refused', (_, rules, reason) => {
  expect(parsed(rules)).toContain(reason);
});

const PIECES = [
  ...'{}[]();,.|:=-"`\\#\n_1',
  ' not ',
  ' some ',
  ' in ',
  ' else ',
  ' if ',
  ' with ',
  ' every ',
  'input',
  'data',
];

function damaged(seed: number): string {
  const source = random(seed);
  let { rules } = randomProgram(source, 'Pod');
  for (let edits = 1 + source.int(2); edits > 0; edits--) {
    const start = source.int(rules.length);
    rules =
      rules.slice(0, start) + (source.chance(0.6) ? source.pick(PIECES) : '') + rules.slice(start + source.int(4));
  }
  return rules;
}

it('a damaged template is translated, or refused with its line', () => {
  const texts = Array.from({ length: 1000 }, (_, seed) => damaged(seed));
  const readable = texts.filter((rules) => !/^Rego: line \d+: /.test(parsed(rules)));
  expect(readable.length).toBeGreaterThan(50);
  expect(readable.length).toBeLessThan(750);
  for (const rules of readable.slice(0, 50))
    expect(imported(regoDocuments(rules, { parameters: PARAMETERS })).refusal ?? 'Rego: none', rules).toMatch(
      /^Rego: /,
    );
});
