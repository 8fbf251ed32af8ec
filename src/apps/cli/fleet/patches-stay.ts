/** Says that objects keep the patches of a mutation that is rolled back or suspended, and how to list them. */

import { oneLine, shellCommand } from '#authoring/output';
import { groupBy } from '#engine/values';
import type { Fleet, MovePlan } from '#fleet/operations';
import {
  type FirstRun,
  firstRunOf,
  mutationsIn,
  withdrawnMutations,
} from '#fleet/operations/rollout/mutation-history.ts';
import { BundleError, readChannel, StoreError } from '#runtime/bundle';

/** Returns a line for each mutation that a rollback withdraws or changes. Empty for another move. */
export function patchesAfterRollback(
  fleet: Fleet,
  { intent, found, content, changesLabels }: MovePlan,
): Promise<readonly string[]> {
  return unlessStoreFails(async () => {
    if (intent.kind !== 'rollback' || !found) return [];

    const lines: string[] = [];
    const withdrawn = await withdrawnMutations(fleet, found.channel, content, changesLabels);
    for (const [policy, versions] of groupBy(withdrawn, ({ policy }) => policy))
      lines.push(patchesStayLine(policy, await firstRunOf(fleet, intent.channel, found.channel, versions)));
    return lines;
  });
}

/** Returns the line for a policy that is suspended in clusters of these channels. Empty unless it is a mutation. */
export function patchesAfterSuspension(
  fleet: Fleet,
  policy: string,
  channels: readonly string[],
): Promise<readonly string[]> {
  return unlessStoreFails(async () => {
    const runs: FirstRun[] = [];
    for (const name of new Set(channels)) {
      const { channel } = (await readChannel(fleet.store, name)) ?? {};
      const versions = channel ? (await mutationsIn(fleet, channel)).filter((one) => one.policy === policy) : [];
      if (channel && versions.length > 0) runs.push(await firstRunOf(fleet, name, channel, versions));
    }

    const [earliest] = runs.sort((a, b) => Date.parse(a.time) - Date.parse(b.time));
    return earliest ? [patchesStayLine(policy, earliest)] : [];
  });
}

function patchesStayLine(policy: string, { time, isCut }: FirstRun): string {
  // A revision of the first store format can lack its time.
  const since = time === '' ? [] : ['--since', time];
  const command = shellCommand(['postern', 'report', '--policy', policy, ...since]);
  const caveat = isCut ? '. This version may also have run before that time' : '';
  return oneLine(`objects keep the patches that ${policy} has made: \`${command}\` lists their workloads${caveat}`);
}

/** The command has done its work by now, so a store that fails must not fail it. */
async function unlessStoreFails(find: () => Promise<readonly string[]>): Promise<readonly string[]> {
  try {
    return await find();
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof BundleError)) throw error;
    return [
      'objects keep the patches of a mutation that has run: `postern report --policy <name>` lists their workloads',
    ];
  }
}
