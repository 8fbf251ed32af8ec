import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type ExitCode, type Io, oneLine, shellCommand } from '#authoring/output';
import { type ClusterClient, contextNames, kubectlClient } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { selectorMatches } from '#engine/kubernetes';
import {
  connectCommand,
  DISK,
  declaredIn,
  deliverFix,
  otherOwnerWarning,
  type Suspension,
  suspendClusters,
} from '#fleet/operations';
import { deliveryTo, hasAccess, type Project, type SyncDelivery } from '#fleet/project';
import { type Arguments, didYouMean } from '../arguments.ts';
import { PROJECT_FLAG, readUsableProject } from '../project-flag.ts';
import { selectorOf } from '../selector-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { retryAdvice } from './retry-advice.ts';
import { isForOnePolicy, POLICY_FLAGS, suspendOnePolicy } from './suspend-policy.ts';

const SKIPPED = 'its file has an error: fix that, or give its name with --context or --out';

/** The command has changed only files. It knows neither whether they are pushed, nor whether a cluster applies them. */
const AFTER_EXPORT = [
  'commit and push these files, unless the workflow does. A cluster is open only once Flux or Argo CD has applied them. Then this prints lines:',
  "  kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations -o yaml | grep -e '- suspended'",
  'if it prints none, `flux get kustomization postern` or the Application in Argo CD says why. Or open the cluster directly, with --context',
];

const UNDONE_BY_OTHERS = 'Any sync ends it too, and so do Flux and Argo CD, unless you pause them';

/** With `out` in postern.yaml, a sync writes only files, and a direct suspension has not changed those. */
const UNDONE_BY_APPLY =
  'Flux or Argo CD undoes this with its next apply, unless you have paused it. To end the suspension, resume it';

export const suspend: Verb = defineVerb({
  name: 'suspend',
  usage: '[flags] <cluster>... | --selector <labels> | --all',
  description: [
    'With --policy, it stops that policy alone, for a time. That needs the store and the signing key, and no cluster.',
    'Without --policy, it switches off the webhooks and the native policies of postern. It needs only postern.yaml and the kubeconfig.',
    'With --out it needs no kubeconfig either: it rewrites the manifests, and you commit them.',
    '`postern status` shows it, and the next `postern sync` undoes it, except the suspension of a policy. Exit code 1: a cluster failed.',
  ].join(' '),
  flags: {
    project: PROJECT_FLAG,
    all: { help: 'all clusters of postern.yaml; with --policy, all of the store' },
    selector: { short: 'l', value: 'labels', help: 'the clusters with these labels, like `env=prod`' },
    ...POLICY_FLAGS,
    context: { value: 'name', help: 'for one cluster: its context, if postern.yaml does not have it' },
    out: {
      value: 'folder',
      help: 'change the files of `sync --out` instead of the clusters; by default `out` of postern.yaml',
    },
    output: { short: 'o', value: 'format', choices: ['text', 'json'], help: 'format of the report' },
  },
  examples: [
    ['postern suspend prod --policy latest-tag --for 2h', 'one policy blocks production'],
    ['postern suspend prod --out clusters', 'through Git'],
    ['postern suspend --all', 'the function is down, and clusters fail closed'],
  ],
  async run(args, io): Promise<ExitCode> {
    if (isForOnePolicy(args)) return suspendOnePolicy(args, io);

    const needs = [
      'out',
      'clusters',
      'clusterFolder',
      ...(args.given('selector') ? ['clusterDefaults', 'labels'] : []),
    ];
    const { project, skipped } = await readUsableProject(args, io, needs);
    // The cluster itself is the faster way, so --context wins over `out` of postern.yaml.
    const delivery = deliveryTo(args.text('out') ?? (args.given('context') ? undefined : project.out));
    if (args.given('out') && args.given('context')) throw new InputError('give only one of --out and --context');
    // A skipped cluster has no known labels and no known context.
    const needsContext = hasAccess(delivery) && !args.given('context');
    const unknown = skipped.filter((name) => args.paths.length === 0 || (needsContext && args.paths.includes(name)));
    const names = chosen(project, args).filter((name) => !unknown.includes(name));
    await requireKnown(args.paths, [...Object.keys(project.clusters), ...skipped], delivery, io);

    const contexts = names.map(
      (name) => [name, args.text('context') ?? declaredIn(project, name)?.context ?? name] as const,
    );
    const cluster = (context: string): ClusterClient => kubectlClient(io, context);
    const access = { ...DISK, cluster, sleep: setTimeout, progress: io.progress };
    const results = await suspendClusters(access, delivery, new Map(contexts));
    const { done, next } = describeSuspension(delivery, project, results, new Map(contexts));
    const clusters = [...results, ...unknown.map((name) => ({ name, actions: [], failure: SKIPPED }))];
    if (args.text('output') === 'json') io.out(`${JSON.stringify({ clusters }, null, 2)}\n`);
    else {
      const isAnyDone = clusters.some(({ failure }) => failure === undefined);
      io.out(
        `${[...clusters.flatMap((one) => linesOf(one, done)), ...(isAnyDone ? [...next, ...retryAdvice(io.now())] : [])].filter(Boolean).join('\n')}\n`,
      );
      for (const { name, failure } of clusters) {
        const isUnknown = failure !== undefined && !declaredIn(project, name) && !skipped.includes(name);
        const similar = isUnknown && didYouMean(name, Object.keys(project.clusters));
        if (similar) io.err(`postern.yaml has no cluster \`${oneLine(name)}\`: ${similar}\n`);
      }
    }

    const opened = clusters.filter(({ actions }) => hasAccess(delivery) && actions.length > 0).map(({ name }) => name);
    for (const [name, context] of contexts.filter(([name]) => opened.includes(name))) {
      const warning = await otherOwnerWarning(project, cluster(context), name);
      if (warning) io.err(`warning: ${oneLine(warning)}\n`);
    }

    return clusters.some(({ failure }) => failure !== undefined) ? 1 : 0;
  },
});

