/** What Kyverno keeps doing after a move is written as its own policies. */
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { clusterPolicy, document, NEEDS_TEAM, yaml } from '../documents.ts';

async function run(...args) {
  const { code, out, err } = await runPostern(args);
  return { code, text: out + err };
}

async function imported(items, edit = String) {
  const folder = temporaryFolder('remaining');
  const [input, out] = [join(folder, 'in.json'), join(folder, 'out')];
  await writeFile(input, edit(JSON.stringify({ apiVersion: 'v1', kind: 'List', items })));

  const result = await run('import', input, '--out', out);
  const names = await readdir(join(out, 'stays-in-kyverno')).catch(() => []);
  const texts = await Promise.all(names.map((name) => readFile(join(out, 'stays-in-kyverno', name), 'utf8')));
  return { ...result, input, out, names, texts, objects: texts.map((text) => parse(text)) };
}

const rule = (name, fields) => ({ ...clusterPolicy(fields).spec.rules[0], name });
const GENERATES = rule(
  'quota',
  'generate: {kind: ConfigMap, name: "{{ request.object.metadata.name }}", data: {n: 7}}',
);
const OF_EXISTING = rule(
  'restart',
  'mutate: {targets: [{kind: Deployment}], patchStrategicMerge: {metadata: {labels: {a: b}}}}',
);
const VALIDATES = rule('team', `${NEEDS_TEAM}, generate: {clone: {}, cloneList: {}}`);
const withRules = (...rules) => ({ ...clusterPolicy(NEEDS_TEAM), spec: { background: true, rules } });

it('a policy keeps its name and only those rules, without what the cluster has added', async () => {
  const metadata = yaml(
    'name: p, uid: u, resourceVersion: "7", labels: {a: b}, annotations: {kubectl.kubernetes.io/last-applied-configuration: x}',
  );
  const stored = { ...withRules(VALIDATES, GENERATES, OF_EXISTING), metadata, status: { ready: true } };

  const { code, text, objects, out, input } = await imported([stored]);

  expect(objects).toEqual([{ ...withRules(GENERATES, OF_EXISTING), metadata: { name: 'p', labels: { a: 'b' } } }]);
  expect(code).toBe(1);
  expect(text).toContain(`kubectl apply -f ${join(out, 'stays-in-kyverno', 'clusterpolicy_p.yaml')}\n`);
  expect((await run('import', input)).text).toContain('with --out');
  expect(await run('lint', out)).toMatchObject({ code: 0, text: expect.not.stringContaining('stays-in-kyverno') });
});

it('a large integer keeps its digits', async () => {
  const { texts } = await imported([withRules(GENERATES)], (text) => text.replace('"n":7', '"n":9007199254740993'));

  expect(texts[0]).toContain('9007199254740993');
});

it('a rule that is left out for another reason stays too', async () => {
  const odd = rule('odd', 'validate: {assert: {}}');

  const { objects } = await imported([withRules(VALIDATES, GENERATES, odd)]);

  expect(objects).toEqual([withRules(GENERATES, odd)]);
});

it('the other kinds stay whole, and a MutatingPolicy without its work at admission', async () => {
  const rules =
    'matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]}';
  const mutations = (expression) => `mutations: [{patchType: JSONPatch, jsonPatch: {expression: "${expression}"}}]`;
  const mutating = (name, more, expression = "[JSONPatch{op: 'add', path: '/type', value: 'a'}]") =>
    document('policies.kyverno.io/v1', 'MutatingPolicy', `${rules}, ${mutations(expression)}, ${more}`, name);
  const whole = [
    {
      ...document('kyverno.io/v2', 'CleanupPolicy', 'schedule: "0 * * * *"'),
      metadata: { name: 'p', namespace: 'shop' },
    },
    document('policies.kyverno.io/v1', 'DeletingPolicy', 'schedule: "0 * * * *"'),
    document('policies.kyverno.io/v1', 'GeneratingPolicy', 'generate: [{expression: "true"}]'),
    mutating('a', 'targetMatchConstraints: {resourceRules: [{resources: [pods]}]}'),
    mutating('a2', 'evaluation: {mutateExisting: {enabled: true}}', 'untranslatable()'),
  ];

  const { objects } = await imported([
    ...whole,
    mutating('b', 'evaluation: {mutateExisting: {enabled: true}}'),
    mutating('c', ''),
  ]);

  expect(objects).toEqual([
    ...whole,
    mutating('b', 'evaluation: {mutateExisting: {enabled: true}, admission: {enabled: false}}'),
  ]);
});

it('an import without such rules has no such folder', async () => {
  expect(await imported([withRules(VALIDATES)])).toMatchObject({
    code: 0,
    names: [],
    text: expect.not.stringContaining('stays in'),
  });
});
