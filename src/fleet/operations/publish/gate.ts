/**
 * The gate that each signed write passes: it checks that the function will accept the write, takes the lease, and
 * afterwards checks that the function has seen it. `guards.ts` says what applies to which way.
 */
import pMap from 'p-map';
import { InputError } from '#engine/diagnostics';
import { once } from '#engine/values';
import { KEY_CHANGE_GUIDE } from '#fleet/project';
import { channelKey, readHeadId, StoreError, signersOf } from '#runtime/bundle';
import {
  askFunction,
  type FunctionAnswer,
  refuseOlderFunction,
  unconfirmedFormatWarnings,
} from '../documents/deployed.ts';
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
  write: SignedWrite,
  work: (fleet: Fleet) => Promise<Result>,
): Promise<Result> {
  const { way, command, replaces, isDryRun, warn = (text) => fleet.notify(`warning: ${text}`) } = write;
  if (!isDryRun) requireSigner(fleet);

  const ask = once(() => askFunction(fleet));
  for (const warning of await checkFormat(fleet, way, ask)) warn(warning);
  for (const warning of await checkKey(fleet, way, replaces, ask)) warn(warning);
  if (isDryRun) return work(fleet);

  const result = await (guardStops('lease', way) ? withLease(fleet, command, work) : work(fleet));

  const { unseen } = await checkAfterWrite(fleet, way);
  if (unseen) warn(unseen);
  return result;
}

/** Throws `InputError` if the function says that it is too old, and can return a warning if it does not say. */
async function checkFormat(fleet: Fleet, way: Way, ask: () => Promise<FunctionAnswer>): Promise<readonly string[]> {
  if (!guardStops('readableFormat', way)) return [];

  const answer = await ask();
  refuseOlderFunction(fleet.project, answer);
  return unconfirmedFormatWarnings(fleet, answer);
}

/**
 * Checks that the function trusts the signing key. Throws `InputError` if the function says that it distrusts the
 * signing key, and returns a warning if it does not say. It asks only if another key has signed one of the documents in
 * `replaces`: otherwise the write makes nothing worse. A caller that needs the function's answer too passes `ask`, so
 * that it waits only once for a function that hangs.
 */
export async function checkKey(
  fleet: Fleet,
  way: Way,
  replaces: readonly string[],
  ask = (): Promise<FunctionAnswer> => askFunction(fleet),
): Promise<readonly string[]> {
  const { signer } = fleet;
  if (!signer || !guardStops('trustedKey', way)) return [];

  if (!(await replacesOtherKey(fleet, replaces))) return [];

  const answer = await ask();
  if (distrustsKey(fleet, answer) && !(await readsOtherStore(fleet)))
    throw new InputError(
      `nothing was written, because ${distrustText(fleet)}. ${trustFix(fleet)}, and run this again (${KEY_CHANGE_GUIDE})`,
    );
  return answer.keys ? [] : [unconfirmedKeyText(fleet, answer)];
}

async function replacesOtherKey(fleet: Fleet, replaces: readonly string[]): Promise<boolean> {
  return (await pMap(replaces, (key) => fleet.hasPresentSignature(key), IN_PARALLEL)).includes(false);
}

/**
 * Checks that the function trusts the signature of a channel that a cluster is about to follow, and that this command
 * does not write. Throws `InputError` if the function says that it does not.
 */
export async function checkChannelKey(fleet: Fleet, way: Way, cluster: string, channel: string): Promise<void> {
  const key = channelKey(channel);
  if (!guardStops('trustedKey', way) || fleet.project.publicKeys.length < 2) return;

  const got = await fleet.store.get(key, { isUnverified: true });
  const signers = got.kind === 'object' ? await signersOf(key, got.bytes) : [];
  if (signers.length === 0) return;

  const { keys } = await askFunction(fleet);
  if (!keys || signers.some((signer) => keys.includes(signer)) || (await readsOtherStore(fleet))) return;
  throw new InputError(
    `${cluster} cannot follow the channel \`${channel}\`, because the function at ${fleet.project.url} does not trust the key ${signers.join(', ')} that has signed it. Add that key to POSTERN_PUBLIC_KEYS and deploy the function, or run \`postern keys resign\` with a key that it trusts (${KEY_CHANGE_GUIDE})`,
  );
}

/** What the function makes of a write. Each field is absent if all is well, and also if the function does not say. */
export interface WriteCheck {
  /** Why the write has no effect, and what to do. */
  readonly unseen?: string;
  /** The guard that has found that. Absent if the function has only left it open. */
  readonly guard?: 'trustedKey' | 'sameStore';
}

/** A command has done its work by now, or has had an answer, so it does not wait long for a function that hangs. */
const HEAD_TIMEOUT_MS = 5_000;

function askWithHead(fleet: Fleet): Promise<FunctionAnswer> {
  return askFunction(fleet, { withHead: true, timeoutMs: HEAD_TIMEOUT_MS });
}

/** What a write has changed without asking the function first. */
export interface UncheckedWrite {
  /** Whether another key had signed the document that it replaced. */
  readonly hasNewKey?: boolean;
}

/** Asks the function whether it can use what was just written. Never rejects. */
export async function checkAfterWrite(fleet: Fleet, way: Way, { hasNewKey }: UncheckedWrite = {}): Promise<WriteCheck> {
  const { url, store } = fleet.project;
  const answer = await askWithHead(fleet);

  // This comes first: the keys of a function that does not read the write do not matter.
  const warning = `the function at ${url} reads another store than ${store}, so it does not see this change. Correct \`store\` or \`url\` in postern.yaml, or deploy the function with this store`;
  const checkStore = async () => ((await readsOtherStore(fleet, answer)) ? { warning } : undefined);
  const [unseen] = await runGuard('sameStore', way, checkStore);
  if (unseen) return { unseen, guard: 'sameStore' };

  if (distrustsKey(fleet, answer))
    return {
      unseen: `${distrustText(fleet)}, so each new instance answers 503. ${trustFix(fleet)}`,
      guard: 'trustedKey',
    };

  return hasNewKey && !answer.keys ? { unseen: unconfirmedKeyText(fleet, answer) } : {};
}

/**
 * Whether the function surely reads another store. Each write of a channel or a cluster gives `head.json` a new id, so
 * after a write even a copy of the store has another one. False if either side cannot tell. `given` is an answer with
 * the head that the caller has already.
 */
export async function readsOtherStore(fleet: Fleet, given?: FunctionAnswer): Promise<boolean> {
  const { store, sleep } = fleet;
  const first = given ?? (await askWithHead(fleet));
  if (first.head === undefined) return false;

  try {
    const ownHead = await readHeadId(store);
    if (first.head === ownHead) return false;

    // The function may have answered from its cache. Another command may also change the head meanwhile.
    await sleep(SETTLE_MS);
    const { head } = await askWithHead(fleet);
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

function distrustsKey({ signer }: Fleet, answer: FunctionAnswer): boolean {
  return signer !== undefined && answer.keys?.includes(signer.publicKey) === false;
}

function unconfirmedKeyText({ signer }: Fleet, { failure = 'it lists no keys' }: FunctionAnswer): string {
  return `the signing key ${signer?.publicKey} is new, and the function has not confirmed that it trusts it (${failure}). Unless it was deployed with that key in POSTERN_PUBLIC_KEYS, each new instance answers 503`;
}

function distrustText({ project, signer }: Fleet): string {
  return `the function at ${project.url} does not trust the signing key ${signer?.publicKey}`;
}
