/**
 * What each guard does for each way of writing a signed document. A new way does not compile until it has a cell in
 * each row, and test/fleet/operations/publish/guards.test.ts tries every cell.
 *
 * `gate.ts` runs the guards for the function and the lease, and `policy-guards.ts` those for the policies.
 */
import { InputError } from '#engine/diagnostics';

/** A canary or a shadow counts as the command that makes it. `sync --out` counts as `sync`. */
export type Way =
  | 'publish'
  /** `publish <bundle>` */
  | 'publishFile'
  /** `compile --publish` */
  | 'compile'
  | 'sync'
  /** `sync --shadow` */
  | 'syncShadow'
  /** `promote <from> <to>` */
  | 'promoteChannel'
  /** `promote <channel>` */
  | 'promoteCandidate'
  | 'rollback'
  /** `connect`, and `rotate` unless it only ends a token */
  | 'connect'
  /** `disconnect`, `rotate --end-old-token`, and `keys resign` */
  | 'revoke'
  /** `suspend --policy`, also with `--resume` */
  | 'suspend'
  /** `facts push` and `facts watch`, unless they sign with the cluster's own key */
  | 'pushFacts'
  /** `verify --sign` */
  | 'sign';

/**
 * - `stop`: the command fails before it writes. Scripts rely on exit codes, so a cell that becomes `stop` needs an upgrade
 *   step in the changelog.
 * - `warn`: it prints a warning, and goes on.
 * - `after`: it writes first, and then fails. That is for a rollback, which never waits for the function.
 * - `off`: the guard does not apply.
 */
type GuardAction = 'stop' | 'warn' | 'after' | 'off';

