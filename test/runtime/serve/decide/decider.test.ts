import { describe, expect, it } from 'vitest';
import type { ClusterVersion } from '#engine/kubernetes';
import { encodeBundle } from '#runtime/bundle';
import { loadEngine } from '#runtime/review';
import { createDecider } from '#runtime/serve';
import { snapshotSource } from '#runtime/serve/decide/snapshot-source.ts';
import { policies, validating } from '../../../support/fixtures/policies.ts';
import { outcome, review } from '../../../support/fixtures/served.ts';

it('an entry of a webhook configuration only runs its own policies', async () => {
  const denyAll = (name: string, failurePolicy: string): string =>
    validating({
      name,
      spec: `failurePolicy: ${failurePolicy}\nvalidations: [{expression: "false", message: ${name}}]`,
      binding: 'validationActions: [Deny]',
    }).replace('{name: b}', `{name: ${name}}`);
  const { compiled } = policies([denyAll('strict', 'Fail'), denyAll('lenient', 'Ignore')].join('---\n'));
  const bundle = await encodeBundle({ compiled });
  const decider = createDecider();
  await decider.loadBundle(bundle.digest, bundle.bytes);
  const denialOf = async (entry?: string): Promise<string> => {
    const named = entry === undefined ? {} : { entry };
    const task = { cluster: 'prod', phase: 'validate' as const, digest: bundle.digest, budgetMs: 1000, ...named };
    const { body = '' } = await decider.decide({ ...task, text: review() });
    return JSON.parse(body).response.status.message;
  };
  expect(await denialOf('fail')).toMatch(/'strict'.*: strict$/);
  expect(await denialOf('ignore')).toMatch(/'lenient'.*: lenient$/);
  expect(await denialOf('a-name-of-the-user')).toBe(await denialOf());
});

it('decides as the version of the cluster, or else as the one that the policies were compiled for', async () => {
  const expression = 'object.metadata.name.orValue("") == "web"';
  const spec = `validations: [{expression: '${expression}'}]`;
  const { compiled } = policies(validating({ spec, binding: 'validationActions: [Deny]' }));
  const bundle = await encodeBundle({ compiled });
  const decider = createDecider();
  await decider.loadBundle(bundle.digest, bundle.bytes);
  const isAllowed = async (version?: ClusterVersion): Promise<boolean> => {
    const stated = version ? { version } : {};
    const task = { cluster: 'prod', phase: 'validate' as const, digest: bundle.digest, budgetMs: 1000, ...stated };
    return JSON.parse((await decider.decide({ ...task, text: review() })).body ?? '').response.allowed;
  };
  expect(await isAllowed()).toBe(true);
  expect(await isAllowed({ kubernetes: '1.36' })).toBe(true);
  expect(await isAllowed({ kubernetes: '1.37' })).toBe(false);
  expect(await isAllowed({ kubernetes: '1.36', celCosts: '1.37' })).toBe(true);
});

it('code that cannot run fails the requests that need it, and a check of the whole bundle', async () => {
  const rule = '{apiGroups: [""], apiVersions: ["v1"], operations: ["*"], resources: ["pods"]}';
  const { compiled } = policies(validating({ spec: 'validations: [{expression: "true"}]', rule }));
  const [policy] = compiled.validating;
  if (!policy) throw new Error('no policy was compiled');
  const broken = { ...policy, validations: [{ expression: { source: 'true', code: [1, [99]], type: 'bool' } }] };
  const bundle = await encodeBundle({ compiled: { ...compiled, validating: [broken] } });
  const decider = createDecider();
  await decider.loadBundle(bundle.digest, bundle.bytes);
  const task = { cluster: 'prod', phase: 'validate' as const, digest: bundle.digest, budgetMs: 1000 };
  const secrets = { group: '', version: 'v1', resource: 'secrets' };
  const other = review({ resource: secrets, requestResource: secrets });
  expect(JSON.parse((await decider.decide({ ...task, text: other })).body ?? '').response.allowed).toBe(true);
  const { rejection } = await decider.decide({ ...task, text: review() });
  expect(rejection).toMatchObject({ code: 500, message: expect.stringContaining('cannot run') });
  await expect(decider.checkBundle(bundle.digest)).rejects.toThrow(/the engine refuses the bundle.*cannot run/);
});

