/** Names that a release has recorded must still be in the files of this tree. */
import fs from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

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
export function expectTerraform(recorded, expectRecorded) {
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
