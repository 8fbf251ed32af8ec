/** Somebody on call suspends and resumes policies. The model follows what the commands were asked, and never the store. */
import { ok } from 'node:assert';
import { readCluster, resumePolicy, suspendPolicy } from '#fleet/operations';
import { NAMES } from './commits.ts';
import { REFRESH_MS } from './site.ts';

/** The clock of one instance can be four seconds ahead, and the end is rounded to seconds. */
const SKEW_MS = 5_000;

/** `random` is not that of the run, so that the other draws do not depend on these. */
export function createSuspensions(scheduler, random, count) {
  /** From `start` to `end` an instance may obey it, and from `sureStart` to `sureEnd` each must. */
  const periods = [];
  const policiesAt = (name, start, end) =>
    periods
      .filter((period) => period.name === name && period[start] <= scheduler.time && scheduler.time < period[end])
      .map(({ policy }) => policy);

  function endEarly(name, policy) {
    for (const period of periods.filter((period) => period.name === name && period.policy === policy)) {
      period.sureEnd = Math.min(period.sureEnd, scheduler.time);
      period.end = Math.min(period.end, scheduler.time + REFRESH_MS + 1);
    }
  }

  return {
    /** Each list of suspended policies by which a cluster may be answered now. */
    possibleIn(name) {
      const sure = policiesAt(name, 'sureStart', 'sureEnd');
      const unsure = new Set(policiesAt(name, 'start', 'end').filter((policy) => !sure.includes(policy)));
      if (sure.length > 0) count('judged during a suspension');
      return [...unsure].reduce((lists, policy) => lists.flatMap((list) => [list, [...list, policy]]), [sure]);
    },

    /** It is one write, so it can come between any two steps of other commands. Returns what it did. */
    async changeByChance(share, fleetOf, wantedIn) {
      if (!random.chance(share)) return undefined;
      const [name, fleet] = [random.pick(NAMES), fleetOf()];
      const clusters = new Map([[name, await readCluster(fleet.store, name)]]);

      const [suspended] = policiesAt(name, 'sureStart', 'sureEnd');
      if (suspended && random.chance(0.5)) {
        await resumePolicy(fleet, clusters, suspended);
        endEarly(name, suspended);
        count('policy resumed');
        return `${suspended} is resumed in ${name}`;
      }

      const index = random.int(5);
      if (!wantedIn(name).commit.policies[index].isBound) return undefined;
      const [policy, durationMs] = [`p${index}`, random.pick([45_000, 600_000])];
      const result = await suspendPolicy(fleet, clusters, policy, durationMs);
      ok(!result.clusters[0].failure, 'a suspension fails');

      endEarly(name, policy);
      const [start, end] = [scheduler.time, scheduler.time + durationMs];
      periods.push({ name, policy, start, end, sureStart: start + REFRESH_MS + 1, sureEnd: end - SKEW_MS });
      return `${policy} is suspended in ${name} until ${result.until}`;
    },
  };
}
