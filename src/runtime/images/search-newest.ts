/**
 * Finds the attestations with the newest signed time, without reading the older ones.
 *
 * An attestation is filed after the time that it states, so the date on its manifest is an upper bound for that time.
 * The search reads the highest bound first, and drops each lead whose bound is before the newest verified time.
 *
 * The dates are not signed, but a wrong one affects only the entry that has it. Say that the scans of Monday and Tuesday
 * are filed, and somebody files Monday's again with Wednesday's date. The search reads that first, and verifies Monday.
 * Tuesday's own entry is dated after Monday, so it is still read, and wins.
 */
import { parseJson } from '#engine/values';
import type { Dated, EvidenceCandidate } from './evidence.ts';
import type { Examiner, Unverified } from './examiner.ts';
import { excerpt, ImageFailure, LimitExceeded } from './failure.ts';
import { MAX_SIGNATURES } from './limits.ts';
import { FEW, FIRST_WAVE, type SearchFindings, WAVE } from './search.ts';
import { missingTimeText, timeOfStatement } from './statement-time.ts';

export interface NewestSearch {
  /** The field of the predicate that has the time. */
  readonly timeField: string;
  readonly examiner: Examiner;
  /** Milliseconds since the epoch, as all times here. */
  readonly now: number;
  onPile(length: number): void;
}

/** A step that is still to be taken. */
interface Lead {
  /** Nothing that it leads to states a later time. Infinite for an entry without a date. */
  readonly bound: number;
  readonly cost: 'request' | 'download' | 'check';
  take(): Promise<void>;
}

/** How far the clock of a scanner may be ahead of the one that dates the manifest, and of ours. */
const CLOCK_SKEW_MS = 300_000;
const UNDATED = Number.POSITIVE_INFINITY;

/** Entries can share a blob, which is requested only once. So the review's budget of requests does not bound these. */
const MAX_STEPS = { request: 4_000, download: MAX_SIGNATURES, check: 4_000 };

/**
 * So many dated leads are followed one at a time, before waves begin to read ahead. An entry takes three steps up to its
 * download, so this is enough for the newest scan, and for an SBOM that was filed after it.
 */
const SINGLE_STEPS = 6;