export const GUARDS = {
  /** The function trusts the signing key. If it did not, each new instance would answer 503. */
  trustedKey: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'stop',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'stop',
    promoteCandidate: 'stop',
    rollback: 'after',
    connect: 'stop',
    revoke: 'stop',
    suspend: 'stop',
    pushFacts: 'stop',
    sign: 'stop',
  },
  /** The function does not say that it is too old for the store format. `verify --sign` changes no document's text. */
  readableFormat: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'stop',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'stop',
    promoteCandidate: 'stop',
    rollback: 'stop',
    connect: 'stop',
    revoke: 'stop',
    suspend: 'stop',
    pushFacts: 'off',
    sign: 'off',
  },
  /** The function reads this store. Only a write shows that, so this guard runs afterwards. */
  sameStore: {
    publish: 'warn',
    publishFile: 'warn',
    compile: 'warn',
    sync: 'warn',
    syncShadow: 'warn',
    promoteChannel: 'warn',
    promoteCandidate: 'warn',
    rollback: 'warn',
    connect: 'warn',
    revoke: 'warn',
    suspend: 'warn',
    pushFacts: 'warn',
    sign: 'warn',
  },
  /** The function can decrypt the Secrets in a snapshot. `sync` and `connect` find that out by their own probes. */
  readableSecrets: {
    publish: 'off',
    publishFile: 'off',
    compile: 'off',
    sync: 'off',
    syncShadow: 'off',
    promoteChannel: 'off',
    promoteCandidate: 'off',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'warn',
    sign: 'off',
  },
  /** No other command is changing the fleet. The way waits for the lease; a rollback takes it from its holder. */
  lease: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'stop',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'stop',
    promoteCandidate: 'stop',
    rollback: 'off',
    connect: 'stop',
    revoke: 'stop',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** The checkout has the commit that was last published, and a candidate lacks nothing that was published since. */
  commitOrder: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'off',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'stop',
    promoteCandidate: 'stop',
    rollback: 'off',
    connect: 'stop',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** The bundle has no Secret, which would be readable in the store. */
  secretInBundle: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'stop',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'off',
    promoteCandidate: 'off',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** No policy or binding is removed, and at least one binding is left. */
  removal: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'off',
    sync: 'stop',
    syncShadow: 'off',
    promoteChannel: 'stop',
    promoteCandidate: 'stop',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** No cluster loses a Deny binding through a label or a selector. */
  lostDenial: {
    publish: 'stop',
    publishFile: 'stop',
    compile: 'off',
    sync: 'stop',
    syncShadow: 'off',
    promoteChannel: 'stop',
    promoteCandidate: 'stop',
    rollback: 'off',
    connect: 'stop',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** No new or changed exception lacks its namespaces. The compiler warns of each, also of old ones. */
  exceptionEverywhere: {
    publish: 'stop',
    publishFile: 'off',
    compile: 'off',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'off',
    promoteCandidate: 'off',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** No cluster loses a Deny binding by changing its channel. */
  lostByChannel: {
    publish: 'off',
    publishFile: 'off',
    compile: 'off',
    sync: 'stop',
    syncShadow: 'stop',
    promoteChannel: 'off',
    promoteCandidate: 'off',
    rollback: 'off',
    connect: 'warn',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** A binding that applied to some cluster still applies to one. */
  idleBinding: {
    publish: 'warn',
    publishFile: 'warn',
    compile: 'warn',
    sync: 'stop',
    syncShadow: 'off',
    promoteChannel: 'warn',
    promoteCandidate: 'warn',
    rollback: 'off',
    connect: 'warn',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** A new binding applies to some cluster. `publish` and `sync` report that of their sources, with the line. */
  newIdleBinding: {
    publish: 'off',
    publishFile: 'warn',
    compile: 'warn',
    sync: 'off',
    syncShadow: 'off',
    promoteChannel: 'warn',
    promoteCandidate: 'off',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** No policy begins to refuse every request that it applies to. sync/new-refusals.ts adds what a cluster shows. */
  failingPolicy: {
    publish: 'warn',
    publishFile: 'stop',
    compile: 'warn',
    sync: 'stop',
    syncShadow: 'off',
    promoteChannel: 'warn',
    promoteCandidate: 'stop',
    rollback: 'off',
    connect: 'warn',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** No policy that refuses every request in a canary reaches the other clusters. */
  failingCanary: {
    publish: 'warn',
    publishFile: 'warn',
    compile: 'warn',
    sync: 'stop',
    syncShadow: 'off',
    promoteChannel: 'warn',
    promoteCandidate: 'warn',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** Nothing comes back that a rollback has taken away. A sync then goes on without publishing. */
  undoneRollback: {
    publish: 'warn',
    publishFile: 'warn',
    compile: 'warn',
    sync: 'stop',
    syncShadow: 'off',
    promoteChannel: 'warn',
    promoteCandidate: 'warn',
    rollback: 'off',
    connect: 'stop',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
  /** Sources do not replace a bundle that was published as a file. */
  replacedFile: {
    publish: 'warn',
    publishFile: 'off',
    compile: 'warn',
    sync: 'warn',
    syncShadow: 'off',
    promoteChannel: 'off',
    promoteCandidate: 'off',
    rollback: 'off',
    connect: 'off',
    revoke: 'off',
    suspend: 'off',
    pushFacts: 'off',
    sign: 'off',
  },
} as const satisfies Record<string, Record<Way, GuardAction>>;

export type Guard = keyof typeof GUARDS;

/** What a guard has found. */
export interface Objection {
  /** The text for a way that only warns. */
  readonly warning: string;
  /** The error for a way that stops. By default it has the text of the warning. */
  readonly error?: InputError;
}

/** Whether a guard keeps a way from writing. */
export function guardStops(guard: Guard, way: Way): boolean {
  return GUARDS[guard][way] === 'stop';
}

/**
 * Runs the check of a guard, unless it is off for this way, and returns its warnings. Throws `InputError` if the check
 * objects and the guard stops this way.
 */
export async function runGuard(
  guard: Guard,
  way: Way,
  check: () => Promise<Objection | undefined> | Objection | undefined,
): Promise<readonly string[]> {
  const action = GUARDS[guard][way];
  const objection = action === 'stop' || action === 'warn' ? await check() : undefined;
  if (!objection) return [];

  if (action === 'stop') throw objection.error ?? new InputError(objection.warning);
  return [objection.warning];
}
