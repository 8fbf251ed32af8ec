import { describe, expect, it } from 'vitest';
import type { ClusterVersion } from '#engine/kubernetes';
import { loadEngine, PROBE_REGISTRIES, parseProbeReport } from '#runtime/admission';
import { encodeBundle, gzip, toBytes } from '#runtime/bundle';
import { createDecider, liveSources } from '#runtime/serve';
import { policies, validating } from '../../../support/fixtures/policies.ts';
import { bundleOf, outcome, review } from '../../../support/fixtures/served.ts';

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

  it('runs as many as 300 policies, with as little as two seconds', async () => {
    expect(await evaluatedBy([{ budgetMs: 2_000 }], Array(300).fill(policy))).toHaveLength(2);
  });

  it.each([
    ['it is late', { budgetMs: 1999 }, [policy]],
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

const packed = (document) => gzip(toBytes(JSON.stringify(document)));
const TIME = '2027-01-01T00:00:00Z';
const namespaceIn = (origin, name = 'default') => ({ metadata: { name }, origin });
const snapshotOf = (origin, more) => packed({ facts: 1, time: TIME, namespaces: [namespaceIn(origin)], ...more });
const BASE = { slot: 0, digest: 'sha256-a' };
const changesOf = (sender = {}) =>
  packed({
    facts: 8,
    time: TIME,
    base: BASE,
    sender,
    changes: { namespaces: { put: [namespaceIn('changes')], deleted: [] } },
  });

/** An engine that admits with one warning: where its namespace has come from. */
function reportOrigin(_phase, _request, { namespaces }) {
  const fact = namespaces.get('default');
  if (!fact) return { kind: 'needs', namespaces: ['default'], params: [], access: [] };
  return outcome({ rawWarnings: [fact.value?.origin ?? fact.message] });
}

/** A decider with one bundle. `decide` adds to a plain task, and returns the answer with its warnings. */
async function deciderWith({ admit = reportOrigin, compiled = {}, ...options } = {}) {
  const decider = createDecider({ load: () => ({ admit }), now: () => Date.parse(TIME), ...options });
  const { digest, bytes } = await encodeBundle({ compiled: { validating: [], mutating: [], params: [], ...compiled } });
  await decider.loadBundle(digest, bytes);

  async function decide(task) {
    const answer = await decider.decide({
      cluster: 'prod',
      phase: 'validate',
      digest,
      budgetMs: 1_000,
      text: review(),
      ...task,
    });
    return { ...answer, warnings: JSON.parse(answer.body ?? '{}').response?.warnings ?? [] };
  }
  return { decider, digest, decide };
}

const connectApi = () => async () => ({
  status: 200,
  text: JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', ...namespaceIn('live') }),
});

it.each([
  { name: 'a snapshot', facts: { id: 'whole' }, origin: 'whole' },
  { name: 'changes over their base', facts: { id: 'changes', baseId: 'whole' }, origin: 'changes' },
  {
    name: 'an earlier snapshot that is kept',
    facts: { id: 'whole', kept: [{ name: 'namespaces', id: 'earlier' }] },
    origin: 'earlier',
  },
  { name: 'the API of the cluster', facts: { live: {} }, origin: 'live' },
  { name: 'nothing, without facts', origin: 'the cluster has no facts' },
  { name: 'nothing, without a snapshot', facts: {}, origin: 'the store has no snapshot' },
  { name: 'nothing, if the snapshot is evicted', facts: { id: 'gone' }, origin: 'were evicted' },
  { name: 'nothing, if the base is evicted', facts: { id: 'changes', baseId: 'gone' }, origin: 'were evicted' },
  { name: 'nothing, if changes have no base', facts: { id: 'changes' }, origin: 'were evicted' },
  {
    name: 'nothing, if the base is of changes too',
    facts: { id: 'changes', baseId: 'changes' },
    origin: 'were evicted',
  },
])('a review gets its facts from $name', async ({ facts, origin }) => {
  const { decider, decide } = await deciderWith({ live: liveSources(connectApi, () => Date.parse(TIME)) });
  await decider.loadFacts('whole', snapshotOf('whole'));
  await decider.loadFacts('earlier', snapshotOf('earlier'));
  await decider.loadFacts('changes', changesOf());

  expect((await decide({ facts })).warnings).toEqual([expect.stringContaining(origin)]);
});

it('a loaded snapshot tells its time, its base and the sources that are behind', async () => {
  const decider = createDecider();
  const time = Date.parse(TIME);
  const sender = { sources: [{ name: 'RBAC', confirmedAt: '1970-01-01T00:00:01Z' }] };

  expect(await decider.loadFacts('a', snapshotOf('whole'))).toStrictEqual({ time });
  expect(await decider.loadFacts('b', changesOf(sender))).toEqual({
    time,
    base: BASE,
    behind: new Map([['RBAC', 1_000]]),
  });
});

it('a snapshot above the limit of the platform is refused and not kept', async () => {
  const decider = createDecider({ maxFactsBytes: 1_000 });
  const snapshot = (size) => gzip(toBytes('{"facts":1,"time":"1970-01-01T00:00:01Z"}'.padEnd(size)));
  expect(await decider.loadFacts('fits', snapshot(1_000))).toEqual({ time: 1_000 });
  await expect(decider.loadFacts('large', snapshot(1_001))).rejects.toThrow('more than the 1000 bytes');
  expect(decider.bytesOf('large')).toBeUndefined();
});

it('a bundle is known to verify images for as long as it is retained', async () => {
  const plain = await deciderWith();
  expect(plain.decider.verifiesImages(plain.digest)).toBe(false);

  const { decider, digest, decide } = await deciderWith({ compiled: { attestors: [] } });
  decider.retain(new Set([digest]));
  expect(decider.verifiesImages(digest)).toBe(true);

  decider.retain(new Set());
  expect(decider.verifiesImages(digest)).toBe(false);
  await expect(decide({})).rejects.toThrow(`no bundle ${digest} was loaded`);
});

it.each([
  { name: 'enough steps and time', takesMs: 1_000, kind: 'allowed' },
  { name: 'no time left', takesMs: 1_001, kind: 'undecided' },
  { name: 'a first try that is enough', task: { maxSteps: 10_000_000 }, kind: 'allowed' },
  { name: 'a first try that is too short', task: { maxSteps: 10 }, kind: 'undecided', isCutShort: true },
])('a decision with $name is $kind', async ({ takesMs = 0, task, kind, isCutShort }) => {
  let time = 5_000;
  function admit(_phase, _request, _facts, work) {
    time += takesMs;
    try {
      work.spend(5_000_000);
      return outcome();
    } catch {
      return { kind: 'undecided', message: 'out of work' };
    }
  }

  const answer = await (await deciderWith({ admit, now: () => time })).decide(task);
  expect({ kind: answer.kind, isCutShort: answer.isCutShort }).toEqual({ kind, isCutShort });
});

it('by default, a task fails closed and lists no matches', async () => {
  const { decide } = await deciderWith({ admit: () => ({ kind: 'undecided', message: 'why', partial: outcome() }) });
  const answer = await decide({});

  expect(answer.kind).toBe('undecided');
  expect(answer).not.toHaveProperty('matched');
});

describe('the report of a probe', () => {
  const probe = {
    report: { cluster: 'prod', routing: 'r', revision: 1, digest: 'd' },
    scope: { namespaces: true, params: [] },
  };

  it.each([
    { name: 'a snapshot, in a namespace that it has', facts: { id: 'shop' } },
    { name: 'the API of the cluster', facts: { live: {} } },
    { name: 'an evicted snapshot', facts: { id: 'gone' }, failure: /were evicted/, snapshotUse: { isEvicted: true } },
  ])('tries $name', async ({ facts, failure, snapshotUse }) => {
    const { decider, decide } = await deciderWith({ live: liveSources(connectApi, () => Date.parse(TIME)) });
    const scope = { namespaces: true, access: false, params: [] };
    await decider.loadFacts(
      'shop',
      snapshotOf('', { facts: 2, scope, created: { shop: TIME }, namespaces: [namespaceIn('', 'shop')] }),
    );
    const answer = await decide({ probe, facts });

    expect(parseProbeReport(answer.warnings.join('\n')).facts).toEqual(failure && expect.stringMatching(failure));
    expect(answer.snapshotUse).toEqual(snapshotUse);
  });

  it.each([
    { name: 'no attestors', asks: PROBE_REGISTRIES, says: [] },
    { name: 'attestors', attestors: [{ name: 'a', images: ['registry.example.com/*'] }], says: [/attestors=true/] },
    {
      name: 'attestors, for a probe of registries',
      attestors: [{ name: 'a', images: ['registry.example.com/*'] }],
      asks: PROBE_REGISTRIES,
      says: [/attestors=true/, /^postern registry: registry.example.com true/],
    },
  ])('of a bundle with $name', async ({ attestors, asks = '', says }) => {
    const registryFetch = async () => new Response('{}');
    const { decide } = await deciderWith({ compiled: { attestors }, registryFetch });
    const { warnings } = await decide({ probe, text: review({ name: `probe ${asks}` }) });

    expect(warnings.filter((text) => /attestors|registry/.test(text))).toEqual(
      says.map((text) => expect.stringMatching(text)),
    );
  });
});

it.each([
  { name: 'an ordinary review', length: 1_000_000, memoryBytes: 8e6, decoded: ['own', 'other'] },
  { name: 'a large review', length: 1_000_001, memoryBytes: 16e6, decoded: ['own'] },
  { name: 'a large review with room to spare', length: 1_000_001, memoryBytes: 17e6, decoded: ['own', 'other'] },
])('$name leaves these snapshots decoded: $decoded', async ({ length, memoryBytes, decoded }) => {
  // A snapshot that was decoded again has new objects.
  const seen = [];
  const admit = (_phase, _request, { namespaces }) => seen.push(namespaces.get('default').value) && outcome();
  const decider = createDecider({ memoryBytes, load: () => ({ admit }) });
  const { digest, bytes } = await bundleOf('one');
  await decider.loadBundle(digest, bytes);

  const namespaceOf = async (cluster, text = review()) => {
    await decider.decide({ cluster, phase: 'validate', digest, budgetMs: 1000, facts: { id: `${cluster} 1` }, text });
    return seen.pop();
  };
  const snapshot = { facts: 1, time: new Date().toISOString(), namespaces: [{ metadata: { name: 'default' } }] };
  const before = new Map();
  for (const cluster of ['own', 'other']) {
    await decider.loadFacts(`${cluster} 1`, gzip(toBytes(JSON.stringify(snapshot))));
    before.set(cluster, await namespaceOf(cluster));
  }

  await namespaceOf('own', review().padEnd(length));

  const unchanged = [];
  for (const [cluster, namespace] of before) if ((await namespaceOf(cluster)) === namespace) unchanged.push(cluster);
  expect(unchanged).toEqual(decoded);
});
