import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readManifestDocuments } from '#authoring/check/repository/documents.ts';
import { lineInSource } from '#authoring/check/repository/pod-template-lines.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const CHART = `kind: ConfigMap
---
kind: RayCluster
spec:
  headGroupSpec:
    {{- include "head" . | nindent 4 }}
---
kind: RayCluster
spec:
  workerGroupSpecs:
  # The fixed group.
  - groupName: small
    template:
      spec:
        containers:
        - name: ray
  {{- range .Values.groups }}
  - template: {}
  {{- end }}
  tolerations:
  - template: none
`;

it.each([
  ['the nearest key above an include', 3, ['spec', 'headGroupSpec', 'template'], 5],
  ['the first item', 8, ['spec', 'workerGroupSpecs', 0, 'template'], 13],
  ['the item of a loop', 8, ['spec', 'workerGroupSpecs', 1, 'template'], 18],
  ['the item of a loop, for its later turns', 8, ['spec', 'workerGroupSpecs', 2, 'template'], 18],
  ['the object itself, if it has no such key', 1, ['spec', 'template'], 1],
])("in a chart's template it finds %s", (_, line, path, found) => {
  const file = join(temporaryFolder('chart'), 'ray.yaml');
  writeFileSync(file, CHART.replaceAll('\n', '\r\n'));
  expect(lineInSource({ file, line }, path)).toBe(found);
});

it('a source that cannot be read gives the line of the object', () => {
  expect(lineInSource({ file: 'no/such/file.yaml', line: 7 }, ['spec'])).toBe(7);
});

const SPEC = { template: { spec: { containers: [{ name: 'app' }] } } };
const CLONE_SET = { apiVersion: 'apps.kruise.io/v1beta1', kind: 'CloneSet', metadata: { name: 'web' }, spec: SPEC };
const LIST = { apiVersion: 'v1', kind: 'List', items: [CLONE_SET, CLONE_SET] };

it.each([
  ['JSON', JSON.stringify(CLONE_SET, null, 2)],
  ['a List in JSON', JSON.stringify(LIST, null, 2)],
  [
    'a later document',
    `a: 1\n---\n# Comment\nkind: List\nitems:\n- ${JSON.stringify(CLONE_SET)}\n\n- ${JSON.stringify(CLONE_SET)}\n`,
  ],
])('in %s, each template has the line of its key', (_, text) => {
  const documents = [...readManifestDocuments({ file: 'a', chunks: [text], origin: 'named' })];
  const expected = text.split('\n').flatMap((line, index) => (line.includes('"template"') ? [index + 1] : []));
  expect(documents.flatMap(({ templateLines }) => templateLines?.['spec.template'] ?? [])).toEqual(expected);
});
