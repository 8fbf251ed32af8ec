/** `postern sync`: makes the fleet match the repository. */

import { type ExitCode, plural } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { type Fleet, fleetImpact, syncFleet, undeclaredClusters } from '#fleet/operations';
import { declareClusters, refuseBroken, withDefaults } from '#fleet/project';
import { EXCLUDE_FLAG } from '../exclude-flag.ts';
import { FLEET_FLAGS, FORGET_FLAG, fleetOf, STALE_FLAG } from '../fleet-flags.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { selectorOf } from '../selector-flag.ts';
import { defineVerb, type Verb } from '../verb.ts';
import { buildBundle } from './build-bundle.ts';
import { impactOf } from './impact-report.ts';
import { CERTIFICATE_FLAGS, certifyNewHost, renewCertificate } from './sync-certificate.ts';
import { syncReport } from './sync-report.ts';
import { printRoles, ROLES_FLAGS } from './sync-roles.ts';

const NOT_WITH_ROLES = [
  'renew-certificate',
  'dry-run',
  'impact',
  'shadow',
  'no-publish',
  'out',
  'adopt',
  'rotate',
  'take-over',
  'republish',
  'forget-previous',
  'output',
] as const;

const NOT_WITH_RENEWAL = ['dry-run', 'impact', 'selector', 'shadow', 'adopt', 'rotate', 'republish', 'output'] as const;

/** A sender sees a new revision within a minute, and then scans its cluster. */
const SHADOW_WAIT_MS = 5 * 60_000;

