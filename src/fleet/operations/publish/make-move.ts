/**
 * Runs a move as a whole command: takes the lease, checks the checkout, plans, and writes. A move is what gives a
 * channel a new revision: a publish, a promotion or a rollback. `sync` does not come through here, so a guard for all
 * moves belongs in `policy-guards.ts`.
 */

import { InputError } from '#engine/diagnostics';
import { channelKey, isName, readChannel } from '#runtime/bundle';
import { askFunction, refuseOlderFunction } from '../documents/deployed.ts';
import { Overtaken, withLease } from '../documents/lease.ts';
import { type Fleet, requireSigner } from '../fleet.ts';
import { retry } from '../retry.ts';
import { recordPromotion, requirePublishedCommit } from '../rollout/published-commit.ts';
import { checkAfterWrite, throughGate } from './gate.ts';
import { GUARDS, guardStops } from './guards.ts';
import { type Intent, wayOf } from './intent.ts';
import { applyMove, type MovePlan, planMove } from './move.ts';
import { refuseStaleCandidate } from './trial.ts';
import { guardUnusedChannel } from './unused-channel.ts';

export interface MoveOptions {
  readonly isDryRun?: boolean;
  /** Goes on although the checkout lacks the published commit. */
  readonly allowStale?: boolean;
  /** Gets the warnings of the guards. */
  readonly warn?: (text: string) => void;
}

type Rollback = Intent & { readonly kind: 'rollback' };
type Forward = Exclude<Intent, { readonly kind: 'rollback' }>;

/** An attempt is repeated only if another writer came in between. The limit ends a race of two such commands. */
const MOST_ATTEMPTS = 5;
/** How long a function that hangs can delay a rollback. */
const ROLLBACK_ASK_MS = 1_000;

/**
 * Plans a move and, unless it is a dry run, writes it under the lease. Returns the plan, with the channel as it was
 * written. Throws `InputError`.
 */
export function makeMove(fleet: Fleet, intent: Intent, options: MoveOptions = {}): Promise<MovePlan> {
  const { isDryRun, warn } = options;
  if (intent.kind === 'rollback') return isDryRun ? planMove(fleet, intent) : rollBack(fleet, intent, options);

  // `planMove` explains an invalid name.
  const replaces = isName(intent.channel) ? [channelKey(intent.channel)] : [];
  const write = { way: wayOf(intent), command: intent.kind, replaces, isDryRun, warn };
  return throughGate(fleet, write, (leasedFleet) => moveForward(leasedFleet, intent, options));
}

async function moveForward(fleet: Fleet, intent: Forward, options: MoveOptions): Promise<MovePlan> {
  const { isDryRun, warn } = options;
  const allowStale = options.allowStale || !guardStops('commitOrder', wayOf(intent));
  const { channel } = intent;
  const promotesCandidate = intent.kind === 'promote' && intent.from === channel;

  const commit = intent.kind === 'publish' ? await requirePublishedCommit(fleet, channel, allowStale) : undefined;
  if (promotesCandidate && !allowStale) await refuseStaleCandidate(fleet.store, channel);

  const plan = await planMove(fleet, intent);
  // A promotion takes only labels from the checkout, so the checkout matters only if labels change.
  if (intent.kind === 'promote' && !promotesCandidate && plan.changesLabels)
    await requirePublishedCommit(fleet, fleet.project.channel, allowStale);

  for (const warning of plan.warnings) warn?.(warning);

  const unusedChannel = await guardUnusedChannel(fleet, plan);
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
async function rollBack(fleet: Fleet, intent: Rollback, { warn }: MoveOptions): Promise<MovePlan> {
  // Taking the lease stops a running sync. A rollback that cannot work, such as one with a mistyped channel, must fail
  // before that.
  requireSigner(fleet);
  const [answer] = await Promise.all([askFunction(fleet, { timeoutMs: ROLLBACK_ASK_MS }), planMove(fleet, intent)]);
  if (guardStops('readableFormat', 'rollback')) refuseOlderFunction(fleet.project, answer);
  const hasNewKey = !(await fleet.hasPresentSignature(channelKey(intent.channel)));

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

  // After the write, because a rollback must not wait long for a function that hangs.
  const { unseen, guard } = await checkAfterWrite(fleet, 'rollback', { hasNewKey });
  if (guard && GUARDS[guard].rollback === 'after') {
    const again = `postern rollback ${intent.channel} --to ${plan.restored?.revision}`;
    throw new InputError(
      `${intent.channel} was rolled back in the store, but ${unseen}. Or run \`${again}\` with a key that it trusts`,
    );
  }
  if (unseen) warn?.(unseen);
  return plan;
}
