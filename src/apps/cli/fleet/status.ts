/** `postern status`: the channels and clusters of the store, and what the function runs for them. */

import { age, allNamesHint, type ExitCode, type Io, oneLine, shortDigest, table } from '#authoring/output';
import {
  candidateText,
  type Fleet,
  type FleetStatus,
  firstClusterFix,
  fleetStatus,
  openFleet,
  publishCommand,
  reminders,
} from '#fleet/operations';
import {
  outageLines,
  outageText,
  outageWarningLines,
  reasonLines,
  senderText,
  stateText,
} from '#fleet/report/status-words.ts';
import { PROJECT_FLAG, readChosenProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { findUnpublished, type UnpublishedFiles } from './unpublished.ts';

export const status: Verb = defineVerb({
  name: 'status',
  usage: '[flags]',
  description: [
    'Lists the channels and probes each cluster through its API server. A cluster is enforcing a revision, pending, failing, or',
    'not verified, when neither this machine nor a sender can probe it. It also names exceptions that end within two weeks,',
    'and the changes in the policy files that are not published. Exit code 1: a cluster is pending or failing, the function is down, facts are stale, a sender is silent, or the store is empty.',
    '3: a cluster that `sync` reaches directly could not be probed.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    'no-probe': { help: 'ask only the store and the function; no cluster is then verified' },
    output: {
      short: 'o',
      value: 'format',
      choices: ['text', 'wide', 'json'],
      help: 'format of the report; `wide` adds how each cluster is connected',
    },
  },
  examples: [['postern status', 'does everything run?']],
  async run(args, io): Promise<ExitCode> {
    const project = await readChosenProject(args);
    const fleet = await openFleet(project, io);
    const found = await fleetStatus(fleet, !args.given('no-probe'));
    const unpublished = await findUnpublished(fleet, found, io);
    if (args.text('output') === 'json') io.out(`${JSON.stringify({ ...found, unpublished }, null, 2)}\n`);
    else {
      await print(found, fleet, args.text('output') === 'wide', io);
      if (unpublished) printUnpublished(unpublished, io);
    }
    if (found.undecided) return 3;
    return found.healthy ? 0 : 1;
  },
});

async function print(found: FleetStatus, fleet: Fleet, isWide: boolean, io: Io): Promise<void> {
  const { project } = fleet;
  const [{ channels, clusters }, now] = [found, io.now()];
  if (Object.keys(channels).length === 0)
    io.out(`no channel yet, or the store is gone; ${publishCommand(project)} makes one\n`);
  else {
    const rows = Object.entries(channels).map(([name, channel]) => {
      if ('problem' in channel) return [name, '-', '-', '-', channel.problem];
      const { revision, createdAt, digest, candidate, expires } = channel;
      const notes = [
        ...(candidate ? [`candidate ${candidateText(candidate)}`] : []),
        ...(expires === undefined ? [] : [`expires ${expires}`]),
      ];
      return [name, String(revision), age(createdAt, now), shortDigest(digest), notes.join(', ')];
    });
    io.out(table([['CHANNEL', 'REVISION', 'AGE', 'BUNDLE', ''], ...rows]));
  }
  const rows = clusters.map((cluster) => [
    cluster.name,
    cluster.channel,
    String(cluster.revision ?? '-'),
    cluster.kubernetes ?? '-',
    ...(isWide ? connectionCells(cluster) : []),
    outageText(cluster),
    [stateText(cluster), senderText(cluster, now)].filter(Boolean).join(', '),
  ]);
  if (clusters.length === 0) io.out(`\nno cluster yet; ${await firstClusterFix(fleet)}\n`);
  else
    io.out(
      `\n${table([['CLUSTER', 'CHANNEL', 'REVISION', 'KUBERNETES', ...(isWide ? CONNECTION_TITLES : []), 'IN AN OUTAGE', 'STATE'], ...rows])}`,
    );
  const notes = [
    ...reasonLines(clusters),
    ...outageLines(clusters),
    ...outageWarningLines(clusters),
    ...reminders(found, project, now),
  ];
  const hint = allNamesHint(notes, 'postern status -o json');
  if (notes.length > 0) io.out(`\n${[...notes, ...hint].map(oneLine).join('\n')}\n`);
}

function printUnpublished({ summary, changes }: UnpublishedFiles, io: Io): void {
  io.out(`\n${oneLine(summary)}\n${changes.map((change) => `  ${oneLine(change)}\n`).join('')}`);
}

type Cluster = FleetStatus['clusters'][number];

const CONNECTION_TITLES = ['PROVIDER', 'FACTS', 'CALLS', 'CONTEXT'];

function connectionCells({ connection }: Cluster): readonly string[] {
  if (!connection) return CONNECTION_TITLES.map(() => '-');
  return [connection.provider, connection.facts, connection.service ?? 'url', connection.context];
}
