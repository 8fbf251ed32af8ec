/**
 * The standards whose controls policies can carry, in the annotation `postern/controls`. Numbers are those of the standards; the topics
 * are our own short words, not their text. Which policy serves which control is model-labelled, and no auditor has confirmed it.
 */
import { InputError } from '#engine/diagnostics';
import { nearest } from '#engine/kubernetes';

export interface StandardControl {
  readonly id: string;
  readonly topic: string;
  /** Set where admission cannot enforce it: what decides it instead. */
  readonly elsewhere?: string;
}

export interface Standard {
  readonly id: string;
  readonly title: string;
  /** What stands before its numbers in a line like `CIS 5.1.1, 5.1.7; SOC 2 CC6.3`. */
  readonly prefix: string;
  /** Which of its controls are listed. */
  readonly scope: string;
  readonly controls: readonly StandardControl[];
}

type Row = readonly [id: string, topic: string, elsewhere?: string];

const CIS: readonly Row[] = [
  ['5.1.1', 'who is cluster-admin'],
  ['5.1.2', 'roles that read Secrets'],
  ['5.1.3', 'wildcards in roles'],
  ['5.1.4', 'roles that create Pods'],
  ['5.1.5', 'the default service account'],
  ['5.1.6', 'tokens mounted without need'],
  ['5.1.7', 'the group system:masters', 'who issues credentials'],
  ['5.1.8', 'bind, impersonate, escalate'],
  ['5.1.9', 'roles that create PersistentVolumes'],
  ['5.1.10', 'roles for nodes/proxy'],
  ['5.1.11', 'roles that approve certificates'],
  ['5.1.12', 'roles that change webhooks'],
  ['5.1.13', 'roles that create tokens'],
  ['5.2.1', 'some Pod policy is enforced'],
  ['5.2.2', 'privileged containers'],
  ['5.2.3', 'hostPID'],
  ['5.2.4', 'hostIPC'],
  ['5.2.5', 'hostNetwork'],
  ['5.2.6', 'allowPrivilegeEscalation'],
  ['5.2.7', 'containers that run as root'],
  ['5.2.8', 'NET_RAW'],
  ['5.2.9', 'capabilities'],
  ['5.2.10', 'hostProcess on Windows'],
  ['5.2.11', 'hostPath'],
  ['5.2.12', 'hostPort'],
  ['5.3.1', 'a network plugin that enforces policies', 'the network plugin'],
  ['5.3.2', 'a NetworkPolicy in each namespace'],
  ['5.4.1', 'Secrets in environment variables'],
  ['5.4.2', 'an external store for secrets', 'your choice of a secret store'],
  ['5.5.1', 'where images come from'],
  ['5.6.1', 'namespaces as boundaries', 'how you divide namespaces'],
  ['5.6.2', 'seccomp profiles'],
  ['5.6.3', 'security contexts'],
  ['5.6.4', 'the namespace default'],
];

/** The guide numbers nothing, so these are names for its sections. */
const NSA_CISA: readonly Row[] = [
  ['non-root', 'containers that run as root'],
  ['immutable-root', 'writable root file systems'],
  ['trusted-images', 'where images come from'],
  ['image-scanning', 'vulnerabilities in images', 'a scanner'],
  ['pod-security', 'what Pods may do on a node'],
  ['tokens', 'tokens of service accounts'],
  ['container-isolation', 'hardened runtimes', 'the runtime of the nodes'],
  ['namespaces', 'separation by namespace'],
  ['network-separation', 'who can reach which Pods'],
  ['resource-policies', 'limits for CPU, memory and storage'],
  ['control-plane', 'access to etcd and the API server', 'the flags and firewalls of the control plane'],
  ['node-segmentation', 'the network of the nodes', 'your network'],
  ['encryption', 'TLS for traffic'],
  ['secrets', 'the handling of Secrets'],
  ['cloud-metadata', "Pods' access to the cloud's metadata", 'the network plugin and the cloud account'],
  ['authentication', 'anonymous requests'],
  ['rbac', 'least privilege in roles'],
  ['audit-logging', 'logs and their monitoring', "the API server's audit policy"],
  ['threat-detection', 'alerts on attacks', 'a tool that watches running containers'],
  ['upgrades', 'patches and upgrades', 'your upgrade process'],
];

