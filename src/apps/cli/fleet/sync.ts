/** `postern sync`: makes the fleet match the repository. */

import type { ExitCode, Io } from '#authoring/output';
import { MINUTE_MS, plural } from '#engine/values';
import { type Fleet, fleetImpact, type SyncRequest, syncFleet, undeclaredClusters } from '#fleet/operations';
import { declareClusters, refuseBroken, requireSubmodules, withDefaultSettings } from '#fleet/project';
import { fleetOf } from '../fleet-flags.ts';
import { withMoveWarnings } from '../migrate/move-warnings.ts';
import { selectorOf } from '../selector-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { buildBundle } from './build-bundle.ts';
import { impactOf } from './impact-report.ts';
import { overridesOf } from './override-flags.ts';
import { certifyNewHost, renewCertificate } from './sync-certificate.ts';
import { checkSyncArguments, SYNC_FLAGS, type SyncArguments } from './sync-flags.ts';
import { refresh } from './sync-refresh.ts';
import { syncReport } from './sync-report.ts';
import { printRoles } from './sync-roles.ts';

/** A sender sees a new revision within a minute, and then scans its cluster. */
const SHADOW_WAIT_MS = 5 * MINUTE_MS;

export const sync: Verb = defineVerb({
  name: 'sync',
  usage: '[flags]',
  description: [
    'Compiles, tests and publishes the policies. Then, for each cluster of postern.yaml and in parallel, it applies and prunes the',
    'webhooks, the RBAC for reading facts, and the native policies. It then proves with a probe that the cluster enforces the revision.',
    'A second run changes nothing, except that it postpones the end of a channel that is set to expire.',
    'A run that was killed is finished by the next. Exit code 1: a test or a cluster failed,',
    'or the policies were not published because a rollback took them back. 3: a part of the impact is not known.',
  ].join(' '),
  flags: SYNC_FLAGS,
  usualFlags: ['dry-run', 'impact', 'selector', 'allow-deletion', 'output', 'project'],
  examples: [
    ['postern sync', 'after any change of the policies or of postern.yaml'],
    ['postern sync --dry-run -o markdown', 'the plan, for a pull request'],
    ['postern sync --dry-run --impact', 'which running workloads would this change hit?'],
    ['postern sync --selector env=dev\npostern sync', 'a canary first, then all'],
    ['postern sync --shadow', 'try the policies in all clusters, without enforcing them'],
    ['postern sync --out clusters', 'for GitOps'],
    ['postern sync --roles sync --subject user:ci', 'the permissions that CI needs in each cluster'],
  ],
  async run(args, io): Promise<ExitCode> {
    checkSyncArguments(args);
    const selector = selectorOf(args);
    if (args.given('roles')) return printRoles(args, selector, io);

    const opened = await fleetOf(args, io);
    if (args.given('refresh')) return refresh(opened, args, io, (request) => syncAndReport(opened, request, args, io));

    const say = (args.text('output') ?? 'text') === 'text' ? io.out : io.err;
    if (!publishesNothing(args)) await requireSubmodules(opened.project.policies, args.texts('exclude'), io);
    const built = await buildBundle(opened, args, say, io);
    if (!built) return 1;
    const { emptyParams, ...policies } = built;
    const run = (fleet: Fleet): Promise<ExitCode> =>
      syncAndReport(fleet, { ...policies, selector }, args, io, emptyParams);

    if (args.given('renew-certificate')) {
      // A cluster that was left out would not trust the new certificate.
      refuseBroken(opened.project);
      const isApplied = args.given('certificate-applied');
      return renewCertificate({ open: () => fleetOf(args, io), sync: run, isApplied }, io);
    }

    const isDryRun = args.given('dry-run');
    await certifyNewHost(opened, isDryRun);
    return run(args.given('adopt') ? await adopt(opened, isDryRun, say) : opened);
  },
});

function publishesNothing(args: SyncArguments): boolean {
  return args.given('no-publish') || args.given('renew-certificate');
}

/** `ofSources` are warnings from standard error, which a plan in Markdown or JSON repeats, because it is read alone. */
async function syncAndReport(
  fleet: Fleet,
  request: SyncRequest,
  args: SyncArguments,
  io: Io,
  ofSources: readonly string[] = [],
): Promise<ExitCode> {
  const isDryRun = args.given('dry-run');
  const result = await syncFleet(fleet, {
    isDryRun,
    out: args.text('out') ?? fleet.project.out,
    rotates: args.given('rotate'),
    takesOver: args.given('take-over'),
    ...overridesOf(args),
    isShadow: args.given('shadow'),
    noPublish: publishesNothing(args),
    allowStale: args.given('allow-stale'),
    forgets: args.given('forget-previous'),
    ...request,
  });

  const impact = args.given('impact')
    ? impactOf(await fleetImpact(fleet, result.transitions, isDryRun ? 0 : SHADOW_WAIT_MS))
    : undefined;
  const format = args.text('output') ?? 'text';
  const planned = isDryRun ? request.compiled : undefined;
  const { report, cutOver } = await withMoveWarnings(result, fleet, { planned, isText: format === 'text' }, io);
  const warnings = format === 'text' ? report.warnings : [...report.warnings, ...ofSources];
  io.out(syncReport({ ...report, warnings }, format, isDryRun, io, impact) + cutOver);

  if (result.withheld !== undefined || result.clusters.some(({ failure }) => failure !== undefined)) return 1;
  return impact?.complete === false ? 3 : 0;
}

async function adopt(fleet: Fleet, isDryRun: boolean, say: (text: string) => void): Promise<Fleet> {
  const { project } = fleet;
  // A file that cannot be read may declare any of the clusters already.
  refuseBroken(project);

  const added = await undeclaredClusters(fleet);
  const count = Object.keys(added).length;
  if (count > 0 && !isDryRun) await declareClusters(project, added);
  say(`${isDryRun ? 'would add' : 'added'} ${plural(count, 'cluster')} to postern.yaml\n`);
  return {
    ...fleet,
    project: { ...project, clusters: { ...project.clusters, ...withDefaultSettings(added, project.clusterDefaults) } },
  };
}
