/**
 * Runs a move as a whole command: takes the lease, checks the checkout, plans, and writes. A move is what gives a
 * channel a new revision: a publish, a promotion or a rollback. `sync` does not come through here, so a guard for all
 * moves belongs in `planMove`.
 */

import { someOf } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { channelFormatOf, readChannel, StoreError } from '#runtime/bundle';
import { formatOfFunction } from '../documents/deployed.ts';
import { Overtaken, withLease } from '../documents/lease.ts';
import { type Fleet, requireSigner } from '../fleet.ts';
import { retry } from '../retry.ts';
import { recordPromotion, requirePublishedCommit } from '../rollout/published-commit.ts';
import type { Intent } from './intent.ts';
import { applyMove, type MovePlan, planMove } from './move.ts';
import { republishedBy } from './rolled-back.ts';
import { refuseStaleCandidate } from './trial.ts';
import { unusedChannelWarning } from './unused-channel.ts';

export interface MoveOptions {
  readonly isDryRun?: boolean;
  /** Goes on although the checkout lacks the published commit. */
  readonly allowStale?: boolean;
  /** Gets what the user should know before the channel moves. */
  readonly warn?: (text: string) => void;
}

type Rollback = Intent & { readonly kind: 'rollback' };
type Forward = Exclude<Intent, { readonly kind: 'rollback' }>;

/** An attempt is repeated only if another writer came in between. The limit ends a race of two such commands. */
const MOST_ATTEMPTS = 5;

/**
 * Plans a move and, unless it is a dry run, writes it under the lease. Returns the plan, with the channel as it was
 * written. Throws `InputError`.
 */
export function makeMove(fleet: Fleet, intent: Intent, options: MoveOptions = {}): Promise<MovePlan> {
  if (intent.kind === 'rollback') return options.isDryRun ? planMove(fleet, intent) : rollBack(fleet, intent);

  if (options.isDryRun) return moveForward(fleet, intent, options);
  return withLease(fleet, intent.kind, (leasedFleet) => moveForward(leasedFleet, intent, options));
}

async function moveForward(fleet: Fleet, intent: Forward, options: MoveOptions): Promise<MovePlan> {
  const { isDryRun, allowStale, warn } = options;
  const { channel } = intent;
  const promotesCandidate = intent.kind === 'promote' && intent.from === channel;
  const promotesOtherChannel = intent.kind === 'promote' && intent.from !== channel;

  const commit = intent.kind === 'publish' ? await requirePublishedCommit(fleet, channel, allowStale) : undefined;
  if (promotesCandidate && !allowStale) await refuseStaleCandidate(fleet.store, channel);

  const plan = await planMove(fleet, intent);
  // A promotion takes only labels from the checkout, so the checkout matters only if labels change.
  if (promotesOtherChannel && plan.changesLabels)
    await requirePublishedCommit(fleet, fleet.project.channel, allowStale);

  const rolledBack = intent.kind === 'publish' ? await republishedBy(fleet, channel, plan) : [];
  if (rolledBack.length > 0)
    warn?.(
      `${channel} has rolled back ${someOf(rolledBack, 'objects')}, and these policies bring that change back: unless you mean to, revert it in your files, and publish again`,
    );

  // This is only a hint, so a read that fails must not stop the move.
  const unusedChannel = await unusedChannelWarning(fleet, plan).catch((error: unknown) => {
    if (error instanceof StoreError) return undefined;
    throw error;
  });
  if (unusedChannel) warn?.(unusedChannel);
  if (isDryRun) return plan;

  const { candidate, digest } = plan.content;
  if (candidate) await commit?.tried(candidate.digest);
  else await commit?.published();
  if (promotesCandidate) await recordPromotion(fleet, channel, digest);

  return { ...plan, channel: await applyMove(fleet, plan) };
}

/**
 * Rolls a channel back. If another write comes in between, it tries again with the same target revision. It also tries
 * again if it lost the lease during its own write: a sync may then have given clusters routings that the rollback has
 * no pins for.
 */
async function rollBack(fleet: Fleet, intent: Rollback): Promise<MovePlan> {
  // Taking the lease stops a running sync. A rollback that cannot work, such as one with a mistyped channel, must fail
  // before that.
  requireSigner(fleet);
  await planMove(fleet, intent);

  let targetRevision = intent.to;
  let written: MovePlan | undefined;

  const attempt = async (leasedFleet: Fleet): Promise<MovePlan> => {
    if (written) {
      const stored = await readChannel(leasedFleet.store, intent.channel);
      // Whoever has moved the channel since has seen the rollback.
      if (stored?.channel.revision !== written.channel.revision) return written;
    }

    const plan = await planMove(leasedFleet, { ...intent, to: targetRevision });
    targetRevision = plan.restored?.revision;
    written = { ...plan, channel: await applyMove(leasedFleet, plan) };

    await leasedFleet.requireLease();
    return written;
  };

  const plan = await retry(() => withLease(fleet, 'rollback', attempt), {
    attempts: MOST_ATTEMPTS,
    isRetryable: (error) => error instanceof Overtaken,
  });

  // After the write, because a rollback never waits for a function that hangs.
  await requireReadableByFunction(fleet, intent.channel, plan);
  return plan;
}

async function requireReadableByFunction(fleet: Fleet, name: string, { channel }: MovePlan): Promise<void> {
  if (!channel.bundleFormat) return;

  const newestReadable = await formatOfFunction(fleet);
  if (typeof newestReadable === 'number' && newestReadable < channelFormatOf(channel))
    throw new InputError(
      `${name} was rolled back, but the function is older than its policies, and cannot read them: deploy the newer function, or roll back further`,
    );
}
