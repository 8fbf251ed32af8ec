/** Random objects with odd strings and keys go through each YAML writer. kubectl, kustomize and Helm must get them back. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isMap, parseDocument } from 'yaml';
import { withoutControls } from '#authoring/output';
import { editExpectation } from '#authoring/testing/edit-expectation.ts';
import { type Commented, writeYaml } from '#compiler/manifest';
import type { JsonObject } from '#engine/values';
import { formatExportedYaml, templateText } from '#fleet/operations/gitops/folder.ts';
import { webhooksText } from '#fleet/operations/gitops/webhooks-file.ts';
import { parseManifestObjects } from '#fleet/operations/objects/manifest-text.ts';
import { condaPrograms } from '../../support/conda.ts';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const kubectl = await condaPrograms('kubernetes-client=1.34.3');
const helm = await condaPrograms('kubernetes-helm=4.2.0');
const root = temporaryFolder('read-back');

const WORDS = [
  ...'y N yes No oN True ~ null NULL .inf -.Inf .nan = << --- ... %YAML !!str &a *a ::1 a:b a: http://a/b?c'.split(' '),
  ...'0400 0o17 0X1f 0b1_0 -0b1 1_0e3 1e3 1. .5 1:30 2001-1-1 2001-01-01T01:02:03Z 2001-1-1t1:2:3.4+01:00'.split(' '),
  ...['2001-01-01 01:02:03', '2001-01-01 1:2:3,4', '<no value>', '##[error]', '{{ .Values }}', '\n---\n', 'a', 'a b'],
];
const indicator = fc.constantFrom(...'-?:,[]{}#&*!|>\'"%@`\\');
const blank = fc.constantFrom(...'   \n\n\n\t\r\0\x1b\x7f\x85\xa0\u2028\u2029\u200b\u3000\ufeff\ufffe\uffff');
const anyCharacter = fc.string({ unit: 'binary', minLength: 1, maxLength: 1 });
const word = fc.constantFrom(...WORDS);
const text = fc.oneof(
  word,
  fc.string({ unit: fc.constantFrom(...'0011789_.eExXob+-:'), maxLength: 6 }),
  fc.string({ unit: fc.oneof(indicator, fc.constantFrom('a', ' ')), maxLength: 4 }),
  fc.string({ unit: fc.constantFrom('a', 'b', ' ', '\n', '\n', '\t', '#'), maxLength: 8 }),
  fc.string({ unit: fc.oneof(word, indicator, blank, anyCharacter), maxLength: 6 }),
);
// A key of more than 1024 characters needs another syntax.
const key = fc.oneof(
  { arbitrary: text, weight: 30 },
  text.map((one) => one.repeat(300)),
);
const scalar = fc.oneof({ arbitrary: text, weight: 9 }, fc.constantFrom(0, -1, 1.5, 1e-7, 2 ** 40, true, null));
const list = fc.array(scalar, { minLength: 1, maxLength: 3 });
const map = (value: fc.Arbitrary<unknown>) =>
  fc.dictionary(key, value, { minKeys: 1, maxKeys: 3, noNullPrototype: true });
const spec = map(fc.oneof(scalar, list, map(scalar), fc.array(map(scalar), { minLength: 1, maxLength: 2 })));

const SAMPLES = fc.sample(fc.record({ spec, text }), { seed: Number(process.env['SEED'] ?? 1), numRuns: 400 });
type Sample = (typeof SAMPLES)[number];

const hasLongKey = ({ spec }: Sample): boolean => /"(?:[^"\\]|\\.){250,}":/.test(JSON.stringify(spec));

/** kustomize prints its result by reading its own JSON as YAML. That fails for these, however they were written. */
const kustomizeCanPrint = (sample: Sample): boolean =>
  !hasLongKey(sample) && !/[\x7f-\x9f\ufffe\uffff]|"<<":/.test(JSON.stringify(sample));

