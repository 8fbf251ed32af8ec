import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { compileSources } from '#authoring/files/compile-sources.ts';
import { readDocument } from '#authoring/files/read-document.ts';
import { readTestFile } from '#authoring/testing/test-file.ts';
import { loadEngine } from '#runtime/admission';

/** The tests of a folder, and an engine with some of its files. Params are among them, unless the tests have their own. */
export async function load(folder: string, names: readonly string[]) {
  const path = join(folder, 'test/tests.yaml');
  const file = readTestFile(path, readDocument(path, readFileSync(path, 'utf8')));
  const hasParams = file.policies.includes('..') && existsSync(join(folder, 'params.yaml'));
  const { compiled } = await compileSources(
    [...names, ...(file.images ? ['test/attestor.yaml.off'] : []), ...(hasParams ? ['params.yaml'] : [])].map(
      (name) => ({
        name,
        text: readFileSync(join(folder, name), 'utf8'),
      }),
    ),
  );
  if (!compiled) throw new Error(`${folder} does not compile`);
  return { engine: loadEngine(compiled), file };
}
