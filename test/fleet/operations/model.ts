/**
 * The rule of docs/operate/rollouts.md as a model. It knows nothing of routings or pins: only which revisions a cluster may enforce after a step,
 * and what each of them decides natively.
 */
import fc from 'fast-check';
import { factSourceOf } from '#authoring/files';
import { InputError } from '#engine/diagnostics';
import { viewOf } from '#engine/policy';
import { connectCluster, rotateToken, sendFacts } from '#fleet/operations';
import { probeCluster } from '#fleet/operations/observe/probe.ts';
import { decide, loadEngine } from '#runtime/admission';
import { canonicalJson, digestFor, readChannel } from '#runtime/bundle';
import { build, requestOf } from '../../support/fixtures/manifests.ts';
import { firstPolicies, manifestsOf, REQUESTS, STORED, step } from './model-steps.ts';
import { fileOf } from './world.ts';

const STEPS_PER_RUN = 50;
const DENIED = 'denied';
const source = factSourceOf({ facts: 1, namespaces: STORED.slice(0, 2), params: { 'v1/ConfigMap': STORED.slice(2) } });

/**
 * Rejects at the first wrong answer, with the steps that lead to it. `open` makes a world with its clusters, whose `put` applies
 * objects. Returns how often each kind of step and of result occurred.
 */
export async function checkRollouts({ steps, seed, open, readsProbe = true }) {
  const counts = {};
  const count = (what, times = 1) => {
    counts[what] = (counts[what] ?? 0) + times;
  };
  const length = Math.min(steps, STEPS_PER_RUN);
  const runs = fc.array(step, { minLength: length, maxLength: length });
  await fc.assert(
    fc.asyncProperty(runs, fc.boolean(), async (some, failClosed) =>
      run(await open(), some, failClosed, count, readsProbe),
    ),
    {
      seed,
      numRuns: Math.ceil(steps / length),
      endOnFailure: true,
      includeErrorInReport: true,
    },
  );
  return counts;
}

