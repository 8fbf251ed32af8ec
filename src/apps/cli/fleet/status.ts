/** `postern status`: the channels and clusters of the store, and what the function runs for them. */

import { age, type ExitCode, type Io, oneLine, shortDigest, someOf, table } from '#authoring/output';
import { groupBy } from '#engine/values';
import { ADOPT_FIX, candidateText, declaredIn, type FleetStatus, fleetStatus, openFleet } from '#fleet/operations';
import type { Project } from '#fleet/project';
import { PROJECT_FLAG, readProject } from '../project-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';

export const status: Verb = defineVerb({
  name: 'status',
  summary: 'show what each cluster enforces',
  usage: '[flags]',
  description: [
    'Lists the channels and probes each cluster through its API server. A cluster is enforcing a revision, pending, failing, or',
    'not verified, when neither this machine nor a sender can probe it. It also names exceptions that end within two weeks. Exit code 1: a cluster',
    'is pending or failing, the function is down, facts are stale, a sender is silent, or the store is empty.',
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
    const project = await readProject(args);
    const found = await fleetStatus(await openFleet(project, io), !args.given('no-probe'));
    if (args.text('output') === 'json') io.out(`${JSON.stringify(found, null, 2)}\n`);
    else print(found, project, args.text('output') === 'wide', io);
    if (found.undecided) return 3;
    return found.healthy ? 0 : 1;
  },
});

function print(
  { channels, clusters, exceptions, warnings, fix }: FleetStatus,
  project: Project,
  isWide: boolean,
  io: Io,
): void {
  const now = io.now();
  if (Object.keys(channels).length === 0) io.out('no channel yet, or the store is gone; `postern sync` makes one\n');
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
  const rows = clusters.map(({ name, channel, revision, kubernetes = '-', ...rest }) => [
    name,
    channel,
    String(revision ?? '-'),
    kubernetes,
    ...(isWide ? connectionCells(rest) : []),
    outageText(rest),
    `${stateText(rest, revision)}${senderText(rest, now)}`,
  ]);
  if (clusters.length === 0) io.out('\nno cluster yet; add one with `postern join`\n');
  else
    io.out(
      `\n${table([['CLUSTER', 'CHANNEL', 'REVISION', 'KUBERNETES', ...(isWide ? CONNECTION_TITLES : []), 'IN AN OUTAGE', 'STATE'], ...rows])}`,
    );
  const notes = [
    ...reasonLines(clusters),
    ...outageLines(clusters),
    ...warnings,
    ...clusters.flatMap(({ name, tokens }) =>
      tokens > 1 ? [`${name} has two tokens: to end the old one, ${declaredIn(project, name) ? fix : ADOPT_FIX}`] : [],
    ),
    ...exceptions.map(
      ({ name, channel, owner, expires }) =>
        `exception ${name} of ${owner} in ${channel} ${Date.parse(expires) > now ? 'ends' : 'ended'} at ${expires}`,
    ),
  ];
  if (notes.length > 0) io.out(`\n${notes.map(oneLine).join('\n')}\n`);
}

type Cluster = FleetStatus['clusters'][number];

const CONNECTION_TITLES = ['PROVIDER', 'FACTS', 'CALLS', 'CONTEXT'];

function connectionCells({ connection }: Partial<Cluster>): readonly string[] {
  if (!connection) return CONNECTION_TITLES.map(() => '-');
  return [connection.provider, connection.facts, connection.service ?? 'url', connection.context];
}

/** A reason that several clusters have stands once. */
function reasonLines(clusters: readonly Cluster[]): readonly string[] {
  const textOf = ({ state, suspended, reason }: Cluster): string => `${suspended ? 'suspended' : state}: ${reason}`;
  const withReason = clusters.filter(({ reason }) => reason !== undefined);
  return [...groupBy(withReason, textOf)].map(([text, some]) => {
    const names = some.map(({ name }) => name);
    return `${names.length > 1 ? 'each of ' : ''}${names.join(', ')} is ${text}`;
  });
}

/** A sentence that several clusters share stands once. */
function outageLines(clusters: readonly Cluster[]): readonly string[] {
  const sentenceOf = ({ outage, fix }: Cluster): string => {
    const premise = outage?.isAssumed ? 'if the webhooks are as postern last wrote them, ' : '';
    return `${premise}${outage?.summary}${fix === undefined ? '' : `: ${fix}`}`;
  };
  const known = clusters.filter(({ outage }) => outage);
  return [...groupBy(known, sentenceOf)].map(([sentence, some]) => {
    const names = some.map(({ name }) => name);
    return `in ${someOf(names, 'clusters')}, ${sentence}`;
  });
}

/** What happens to the requests that policies match, while the function does not answer. */
function outageText({ outage, failClosed }: Partial<Cluster>): string {
  if (outage?.isAssumed) return 'not verified';
  if (outage?.outdated) return 'out of date';
  if (outage?.refusesViolators.length && outage.refusesAll.length === 0) return 'refuses violators';
  if (failClosed === undefined) return '-';
  return failClosed ? 'refuses requests' : 'admits requests';
}

function senderText({ sender }: Partial<Cluster>, now: number): string {
  if (!sender) return '';
  if (sender.time === undefined) return ', no report from its sender';
  return sender.isSilent ? `, sender silent for ${age(sender.time, now)}` : `, reported ${age(sender.time, now)} ago`;
}

function stateText({ state, suspended, canary, bindings }: Partial<Cluster>, revision?: number): string {
  if (suspended) return 'suspended';
  if (bindings === 0) return `${state === 'enforcing' ? 'enforcing nothing' : state}: no binding applies to it`;
  return `${state === 'enforcing' ? `enforcing revision ${revision}` : state}${canary ? ' (canary)' : ''}`;
}
