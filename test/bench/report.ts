/**
 * `npm run bench -- runtime report [<postern.mjs of 0.7.0>]`: the built `report -o json` and `why` over rolled-up records of busy clusters.
 * Each patches a Pod of 30 workloads every four seconds, and denies one of 10 each minute. The other command gets a row for each denied Pod, as its function writes.
 */
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { updateRollups } from '#fleet/report/store.ts';
import { fileStore } from '#runtime/store/fs.ts';
import { memoryStore } from '#runtime/store/memory.ts';
import { putCluster, TOKEN } from '../support/fixtures/served.ts';
import { deniedPod, patchedPod, recordedTraffic } from '../support/recorded-traffic.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { measured } from './joined-project.ts';
import { sampled, sized } from './size.ts';

const HOUR_MS = 3_600_000;

export async function report(other?: string): Promise<readonly object[]> {
  const [own, week] = ['dist/postern.mjs', { clusters: sized(30, 2), hours: sized(168, 1) }];
  const runs = [
    { command: own, ...week },
    ...(other ? [{ command: other, ...week }] : []),
    { command: own, clusters: 300, hours: 720 },
  ];

  const rows: object[] = [];
  for (const run of sampled(runs)) {
    const folder = temporaryFolder('bench');
    await writeFleet(folder, await rollupsOf(run.hours, run.command === own), run.clusters);
    for (const line of ['report -o json', ...(run.hours === week.hours ? ['why deploy/app-1 -n shop'] : [])])
      rows.push({
        ...run,
        line,
        ...(await measured(resolve(run.command), folder, ...line.split(' '), `--since=${run.hours}h`)),
      });
    rmSync(folder, { recursive: true });
  }
  return rows;
}

/** A store with the records of the cluster `c0`. */
async function rollupsOf(hours: number, isByWorkload: boolean) {
  const [store, start] = [memoryStore(), Date.now() - hours * HOUR_MS];
  const reviewsAt = (second, source) => [
    ...(second % 4 === 0 ? [patchedPod(source.int(30))] : []),
    ...(second % 60 === 0
      ? [{ ...deniedPod(source.int(10), source), ...(!isByWorkload && { workload: undefined }) }]
      : []),
  ];

  const traffic = recordedTraffic({ store, cluster: 'c0', start, reviewsAt });
  for (let hour = 0; hour < hours; hour++) await traffic.runHour();
  await updateRollups(store, ['c0'], { since: start, now: Date.now(), onProgress() {} });
  return store;
}

/** Each cluster gets a copy of the roll-ups. */
async function writeFleet(folder: string, records, clusters: number): Promise<void> {
  writeFileSync(join(folder, 'postern.yaml'), 'store: store\n');
  const store = fileStore(join(folder, 'store'));
  for (const key of await records.list('violations/c0/rollups/'))
    await store.putIfAbsent(key, (await records.get(key)).bytes);

  for (let index = 0; index < clusters; index++) {
    await putCluster(store, `c${index}`, [TOKEN]);
    if (index > 0)
      cpSync(join(folder, 'store/violations/c0'), join(folder, `store/violations/c${index}`), { recursive: true });
  }
}