function printed(yaml: string): string {
  const parts: unknown[] = [];
  withoutControls({ ...testIo(), out: (part) => void parts.push(part) }).out(yaml);
  return parts.join('');
}

function withExpectation({ expect: expectation, ...rest }: JsonObject): string {
  const before = writeYaml([{ object: rest, comments: [] }]);
  const { contents } = parseDocument(before);
  const changes = isMap(contents) ? editExpectation(before, contents, undefined, expectation as JsonObject) : [];
  return before + changes.map((change) => change.text).join('');
}

interface Writer {
  readonly name: string;
  /** The fields of an object besides its head. */
  fields(sample: Sample): object;
  write(documents: readonly Commented[]): string;
}

const WRITERS: readonly Writer[] = [
  { name: 'printed manifests', fields: ({ spec }) => ({ spec }), write: (all) => printed(writeYaml(all)) },
  {
    name: 'drafts',
    fields: ({ spec }) => ({ spec }),
    write: (all) => writeYaml(all.map((one) => ({ ...one, isCompact: true }))),
  },
  {
    name: 'exported objects',
    fields: ({ spec }) => ({ spec }),
    write: (all) => formatExportedYaml(all.map(({ object }) => object as JsonObject)),
  },
  {
    name: 'exported webhooks',
    fields: ({ text }) => ({ webhooks: [{ matchConditions: [{ name: 'a', expression: text }] }] }),
    write: (all) => webhooksText(all as never),
  },
  {
    name: 'updated expectations',
    // Their keys are names of fields, labels and annotations, which are short.
    fields: (sample) => ({ expect: hasLongKey(sample) ? { text: sample.text } : sample.spec }),
    write: (all) => all.map(({ object }) => withExpectation(object as JsonObject)).join('---\n'),
  },
];

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(root, 'files-'));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

function run(program: string, args: readonly string[], input = ''): string {
  return execFileSync(program, args, { input, encoding: 'utf8', maxBuffer: 2 ** 26, env: { HOME: root } });
}

function byKubectl(yaml: string): readonly JsonObject[] {
  const output = run(`${kubectl}/kubectl`, ['patch', '--local', '--type=merge', '-p={}', '-f-', '-o=json'], yaml);
  const objects = output.split(/(?<=^\})\n(?=\{)/m).map((one) => JSON.parse(one));
  return objects.sort((a, b) => a.metadata.name.slice(1) - b.metadata.name.slice(1));
}

function byKustomize(yaml: string): readonly JsonObject[] {
  const folder = folderWith({ 'kustomization.yaml': 'resources: [all.yaml]', 'all.yaml': yaml });
  return byKubectl(run(`${kubectl}/kubectl`, ['kustomize', folder]));
}

function byHelm(yaml: string): readonly JsonObject[] {
  const chart = 'apiVersion: v2\nname: a\nversion: 1.0.0\n';
  const folder = folderWith({ 'Chart.yaml': chart, 'templates/all.yaml': templateText(''), 'native.yaml': yaml });
  return byKubectl(run(`${helm}/helm`, ['template', folder, '--set=token=a']));
}

const READERS = [
  ['kubectl', byKubectl, SAMPLES],
  ['kustomize', byKustomize, SAMPLES.filter(kustomizeCanPrint)],
  ['Helm', byHelm, SAMPLES],
  ['the next export', parseManifestObjects, SAMPLES],
] as const;

describe.skipIf(!kubectl || !helm).each(WRITERS)('$name', ({ fields, write }) => {
  it.each(READERS)('%s reads them back', (_, read, samples) => {
    const documents = samples.map((sample, index) => ({
      object: { apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name: `n${index}` }, ...fields(sample) },
      comments: [{ path: ['metadata'], text: sample.text }],
    }));

    const found = read(write(documents));

    expect(found.length).toBeGreaterThan(100);
    for (const [index, { object }] of documents.entries()) expect.soft(found[index]).toEqual(object);
  });
});
