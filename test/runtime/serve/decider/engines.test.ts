import { expect, it } from 'vitest';
import { NO_FACTS } from '#engine/policy';
import { unbounded } from '#engine/values';
import { loadEngine } from '#runtime/admission';
import { enginesOf } from '#runtime/serve/decider/engines.ts';
import {
  compile,
  exception,
  mutation,
  object,
  policy,
  requestOf,
  withParam,
} from '../../../support/fixtures/manifests.ts';

const CHOICE = { cluster: 'prod', phase: 'validate' };
const admit = (engine, phase = 'validate') =>
  engine.admit(phase, requestOf(object('ConfigMap', 'bad')), NO_FACTS, unbounded());
const suspending = (...policies) => ({ suspensions: policies.map((policy) => ({ policy })) });

const { engineFor } = enginesOf(compile([policy('a'), policy('b'), mutation('m'), mutation('n')]), loadEngine);

it.each([
  { name: 'nothing special', choice: {}, denying: ['a', 'b'] },
  { name: 'an overload', choice: { stopsAtDenial: true }, denying: ['a'] },
  { name: 'a suspension', choice: suspending('a'), denying: ['b'] },
  { name: 'another suspension', choice: suspending('b'), denying: ['a'] },
  { name: 'the run of one suspended policy', choice: { ...suspending('a', 'b'), onlyPolicy: 'a' }, denying: ['a'] },
  { name: 'the run of the other', choice: { ...suspending('a', 'b'), onlyPolicy: 'b' }, denying: ['b'] },
])('with $name, the policies $denying run', ({ choice, denying }) => {
  const engine = engineFor({ ...CHOICE, ...choice }, 0);

  expect(admit(engine).decisions.map(({ policy }) => policy)).toEqual(denying);
  expect(engine.fingerprint()).toMatch(/^[0-9a-f]{8}$/);
  expect(engine.fingerprint()).toBe(engineFor(CHOICE, 0).fingerprint());
});

it('a suspended mutation does not patch', () => {
  const engine = engineFor({ ...CHOICE, phase: 'mutate', ...suspending('m') }, 0);
  expect(admit(engine, 'mutate').object.metadata.annotations).toEqual({ n: 'x' });
});

it("clusters share their loaded policies, but never each other's exceptions", () => {
  const excepted = exception('old', {
    policies: ['a'],
    namespaces: ['default'],
    clusters: ['dev'],
    expires: '2099-01-01',
  });
  const engines = enginesOf(compile([policy('a'), excepted]), loadEngine);
  const isAdmittedIn = (cluster) => admit(engines.engineFor({ ...CHOICE, cluster }, 0)).verdict.allowed;

  expect({ dev: isAdmittedIn('dev'), prod: isAdmittedIn('prod') }).toEqual({ dev: true, prod: false });
});

const WARN = { validationActions: ['Warn'] };
const [denying, denyingBinding] = policy('two');
const warningBinding = { ...denyingBinding, metadata: { name: 'warns' }, spec: { ...denyingBinding.spec, ...WARN } };
const needsParam = withParam({ name: 'limits' });
const strictness = enginesOf(
  compile([
    [denying, denyingBinding, warningBinding],
    policy('ignores', undefined, { spec: { failurePolicy: 'Ignore' } }),
    policy('only-warns', undefined, { binding: WARN }),
    policy('needs-param', undefined, { ...needsParam, binding: { ...needsParam.binding, ...WARN } }),
    mutation('patches'),
  ]),
  loadEngine,
);

it.each([
  { policy: 'two', binding: 'two', isStrict: true },
  { policy: 'two', binding: 'warns', isStrict: false },
  { policy: 'two', isStrict: true },
  { policy: 'ignores', isStrict: false },
  { policy: 'only-warns', isStrict: false },
  { policy: 'needs-param', isStrict: true },
  { policy: 'unknown', isStrict: false },
  { policy: 'patches', phase: 'mutate', isStrict: true },
])('the policy $policy with the binding $binding denies what it cannot decide: $isStrict', (row) => {
  const engine = strictness.engineFor({ ...CHOICE, phase: row.phase ?? 'validate' }, 0);
  expect(engine.isStrict(row)).toBe(row.isStrict);
});

it('a bundle keeps 256 engines at most', () => {
  const engines = enginesOf({ validating: [], mutating: [], params: [] }, () => ({}));
  const engine = (index) => engines.engineFor({ ...CHOICE, entry: `e${index}` }, 0);
  const [first] = Array.from({ length: 256 }, (_, index) => engine(index));
  expect(engine(0)).toBe(first);
  engine(256);
  expect(engine(0)).not.toBe(first);
});
