/**
 * Builds the manifests of the sender: a Deployment that runs `postern facts watch` for its own cluster, with its
 * service account and roles.
 */

import type { ObjectReference } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { PROJECT_FILE, type Project } from '#fleet/project';
import { CLUSTER_KEY_FILES } from '#runtime/bundle';
import type { FactsScope } from '#runtime/facts';
import { FACTS_ACCOUNT, SENDER_ACCOUNT } from '#runtime/facts/reader-rights.ts';
import { type ReportAccess, reportRights } from '../audit/report-rights.ts';
import { AUDIT_ROLE, auditRights } from '../audit/rights.ts';
import { SENDER_MEMORY_MIB } from '../documents/connection.ts';
import { snapshotRoles } from '../facts/rights.ts';
import { probeRights } from '../observe/rights.ts';
import { nodeAction, type PodSettings, podTemplate, secretVolume } from './pod-template.ts';

const { name: NAME, namespace: NAMESPACE } = FACTS_ACCOUNT;
/**
 * The Secret with the sender's key. Its name differs from that of the account's token Secret, because a Secret cannot
 * change its type.
 */
export const SENDER_KEY_SECRET = 'postern-facts-key';
/** The field of that Secret with the newest key. */
export const SENDER_KEY_FILE = CLUSTER_KEY_FILES.newest;
/** The file that exists while all of the sender's jobs work. */
const READY_FILE = '/tmp/postern-ready';
const IS_READY = 'process.exit(fs.existsSync(process.argv[1]) ? 0 : 1)';
/**
 * The file that the sender writes every few seconds, unless it hangs. The liveness probe fails once it is a minute old.
 * A sender that is starting has not written it yet, so a missing file passes.
 */
const HEARTBEAT_FILE = '/tmp/postern-heartbeat';
const IS_ALIVE =
  'const file = process.argv[1]; process.exit(fs.existsSync(file) && Date.now() - fs.statSync(file).mtimeMs > 60000 ? 1 : 0)';
/** On a busy node, Node can take longer to start than the default of one second. */
const PROBE_TIMEOUT_SECONDS = 10;
const CERTIFICATE_FILE = 'function.crt';
const LABELS = { 'app.kubernetes.io/name': NAME };

/** Blocks all ingress, since the sender listens on no port. */
const NO_INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: NAME, namespace: NAMESPACE },
  spec: { podSelector: { matchLabels: LABELS }, policyTypes: ['Ingress'] },
};

export type SenderCredentials =
  /** The cluster has its own `keys`, and uses the function as its store. `certificate` is the project's, in PEM. */
  | { readonly kind: 'own'; readonly certificate?: string | undefined }
  /**
   * The sender's key is derived from the signing key. It reaches the bucket directly, with credentials from its service
   * account or from the Secret `postern-store`.
   */
  | { readonly kind: 'derived'; readonly publicKey: string };

export interface Sender {
  readonly project: Pick<Project, 'store' | 'url' | 'publicKeys' | 'sealingKey' | 'image'>;
  readonly cluster: string;
  readonly credentials: SenderCredentials;
  /** The name of its service account, from `senderAccount`. */
  readonly account: string;
  readonly pod?: PodSettings | undefined;
  /** What its snapshots hold. Absent for a cluster without snapshots. */
  readonly scope?: FactsScope | undefined;
  /** Whether it probes the function, and so needs the role `postern-probe`. */
  readonly probes: boolean;
  /** The views that it must be able to audit, if it audits. */
  readonly audited?: readonly CompiledPolicies[] | undefined;
  readonly hasInventory?: boolean | undefined;
  readonly reports?: ReportAccess | undefined;
}

/**
 * Builds the sender's service account, roles, NetworkPolicy, ConfigMap and Deployment. Throws `InputError`
 * if the sender needs a `url` that the project lacks, or if `podTemplate` refuses its settings.
 *
 * A new kind or name of object needs a right in `PLAN_RULES` (roles/rules.ts).
 */
