/** The flags of `postern sync`, and which of them go together. */

import { InputError } from '#engine/diagnostics';
import type { Arguments, Flag } from '../arguments.ts';
import { EXCLUDE_FLAG } from '../exclude-flag.ts';
import { FLEET_FLAGS, FORGET_FLAG } from '../fleet-flags.ts';
import { KUBERNETES_FLAG } from '../kubernetes-version.ts';
import { OVERRIDE_FLAGS } from './override-flags.ts';
import { CERTIFICATE_FLAGS } from './sync-certificate.ts';
import { ROLES_FLAGS } from './sync-roles.ts';

export const SYNC_FLAGS = {
  ...FLEET_FLAGS,
  'dry-run': { help: 'print the plan, and change nothing; needs no signing key' },
  impact: {
    help: 'with --dry-run or --shadow: also name the stored workloads that the change denies, stops denying, patches otherwise, warns about or audits',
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
  refresh: {
    help: 'for a schedule: as --no-publish, but only for clusters that have an expired exception, lack a promotion or a rollback, or wait for a second sync, and are not suspended; it finishes no promotion or rollback where postern.yaml has an unsynced change; twice a day it also renews the URLs of the webhooks; if nothing is due, the standard output is empty',
  },
  out: {
    value: 'folder',
    help: 'write manifests for Flux or Argo CD instead of applying them; by default `out` of postern.yaml',
  },
  adopt: { help: 'first add the clusters to postern.yaml that are connected already' },
  rotate: { help: 'give each cluster a new token' },
  'take-over': { help: 'replace the webhooks and native policies of another project' },
  ...OVERRIDE_FLAGS,
  'allow-any-loss': {
    help: 'as --allow-deletion, and also if a changed label or selector takes a Deny binding from a cluster, sources replace a bundle that was published as a file, a param in a file hides those of a cluster, or a cluster has newer webhooks than the store; with --out, also delete the manifests of a removed cluster that still runs postern',
  },
  'forget-previous': FORGET_FLAG,
  ...CERTIFICATE_FLAGS,
  ...ROLES_FLAGS,
  kubernetes: KUBERNETES_FLAG,
  exclude: EXCLUDE_FLAG,
  output: { short: 'o', value: 'format', choices: ['text', 'markdown', 'json'], help: 'format of the report' },
} as const satisfies Readonly<Record<string, Flag>>;

type SyncFlag = keyof typeof SYNC_FLAGS;
export type SyncArguments = Arguments<SyncFlag>;

const ONLY_FOR_FULL_SYNC: readonly SyncFlag[] = ['impact', 'shadow', 'adopt', 'rotate', 'republish'];

/** Flags that give the command a narrower job, and the flags that have no place in it. */
const EXCLUSIVE: readonly (readonly [flag: SyncFlag, job: string, others: readonly SyncFlag[]])[] = [
  [
    'roles',
    'only prints roles',
    ['renew-certificate', 'refresh', 'dry-run', 'no-publish', 'out', 'take-over', 'forget-previous', 'output'],
  ],
  ['renew-certificate', 'changes only the certificate, in all clusters', ['refresh', 'dry-run', 'selector', 'output']],
  ['refresh', 'changes only what time has made due', ['selector', 'take-over', 'forget-previous']],
];

/** Throws `InputError` for arguments that do not go together. */
export function checkSyncArguments(args: SyncArguments): void {
  if (args.paths.length > 0) throw new InputError('sync takes no names or paths: choose clusters with --selector');

  for (const [flag, job, others] of EXCLUSIVE) {
    const other = args.given(flag) && [...others, ...ONLY_FOR_FULL_SYNC].find((name) => args.given(name));
    if (other) throw new InputError(`--${flag} ${job}: leave out --${other}`);
  }
  if (args.given('roles')) return;

  if (args.given('subject')) throw new InputError('--subject is for --roles');
  if (args.given('shadow') && args.given('no-publish'))
    throw new InputError('give only one of --shadow and --no-publish');
  if (args.given('impact') && !args.given('dry-run') && !args.given('shadow'))
    throw new InputError('--impact looks at a change before it is enforced: add --dry-run or --shadow');
  if (args.given('certificate-applied') && !args.given('renew-certificate'))
    throw new InputError('--certificate-applied is for --renew-certificate');
}
