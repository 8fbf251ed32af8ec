/**
 * `npm run bench -- sync [<other postern.mjs>]`: CPU time and peak memory of the built command, for 100 equal clusters
 * and for 100 with their own exceptions and params. Another build is measured in the same run, with the latter.
 * Put kubectl on the path, as the runners of CI have it.
 */
import { rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { resolve } from 'node:path';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { measured, runSenders, serve, writeProject } from './joined-project.ts';
import { writeOwnSettings } from './own-settings.ts';
import { sized } from './size.ts';

const CLUSTERS = sized(100, 1);

/** It checks Pods, so it changes the largest condition of the prefilter. */
const NEW_POLICY = 'latest-tag';

/** Yields `[step, figures]`, and first `[]` once the fleet is connected. So several fleets can take turns. */
async function* steps(command: string, fleet: 'equal' | 'different') {
  console.error(`${CLUSTERS} ${fleet} clusters with ${command}`);
  const folder = temporaryFolder('bench');
  const postern = (...args: readonly string[]) => measured(command, folder, ...args);
  await writeProject(command, folder, CLUSTERS, NEW_POLICY);
  if (fleet === 'different') writeOwnSettings(folder);

  const stop = await serve(command, folder);
  try {
    // The first sync writes the senders. The webhooks wait for their facts, and come with the second. The third makes
    // them fail closed, once the senders' probes have shown that they reach the function.
    await postern('sync');
    await runSenders(folder);
    await postern('sync');
    await runSenders(folder);
    await postern('sync');
    yield [];

    await runSenders(folder);
    yield ['status', await postern('status')];
    yield ['an unchanged sync', await postern('sync')];

    await postern('add', '--deny', NEW_POLICY);
    yield ['the plan for one new policy', await postern('sync', '--dry-run')];
    yield ['its sync', await postern('sync')];
  } finally {
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

const [own, other] = ['dist/postern.mjs', ...process.argv.slice(2)].map((path) => resolve(path));
const columns = {
  // The second fleet takes all steps of the first.
  ...sized({ 'equal clusters': steps(own, 'equal') }, {}),
  'own exceptions and params': steps(own, 'different'),
  ...(other && { 'the same with the other build': steps(other, 'different') }),
};
const [leading, ...others] = Object.values(columns);

const rows = [];
try {
  for await (const [step, first] of leading) {
    const figures = [first];
    for (const fleet of others) figures.push((await fleet.next()).value[1]);
    if (step) rows.push({ step, figures });
  }
} finally {
  for (const fleet of others) await fleet.return();
}

console.log(`CPU seconds (multiple of the first column), and peak memory; load average ${loadavg()[1]?.toFixed(1)}\n`);
console.log(`| | ${Object.keys(columns).join(' | ')} |\n|---|${'---|'.repeat(Object.keys(columns).length)}`);
for (const { step, figures } of rows) {
  const cells = figures.map(({ seconds, mebibytes }) => {
    return `${seconds.toFixed(1)} s (${(seconds / figures[0].seconds).toFixed(1)}), ${mebibytes.toFixed(0)} MiB`;
  });
  console.log(`| ${step} | ${cells.join(' | ')} |`);
}
