/** The monthly bill in US dollars, from counted reads and log bytes. docs/maintainers/cost-model.md has the prices and the assumptions. */
import { idleHour } from './idle-sender.ts';
import { recordsHour } from './records-hour.ts';
import { sampled, sized } from './size.ts';
import { type Usage, usageOf } from './usage.ts';

/** Millions of requests a month in one cluster: one a second. Without a prefilter, each is a review. */
const MILLIONS = 2.592;
/** The share of requests that is denied. */
const DENIED = 0.02;
/** Reviews a second at one instance, at most. */
const RATE = 10;
/** For one review: the row of 300 clusters from `npm run bench -- runtime fleet`, whose reviews all read facts. */
const CPU_MS = { worker: 6.5, lambda: 12.4 };
/** How often a cluster with changing Pods gets a new one. */
const POD_EVERY_SECONDS = 4;
/** The function's CPU time for one change of a cluster with 10,000 namespaces, from `npm run bench -- facts 10000`. */
const LARGE_CHANGE_CPU_MS = 50;
const S3_READ_MS = 25;
/** Lambda's own START, END and REPORT lines. A Worker's invocation log is assumed to be as long. New projects turn both off. */
const PLATFORM_LOG_BYTES = 270;

/** `moreCpuMs` is added to `CPU_MS`. */
type Billed = Usage & { readonly writes: number; readonly moreCpuMs: number };
type Bill = Record<'requests' | 'compute' | 'store' | 'logs', number>;

/** Of a month of 30 days, in millions. */
const HOURS = 720 / 1e6;

/** Adds what each cluster costs by the hour to the reviews. A call of a sender counts with the CPU time of a review. */
function withHours(reviews: number, usage: Billed, hours: number, hour): readonly [millions: number, usage: Billed] {
  const millions = reviews + hours * hour.calls;
  const averages = Object.entries(usage).map(([what, each]) => [
    what,
    (reviews * each + hours * (hour[what] ?? 0)) / millions,
  ]);
  return [millions, Object.fromEntries(averages)];
}

/** The function waits for each of its own requests to the store, but not for those of the workflow. */
function hourOf(sender, { writes, rollup }) {
  return {
    ...sender,
    waits: sender.reads + sender.writes + writes,
    reads: sender.reads + rollup.reads,
    // A listing has the price of a write.
    writes: sender.writes + writes + rollup.writes + rollup.lists,
  };
}

const totalOf = (bill: Bill): number => Object.values(bill).reduce((sum, part) => sum + part);
const beyond = (included: number, used: number): number => Math.max(0, used - included);

function workerBill(millions: number, { reads, lists, writes, logBytes, moreCpuMs }: Billed, isTuned: boolean): Bill {
  return {
    requests: 5 + 0.3 * beyond(10, millions),
    compute: 0.02 * beyond(30, millions * (CPU_MS.worker + moreCpuMs)),
    store: 0.36 * beyond(10, millions * reads) + 4.5 * beyond(1, millions * (lists + writes)),
    logs: 0.25 * beyond(50, (millions * (logBytes + (isTuned ? 0 : PLATFORM_LOG_BYTES))) / 1_000),
  };
}

/** As in serverless.yml. A whole core comes with 1,769 MB. */
const LAMBDA_MB = 1_024;

function lambdaBill(
  millions: number,
  { reads, lists, writes, waits, logBytes, metricBytes, moreCpuMs }: Billed,
  isTuned: boolean,
): Bill {
  const milliseconds = ((CPU_MS.lambda + moreCpuMs) * 1_769) / LAMBDA_MB + (waits + lists) * S3_READ_MS;
  return {
    requests: 0.2 * millions,
    compute: 0.0000133334 * (LAMBDA_MB / 1_024) * milliseconds * 1_000 * millions,
    store: millions * (0.4 * reads + 5 * (lists + writes)),
    logs: (0.5 * millions * (logBytes + (isTuned ? metricBytes : PLATFORM_LOG_BYTES))) / 1_000,
  };
}

/** `compliant` is the share of requests that a prefilter keeps in the cluster, from 0 to 0.98. */
export async function cost(compliant = '0.9'): Promise<readonly object[]> {
  if (!(Number(compliant) >= 0 && Number(compliant) <= 1 - DENIED))
    throw new Error(`the share of compliant requests must be from 0 to ${1 - DENIED}, not \`${compliant}\``);
  const rows: object[] = [];
  const senders = [await idleHour(false), await idleHour(true)];
  const changingPods = await idleHour(true, sized(POD_EVERY_SECONDS, 600));
  // A change is one call and one write whatever the cluster's size, so a large one adds only CPU time.
  const changingLarge = { ...changingPods, moreCpuMs: (3_600 / POD_EVERY_SECONDS) * LARGE_CHANGE_CPU_MS };
  for (const [platform, billOf] of Object.entries({ worker: workerBill, lambda: lambdaBill })) {
    for (const [clusters, isTuned, hasSnapshots = false, filtered = 0] of sampled([
      [3, true],
      [30, true],
      [300, true],
      [3, true, true],
      [30, true, true],
      [300, true, true],
      [30, false],
      [30, false, true],
      ...[false, true].flatMap((snapshots) =>
        [3, 30, 300].map((count) => [count, true, snapshots, Number(compliant)] as const),
      ),
    ] as const)) {
      const sent = 1 - filtered;
      const logLevel = isTuned ? 'warn' : 'info';
      const counted = await usageOf({
        clusters,
        rate: Math.min(RATE, clusters * sent),
        denied: DENIED / sent,
        runsAfter: platform === 'worker',
        hasHead: isTuned,
        logLevel,
        ...(hasSnapshots && { snapshots: 'heartbeat' }),
      });
      const usage = { ...counted, writes: 0, moreCpuMs: 0 };

      // New projects keep records. A request that neither complies nor is denied gets a patch.
      const hosts = { instances: Math.ceil((clusters * sent) / RATE), isFrozen: platform === 'lambda' };
      const traffic = {
        denied: DENIED,
        patched: 1 - Number(compliant) - DENIED,
        compliant: Number(compliant) - filtered,
      };
      const noRecords = await recordsHour({ ...hosts, denied: 0, patched: 0, compliant: 0 });
      const records = isTuned ? await recordsHour({ ...hosts, ...traffic }) : noRecords;

      const hour = senders[Number(hasSnapshots)];
      const billWith = (reviews: number, senderHour, recorded = records): Bill =>
        billOf(...withHours(reviews, usage, clusters * HOURS, hourOf(senderHour, recorded)), isTuned);
      const reviews = clusters * MILLIONS * sent;
      const bill = billWith(reviews, hour);
      rows.push({
        platform,
        clusters,
        logLevel,
        hasSnapshots,
        filtered,
        ...bill,
        total: totalOf(bill),
        records: totalOf(bill) - totalOf(billWith(reviews, hour, noRecords)),
        idle: totalOf(billWith(0, hour, noRecords)),
        ...(hasSnapshots && {
          allPods: totalOf(billWith(reviews, changingPods)),
          large: totalOf(billWith(reviews, changingLarge)),
        }),
      });
    }
  }
  return rows;
}