export function senderManifests(sender: Sender): readonly JsonObject[] {
  const { account, scope, probes, audited } = sender;
  const metadata = { name: account, namespace: NAMESPACE };
  const subjects = [{ kind: 'ServiceAccount', ...metadata }];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    ...(scope ? snapshotRoles(scope, subjects) : []),
    ...(probes ? probeRights(subjects) : []),
    ...(audited ? auditRights(AUDIT_ROLE, audited, subjects, sender.hasInventory) : []),
    ...(sender.reports ? reportRights(sender.reports, subjects) : []),
    NO_INGRESS,
    ...senderWorkload(sender),
  ];
}

interface AccountChoice {
  readonly hasKeys: boolean;
  /** Whether the function reads facts from the cluster's API. */
  readonly isLive: boolean;
  /** What postern has made in the cluster so far. */
  readonly installed?: readonly ObjectReference[] | undefined;
}

/**
 * Chooses the sender's service account: `postern-sender` or `postern-facts`.
 *
 * A sender that reaches the bucket directly stays on the account that it has, because IRSA and Pod Identity bind a role
 * to that name. Only live facts move it away from `postern-facts`, whose token the function then holds.
 */
export function senderAccount({ hasKeys, isLive, installed = [] }: AccountChoice): string {
  const hasMoved = installed.some(({ kind, name }) => kind === 'ServiceAccount' && name === SENDER_ACCOUNT.name);
  return hasKeys || isLive || hasMoved ? SENDER_ACCOUNT.name : FACTS_ACCOUNT.name;
}

/** What differs between the two kinds of credentials. */
interface StoreAccess {
  /** The files of the ConfigMap. */
  readonly files: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly env: readonly JsonObject[];
  readonly envFrom?: readonly JsonObject[];
  readonly volumeMounts?: readonly JsonObject[];
  readonly volumes?: readonly JsonObject[];
}

/**
 * Configures a sender that uses the function as its store. The running sender notices changes of its ConfigMap and of
 * its Secret, so nothing has to restart it. Throws `InputError` if the project has no `url`.
 */
function throughFunction({ url, publicKeys, sealingKey }: Sender['project'], certificate?: string): StoreAccess {
  if (url === undefined)
    throw new InputError(
      `${PROJECT_FILE} has no \`url\`, at which the sender of a joined cluster reaches the function`,
    );
  const trust = certificate === undefined ? {} : { certificate: CERTIFICATE_FILE };
  return {
    files: {
      // state/owner.ts finds the function behind a local copy by searching this text for `"url":"`. So it must stay
      // JSON without spaces.
      [PROJECT_FILE]: JSON.stringify({ store: url, publicKeys, url, sealingKey, ...trust }),
      ...(certificate !== undefined && { [CERTIFICATE_FILE]: certificate }),
    },
    env: [{ name: 'POSTERN_CLUSTER_KEY', value: `/keys/${SENDER_KEY_FILE}` }],
    volumeMounts: [{ name: 'keys', mountPath: '/keys', readOnly: true }],
    volumes: [secretVolume('keys', SENDER_KEY_SECRET)],
  };
}

/**
 * Configures a sender that reaches the bucket directly. Its key is a variable, which it reads only at the start. So an
 * annotation has the public key, and a new one replaces the Pod.
 */
function throughBucket({ store, url, publicKeys, sealingKey }: Sender['project'], publicKey: string): StoreAccess {
  const settings = JSON.stringify({ store, publicKeys, url, sealingKey });
  const secretKeyRef = { name: SENDER_KEY_SECRET, key: SENDER_KEY_FILE };
  return {
    files: { [PROJECT_FILE]: settings },
    annotations: { 'postern/facts-key': publicKey },
    env: [{ name: 'POSTERN_SIGNING_KEY', valueFrom: { secretKeyRef } }],
    envFrom: [{ secretRef: { name: 'postern-store', optional: true } }],
  };
}

