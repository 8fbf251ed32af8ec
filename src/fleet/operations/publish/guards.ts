/**
 * What each guard does for each way of writing a signed document. A new way does not compile until it has a cell in
 * each row, and test/fleet/operations/publish/guards.test.ts tries every cell with each of its commands.
 *
 * `gate.ts` runs the guards for the function and the lease, and `policy-guards.ts` those for the policies.
 */
import { InputError } from '#engine/diagnostics';

/** The kinds of command that write a signed document. */
export type Way =
  /** What makes policies enforced: `sync`, `publish`, `compile --publish` and `promote`. */
  | 'publish'
  /** `sync --shadow` */
  | 'shadow'
  | 'rollback'
  /** `connect`, and `rotate` unless it only ends a token */
  | 'connect'
  /** `disconnect`, `rotate --end-old-token`, and `keys resign` */
  | 'revoke'
  /** `suspend --policy`, also with `--resume` */
  | 'suspend'
  /** `verify --sign`, and `facts push` and `facts watch` unless they sign with the cluster's own key */
  | 'sign';

/**
 * - `stop`: the command fails before it writes. Scripts rely on exit codes, so a cell that becomes `stop` needs an upgrade
 *   step in the changelog.
 * - `warn`: it prints a warning, and goes on.
 * - `after`: it writes first, and then fails. That is for a rollback, which never waits for the function.
 * - `off`: the guard does not apply.
 */
type GuardAction = 'stop' | 'warn' | 'after' | 'off';

/** The ways that bring no new policies, or must not be held up in an incident. No guard for policies applies to them. */
const UNGUARDED = { rollback: 'off', revoke: 'off', suspend: 'off', sign: 'off' } as const;

export const GUARDS = {
  /** The function trusts the signing key. If it did not, each new instance would answer 503. */
  trustedKey: {
    publish: 'stop',
    shadow: 'stop',
    rollback: 'after',
    connect: 'stop',
    revoke: 'stop',
    suspend: 'stop',
    sign: 'stop',
  },
  /** The function does not say that it is too old for the store format. Signing changes no document's format. */
  readableFormat: {
    publish: 'stop',
    shadow: 'stop',
    rollback: 'stop',
    connect: 'stop',
    revoke: 'stop',
    suspend: 'stop',
    sign: 'off',
  },
  /** The function reads this store. Only a write shows that, so this guard runs afterwards. */
  sameStore: {
    publish: 'warn',
    shadow: 'warn',
    rollback: 'warn',
    connect: 'warn',
    revoke: 'warn',
    suspend: 'warn',
    sign: 'warn',
  },
  /** No other command is changing the fleet. The way waits for the lease; a rollback takes it from its holder. */
  lease: {
    publish: 'stop',
    shadow: 'stop',
    rollback: 'off',
    connect: 'stop',
    revoke: 'stop',
    suspend: 'off',
    sign: 'off',
  },

  /** The checkout has the commit that was last published, and a candidate lacks nothing that was published since. */
  commitOrder: { publish: 'stop', shadow: 'stop', connect: 'stop', ...UNGUARDED },
  /** A new bundle has no Secret, which would be readable in the store. */
  secretInBundle: { publish: 'stop', shadow: 'stop', connect: 'off', ...UNGUARDED },
  /** No policy or binding is removed, and at least one binding is left. */
  removal: { publish: 'stop', shadow: 'off', connect: 'off', ...UNGUARDED },
  /** No cluster loses a Deny binding through a label or a selector. */
  lostDenial: { publish: 'stop', shadow: 'off', connect: 'stop', ...UNGUARDED },
  /** No new or changed exception in the sources lacks its namespaces. The compiler warns of each, also of old ones. */
  exceptionEverywhere: { publish: 'stop', shadow: 'stop', connect: 'off', ...UNGUARDED },
  /** No cluster loses a Deny binding by changing its channel. Only `sync` and `connect` change that. */
  lostByChannel: { publish: 'stop', shadow: 'stop', connect: 'warn', ...UNGUARDED },
  /** A binding that applied to some cluster still applies to one. */
  idleBinding: { publish: 'stop', shadow: 'off', connect: 'warn', ...UNGUARDED },
  /** A new binding applies to some cluster. */
  newIdleBinding: { publish: 'warn', shadow: 'off', connect: 'off', ...UNGUARDED },
  /** No policy begins to refuse every request that it applies to. sync/new-refusals.ts adds what a cluster shows. */
  failingPolicy: { publish: 'stop', shadow: 'off', connect: 'warn', ...UNGUARDED },
  /** Nothing comes back that a rollback has taken away. A sync then goes on without publishing. */
  undoneRollback: { publish: 'stop', shadow: 'off', connect: 'stop', ...UNGUARDED },
  /** Sources do not replace a bundle that was published as a file. `removal` stops them if they lack one of its policies. */
  replacedFile: { publish: 'warn', shadow: 'off', connect: 'off', ...UNGUARDED },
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
