import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { compile, judgeOf, policy, rule } from '../../compiler/prefilter/judge.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

async function lint(expression, ...flags) {
  const { code, out, err } = await runPostern(['lint', '-', ...flags], {
    stdin: policy('p', ['true', expression])
      .map((one) => stringify(one, { lineWidth: 0 }))
      .join('---\n'),
  });
  expect(code).toBe(0);
  return out + err;
}

it('names the bindings that find no room, as `sync` does, and keeps the reason of one that needs a fact', async () => {
  const long = (index) => `object.metadata.name != '${index}${'a'.repeat(21_000)}'`;
  const objects = [0, 1, 2, 3, 4, 5].flatMap((index) =>
    policy(`p${index}`, `${long(index)}${index === 5 ? ' || has(namespaceObject.metadata)' : ''}`),
  );
  const { out } = await runPostern(['lint', '-', '--prefilter', '-o', 'json'], {
    stdin: objects.map((one) => stringify(one, { lineWidth: 0 })).join('---\n'),
  });
  const messages = JSON.parse(out).diagnostics.flatMap(({ code, message }) => (code === 'not-filtered' ? message : []));
  expect(messages).toEqual([
    'the binding `p4` is not filtered, because the webhook configuration has no room left',
    'the binding `p5` is not filtered, because it reads `namespaceObject`',
  ]);
  expect(judgeOf(compile(objects)).diagnostics.map(({ message }) => message)).toEqual([
    'not filtered, because the webhook configuration has no room left: p4',
    'not filtered, because it reads `namespaceObject`: p5',
  ]);
});

it.each([
  ['has(object.spec.os) || has(namespaceObject.metadata.labels)', 'namespaceObject'],
  ['object.kind.matches(request.namespace)', 'matches'],
])('%s: the caret is under `%s`', async (expression, word) => {
  const [, line, indent, carets] = /is not filtered[\s\S]*?\| (.*expression.*)\n *\| ( *)(\^+)/.exec(
    await lint(expression, '--prefilter'),
  );
  expect(line.slice(indent.length, indent.length + carets.length)).toBe(word);
  expect(await lint(expression)).not.toContain('is not filtered');
});

it.each([
  ['size(object.spec.a + object.spec.b + object.spec.c) > 0', /types are not known, as when it joins three lists/],
  ['double(object.spec.a) * double(object.spec.b) * double(object.spec.c) > 0.0', /doubles that can be infinite/],
])('for a custom resource, the reason of %s is true', (expression, reason) => {
  const matchConstraints = { resourceRules: [rule(['widgets'], ['example.com'])] };
  expect(judgeOf(compile(policy('p', expression, { matchConstraints }))).obstacles).toEqual([
    expect.stringMatching(reason),
  ]);
});

it('in a project with a cluster, it names an obstacle without the flag, and leaves the room to the plan', async () => {
  const folder = temporaryFolder('lint');
  const long = (index) => `object.metadata.name != '${index}${'a'.repeat(21_000)}'`;
  const objects = [0, 1, 2, 3, 4].flatMap((index) => policy(`p${index}`, long(index)));
  const all = [...objects, ...policy('facts', 'has(namespaceObject.metadata)')];
  await writeFile(join(folder, 'all.yaml'), all.map((one) => stringify(one, { lineWidth: 0 })).join('---\n'));
  await writeFile(join(folder, 'postern.yaml'), 'store: store\npolicies: [all.yaml]\nclusters: {prod: {}}\n');

  const { out } = await runPostern(['lint', '--project', folder, '-o', 'json']);

  expect(JSON.parse(out).diagnostics.filter(({ code }) => code === 'not-filtered')).toMatchObject([
    { message: 'the binding `facts` is not filtered, because it reads `namespaceObject`' },
  ]);
});
