/** Plans what a sync publishes, and how it notes its Git commit (rollout/published-commit.ts). */

import { decodeBundle, readChannel } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import type { MovePlan } from '../publish/move.ts';
import { isUnrelatedToCandidate } from '../publish/trial.ts';
import type { CommitRecorder } from '../rollout/published-commit.ts';
import { guardHiddenParams } from './hidden-params.ts';
import { guardNewRefusals, type NewRefusals } from './new-refusals.ts';
import { type PlannedChannels, planChannels, type SyncJob } from './plan-channels.ts';
import type { ClusterSelection } from './select-clusters.ts';

export interface Publication extends PlannedChannels, Pick<NewRefusals, 'unrenewed'> {
  readonly moves: readonly MovePlan[];
  /** Why policies are not published. Empty if all are. */
  readonly withheld: string;
  /** Notes this checkout's commit as published, or as tried. Call it before the first move. */
  recordCommit(): Promise<void>;
}

/**
 * Plans the revisions of a sync, and decides whether a running candidate stays. It writes nothing. Throws `InputError`
 * if a guard refuses.
 */
export async function planPublication(
  fleet: Fleet,
  request: SyncJob,
  selection: ClusterSelection,
  commit: CommitRecorder,
): Promise<Publication> {
  const { project, store, archive } = fleet;
  const { selected, stored } = selection;
  const active = (await readChannel(store, project.channel))?.channel;
  const enforcesEverywhere = !request.isShadow && !request.noPublish && request.selector === undefined;

  // Plan with the decoded bundle, as later commands will, and not with `request.compiled`. The digest of a prefilter
  // depends on the order of a param's keys, and the bundle sorts them.
  const { bytes, digest } = request.bundle;
  archive.addPolicies(digest, (await decodeBundle(bytes, digest)).compiled);

  // A full sync ends the candidate, unless that is from other work and changes other objects than this sync does.
  const keepsCandidate =
    enforcesEverywhere &&
    active?.candidate !== undefined &&
    (await commit.isOtherWork(active.candidate.digest)) &&
    (await isUnrelatedToCandidate(fleet, project.channel, active, digest));

  const names = selected.map(([name]) => name);
  const planned = await planChannels(fleet, { ...request, keepsCandidate }, names, stored);
  const moves = planned.plans.flatMap(({ move }) => move ?? []);
  const withheld = planned.plans.flatMap((plan) => plan.withheld ?? []).join('; ');

  const hidden = await guardHiddenParams(fleet, request, selection, planned.channels);
  const gains = new Map(
    [...planned.gains].map(([name, own]) => [
      name,
      { ...own, loses: [...own.loses, ...(hidden.lost.get(name) ?? [])] },
    ]),
  );
  const { unrenewed, ...refusals } = await guardNewRefusals(fleet, request, selection, planned);
  const warnings = [...hidden.warnings, ...refusals.warnings];

  const recordCommit = async (): Promise<void> => {
    if (!active || enforcesEverywhere) return commit.published(keepsCandidate);

    // Without a move, the channel's candidate may be of another commit, whose note must stay.
    const move = moves.find(({ intent }) => intent.channel === project.channel);
    if (move || !active.candidate) await commit.tried(move?.channel.candidate?.digest);
  };

  return { ...planned, gains, plans: [...planned.plans, { warnings }], moves, withheld, unrenewed, recordCommit };
}
