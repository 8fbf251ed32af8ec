/** Faults in the files of an earlier import. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findTraps } from '#authoring/lint';
import { loadManifests } from '#compiler/manifest';
import { translate } from '#importer/translate.ts';
import { formatImportFiles } from '#importer/write.ts';
import { validating, validation } from '../../../support/fixtures/policies.ts';

const read = (path) => readFileSync(new URL(`imported-by-0.8.0/${path}`, import.meta.url), 'utf8');
const [REASON, SUBRESOURCE] = ['imported-reason', 'imported-subresource'];

function codesIn(name, text) {
  const { documents, diagnostics } = loadManifests([{ name, text }]);
  expect(diagnostics).toEqual([]);
  return findTraps(documents).flatMap(({ code }) => (code.startsWith('imported-') ? code : []));
}

const originals = loadManifests([{ name: 'originals.yaml', text: read('originals.yaml') }]).documents;
const importedToday = formatImportFiles(translate(originals), [], originals);

it.each([
  ['debug-r', [SUBRESOURCE]],
  ['status-r', [SUBRESOURCE]],
  ['replicas-r', [REASON, SUBRESOURCE]],
  ['mixed-r', [REASON, SUBRESOURCE]],
  ['with-parent-r', [REASON]],
  ['namespaces-r', [REASON]],
  ['owner-claims', [REASON]],
  ['exec-r', []],
])('%s of 0.8.0 has the faults %j, and none when it is imported again', (name, codes) => {
  const path = `${name}/policy.yaml`;
  const withReason = `${read(path)}    reason: Forbidden\n`;

  expect(codesIn(path, read(path))).toEqual(codes);
  expect(codesIn(path, withReason)).toEqual(codes.filter((code) => code !== REASON));
  expect(codesIn(path, importedToday.get(path))).toEqual([]);
});

it('a comment does not excuse updates', () => {
  const rule = '{apiGroups: [apps], apiVersions: ["*"], operations: [UPDATE], resources: [deployments/scale]}';
  const codesFor = (expression) => {
    const text = validating({ rule, spec: validation(expression) });
    const [{ object }] = loadManifests([{ name: 'a.yaml', text }]).documents;
    return codesIn('a-b/policy.yaml', JSON.stringify({ ...object, metadata: { name: 'a-b' } }));
  };

  expect(codesFor('false || request.operation == "UPDATE"')).toContain(SUBRESOURCE);
  expect(codesFor('false // || request.operation == "UPDATE"')).not.toContain(SUBRESOURCE);
});

it('a rule of Kyverno is recognised in another file too', () => {
  expect(codesIn('all.yaml', read('replicas-r/policy.yaml'))).toEqual([REASON, SUBRESOURCE]);
});

it.each([
  ['Deny', [REASON]],
  ['Audit', []],
])('with a binding that has %s, the faults are %j', (action, codes) => {
  const binding = importedToday.get('namespaces-r/binding.yaml').replace('Deny', action);

  expect(codesIn('all.yaml', `${read('namespaces-r/policy.yaml')}---\n${binding}`)).toEqual(codes);
});

it("a user's own policy keeps the native default without a warning", () => {
  const rule =
    '{apiGroups: [apps], apiVersions: ["*"], operations: [UPDATE], resources: [deployments, deployments/scale]}';

  expect(codesIn('own.yaml', validating({ rule, spec: validation('request.operation == "UPDATE"') }))).toEqual([]);
});
