/**
 * Compares the two results of a request. A difference must be a row of the manual's table, and a row needs proof: a
 * measured time, or that native policies give the same result under the facts by which the function has decided.
 */
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { DEFAULT_TIMEOUT_SECONDS } from '#compiler/webhook';
import { OLD_SOURCES, STOPS_SENDER, UPGRADE } from './faults.ts';
import { FACTS, SOURCES } from './story.ts';

const PAGE = 'docs/reference/differences.md';
/** The column "bound" by the name of the row. */
const BOUNDS = new Map(
  [...readFileSync(PAGE, 'utf8').matchAll(/^\| \*\*(.+?)\*\* \|.+?\| (.+?) \|/gm)].map(([, name, bound]) => [
    name,
    bound,
  ]),
);

const boundMs = (row) => 1000 * Number(/([\d.]+) seconds/.exec(BOUNDS.get(row))[1]);
/** The function gives up so long before the API server does. */
const MARGIN_MS = 500;
export const WINDOW_MS = boundMs('old fact');

/** An instance asks the store for a newer snapshot each second. The rest is for the read itself. */
const RECHECK_MS = 1_500;
/** A denial waits at least for the sender's pause, and reads the store meanwhile. */
const LEAST_WAIT_MS = 1_000;

/** postern's own remarks. Each must be explained, and is not compared. */
const REMARK = /^postern: /;
const EXCEPTED = /allowed by exception/;

/** The remarks that the facts can be late, because of the store or of the sender's watch. */
const LATE_READ = /facts may be out of date.* could not read a newer snapshot from the store/;
const LAGGING_SOURCE = /may be out of date.* has not caught up with the API server/;
const OUT_OF_TIME = /the deadline of the request passed/;

/** A confirmation is one of the API server's watch cache, which can be so far behind. A later snapshot must have a change. */
const CACHE_LAG_MS = WINDOW_MS;
/** `FACTS_MAX_AGE_SECONDS`. */
const MAX_AGE_MS = 300_000;