/** Finds all statements of the newest time. What could not be read counts only if it may be as new as these. */
export async function searchNewest(first: readonly EvidenceCandidate[], search: NewestSearch): Promise<SearchFindings> {
  const { timeField, examiner, now } = search;
  let leads: Lead[] = [];
  let newest = { time: Number.NEGATIVE_INFINITY, statements: new Set<string>() };
  const failures: { readonly bound: number; readonly error: unknown }[] = [];
  const mayBeNewest = ({ bound }: { readonly bound: number }): boolean => bound >= newest.time;

  const add = (step: EvidenceCandidate | Dated, bound: number, cost: Lead['cost'] = 'request'): void => {
    if (typeof step === 'function') leads.push({ bound, cost, take: () => follow(step, bound) });
    else add(step.read, step.filedAt + CLOCK_SKEW_MS);
  };

  const follow = async (candidate: EvidenceCandidate, bound: number): Promise<void> => {
    const found = await candidate();
    if (!found) return;

    if (Array.isArray(found)) {
      if (found.length > FEW) search.onPile(found.length);
      for (const step of found) add(step, bound);
    } else if (found.kind === 'dated') add(found, bound);
    else if (found.kind === 'postponed') add(found.read, bound, found.until === 'downloads' ? 'download' : 'request');
    else if (found.kind === 'gap') throw new ImageFailure(found.reason);
    else addCheck(await examiner.open(found), bound);
  };

  // The time that it claims is a closer bound, so hundreds of small scans need only one check of a signature.
  const addCheck = (unverified: Unverified | undefined, bound: number): void => {
    if (!unverified) return;
    const claimed = timeOfStatement(unverified.claim ?? null, timeField) ?? bound;
    leads.push({ bound: Math.min(claimed, bound), cost: 'check', take: async () => check(unverified, bound) });
  };

  const check = (unverified: Unverified, bound: number): void => {
    const statement = unverified.verify();
    if (statement === undefined) return;

    const time = timeOfStatement(parseJson(statement), timeField);
    if (time === undefined) throw new ImageFailure(missingTimeText(timeField, adviseNewScan(bound, now)));
    // Such a scan would hide those that follow it, and shows that this signer's dates are no upper bounds.
    if (time > Math.min(bound, now + CLOCK_SKEW_MS))
      throw new ImageFailure(earlyFilingText(timeField, time, adviseNewScan(bound, now)));

    if (time > newest.time) newest = { time, statements: new Set() };
    if (time === newest.time) newest.statements.add(statement);
  };

  const hasFailed = (): boolean =>
    failures.filter(mayBeNewest).length >= FIRST_WAVE || failures.some(({ error }) => error instanceof LimitExceeded);
  const nextWave = wavePlanner();

  for (const candidate of first) add(candidate, UNDATED);
  while (leads.length > 0 && !hasFailed()) {
    const wave = nextWave(leads);
    leads = leads.filter((lead) => !wave.has(lead));
    await Promise.all(
      [...wave].map(({ bound, take }) => take().catch((error: unknown) => failures.push({ bound, error }))),
    );
    leads = leads.filter(mayBeNewest);
  }

  // A limit ends the search with leads left over, so it counts whichever entry has met it.
  const relevant = failures.filter((failure) => mayBeNewest(failure) || failure.error instanceof LimitExceeded);
  return { statements: newest.statements, errors: relevant.map(({ error }) => error) };
}

/**
 * Returns a function that picks the leads to take at once: the one with the highest bound, and the next ones of its
 * cost. That function throws `LimitExceeded`.
 */
function wavePlanner(): (leads: readonly Lead[]) => ReadonlySet<Lead> {
  const taken = { request: 0, download: 0, check: 0 };
  let datedWaves = 0;

  const sizeOf = ({ bound, cost }: Lead): number => {
    if (cost === 'check') return 1;
    // Each undated lead must be taken anyway. Of the dated ones, the first is usually the last.
    if (bound === UNDATED) return cost === 'download' ? FIRST_WAVE : WAVE;
    if (cost === 'download') return 1;
    datedWaves += 1;
    return Math.min(2 ** Math.max(0, datedWaves - SINGLE_STEPS), WAVE);
  };

  return (leads) => {
    const highest = leads.reduce((best, lead) => (lead.bound > best.bound ? lead : best));
    const { cost } = highest;
    const alike = leads.filter((lead) => lead.cost === cost && (highest.bound < UNDATED || lead.bound === UNDATED));
    if (highest.bound < UNDATED) alike.sort((left, right) => right.bound - left.bound);
    const wave = alike.slice(0, sizeOf(highest));

    taken[cost] += wave.length;
    if (taken[cost] > MAX_STEPS[cost]) throw new LimitExceeded('too many of them may be the newest');
    return new Set(wave);
  };
}

/**
 * Says how to get rid of a wrong attestation. A scan from after its `bound` ends the error. Without a date, or with one
 * in the future, it may always be the newest, and must go.
 */
function adviseNewScan(bound: number, now: number): string {
  return bound <= now + CLOCK_SKEW_MS
    ? `attest a scan that is made later than ${new Date(bound).toISOString()}`
    : 'attest again with `--new-bundle-format=false --replace` if that one has the legacy format, or else delete it';
}

function earlyFilingText(field: string, time: number, nextStep: string): string {
  const stated = `\`${excerpt(field)}\` is ${new Date(time).toISOString()}`;
  const fix = `correct the scanner's clock or time zone, and ${nextStep}`;
  return `an attestation was filed before the time that it states (${stated}): ${fix}`;
}
