/** `postern publish`: uploads a bundle, or compiles and tests one first, and moves a channel to it. */

import type { ExitCode, Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { iso, NEVER } from '#fleet/operations';
import { requireSubmodules } from '#fleet/project';
import { type Candidate, isName } from '#runtime/bundle';
import type { Arguments } from '../arguments.ts';
import { durationOf } from '../duration.ts';
import { EXCLUDE_FLAG } from '../exclude-flag.ts';
import { fleetOf } from '../fleet-flags.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { buildBundle } from './build-bundle.ts';
import { readGivenBundle } from './given-bundle.ts';
import { OVERRIDE_FLAGS, overridesOf } from './override-flags.ts';
import { MOVE_FLAGS, runMove } from './run-move.ts';

export const publishVerb: Verb = defineVerb({
  name: 'publish',
  usage: '[flags] [<bundle> | <file|folder>...]',
  description: [
    'Takes a bundle of `compile` or `pull` as it is, or compiles and tests sources, by default those of the project. It shows what',
    'changes in the channel, uploads the bundle, and moves the channel. It changes no cluster. Clusters follow within seconds if their webhooks cover the new policies.',
    'For the others it is pending until they get new webhooks; the command names them. With --cluster,',
    '--percent or --shadow the bundle becomes the candidate of the channel, a canary or a shadow: `postern promote <channel>` accepts it, and',
    '`postern rollback <channel>` drops it.',
  ].join(' '),
  flags: {
    ...MOVE_FLAGS,
    channel: { value: 'name', help: 'the channel; by default that of postern.yaml' },
    kubernetes: KUBERNETES_FLAG,
    exclude: EXCLUDE_FLAG,
    ...OVERRIDE_FLAGS,
    expires: { value: 'time', help: 'use the bundle no longer than this without a newer revision: 30d, 12h; or never' },
    cluster: { value: 'name', many: true, help: 'only for this cluster, as a canary; can be repeated' },
    percent: { value: 'number', help: 'only for this share of the clusters, rounded up, as a canary' },
    shadow: { help: 'as a candidate that decides nothing: functions log where it would decide otherwise' },
  },
  usualFlags: ['dry-run', 'channel', 'cluster', 'percent', 'shadow', 'output', 'project'],
  examples: [
    ['postern publish --dry-run', 'what would change?'],
    ['postern publish bundle.json.gz', 'to all clusters of the default channel'],
    ['postern publish --cluster dev-1 --cluster dev-2', 'to two clusters first'],
  ],
  async run(args, io): Promise<ExitCode> {
    const fleet = await fleetOf(args, io);
    const { project } = fleet;
    const name = args.text('channel') ?? project.channel;
    const candidate = readCandidate(args);
    const expires = readExpires(args, io);
    const say = args.text('output') === 'json' ? io.err : io.out;

    const given = await readGivenBundle(fleet, args, say, io);
    if (!given)
      await requireSubmodules(args.paths.length > 0 ? args.paths : project.policies, args.texts('exclude'), io);
    const bundle = given ?? (await buildBundle(fleet, args, say, io))?.bundle;
    if (!bundle) return 1;

    const overrides = overridesOf(args);
    const origin = { isFromFile: given !== undefined, isFromPaths: args.paths.length > 0 };
    return runMove(
      fleet,
      { kind: 'publish', channel: name, bundle, ...origin, candidate, expires, ...overrides },
      args,
      io,
      { allowStale: args.given('allow-stale') },
    );
  },
});

/** When the channel expires; `undefined` when nobody says it. */
function readExpires(args: Arguments<'expires'>, io: Io): string | undefined {
  if (args.text('expires') === NEVER) return NEVER;
  const lifetime = durationOf(args, 'expires');
  return lifetime === undefined ? undefined : iso(io.now() + lifetime);
}

function readCandidate(args: Arguments<'cluster' | 'percent' | 'shadow'>): Omit<Candidate, 'digest'> | undefined {
  const clusters = args.texts('cluster');
  const percent = args.text('percent');
  const isShadow = args.given('shadow');
  const ways = [clusters.length > 0, percent !== undefined, isShadow].filter(Boolean).length;
  if (ways === 0) return undefined;
  if (ways > 1) throw new InputError('give only one of --cluster, --percent and --shadow');
  const wrong = clusters.find((name) => !isName(name));
  if (wrong !== undefined) throw new InputError(`invalid cluster name \`${wrong}\``);
  if (isShadow) return { shadow: true };
  if (percent === undefined) return { clusters };
  if (!/^\d+$/.test(percent) || Number(percent) > 100) throw new InputError('--percent must be from 0 to 100');
  return { percent: Number(percent) };
}
