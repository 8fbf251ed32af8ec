/** Names that the last release has recorded must still be in the files of this tree. */
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';

/** The text of a file, or of all files in a folder. */
export function textOf(path) {
  if (fs.statSync(path).isFile()) return fs.readFileSync(path, 'utf8');
  return fs
    .readdirSync(path)
    .map((name) => textOf(join(path, name)))
    .join('\n');
}

export function expectNames(path, names) {
  const text = textOf(path);
  expect(
    names.filter((name) => !new RegExp(`(?<![\\w-])${name}(?![\\w-])`).test(text)),
    path,
  ).toEqual([]);
}

/** The bodies of the Terraform module's blocks of one kind, by their names, like `aws_s3_bucket.store`. */
function terraformBlocks(kind) {
  const blocks = textOf('deploy/terraform').matchAll(new RegExp(`^${kind} "(.+)" \\{$([^]*?)^\\}`, 'gm'));
  return new Map([...blocks].map(([, name, body]) => [name.replace('" "', '.'), body]));
}

/** The module keeps its variables, outputs and resources, and requires no further variable. */
function expectTerraform(recorded, expectRecorded) {
  const variables = {};
  for (const [name, body] of terraformBlocks('variable')) {
    const fields = [...body.matchAll(/^ {2}(type|default) *= *(\S+)/gm)];
    variables[name] = Object.fromEntries(fields.map((match) => match.slice(1)));
    if (!(name in recorded.json.terraform)) expect(variables[name], name).toHaveProperty('default');
  }

  expectRecorded('terraform', variables);
  expect([...terraformBlocks('output').keys()]).toEqual(expect.arrayContaining(recorded.outputs));
  expect([...terraformBlocks('resource').keys()]).toEqual(expect.arrayContaining(recorded.resources));
}

/** Declares the tests of the names in the library, the manual and the templates. Only the last release has them. */
export function testNames({ node, at, expectRecorded, recorded }) {
  it.each([
    ['library', []],
    ['library for Workers', ['--conditions=workerd']],
  ])('the %s keeps its results', async (name, flags) => {
    fs.mkdirSync(at('node_modules'), { recursive: true });
    if (!fs.existsSync(at('node_modules/postern'))) fs.symlinkSync(resolve('.'), at('node_modules/postern'));
    const { code, out, err } = await node([...flags, 'program.mjs']);

    expect(code, err).toBe(0);
    expectRecorded(name, JSON.parse(out.trim().split('\n').at(-1)));
  });

  it('the library keeps its types, and the package its files', () => {
    expectNames('dist/library/index.d.mts', recorded.types);
    expect(recorded.paths.filter((path) => !fs.existsSync(path))).toEqual([]);
  });

  it('the manual, the schemas, the chart and the Terraform module keep their names', () => {
    expectNames('docs', recorded.documented);
    for (const [file, fields] of Object.entries(recorded.schemas))
      expectNames(
        file,
        fields.map((field) => `"${field}"`),
      );
    expectNames(
      'deploy/chart/templates',
      recorded.chart.map((name) => `Values.${name}`),
    );
    expectTerraform(recorded, expectRecorded);
  });
}
