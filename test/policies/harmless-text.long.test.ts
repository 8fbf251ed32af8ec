/** A comment or a string in an expression is no code: it changes no warning, and asks for no fact. */
import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { lintAll } from '#authoring/lint';
import { renamedKinds } from '#compiler/compile/kinds/mutated-kinds.ts';
import { requirements } from '#engine/policy';
import { auditRights } from '#fleet/operations/audit/rights.ts';
import { bundleFormatOf } from '#runtime/bundle';
import { scopeOf } from '#runtime/facts';
import { compile, policy } from '../support/fixtures/manifests.ts';

const WORDS = [
  'authorizer namespaceObject oldObject request.operation request.userInfo DELETE initContainers ownerReferences',
  'deletionTimestamp labels hostPath containsCIDR kind has( .? ! params.data params != null',
  'images.newestAttestations( resource.ListBy( inScope "/kind" "CronJob" variables.isExistingViolation',
].join(' ');

const ADDITIONS = {
  comment: (source) => `${source}\n// ${WORDS}`,
  // In a check, because the form of a match condition or a patch decides how it is planned.
  string: (source, list) => (list === 'validations' ? `(${source}\n) && '${WORDS}' != ''` : source),
};

/** Gives each expression a string, whatever its type. That changes its form, so compare it with another string. */
const addString = (text) => (source) => `[(${source}\n)].filter(result, '${text}' != '')[0]`;

// These two need a key first.
const names = SHIPPED_NAMES.filter((name) => !['image-provenance', 'image-signatures'].includes(name));
const shipped = names
  .flatMap((name) => ['policy', 'binding', 'params'].map((file) => `policies/${name}/${file}.yaml`))
  .filter((file) => existsSync(file))
  .flatMap((file) => parseAllDocuments(readFileSync(file, 'utf8')).map((document) => document.toJS()));

const onPods = (operations, expression, spec = {}) =>
  policy('faulty', expression, {
    spec: {
      matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations, resources: ['pods'] }] },
      ...spec,
    },
  });

/** The shipped policies have hardly a warning that could be lost. */
const FAULTY = [
  ['init-containers', onPods(['CREATE'], "object.spec.containers.all(c, c.image != 'a')")],
  ['blocks-finalizers', onPods(['UPDATE'], '!has(object.spec.hostname)')],
  ['null-object', onPods(['DELETE'], "object.metadata.name != 'a'")],
  ['blocks-deletion', onPods(['CREATE', 'DELETE'], "(object == null ? oldObject : object).metadata.name != 'a'")],
];

function addTo(value, add, list = '') {
  if (Array.isArray(value)) return value.map((item) => addTo(item, add, list));
  if (typeof value !== 'object' || value === null) return value;

  const change = (key, member) =>
    /^(message|value)?expression$/i.test(key) ? add(member, key === 'expression' && list) : addTo(member, add, key);
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, change(key, member)]));
}

function analyse(manifests) {
  const files = manifests.map((manifest, index) => ({ name: `${index}.json`, text: JSON.stringify(manifest) }));
  const compiled = compile(manifests, { checkTypes: false });
  const alone = [
    ...compiled.validating.map((validation) => ({ ...compiled, validating: [validation], mutating: [] })),
    ...compiled.mutating.map((mutation) => ({ ...compiled, validating: [], mutating: [mutation] })),
  ];
  return {
    warnings: lintAll(files, undefined).found.map(({ code, message }) => `${code}: ${message}`),
    formats: alone.map((one) => bundleFormatOf({ ...one, attestors: [] })),
    kinds: renamedKinds(compiled.mutating),
    facts: alone.map((one) => requirements({ compiled: one, params: new Map() })),
  };
}

it('the shipped policies keep their warnings and their facts', () => {
  const plain = analyse(shipped);
  for (const [name, add] of Object.entries(ADDITIONS)) expect(analyse(addTo(shipped, add)), name).toEqual(plain);
});

it('the words of a string change nothing, in any expression of a shipped policy', () => {
  expect(analyse(addTo(shipped, addString(WORDS)))).toEqual(analyse(addTo(shipped, addString('a'))));
});

it.each(FAULTY)('a policy with the warning %s keeps it', (code, manifests) => {
  const plain = analyse(manifests);

  expect(plain.warnings.join('\n')).toContain(`${code}:`);
  for (const [name, add] of Object.entries(ADDITIONS)) expect(analyse(addTo(manifests, add)), name).toEqual(plain);
});

it('the words of a string ask for no fact, and for no right of an audit', () => {
  const compiled = compile([policy('named', `object.metadata.name != '${WORDS}'`)]);

  expect(scopeOf(compiled)).toMatchObject({ namespaces: false, access: false });
  expect(JSON.stringify(auditRights('audit', [compiled], []))).not.toContain('clusterrolebindings');
});

it('an expression without code counts as reading what it names', () => {
  const compiled = compile([policy('broken')]);
  const validations = [{ expression: { source: 'authorizer.(', error: 'syntax' } }];

  expect(scopeOf({ ...compiled, validating: [{ ...compiled.validating[0], validations }] }).access).toBe(true);
});