const NIST: readonly Row[] = [
  ['AC-2', 'the life cycle of accounts', 'your identity provider'],
  ['AC-3', 'who may do what'],
  ['AC-4', 'the flow of traffic'],
  ['AC-6', 'least privilege'],
  ['AC-14', 'what anonymous users may do'],
  ['AC-17', 'shells in running containers'],
  ['AU-2', 'which events are logged', "the API server's audit policy"],
  ['CM-2', 'workloads that stay as they were defined'],
  ['CM-5', 'who may change or delete what'],
  ['CM-6', 'secure settings'],
  ['CM-7', 'no more functions than needed'],
  ['CM-8', 'an inventory with owners'],
  ['CM-11', 'which software may be installed'],
  ['CM-14', 'signatures of software'],
  ['CP-9', 'backups', 'your backup tool'],
  ['CP-10', 'recovery after a failure'],
  ['IA-2', 'how users sign in', 'your identity provider'],
  ['IA-5', 'passwords and tokens'],
  ['RA-5', 'scans for vulnerabilities', 'a scanner'],
  ['SA-22', 'unsupported components'],
  ['SC-6', 'shares of resources'],
  ['SC-7', 'what is reachable from outside'],
  ['SC-8', 'encryption in transit'],
  ['SC-28', 'encryption at rest', "the API server's flags and your disks"],
  ['SC-39', 'isolation of processes'],
  ['SI-4', 'monitoring for attacks', 'a tool that watches running containers'],
  ['SI-7', 'integrity of software'],
  ['SR-4', 'where software comes from'],
];

function controlsOf(rows: readonly Row[]): readonly StandardControl[] {
  return rows.map(([id, topic, elsewhere]) => ({ id, topic, ...(elsewhere === undefined ? {} : { elsewhere }) }));
}

export const STANDARDS: readonly Standard[] = [
  {
    id: 'cis-1.12',
    title: 'CIS Kubernetes Benchmark 1.12',
    prefix: 'CIS',
    scope:
      'Section 5. Sections 1 to 4 are about the files and flags of the control plane and the nodes, which admission cannot enforce.',
    controls: controlsOf(CIS),
  },
  {
    id: 'nsa-cisa',
    title: 'NSA/CISA Kubernetes Hardening Guide 1.2',
    prefix: 'NSA/CISA',
    scope: "The guide has no numbers; the names are postern's own for its sections.",
    controls: controlsOf(NSA_CISA),
  },
  {
    id: 'nist-800-53',
    title: 'NIST SP 800-53 revision 5',
    prefix: 'NIST 800-53',
    scope: 'A selection of the controls that concern a cluster. Admission is only one part of meeting any of them.',
    controls: controlsOf(NIST),
  },
];

/** Finds a standard by its id, or by the first word of that: `cis`. Throws `InputError`. */
export function standardNamed(name: string): Standard {
  const word = name.toLowerCase().replace(/[ /]/g, '-');
  const found = STANDARDS.find(({ id }) => id === word || id.split('-')[0] === word);
  if (found) return found;
  const ids = STANDARDS.map(({ id }) => id);
  const near = nearest(word, ids);
  throw new InputError(
    `unknown standard \`${name}\`; ${near ? `did you mean \`${near}\`?` : `there are ${ids.join(', ')}`}`,
  );
}

/** The ids of controls, by the id of their standard. */
export type Controls = Readonly<Record<string, readonly string[]>>;

export const CONTROLS_ANNOTATION = 'postern/controls';

/** Reads `cis-1.12: 5.1.1, 5.1.7; nist-800-53: AC-6`. `unknown` describes each part that names no standard or no control. */
export function parseControls(text: string): { readonly controls: Controls; readonly unknown: readonly string[] } {
  const controls: Record<string, readonly string[]> = {};
  const unknown: string[] = [];
  for (const part of text.split(';').filter((one) => one.trim() !== '')) {
    const [name = '', list = ''] = part.split(':').map((one) => one.trim());
    const standard = STANDARDS.find(({ id }) => id === name);
    const ids = list.split(/[\s,]+/).filter(Boolean);
    if (!standard || ids.length === 0) {
      unknown.push(`\`${part.trim()}\` is not a standard with controls, like \`cis-1.12: 5.1.1, 5.1.7\``);
      continue;
    }
    const known = ids.filter((id) => standard.controls.some((control) => control.id === id));
    unknown.push(
      ...ids.filter((id) => !known.includes(id)).map((id) => `postern lists no control \`${id}\` of ${name}`),
    );
    controls[name] = [...(controls[name] ?? []), ...known];
  }
  return { controls, unknown };
}

export const CHECK_CONTROLS_ANNOTATION = 'postern/check-controls';

/** Reads lines like `privileged = cis-1.12: 5.2.2`. It gives the controls by the name of the check. */
export function parseCheckControls(text: string): ReadonlyMap<string, ReturnType<typeof parseControls>> {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return new Map(
    lines.map((line) => {
      const [check = '', controls = ''] = line.split('=');
      return [check.trim(), parseControls(controls)];
    }),
  );
}

/** Formats controls for people: `CIS 5.1.1, 5.1.7; NIST 800-53 AC-6`. */
export function controlsText(controls: Controls): string {
  return STANDARDS.flatMap(({ id, prefix }) => (controls[id] ? `${prefix} ${controls[id].join(', ')}` : [])).join('; ');
}
