/**
 * A joined cluster decides as native policies do: random stories, played against both on real API servers.
 *
 * `POSTERN_TEST_SEED` chooses the policies and the stories; with an odd one the cluster is managed.
 * `POSTERN_TEST_REQUESTS=20000` makes a long run, with more stories side by side. With either, or with
 * `POSTERN_TEST_ALL=1`, the Worker and a local copy are judged too, and not only Lambda.
 */
import { expect, it, onTestFinished } from 'vitest';
import { lambdaRuntime } from '../../hosts/lambda-runtime.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { listOf } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { tools } from '../production/world.ts';
import { startApiServer, startProvider } from './api-server.ts';
import { UPGRADE } from './faults.ts';
import { startJoined } from './joined.ts';
import { createJudge } from './judge.ts';
import { changeFact, play } from './play.ts';
import { definitionOf, policiesOf, readsFact, SHARED_NAMESPACE } from './policies.ts';
import { storyOf, withFault } from './story.ts';

const { POSTERN_TEST_SEED, POSTERN_TEST_REQUESTS } = process.env;
/**
 * `quota` is that of Lambda: ten in many new accounts. `mostExcused` is the share of requests that old facts may excuse.
 * Throttled and late calls, which depend on the machine, may double it. A short run shares its machine with other tests.
 */
const RUN = POSTERN_TEST_REQUESTS
  ? { requests: Number(POSTERN_TEST_REQUESTS), steps: 16, lanes: 5, quota: 30, mostExcused: 0.1 }
  : { requests: 120, steps: 8, lanes: 2, quota: 10, mostExcused: 0.25 };
const REQUESTS_PER_REPORT = 1_000;
const LONGEST_RUN_MS = 4 * 3_600_000;

const GENEROUS_FACTS = ['label', 'selector', 'named', 'selected', 'custom', 'late'].map((change) => ({
  change,
  value: '2',
}));
const COMPLIANT = { user: 'developer', level: 1, image: 'web:2' };

/** Faults of the function that the judge must catch. Each gives the wrong result for a right one, if it applies to that. */
const PLANTED = {
  'denies a compliant request': ({ stored, ...result }) =>
    stored && { ...result, denial: "ValidatingAdmissionPolicy 'validate-label' denied request: above the limit" },
  'admits a violator': ({ denial, ...result }) => denial && { ...result, stored: {}, warnings: [] },
  'warns falsely': (result) => result.stored && { ...result, warnings: [...result.warnings, 'above the limit'] },
  'audits falsely': (result) => result.stored && { ...result, audited: [...result.audited, 'above the limit'] },
  'fails in place of a denial': (result) => result.denial && { ...result, denial: 'failed calling webhook: EOF' },
  'names another policy': (result) =>
    result.denial && {
      ...result,
      denial: "ValidatingAdmissionPolicy 'validate-never' denied request: above the limit",
    },
};

const CASES = ['Lambda', 'the Worker', 'a local copy'].map((platform, index) => {
  const seed = Number(POSTERN_TEST_SEED ?? index + 1);
  return [seed % 2 === 1 ? 'managed' : 'self-managed', platform, seed, index];
});

/** Each case starts two API servers, so the shortest run has only the first. */
const isShortest = !RUNS_ALL && !POSTERN_TEST_REQUESTS && !POSTERN_TEST_SEED;