/** Builds the sender's ConfigMap and Deployment. */
function senderWorkload({ project, cluster, credentials, account, pod }: Sender): readonly JsonObject[] {
  const access =
    credentials.kind === 'own'
      ? throughFunction(project, credentials.certificate)
      : throughBucket(project, credentials.publicKey);
  const { files, annotations = {}, env, envFrom, volumeMounts = [], volumes = [] } = access;
  const place = { name: NAME, namespace: NAMESPACE };

  const container = {
    name: 'watch',
    image: project.image ?? 'postern:latest',
    command: ['node', '/postern/postern.mjs', 'facts', 'watch', cluster, '--context=', '--project=/project'],
    env: [
      ...env,
      { name: 'POSTERN_READY_FILE', value: READY_FILE },
      { name: 'POSTERN_HEARTBEAT_FILE', value: HEARTBEAT_FILE },
    ],
    ...(envFrom && { envFrom }),
    readinessProbe: { ...nodeAction(IS_READY, READY_FILE), timeoutSeconds: PROBE_TIMEOUT_SECONDS },
    // A process that hangs does not react to SIGTERM, so a long grace period would only delay its restart.
    livenessProbe: {
      ...nodeAction(IS_ALIVE, HEARTBEAT_FILE),
      timeoutSeconds: PROBE_TIMEOUT_SECONDS,
      terminationGracePeriodSeconds: 2,
    },
    resources: { requests: { cpu: '10m', memory: '128Mi' }, limits: { memory: `${SENDER_MEMORY_MIB}Mi` } },
    volumeMounts: [
      { name: 'project', mountPath: '/project', readOnly: true },
      { name: 'tmp', mountPath: '/tmp' },
      ...volumeMounts,
    ],
  };

  const spec = {
    serviceAccountName: account,
    volumes: [
      { name: 'project', configMap: { name: NAME } },
      // The cluster autoscaler removes no node that has a Pod with an `emptyDir` on disk.
      { name: 'tmp', emptyDir: { medium: 'Memory', sizeLimit: '64Mi' } },
      ...volumes,
    ],
  };

  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: place, data: files },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { ...place, labels: LABELS },
      spec: {
        // The strategy is the default, a rolling update: it keeps the old Pod while a new one cannot start. Also,
        // server-side apply cannot change it to `Recreate`.
        replicas: 1,
        selector: { matchLabels: LABELS },
        template: podTemplate(
          { labels: LABELS, annotations, spec, container },
          { ...pod, tolerations: tolerationsOf(pod) },
        ),
      },
    },
  ];
}

/**
 * Kubernetes puts these taints on a node about 50 seconds after its last heartbeat. By default a Pod then stays on it
 * for five more minutes.
 */
const DEAD_NODE_TAINTS = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'];
const DEAD_NODE_SECONDS = 5;

/**
 * Returns the user's tolerations, plus a short one for each dead-node taint that they do not cover. The sender is then
 * evicted from a dead node after `DEAD_NODE_SECONDS`.
 */
function tolerationsOf({ tolerations = [] }: PodSettings = {}): NonNullable<PodSettings['tolerations']> {
  // A toleration without a key covers all keys, and one without an effect all effects.
  const isCovered = (taint: string): boolean =>
    tolerations.some(({ key, effect }) => (key || taint) === taint && (effect || 'NoExecute') === 'NoExecute');

  const shortTolerations = DEAD_NODE_TAINTS.filter((taint) => !isCovered(taint)).map((key) => ({
    key,
    operator: 'Exists' as const,
    effect: 'NoExecute' as const,
    tolerationSeconds: DEAD_NODE_SECONDS,
  }));
  return [...tolerations, ...shortTolerations];
}

/** Builds the Secret with the sender's signing key, and during a rotation also the previous key. Both are in PEM. */
export function senderKey(pem: string, previousPem?: string): JsonObject {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: SENDER_KEY_SECRET, namespace: NAMESPACE },
    data: {
      [SENDER_KEY_FILE]: btoa(pem),
      ...(previousPem !== undefined && { [CLUSTER_KEY_FILES.previous]: btoa(previousPem) }),
    },
  };
}
