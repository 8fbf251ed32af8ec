/** `postern suspend --policy`: stops one policy from blocking, through the store. */

import { type ExitCode, type Io, oneLine, shellCommand } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import { WEEK_MS } from '#engine/values';
import {
  existingCluster,
  type Fleet,
  openFleet,
  readClusters,
  resumePolicy,
  type StoredClusters,
  type SuspensionResult,
  suspendPolicy,
  wantedLabelsOf,
} from '#fleet/operations';
import type { Arguments, Flag } from '../arguments.ts';
import { durationOf } from '../duration.ts';
import { readUsableProject } from '../project-flag.ts';
import { selectorOf } from '../selector-flag.ts';
import { patchesAfterSuspension } from './patches-stay.ts';
import { retryAdvice } from './retry-advice.ts';

export const POLICY_FLAGS = {
  policy: { value: 'name', once: true, help: 'only this policy: a validation then warns, and a mutation is skipped' },
  for: { value: 'time', help: 'with --policy: when it ends by itself, like 30m or 2h; at most 7d' },
  resume: { help: 'with --policy: end its suspension now' },
} satisfies Readonly<Record<string, Flag>>;

type SuspendArguments = Arguments<
  keyof typeof POLICY_FLAGS | 'project' | 'all' | 'selector' | 'context' | 'out' | 'output'
>;

/** What must last longer belongs in Git, where it is reviewed. */
const LONGEST_MS = WEEK_MS;

/** Any of the flags counts, also an empty one, so that a slip never suspends all policies. */
export function isForOnePolicy(args: SuspendArguments): boolean {
  return args.given('policy') || args.given('for') || args.given('resume');
}

export async function suspendOnePolicy(args: SuspendArguments, io: Io): Promise<ExitCode> {
  const { policy, durationMs } = readRequest(args);
  const forLabels = args.given('selector') ? ['clusters', 'clusterFolder', 'clusterDefaults', 'labels'] : [];
  const { project } = await readUsableProject(args, io, ['store', 'publicKeys', 'signingKey', ...forLabels]);
  const fleet = await openFleet(project, io);

  const { clusters, unreadable } = await chosenClusters(fleet, args);
  const changed = await (durationMs === undefined
    ? resumePolicy(fleet, clusters, policy)
    : suspendPolicy(fleet, clusters, policy, durationMs));
  const skipped = [...unreadable].map(([name, failure]) => ({ name, failure }));
  const result = { ...changed, clusters: [...changed.clusters, ...skipped] };

  const isJson = args.text('output') === 'json';
  io.out(`${isJson ? JSON.stringify(result, null, 2) : resultLines(result, args, io.now()).join('\n')}\n`);

  const isDone = durationMs !== undefined && !result.isUnseen && changed.clusters.some(({ failure }) => !failure);
  const channels = isDone ? [...clusters.values()].map(({ channel }) => channel) : [];
  for (const line of await patchesAfterSuspension(fleet, result.policy, channels))
    (isJson ? io.err : io.out)(`${line}\n`);
  return result.clusters.some(({ failure }) => failure !== undefined) ? 1 : 0;
}

/** `durationMs` is `undefined` for --resume. */
function readRequest(args: SuspendArguments): { readonly policy: string; readonly durationMs: number | undefined } {
  const policy = args.text('policy')?.trim();
  if (!policy) {
    const hint = args.given('resume') ? '; `postern status` says how to end the suspension of a whole cluster' : '';
    throw new InputError(`give the name of a policy with --policy${hint}`);
  }
  if (args.given('context') || args.given('out'))
    throw new InputError('--policy changes only the store, so it takes neither --context nor --out');
  if (args.given('for') === args.given('resume'))
    throw new InputError('with --policy, give either a time like --for 2h, or --resume');

  const durationMs = durationOf(args, 'for');
  if (durationMs !== undefined && durationMs > LONGEST_MS)
    throw new InputError('--for must be at most 7d. For longer, write an exception, or change the binding to Warn');
  return { policy, durationMs };
}

async function chosenClusters({ project, store }: Fleet, args: SuspendArguments): Promise<StoredClusters> {
  if ([args.paths.length > 0, args.given('selector'), args.given('all')].filter(Boolean).length !== 1)
    throw new InputError('give names of clusters, or --selector, or --all');

  if (args.paths.length > 0) {
    const named = await Promise.all(
      args.paths.map(async (name) => [name, await existingCluster(store, name)] as const),
    );
    return { clusters: new Map(named), unreadable: new Map() };
  }

  const selector = selectorOf(args);
  const { clusters, unreadable } = await readClusters(store);
  const selected = [...clusters].filter(
    ([name, cluster]) => !selector || selectorMatches(selector, wantedLabelsOf(project, name, cluster)),
  );
  if (selected.length === 0) throw new InputError('the store has no such cluster; `postern status` lists them');
  return { clusters: new Map(selected), unreadable };
}

function resultLines(
  { policy, until, clusters, warnings, isUnseen, isUnconfirmed }: SuspensionResult,
  args: SuspendArguments,
  now: number,
): string[] {
  const warningLines = warnings.map((warning) => `warning: ${warning}`);
  if (clusters.length === 0)
    return [`${policy} is not suspended in these clusters; nothing to do`, ...warningLines].map(oneLine);

  const change =
    until === undefined ? `the suspension of ${policy} has ended` : `${policy} is suspended until ${until}`;
  const done = isUnseen
    ? `nothing has changed for ${policy}, because the function does not see what was stored`
    : change;
  const lines = clusters.map(({ name, failure }) => `${name}: ${failure === undefined ? done : `failed: ${failure}`}`);
  if (clusters.every(({ failure }) => failure !== undefined)) return lines.map(oneLine);

  lines.push(...warningLines);
  if (until === undefined || isUnseen) return lines.map(oneLine);

  const selector = args.text('selector');
  const byFlag = selector === undefined ? ['--all'] : ['--selector', selector];
  const target = args.paths.length > 0 ? args.paths : byFlag;
  const resume = shellCommand(['postern', 'suspend', ...target, '--policy', policy, '--resume']);
  const caveat = warnings.length > 0 ? ', unless a warning says otherwise' : '';
  const effect = isUnconfirmed
    ? 'the function did not answer, so this is not confirmed: it counts once the function has read the store'
    : `this takes effect within seconds${caveat}`;
  return [...[...lines, `${effect}. To end it earlier, run \`${resume}\``].map(oneLine), ...retryAdvice(now)];
}