it.skipIf(!tools || !(await lambdaRuntime())).each(isShortest ? CASES.slice(0, 1) : CASES)(
  'a %s cluster that calls %s decides as native policies do, with the seed %d',
  async (kind, platform, seed, index) => {
    const { native, joined } = await startClusters(kind === 'managed', platform, seed);
    const { judge, shareCaught, tally, tallyInFaults } = createJudge(native, joined);
    const stories = storiesOf(seed);
    const playUntil = async (requests) => {
      while (tally.requests < requests) {
        await judge(stories(Math.min(requests - tally.requests, REQUESTS_PER_REPORT)), RUN.lanes);
        console.log(`${platform}, seed ${seed}: ${JSON.stringify(tally)}`);
      }
    };
    // `onTestFailed` would run after the Pods and their logs are gone.
    onTestFinished(({ task }) => void (task.result.state === 'fail' && console.log(joined.logs())));

    // In the first act the clusters lack a param's namespace, and two kinds of params.
    await playUntil(RUN.requests / 6);

    await Promise.all([native, joined].map(addWhatWasLacking));
    await playUntil(RUN.requests / 2);

    // A fault is one of the whole cluster, so its story plays alone. In a short run, the platforms share the faults.
    const faults = Object.keys(joined.faults).filter((_, at) => POSTERN_TEST_REQUESTS || at % CASES.length === index);
    for (const fault of faults) await judge([withFault(stories(1)[0], fault)], 1);
    console.log(`${platform}, seed ${seed}, with faults: ${JSON.stringify(tallyInFaults)}`);

    await playUntil(RUN.requests);

    let isUpgraded = false;
    const upgrading = joined.upgrade().finally(() => {
      isUpgraded = true;
    });
    const playMeanwhile = async () => {
      while (!isUpgraded) await judge([{ ...stories(1)[0], fault: UPGRADE }], 1);
    };
    const [{ falsehoods, refusals }] = await Promise.all([upgrading, playMeanwhile()]);
    console.log(`${platform}, seed ${seed}, with the upgrade: ${JSON.stringify({ ...tallyInFaults, refusals })}`);
    expect([...new Set(falsehoods)]).toEqual([]);

    // Both verdicts must be common, or equal results would prove little.
    expect(tally.denied / tally.requests).toBeGreaterThan(0.1);
    expect(tally.denied / tally.requests).toBeLessThan(0.9);

    const { requests, denied: _, ...excused } = tally;
    const { 'throttled call': _throttled, 'late answer': _late, ...forFacts } = excused;
    const shareOf = (counts) => Object.values(counts).reduce((sum, count) => sum + count, 0) / requests;
    expect(shareOf(forFacts)).toBeLessThan(RUN.mostExcused);
    expect(shareOf(excused)).toBeLessThan(2 * RUN.mostExcused);

    for (const [name, plant] of Object.entries(PLANTED)) expect(await shareCaught(plant), name).toBeGreaterThan(0.7);
    expect(await shareCaught(PLANTED['admits a violator'])).toBe(1);
  },
  LONGEST_RUN_MS,
);

async function startClusters(isManaged, platform, seed) {
  const folder = temporaryFolder('equal');
  const onEnd = (stop) => onTestFinished(async () => void (await stop()));

  const flags = isManaged ? await startProvider(folder, onEnd) : {};
  const policies = policiesOf(seed);

  const native = await startApiServer(flags, onEnd);
  await native.kubectl(['create', '-f', '-'], listOf(policies.native));

  const manifests = [...policies.joined, ...['Limit', 'Late', 'Never'].map(definitionOf)];
  const joined = await startJoined({ folder, flags, platform, manifests, seed, quota: RUN.quota }, onEnd);
  const mayBeSkipped = (name) =>
    /^(warn|audit)-/.test(name) ||
    policies.joined.find(({ metadata }) => metadata.name === name).spec.failurePolicy === 'Ignore';

  await discovered(native, 'Limit');
  await Promise.all([native, joined].map(warmUp));
  return { native, joined: { ...joined, isManaged, mayBeSkipped, readsFact: readsFact.bind(null, policies.joined) } };
}

/** The API server looks for new kinds of params every 30 seconds. */
function discovered(cluster, kind) {
  return soon(async () => expect(await cluster.log()).toMatch(new RegExp(`informer started for .*Kind=${kind}`)));
}

/** An API server prepares schemas and conditions for the first request. In a burst, each request would do that. */
function warmUp({ api }) {
  const steps = ['create', 'update'].map((action) => ({ requests: [{ ...COMPLIANT, action }] }));
  return play(api, { facts: GENEROUS_FACTS, steps }, 'warm-up', { settleMs: 500 });
}

/** Each call of the result gives the next stories, with at least so many requests. */
function storiesOf(seed) {
  let number = seed * 100_000;
  return (count) => {
    const stories = [];
    for (let left = count; left > 0; ) {
      const story = storyOf(number++, RUN.steps);
      left -= story.steps.flatMap(({ requests = [] }) => requests).length;
      stories.push(story);
    }
    return stories;
  };
}

/** No sync follows: a cluster must not need one for this. */
async function addWhatWasLacking({ api, kubectl }) {
  await changeFact(api, SHARED_NAMESPACE, { change: 'label' });
  await changeFact(api, SHARED_NAMESPACE, { change: 'shared', value: '2' });
  await kubectl(['create', '-f', '-'], listOf([definitionOf('Late')]));

  const steps = [{ requests: [{ ...COMPLIANT, action: 'debug' }] }];
  let attempts = 0;
  await soon(async () => {
    const [{ denial }] = await play(api, { facts: GENEROUS_FACTS, steps }, `late-${attempts++}`, { settleMs: 500 });
    expect(denial).toBeUndefined();
  });
}