it('checks a bundle once, however many clusters take it into use', async () => {
  const bundle = await encodeBundle({
    compiled: policies(validating({ spec: 'validations: [{expression: "true"}]' })).compiled,
  });
  let whole = 0;
  const decider = createDecider({
    load: (_, { lazy = false } = {}) => {
      if (!lazy) whole += 1;
      return { admit: () => outcome() };
    },
  });
  await decider.loadBundle(bundle.digest, bundle.bytes);
  for (let cluster = 0; cluster < 3; cluster++) await decider.checkBundle(bundle.digest);
  expect(whole).toBe(1);
});

describe('a probe', () => {
  const { compiled } = policies(validating({ spec: 'validations: [{expression: "false"}]' }));
  const [policy] = compiled.validating;

  /** Probes once for each of the tasks, and resolves to what the engines have evaluated meanwhile. */
  async function evaluatedBy(tasks, validating = [policy]) {
    const evaluated = [];
    const load = (view, options) => {
      const engine = loadEngine(view, options);
      const admit = (phase, ...rest) =>
        evaluated.push([options.version.kubernetes, phase, engine.admit(phase, ...rest).verdict.allowed]);
      return { admit };
    };
    const decider = createDecider({ load });
    const { digest, bytes } = await encodeBundle({ compiled: { ...compiled, validating } });
    await decider.loadBundle(digest, bytes);

    const probe = { report: { cluster: 'prod', routing: '1', revision: 1, digest } };
    const common = {
      cluster: 'prod',
      phase: 'validate',
      version: { kubernetes: '1.34' },
      digest,
      budgetMs: 4500,
      probe,
    };
    for (const task of tasks) {
      const { body } = await decider.decide({ ...common, text: review(), ...task });
      expect(JSON.parse(body).response.allowed).toBe(true);
    }
    return evaluated;
  }

  it('runs the policies once for each version of Kubernetes', async () => {
    expect(await evaluatedBy([{}, { cluster: 'stage' }, { version: { kubernetes: '1.36' } }])).toEqual([
      ['1.34', 'validate', false],
      ['1.34', 'mutate', true],
      ['1.36', 'validate', false],
      ['1.36', 'mutate', true],
    ]);
  });

  it.each([
    ['it is late', { budgetMs: 1000 }, [policy]],
    ['there are too many', {}, Array(301).fill(policy)],
    [
      'one cannot run',
      {},
      [{ ...policy, variables: [{ name: 'a', expression: { source: 'a', type: 'bool', code: [] } }] }],
    ],
  ])('is answered without running the policies if %s', async (_, task, validating) => {
    expect(await evaluatedBy([task], validating)).toEqual([]);
  });
});

it('a snapshot that is kept for its params knows that a namespace in creation has none', async () => {
  const snapshot = { time: 0, created: new Map(), params: new Map([['v1/ConfigMap', []]]) };
  const kept = new Map([['ConfigMap params (v1)', snapshot]]);
  const source = snapshotSource({ reference: { id: 'prod' }, snapshot, kept, now: 0 }, () => true);
  const need = { key: 'rules', apiVersion: 'v1', kind: 'ConfigMap', namespace: 'new', name: 'rules' };
  const request = { operation: 'CREATE', resource: { group: '', resource: 'namespaces' }, namespace: 'new' };

  const facts = await source.answer({ namespaces: [], params: [need], access: [] }, request);
  expect(facts.params.get('rules')).toEqual({ kind: 'absent' });
});