/** `undefined` for an error of the webhook, and for a denial of postern itself. */
function denyingPolicy({ denial = '' }) {
  return /[Pp]olicy ['"]([\w-]+)['"]( with binding \S+)? denied request/.exec(denial)?.[1];
}

/** What else is said beside a denial depends on the order of the webhooks. */
function outcomeOf({ stored, denial, warnings, audited }) {
  if (!stored) return { policy: denyingPolicy({ denial }), isError: !denial.includes('above the limit') };

  const compared = (texts) => texts.filter((text) => !REMARK.test(text) && !EXCEPTED.test(text)).sort();
  return { stored, warnings: compared(warnings), audited: compared(audited) };
}

/** Native policies have no order, so a denial by any of them is right. A replay with that policy alone shows whether it denies. */
async function isNativeUnder(facts, joined, { nativeUnder }) {
  return haveSameOutcome(await nativeUnder({ ...facts, only: denyingPolicy(joined) }, joined.request), joined);
}

export function haveSameOutcome(one, other) {
  return isDeepStrictEqual(outcomeOf(one), outcomeOf(other));
}

/** The facts of the story when the request was sent. */
export function factsAt({ changes }) {
  return Object.fromEntries(changes.map(({ change, value }) => [change, value]));
}

/**
 * `undefined` for equal results. Otherwise the difference, with the `row` that explains it, if there is one. `isLoad` marks
 * what only a busy machine causes: it must not happen again and again when the story is replayed with less beside it.
 *
 * `cluster` is the joined one, and `cluster.nativeUnder(facts, request)` plays a request against native policies.
 */
export async function differenceOf(native, joined, fault, cluster) {
  if (native.denial && !/AdmissionPolicy|policy ['"]/.test(native.denial))
    throw new Error(`no policy has refused this request: ${native.denial}`);

  const remarks = joined.stored ? joined.warnings.filter((text) => REMARK.test(text)) : [];
  if (remarks.length === 0 && (await isAdmittedByOldSource(joined, fault, cluster))) return { native, joined };
  if (haveSameOutcome(native, joined) && remarks.length === 0) return undefined;
  if (native.denial && denyingPolicy(joined) && (await isNativeUnder(factsAt(joined), joined, cluster)))
    return undefined;

  const excuse = (await excuseFor({ native, joined, fault, remarks }, cluster)) ?? rowOfLateRead(native, joined);
  const hasRow = BOUNDS.has(excuse?.row) || excuse?.row === UNCONFIRMED;
  return { native, joined, ...(hasRow ? excuse : { snapshots: await cluster.snapshotsOf(joined) }) };
}

async function isAdmittedByOldSource(joined, fault, cluster) {
  if (!joined.stored || !OLD_SOURCES[fault] || joined.failedOpen.length > 0) return false;

  const snapshots = await cluster.snapshotsOf(joined);
  const isOld = (snapshot) =>
    isExpired(snapshot, joined) ||
    (/Limit params/.test(snapshot.failing) && cluster.readsFact('custom', joined.request));
  return snapshots.length > 0 && snapshots.every(isOld);
}

function isExpired({ time }, { sentAt }) {
  return sentAt - time > MAX_AGE_MS;
}

export function isLate({ tookMs }) {
  return tookMs >= 1000 * DEFAULT_TIMEOUT_SECONDS - MARGIN_MS;
}

/** A result fits an old snapshot, but the store had a newer one. That is no row, and must be rare and pass. */
export const UNCONFIRMED = 'unconfirmed';

async function excuseFor(difference, cluster) {
  const { native, joined, fault } = difference;
  if (cluster.wasThrottled(joined) && isByFailedCall(difference)) return { row: 'throttled call' };
  if (isLate(joined) && isByFailedCall(difference)) return { row: 'late answer', isLoad: true };

  // A remark of late facts says why they can be old. It excuses no result by itself.
  const lateRow = lateRowOf(joined);
  const remarks = difference.remarks.filter((remark) => !LATE_READ.test(remark) && !LAGGING_SOURCE.test(remark));

  const snapshots = await cluster.snapshotsOf(joined);
  const lacking = snapshots.filter(({ facts }) => !facts);
  if (lacking.length > 0 && (await isForLackOfNamespace({ ...difference, remarks }, snapshots, cluster)))
    return rowForDelay(difference, lacking, joined.changes[0].at, ['label']);

  const isOfFault = (remark) =>
    OLD_SOURCES[fault]?.test(/last state of the source \\?"(.+?)\\?"/.exec(remark)?.[1] ?? '');
  if (!remarks.every(isOfFault)) return undefined;
  if (haveSameOutcome(native, joined)) return remarks.length > 0 ? { row: 'old source' } : lateRow;

  const current = factsAt(joined);
  for (const facts of possibleFacts(difference, snapshots, cluster)) {
    if (!(await isNativeUnder(facts, joined, cluster))) continue;

    const old = FACTS.filter((fact) => facts[fact] !== current[fact]);
    const behind = snapshots.filter((one) => old.some((fact) => one.facts?.[fact] === facts[fact]));
    const isRecent = old.every((fact) => joined.sentAt - lastChangeOf(joined, fact) < WINDOW_MS);
    const isByApiServer = old.every((fact) => isOfApiServer(fact, cluster));

    if (isRecent && native.stored && joined.stored && isDeepStrictEqual(native.stored, joined.stored))
      return { row: joined.warnings.length > native.warnings.length ? 'early warning' : 'old fact' };
    if (isRecent && (joined.stored || native.denial || isByApiServer)) return { row: 'old fact' };
    return rowForDelay(difference, behind, Math.min(...old.map((fact) => lastChangeOf(joined, fact))), old);
  }
  return undefined;
}

/**
 * Whether a call that failed explains the result. The API server notes each one that it has ignored, and a denial by a
 * validation is lost only with a validating call.
 */
function isByFailedCall({ native, joined, remarks }) {
  if (joined.denial)
    return /failed calling webhook|context deadline exceeded/.test(joined.denial) || joined.failedOpen.length > 0;
  if (remarks.some((remark) => OUT_OF_TIME.test(remark))) return true;

  const isByValidation = /ValidatingAdmissionPolicy/.test(native.denial);
  return isByValidation ? joined.failedOpen.includes('validating') : joined.failedOpen.length > 0;
}

/**
 * An instance that could not read the store can have a snapshot from before the story, which lacks even what all stories
 * share. No native play can prove its denial or its missing patch, so that counts as load. The admission of what native
 * policies deny gets no such excuse.
 */
function rowOfLateRead(native, joined) {
  if (native.denial && joined.stored) return undefined;
  return lateRowOf(joined)?.row === 'slow store' ? { row: UNCONFIRMED, isLoad: true } : undefined;
}

/** The row for a response that warns of late facts. No story makes the store or a watch slow, so only load can. */
function lateRowOf({ warnings }) {
  if (warnings.some((text) => LATE_READ.test(text))) return { row: 'slow store', isLoad: true };
  return warnings.some((text) => LAGGING_SOURCE.test(text)) ? { row: 'slow sender', isLoad: true } : undefined;
}

/**
 * Only a policy that would not deny may be skipped for a namespace that the snapshot lacks. Any may be if that snapshot
 * has expired, and the store has not given the instance a newer one in time.
 */
async function isForLackOfNamespace(difference, snapshots, cluster) {
  const { native, joined, fault, remarks } = difference;
  const isSourceOld =
    fault === UPGRADE && snapshots.some(({ facts, failing }) => !facts && failing.includes('namespaces'));

  if (isSourceOld && /cannot renew its facts/.test(joined.denial)) return true;
  if (joined.denial) return /not in the cluster's facts yet/.test(joined.denial);
  // A binding that only warns or audits is skipped without a remark.
  if (remarks.length === 0) return haveSameOutcome({ ...native, ...commonNotices(native, joined) }, joined);

  const isStranded =
    lateRowOf(joined)?.row === 'slow store' &&
    joined.tookMs >= LEAST_WAIT_MS &&
    snapshots.some((snapshot) => !snapshot.facts && isExpired(snapshot, joined));
  const mayBeSkipped = (name) => isStranded || cluster.mayBeSkipped(name);

  const skipped = remarks.flatMap((remark) => [...remark.matchAll(/policy '(.+?)'/g)].map(([, name]) => name));
  if (skipped.length === 0 || !skipped.every(mayBeSkipped)) return false;
  if (!native.denial) return true;

  // The policy that denies natively must be one of the skipped, or admit by the facts that the function had.
  const denying = denyingPolicy(native);
  const hasUnnamed = remarks.some((remark) => /more were not decided/.test(remark));
  if (skipped.includes(denying) || (hasUnnamed && mayBeSkipped(denying))) return true;

  for (const facts of possibleFacts(difference, snapshots, cluster))
    if ((await cluster.nativeUnder({ ...facts, only: denying }, joined.request)).stored) return true;
  return false;
}

function commonNotices(native, joined) {
  const inBoth = (field) => native[field].filter((text) => joined[field].includes(text));
  return { warnings: inBoth('warnings'), audited: inBoth('audited') };
}

/**
 * The function decided by `snapshots` that lack a change of the time `changedAt`. That is the sender's delay only if they
 * are from before the change, and the store had no newer one. If it had, an admission needs the warning that says so.
 * `oldFacts` are those by which the result differs. A failing source excuses it only if it has one of them.
 */
function rowForDelay({ native, joined, fault, remarks }, snapshots, changedAt, oldFacts) {
  const isOldSource = snapshots.length > 0 && snapshots.every((snapshot) => isExpired(snapshot, joined));
  if (fault === 'the sender is away for an hour' && isOldSource)
    return joined.denial || remarks.length > 0 ? { row: 'old source' } : undefined;

  // The sender's address leads to a server that is not ready, and a slow start makes sources old.
  const hasOldFact = (source) => oldFacts.some((fact) => source.startsWith(SOURCES[fact]));
  const hasOldSource = fault === UPGRADE && snapshots.some(({ failing }) => failing.some(hasOldFact));
  const admitsInSilence = native.denial && joined.stored && remarks.length === 0;
  if (hasOldSource && !admitsInSilence) return { row: 'old source' };

  // A source that lags has an earlier time than its snapshot.
  const lateRow = lateRowOf(joined);
  if (lateRow?.row !== 'slow sender' && snapshots.some(({ time }) => time > changedAt + CACHE_LAG_MS)) return undefined;

  const hasWaited = joined.denial === undefined || native.denial !== undefined || joined.tookMs >= LEAST_WAIT_MS;
  const dueBy = joined.denial ? joined.sentAt : joined.sentAt - RECHECK_MS;
  const wasNewest = snapshots.length > 0 && snapshots.every(({ replacedAt }) => replacedAt > dueBy);
  if (wasNewest && hasWaited) return { row: 'slow sender', isLoad: !STOPS_SENDER.includes(fault) };
  if (lateRow?.row === 'slow store') return lateRow;
  return joined.denial ? { row: UNCONFIRMED, isLoad: true } : undefined;
}

/** The API server itself evaluates selectors, and on a managed cluster rights. It follows them by an informer. */
function isOfApiServer(fact, { isManaged }) {
  return fact === 'selector' || (isManaged && fact === 'right');
}

function lastChangeOf({ changes }, fact) {
  return changes.findLast(({ change }) => change === fact).at;
}

/**
 * Each set of facts, other than the current one, by which the request can have been decided. Each webhook can have had another
 * snapshot, and each policy reads one fact, so the values combine freely.
 */
function possibleFacts({ native, joined }, snapshots, cluster) {
  const current = factsAt(joined);

  const valuesOf = (fact) => {
    const history = joined.changes.filter(({ change }) => change === fact);
    const isFresh = joined.sentAt - history.at(-1).at < WINDOW_MS / 2;
    const inInformer = isOfApiServer(fact, cluster) && isFresh ? [history.at(-2)?.value] : [];
    // An access check does not wait for the namespace. A snapshot from before that has no RoleBinding in it.
    const inSnapshots = snapshots.flatMap(({ facts = { right: undefined } }) => (fact in facts ? [facts[fact]] : []));

    // A snapshot counts only with a value that the fact has had.
    const had = [undefined, ...history.map(({ value }) => value)];
    return [...new Set([...inSnapshots.filter((value) => had.includes(value)), ...inInformer, current[fact]])];
  };

  const all = FACTS.reduce(
    (sets, fact) => sets.flatMap((set) => valuesOf(fact).map((value) => ({ ...set, [fact]: value }))),
    [{}],
  );
  const oldIn = (facts) => FACTS.filter((fact) => facts[fact] !== current[fact]);

  // Each set costs a replay. The likely ones have few old facts, and only those of the policies that the results name.
  const named = JSON.stringify(
    [native, joined].map(({ denial, warnings, audited, stored }) => [denial, warnings, audited, stored]),
  );
  const weightOf = (facts) => oldIn(facts).reduce((sum, fact) => sum + (named.includes(`-${fact}`) ? 1 : 3), 0);
  const [, ...byWeight] = all.toSorted((a, b) => weightOf(a) - weightOf(b));
  return byWeight.slice(0, MOST_REPLAYS);
}

const MOST_REPLAYS = 16;