async function run(world, steps, failClosed, count, readsProbe) {
  const policies = firstPolicies();
  const bundles = new Map();
  const native = nativeResults(bundles);
  /** For each cluster: every bundle that it should have run, in order; the files written for it; what it has and enforces. */
  const clusters = [...world.clusters.keys()].map((name, index) => ({
    name,
    settings: {
      labels: { ring: String(index) },
      facts: index === 0 ? 'snapshot' : 'live',
      failClosed: failClosed === (index === 0),
    },
    wanted: [],
    files: [],
    file: undefined,
    enforced: undefined,
  }));
  world.project.clusters = Object.fromEntries(clusters.map(({ name, settings }) => [name, settings]));
  const channel = async () => (await readChannel(world.store, 'stable')).channel;

  /** Checks that a cluster enforces exactly one of these bundles, and that the probe names it. */
  async function check(cluster, allowed) {
    const real = world.cluster(cluster.name);
    const seen = (await Promise.all(REQUESTS.map(real.create))).map(resultOf);
    const expected = await Promise.all(allowed.map((digest) => native(digest, cluster.settings.labels)));
    for (const [index, result] of seen.entries()) {
      if (expected.some((one) => (one[index] === DENIED) === (result === DENIED))) continue;
      throw new Error(
        `wrong ${result === DENIED ? 'refusal' : 'admit'} in ${cluster.name}: ${JSON.stringify(REQUESTS[index])}`,
      );
    }
    count('requests', seen.length);
    count('denied', seen.filter((one) => one === DENIED).length);
    const fitting = allowed.filter((_, index) => String(expected[index]) === String(seen));
    const probed = readsProbe && (await probeCluster(real.client, 'installed'));
    cluster.enforced = probed ? probed.report?.digest : (fitting[0] ?? allowed[0]);
    if (probed && !fitting.includes(cluster.enforced))
      throw new Error(
        `${cluster.name} answers like [${fitting}] of [${allowed}], and its probe says ${JSON.stringify(probed)}`,
      );
    count(cluster.enforced === cluster.wanted.at(-1) ? 'current' : 'pending');
  }

  async function move(intent) {
    const before = await channel();
    const plan = await world.move(intent);
    for (const cluster of clusters) {
      const [was, wanted] = [cluster.wanted.at(-1), digestFor(plan.channel, cluster.name)];
      const wasCurrent = cluster.enforced === was;
      const isNamed = [...plan.pending, ...plan.unconfirmed].includes(cluster.name);
      // A rollback also takes a cluster back to what it ran while it was pending.
      const others = intent.kind === 'rollback' ? cluster.wanted : [cluster.enforced];
      cluster.wanted = [...cluster.wanted, wanted];
      await check(
        cluster,
        !isNamed && cluster.file === cluster.files.at(-1) ? [wanted] : [...new Set([wanted, ...others])],
      );
      const isFirstRollback = intent.kind === 'rollback' && !intent.to && before.restored === undefined;
      const isNew = cluster.wanted.indexOf(was) > cluster.wanted.lastIndexOf(wanted, -2);
      if (isFirstRollback && wasCurrent && isNew && cluster.enforced === was)
        throw new Error(`one rollback has no effect in ${cluster.name}`);
    }
  }

  async function edited(edits) {
    for (const [index, field, value] of edits) policies[index][field] = value;
    const built = await build(manifestsOf(policies));
    bundles.set(built.bundle.digest, built.compiled);
    return built.bundle;
  }

  async function written(cluster, connected) {
    if (connected.failure) throw new Error(connected.failure.reason);
    cluster.files.push({
      objects: fileOf(connected),
      since: cluster.wanted.length - 1,
      token: connected.plan.secrets.token,
    });
    world.tick();
    if (cluster.enforced) await check(cluster, [cluster.enforced, cluster.wanted.at(-1)]);
  }

  async function apply(cluster, file) {
    await world.cluster(cluster.name).put(...file.objects);
    cluster.file = file;
    const isFresh = file.since === cluster.wanted.length - 1;
    await check(cluster, isFresh ? cluster.wanted.slice(-1) : [...new Set(cluster.wanted)]);
  }

  const connect = async (cluster) => written(cluster, await connectCluster(world.fleet(), cluster.name, {}));
  const publish = async (edits, candidate) => move({ kind: 'publish', bundle: await edited(edits), candidate });
  const STEPS = {
    publish: (_, { edits }) => publish(edits),
    canary: ({ name }, { edits }) => publish(edits, { clusters: [name] }),
    shadow: (_, { edits }) => publish(edits, { shadow: true }),
    promote: () => move({ kind: 'promote', from: 'stable' }),
    rollback: () => move({ kind: 'rollback' }),
    rollbackTo: async (_, { pick }) => move({ kind: 'rollback', to: 1 + (pick % (await channel()).revision) }),
    connect,
    flip(cluster) {
      cluster.settings.failClosed = !cluster.settings.failClosed;
      return connect(cluster);
    },
    async rotate(cluster) {
      const result = await rotateToken(world.fleet(), cluster.name, {});
      if (typeof result !== 'string') return written(cluster, result);
      // Files with the old token are void on purpose.
      if (result === 'ended') cluster.files = cluster.files.filter(({ token }) => token === cluster.file.token);
      world.tick();
      return check(cluster, [cluster.enforced]);
    },
    apply: (cluster) => apply(cluster, cluster.files.at(-1)),
    applyOld: (cluster, { pick }) => apply(cluster, cluster.files[(pick >> 1) % cluster.files.length]),
    async sync(_, { edits }) {
      const { digest } = await edited(edits);
      const failed = (await world.sync(manifestsOf(policies), { republishes: true })).clusters.find(
        ({ failure }) => failure,
      );
      if (failed) throw new Error(failed.failure);
      for (const cluster of clusters) {
        cluster.wanted.push(digest);
        await check(cluster, [digest]);
        await connect(cluster);
        cluster.file = cluster.files.at(-1);
        cluster.files = cluster.files.filter(({ token }) => token === cluster.file.token);
      }
    },
    restart(cluster) {
      world.app = world.startFunction();
      return check(cluster, [cluster.enforced]);
    },
  };

  const { channel: first } = await world.move({ kind: 'publish', bundle: await edited([]) });
  for (const cluster of clusters) {
    cluster.wanted.push(first.digest);
    await connect(cluster);
    await STEPS.apply(cluster);
  }
  for (const [index, one] of steps.entries()) {
    if (!readsProbe && one.kind === 'sync') continue;
    if (index % 10 === 9) await sendFacts(world.fleet(), clusters[0].name);
    await STEPS[one.kind](clusters[one.pick % clusters.length], one).then(
      () => count(one.kind),
      (error) => {
        // Nothing else may be refused.
        if (!(error instanceof InputError && /has no (candidate|earlier bundle)/.test(error.message)))
          throw new Error(`step ${index}, ${one.kind}: ${error.message}`, { cause: error });
      },
    );
  }
}

function resultOf({ allowed, object, warnings }) {
  return allowed ? canonicalJson([object.metadata.annotations ?? {}, warnings.length]) : DENIED;
}

/** For a bundle and the labels of a cluster, the result of each request when the policies run in the API server. */
function nativeResults(bundles) {
  const known = new Map();
  const decideAll = (engine) =>
    Promise.all(
      REQUESTS.map(async (sent) => {
        const { outcome: mutated } = await decide({ engine, phase: 'mutate', request: requestOf(sent), source });
        if (!mutated.verdict.allowed) return DENIED;
        const { outcome } = await decide({ engine, phase: 'validate', request: requestOf(mutated.object), source });
        return resultOf({ ...outcome.verdict, object: mutated.object });
      }),
    );
  return (digest, labels) => {
    const key = `${digest} ${labels.ring}`;
    if (!known.has(key)) known.set(key, decideAll(loadEngine(viewOf(bundles.get(digest), { labels }))));
    return known.get(key);
  };
}
