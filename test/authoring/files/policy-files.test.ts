/** Which faults of the files in a folder of policies are errors. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { policy } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

it.each([
  ['a.yaml', 'kind: [oops', 1],
  ['a.yaml', 'a: b\n c: d', 1],
  ['a.json', '{"kind": "ConfigMap", ', 1],
  ['values.yaml', 'replicas: 3', 0],
  ['stack.yaml', 'a: !Ref b', 0],
  ['mkdocs.yaml', 'a: !!python/name:b.c', 0],
  ['template.yaml', '{{- if .Values.a }}\nkind: [Pod', 0],
  ['tsconfig.json', '{ /* a: b */ "strict": true, ] }', 0],
])('%s with %j beside a policy', async (name, text, code) => {
  const folder = temporaryFolder('policy-files');
  writeFileSync(
    join(folder, 'p.json'),
    policy('p')
      .map((one) => JSON.stringify(one))
      .join('\n'),
  );
  writeFileSync(join(folder, name), text);

  expect(await runPostern(['compile', folder])).toMatchObject({ code });
});
