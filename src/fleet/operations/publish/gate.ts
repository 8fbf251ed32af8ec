/**
 * The gate that each signed write passes: it checks that the function will accept the write, takes the lease, and
 * afterwards checks that the function has seen it. `guards.ts` says what applies to which way.
 */
import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { KEY_CHANGE_GUIDE } from '#fleet/project';
import { readHeadId, StoreError } from '#runtime/bundle';
import { askFunction, type FunctionAnswer } from '../documents/deployed.ts';
import { withLease } from '../documents/lease.ts';
import { type Fleet, IN_PARALLEL, requireSigner } from '../fleet.ts';
import { SETTLE_MS } from '../observe/probe.ts';
import { guardStops, runGuard, type Way } from './guards.ts';

export interface SignedWrite {
  readonly way: Way;
  /** What other commands call this one while they wait for its lease. */
  readonly command: string;
  /** The keys in the store of the documents that it may replace. */
  readonly replaces: readonly string[];
  /** A dry run takes no lease, and needs no signing key. With one, it stops where the real run would. */
  readonly isDryRun?: boolean | undefined;
  /** Takes each warning. By default, they are printed at once. */
  readonly warn?: ((text: string) => void) | undefined;
}

/** Runs `work`, which writes signed documents, between the guards of its way. Throws `InputError`. */
export async function throughGate<Result>(
  fleet: Fleet,
  { way, command, replaces, isDryRun, warn = (text) => fleet.notify(`warning: ${text}`) }: SignedWrite,
  work: (fleet: Fleet) => Promise<Result>,
): Promise<Result> {
  if (!isDryRun) requireSigner(fleet);
  for (const warning of await checkKey(fleet, way, replaces)) warn(warning);
  if (isDryRun) return work(fleet);

  const result = await (guardStops('lease', way) ? withLease(fleet, command, work) : work(fleet));

  const { unseen } = await checkAfterWrite(fleet, way);
  if (unseen) warn(unseen);
  return result;
}

/**
 * Checks that the function trusts the signing key. Throws `InputError` if the function says that it distrusts the
 * signing key, and returns a warning if it does not say. It asks only if another key has signed one of the documents in
 * `replaces`: otherwise the write makes nothing worse.
 */
export async function checkKey(fleet: Fleet, way: Way, replaces: readonly string[]): Promise<readonly string[]> {
  const { signer } = fleet;
  if (!signer || !guardStops('trustedKey', way)) return [];

  const hasSameKey = await pMap(replaces, (key) => fleet.hasPresentSignature(key), IN_PARALLEL);
  if (hasSameKey.every(Boolean)) return [];

  const answer = await askFunction(fleet);
  if (distrustsKey(fleet, answer))
    throw new InputError(
      `nothing was written, because ${distrustText(fleet)}. ${trustFix(fleet)}, and run this again (${KEY_CHANGE_GUIDE})`,
    );
  return answer.keys ? [] : [unconfirmedKeyText(fleet, answer)];
}

/** What the function makes of a write. Each field is absent if all is well, and also if the function does not say. */
export interface WriteCheck {
  /** Why the write has no effect, and what to do. */
  readonly unseen?: string;
  /** The guard that has found that. Absent if the function has only left it open. */
  readonly guard?: 'trustedKey' | 'readableFormat' | 'sameStore';
}

/** A command has done its work by now, so it does not wait long for a function that hangs. */
const AFTER_WRITE_TIMEOUT_MS = 5_000;

/** What a write has changed without asking the function first. */
export interface UncheckedWrite {
  /** Its store format. */
  readonly format?: number;
  /** Whether another key had signed the document that it replaced. */
  readonly hasNewKey?: boolean;
}

/** Asks the function whether it can use what was just written. Never rejects. */
export async function checkAfterWrite(
  fleet: Fleet,
  way: Way,
  { format = 1, hasNewKey }: UncheckedWrite = {},
): Promise<WriteCheck> {
  const { url, store } = fleet.project;
  const ask = (): Promise<FunctionAnswer> => askFunction(fleet, { withHead: true, timeoutMs: AFTER_WRITE_TIMEOUT_MS });
  const answer = await ask();

  if (distrustsKey(fleet, answer))
    return {
      unseen: `${distrustText(fleet)}, so each new instance answers 503. ${trustFix(fleet)}`,
      guard: 'trustedKey',
    };

  if (answer.format !== undefined && answer.format < format)
    return {
      unseen: `the function is older than these policies, and cannot read them. Deploy the newer function`,
      guard: 'readableFormat',
    };

  if (hasNewKey && !answer.keys) return { unseen: unconfirmedKeyText(fleet, answer) };

  const warning = `the function at ${url} reads another store than ${store}, so it does not see this change. Correct \`store\` or \`url\` in postern.yaml, or deploy the function with this store`;
  const checkStore = async () => ((await readsOtherStore(fleet, answer, ask)) ? { warning } : undefined);
  const [unseen] = await runGuard('sameStore', way, checkStore);
  return unseen ? { unseen, guard: 'sameStore' } : {};
}

/**
 * Whether the function surely reads another store. Each write of a channel or a cluster gives `head.json` a new id, so
 * even a copy of the store has another one by now. False if either side cannot tell.
 */
async function readsOtherStore(
  { store, sleep }: Fleet,
  first: FunctionAnswer,
  askAgain: () => Promise<FunctionAnswer>,
): Promise<boolean> {
  if (first.head === undefined) return false;

  try {
    const ownHead = await readHeadId(store);
    if (first.head === ownHead) return false;

    // The function may have answered from its cache. Another command may also change the head meanwhile.
    await sleep(SETTLE_MS);
    const { head } = await askAgain();
    return head !== undefined && head !== ownHead && (await readHeadId(store)) === ownHead;
  } catch (error) {
    if (error instanceof StoreError) return false;
    throw error;
  }
}

function trustFix({ project, signer }: Fleet): string {
  // Only `facts` signs with a key that the project lacks. A sender's former key must not get the right to sign policies.
  const isProjectKey = project.publicKeys.some((key) => key === signer?.publicKey);
  return isProjectKey
    ? 'Add that key to POSTERN_PUBLIC_KEYS and deploy the function (or restart `postern serve`)'
    : "Use the project's signing key, or the present key of the cluster's sender";
}

function distrustsKey({ signer }: Fleet, { keys }: FunctionAnswer): boolean {
  return signer !== undefined && keys !== undefined && !keys.includes(signer.publicKey);
}

function unconfirmedKeyText({ signer }: Fleet, { failure = 'it is too old to tell' }: FunctionAnswer): string {
  return `the signing key ${signer?.publicKey} is new, and the function has not confirmed that it trusts it (${failure}). Unless it was deployed with that key in POSTERN_PUBLIC_KEYS, each new instance answers 503`;
}

function distrustText({ project, signer }: Fleet): string {
  return `the function at ${project.url} does not trust the signing key ${signer?.publicKey}`;
}