export const sync: Verb = defineVerb({
  name: 'sync',
  summary: 'make the fleet match the repository: publish, apply, probe',
  usage: '[flags]',
  description: [
    'Compiles, tests and publishes the policies. Then, for each cluster of postern.yaml and in parallel, it applies and prunes the',
    'webhooks, the rights for facts and the native policies, and proves with a probe that the cluster enforces the revision.',
    "A second run changes nothing, except that it renews a channel's expiry.",
    'A run that was killed is finished by the next. Exit code 1: a test or a cluster failed,',
    'or the policies were not published because a rollback took them back. 3: a part of the impact is not known.',
  ].join(' '),
  flags: {
    ...FLEET_FLAGS,
    'dry-run': { help: 'print the plan, and change nothing; needs no signing key' },
    impact: {
      help: 'with --dry-run or --shadow: also name the stored workloads that the change denies, stops denying or patches otherwise',
    },
    selector: {
      short: 'l',
      value: 'labels',
      help: 'only these clusters, like `env=dev`; new policies are a canary for them',
    },
    shadow: {
      help: 'publish the policies as a shadow: the function logs where they would decide otherwise, and enforces the present ones',
    },
    'no-publish': { help: 'only give the clusters the webhooks for what is published; a canary or shadow stays one' },
    out: {
      value: 'folder',
      help: 'write manifests for Flux or Argo CD instead of applying them; by default `out` of postern.yaml',
    },
    adopt: { help: 'first add the clusters to postern.yaml that are connected already' },
    rotate: { help: 'give each cluster a new token' },
    'take-over': { help: 'replace the webhooks and native policies of another project' },
    'allow-any-loss': {
      help: 'publish although policies or bindings are gone, or a label or a selector takes a Deny binding from a cluster; remove the folder of a cluster that still reports',
      formerly: 'allow-removal',
    },
    'allow-deletion': {
      help: 'publish although policies or bindings are gone, but not if a label or selector takes one away',
    },
    'allow-stale': STALE_FLAG,
    republish: { help: 'publish although a rollback took these policies back' },
    'forget-previous': FORGET_FLAG,
    ...CERTIFICATE_FLAGS,
    ...ROLES_FLAGS,
    kubernetes: KUBERNETES_FLAG,
    exclude: EXCLUDE_FLAG,
    output: { short: 'o', value: 'format', choices: ['text', 'markdown', 'json'], help: 'format of the report' },
  },
  examples: [
    ['postern sync', 'after any change of the policies or of postern.yaml'],
    ['postern sync --dry-run -o markdown', 'the plan, for a pull request'],
    ['postern sync --dry-run --impact', 'which running workloads would this change hit?'],
    ['postern sync --selector env=dev\npostern sync', 'a canary first, then all'],
    ['postern sync --shadow', 'try the policies in all clusters, without enforcing them'],
    ['postern sync --out clusters', 'for GitOps'],
    ['postern sync --roles sync --subject user:ci', 'the rights that CI needs in each cluster'],
  ],
  async run(args, io): Promise<ExitCode> {
    if (args.paths.length > 0) throw new InputError('sync takes no names or paths: choose clusters with --selector');
    const [selector, format = 'text', isDryRun] = [selectorOf(args), args.text('output'), args.given('dry-run')];
    if (args.given('roles')) {
      const other = NOT_WITH_ROLES.find((flag) => args.given(flag));
      if (other) throw new InputError(`--roles only prints roles: leave out --${other}`);
      return printRoles(args, selector, io);
    }
    if (args.given('subject')) throw new InputError('--subject is for --roles');
    if (args.given('shadow') && args.given('no-publish'))
      throw new InputError('give only one of --shadow and --no-publish');
    if (args.given('impact') && !isDryRun && !args.given('shadow'))
      throw new InputError('--impact looks at a change before it is enforced: add --dry-run or --shadow');
    if (args.given('certificate-applied') && !args.given('renew-certificate'))
      throw new InputError('--certificate-applied is for --renew-certificate');
    const extra = args.given('renew-certificate') && NOT_WITH_RENEWAL.find((flag) => args.given(flag));
    if (extra)
      throw new InputError(`--renew-certificate changes only the certificate, in all clusters: leave out --${extra}`);
    const say = format === 'text' ? io.out : io.err;
    const opened = await fleetOf(args, io);
    const built = await buildBundle(opened.project, args, say, io);
    if (!built) return 1;
    const renews = args.given('renew-certificate');
    // A cluster that was left out would not trust the new certificate.
    if (renews) refuseBroken(opened.project);
    const run = async (fleet: Fleet): Promise<ExitCode> => {
      const result = await syncFleet(fleet, {
        ...built,
        selector,
        isDryRun,
        out: args.text('out') ?? fleet.project.out,
        rotates: args.given('rotate'),
        takesOver: args.given('take-over'),
        allowRemoval: args.given('allow-any-loss'),
        allowDeletion: args.given('allow-deletion'),
        isShadow: args.given('shadow'),
        keepsChannels: args.given('no-publish') || renews,
        allowStale: args.given('allow-stale'),
        republishes: args.given('republish'),
        forgets: args.given('forget-previous'),
      });
      const impact = args.given('impact')
        ? impactOf(await fleetImpact(fleet, result.transitions, isDryRun ? 0 : SHADOW_WAIT_MS))
        : undefined;
      io.out(syncReport(result, format, isDryRun, io, impact));
      if (result.withheld !== undefined || result.clusters.some(({ failure }) => failure !== undefined)) return 1;
      return impact?.complete === false ? 3 : 0;
    };
    if (renews)
      return renewCertificate(
        { open: () => fleetOf(args, io), sync: run, isApplied: args.given('certificate-applied') },
        io,
      );
    await certifyNewHost(opened, isDryRun);
    return run(args.given('adopt') ? await adopt(opened, isDryRun, say) : opened);
  },
});

async function adopt(fleet: Fleet, isDryRun: boolean, say: (text: string) => void): Promise<Fleet> {
  const { project } = fleet;
  const added = await undeclaredClusters(fleet);
  const count = Object.keys(added).length;
  if (count > 0 && !isDryRun) await declareClusters(project, added);
  say(`${isDryRun ? 'would add' : 'added'} ${plural(count, 'cluster')} to postern.yaml\n`);
  return {
    ...fleet,
    project: { ...project, clusters: { ...project.clusters, ...withDefaults(added, project.clusterDefaults) } },
  };
}
