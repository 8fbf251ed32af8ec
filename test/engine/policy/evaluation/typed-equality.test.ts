/** The results of comparing Go types are vectors: test/vectors/admission/go-types.jsonl. */
import { expect, it } from 'vitest';
import { LEFT_OUT } from '#authoring/check/stored/left-out.ts';
import { leftOutEngine } from '#authoring/check/stored/left-out-engine.ts';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { EXACT_VERSIONS } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { admit, loadPolicies, NO_FACTS } from '#engine/policy';
import { unbounded, Work } from '#engine/values';
import { storedShapes } from '../../../../scripts/data/go-shapes.ts';
import table from '../../../../src/engine/kubernetes/types/builtin-shapes.json' with { type: 'json' };
import { podWith, request, validating, validation } from '../../../support/fixtures/policies.ts';

/** Compiles a policy for each expression. */
function compiledFor138(expressions) {
  const text = expressions.map((expression, index) => validating({ name: `p${index}`, spec: validation(expression) }));
  const { documents } = loadManifests([{ name: 'policies.yaml', text: text.join('') }]);
  return compilePolicies(documents, { validate: false, kubernetes: '1.38' }).compiled;
}

function updateWith(env) {
  const pod = podWith({ containers: [{ name: 'app', env, securityContext: { runAsNonRoot: true } }] });
  return request(pod, { operation: 'UPDATE', oldObject: structuredClone(pod) });
}

const isUnchanged = (field) => `object.spec.containers[0].${field} == oldObject.spec.containers[0].${field}`;
const ADMITTED = { kind: 'outcome', verdict: { allowed: true } };

it('the table of shapes is that of the newest version', () => {
  expect(table).toEqual(storedShapes(builtinNative(EXACT_VERSIONS.at(-1))));
});

it.for([
  ['200 policies that compare a small part', Array(200).fill(isUnchanged('securityContext'))],
  ['a set of 900 structs', ['sets.contains(object.spec.containers[0].env, oldObject.spec.containers[0].env)']],
  ['a search for each of them', ['object.spec.containers[0].env.all(e, e in oldObject.spec.containers[0].env)']],
])("a large object takes under a fiftieth of a review's work for %s", ([, expressions]) => {
  const env = Array.from({ length: 900 }, (_, index) => ({ name: 'IP', value: `10.0.${index >> 8}.${index & 255}` }));
  const set = loadPolicies(compiledFor138(expressions));

  expect(admit(set, 'validate', updateWith(env), NO_FACTS, new Work(2_000_000))).toMatchObject(ADMITTED);
});

it.for([
  ['securityContext', ADMITTED],
  ['env', { kind: 'undecided' }],
])('in an inventory, comparing %s is undecided only if that has a placeholder', ([field, expected]) => {
  const engine = leftOutEngine(compiledFor138([isUnchanged(field)]));
  const update = updateWith([{ name: 'PASSWORD', value: LEFT_OUT }]);

  expect(engine.admit('validate', update, NO_FACTS, unbounded())).toMatchObject(expected);
});
