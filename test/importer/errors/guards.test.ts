/** An author's CEL with guards is true where it was, and never fails. */
import { expect, it } from 'vitest';
import { failingAsFalse, knownNamesOf } from '#importer/errors/guards.ts';
import { random } from '../../support/random.ts';
import { document, pod, yaml } from '../documents.ts';
import { engineFor } from '../imported-engine.ts';

const PODS =
  'matchConstraints: {resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods]}]}';
const NAMES = knownNamesOf({ spec: yaml(PODS) });

it.each([
  "request.namespace == 'a' && object.metadata.name.startsWith('b') // a comment",
  "has(object.metadata.labels) && 'a' in object.metadata.labels && object.metadata.labels.a == 'b'",
  '!has(object.spec.hostPID) || !object.spec.hostPID',
  "(object.spec.containers + object.spec.?initContainers.orValue([])).all(c, c.image != 'a')",
  "oldObject == null || oldObject.metadata.?labels.a.orValue('') == ''",
])('%s cannot fail, and keeps its text', (cel) => {
  expect(failingAsFalse(cel, NAMES)).toBe(cel);
});

it.each([
  'int(object.metadata.name) > 1',
  'object.spec.containers.all(i, c, c.tty)',
  'object.spec.?os.value() == {}',
  '(',
])('%s cannot be guarded', (cel) => expect(failingAsFalse(cel, NAMES)).toBeUndefined());

const TERMS = [
  "object.metadata.labels.a == 'b'",
  "object.metadata.labels['c'] != 'b'",
  'has(object.metadata.labels)',
  'has(object.metadata.labels.a)',
  "'c' in object.metadata.labels",
  'object.spec.hostPID',
  "oldObject.metadata.name == 'a'",
  "object.spec.containers[1].name == 'b'",
  'object.spec.containers.exists(c, c.securityContext.privileged)',
  'object.spec.containers.all(c, !has(c.securityContext) || c.securityContext.privileged)',
  'object.spec.containers.exists(c, has(c.tty) && object.spec.containers.all(c, c.tty))',
  'size(object.spec.containers.filter(c, c.tty)) > 0',
  "(has(object.spec.hostPID) ? object.metadata.labels.a : 'b') == 'b'",
];
const TWO = 'containers: [{name: a, image: a}, {name: b, image: b, tty: true, securityContext: {privileged: true}}]';
const OBJECTS = ['', 'labels: {a: b}', 'labels: {a: c, c: d}'].flatMap((labels) =>
  ['', 'hostPID: true', TWO, 'containers: [{name: a, image: a, tty: true, securityContext: {}}]'].map((spec) =>
    pod(labels, spec),
  ),
);

it('a random validation denies under `Ignore` just what it denies under `Fail`', () => {
  const { pick } = random(1);
  const condition = (depth) =>
    depth === 0
      ? pick(TERMS)
      : `${pick(['', '!'])}(${condition(depth - 1)} ${pick(['&&', '||'])} ${condition(pick([0, depth - 1]))})`;

  for (let count = 0; count < 40; count++) {
    const cel = condition(pick([1, 2]));
    const [strict, lenient] = ['Fail', 'Ignore'].map((failurePolicy) => {
      const spec = `${PODS}, failurePolicy: ${failurePolicy}, validations: [{expression: "${cel}"}]`;
      const engine = engineFor([document('policies.kyverno.io/v1', 'ValidatingPolicy', spec)]);
      return OBJECTS.map((object) => engine('validate', { object }).verdict.allowed);
    });
    expect(lenient, cel).toEqual(strict);
  }
});