/** Says what has happened to each suspended cluster, and what the user does next. */
function describeSuspension(
  delivery: SyncDelivery,
  project: Project,
  results: readonly Suspension[],
  contexts: ReadonlyMap<string, string>,
): { readonly done: string; readonly next: readonly string[] } {
  if (delivery.kind === 'apply') return { done: 'suspended', next: resumeSteps(project, results, contexts) };

  const resume = `to end the suspension, ${deliverFix(project, delivery)}. Any other sync can end it too`;
  return { done: 'suspended in its files', next: [...AFTER_EXPORT, resume] };
}

/** Says how to end the suspension of clusters that were changed directly. */
function resumeSteps(
  project: Project,
  results: readonly Suspension[],
  contexts: ReadonlyMap<string, string>,
): readonly string[] {
  const stepFor = ({ name, isHandWritten }: Suspension): string => {
    if (isHandWritten) return `to end the suspension of ${name}, apply its hand-written webhooks again`;
    if (!declaredIn(project, name)) {
      const context = contexts.get(name) ?? name;
      const command = connectCommand(name, ...(context === name ? [] : ['--context', context]));
      return `to end the suspension of ${name}, run ${command}, and apply the file that it writes`;
    }
    if (project.out !== undefined) return UNDONE_BY_APPLY;
    return `to end the suspension, ${deliverFix(project)}. ${UNDONE_BY_OTHERS}`;
  };

  return [...new Set(results.filter(({ actions }) => actions.length > 0).map(stepFor))];
}

/**
 * Of several names, each must be a cluster before the first one is opened: `suspend prod resource-limits` means one
 * policy. A cluster that is not `declared` counts by its context, or by its folder. Throws `InputError`.
 */
async function requireKnown(
  names: readonly string[],
  declared: readonly string[],
  delivery: SyncDelivery,
  io: Io,
): Promise<void> {
  const others = names.length > 1 ? names.filter((name) => !declared.includes(name)) : [];
  if (others.length === 0) return;

  const contexts = delivery.kind === 'apply' ? await contextNames(io) : undefined;
  const exists = (name: string): boolean =>
    delivery.kind === 'export' ? existsSync(join(delivery.folder, name)) : contexts?.has(name) === true;
  const unknown = others.find((name) => !exists(name));
  if (unknown === undefined) return;

  const clusters = names.filter((name) => name !== unknown);
  const command = shellCommand(['postern', 'suspend', ...clusters, '--policy', unknown, '--for', '2h']);
  const hint = didYouMean(unknown, declared) || `to suspend only a policy of that name, run \`${command}\``;
  throw new InputError(oneLine(`there is no cluster \`${unknown}\`, so nothing was suspended; ${hint}`));
}

function chosen({ clusters }: Project, args: Arguments<'all' | 'selector' | 'context'>): readonly string[] {
  if ([args.paths.length > 0, args.given('selector'), args.given('all')].filter(Boolean).length !== 1)
    throw new InputError('give names of clusters, or --selector, or --all');
  if (args.given('context') && args.paths.length !== 1) throw new InputError('--context needs the name of one cluster');
  if (args.paths.length > 0) return args.paths;
  const selector = selectorOf(args);
  const names = Object.entries(clusters).flatMap(([name, { labels = {} }]) =>
    !selector || selectorMatches(selector, labels) ? [name] : [],
  );
  if (names.length === 0) throw new InputError('postern.yaml has no such cluster: give its name, and --context');
  return names;
}

function linesOf({ name, actions, failure }: Suspension, done: string): readonly string[] {
  if (failure !== undefined) return [`${name}  failed: ${oneLine(failure)}`];
  return [`${name}  ${actions.length > 0 ? done : 'has nothing of postern'}`, ...actions.map((one) => `  ${one}`)];
}
