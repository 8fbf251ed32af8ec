/**
 * Lists the controls of the Pod Security Standards, field by field
 * (kubernetes.io/docs/concepts/security/pod-security-standards). pod-security.ts builds the checks from these tables,
 * and pod-security-exclusions.ts applies a rule's exclusions to them.
 */

import type { Json } from '#engine/values';
import { literal, select, TRUE } from '../../ir/expr.ts';
import { buildComparison, isIn, not, or } from '../../ir/logic.ts';
import { every } from '../../ir/loops.ts';
import { stringOf } from '../../ir/strings.ts';
import { type IrExpr, type OptionalValue, PLAIN } from '../../ir/types.ts';
import { optionalFieldOf } from '../../ir/value.ts';

/** Whether a string is among the `values` of an exclusion. */
export type IsListed = (text: IrExpr) => IrExpr;

/** What a control demands of one field. A control with several fields has several of these, with the same name. */
export interface PodSecurityControl {
  /** Its name, as in `controlName` of an exclusion. */
  readonly name: string;
  /** Whether the field is in the spec of the Pod, in each container, or in both. */
  readonly place: 'pod' | 'container' | 'both';
  /** `[*]` stands for all items. */
  readonly path: string;
  /** Whether a value that is there is allowed. */
  readonly allows: (value: IrExpr) => IrExpr;
  /** Each container must set the field, or inherit it if the place is `both`. */
  readonly isRequired?: boolean;
  /** Whether an exclusion lists all that Kyverno reports of a forbidden value (its fork of pod-security-admission). */
  readonly listsValue: (value: IrExpr, isListed: IsListed) => IrExpr;
  /** The same for a container that lacks a required field. Without it Kyverno reports nothing, so any `values` do. */
  readonly listsAbsence?: (container: OptionalValue, isListed: IsListed) => IrExpr;
  readonly isLinuxOnly?: boolean;
}

const CAPABILITIES =
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  );
const FORBIDDEN_VOLUMES =
  'hostPath gcePersistentDisk awsElasticBlockStore gitRepo nfs iscsi glusterfs rbd flexVolume cinder cephfs flocker fc azureFile vsphereVolume quobyte azureDisk photonPersistentDisk portworxVolume scaleIO storageos'.split(
    ' ',
  );
const HANDLERS = ['livenessProbe', 'readinessProbe', 'startupProbe', 'lifecycle.postStart', 'lifecycle.preStop'];

/** Values with the minor version of Kubernetes that allows them first. */
const SYSCTLS = {
  'kernel.shm_rmid_forced': 0,
  'net.ipv4.ip_local_port_range': 0,
  'net.ipv4.tcp_syncookies': 0,
  'net.ipv4.ping_group_range': 0,
  'net.ipv4.ip_unprivileged_port_start': 0,
  'net.ipv4.ip_local_reserved_ports': 27,
  'net.ipv4.tcp_keepalive_time': 29,
  'net.ipv4.tcp_fin_timeout': 29,
  'net.ipv4.tcp_keepalive_intvl': 29,
  'net.ipv4.tcp_keepalive_probes': 29,
  'net.ipv4.tcp_rmem': 32,
  'net.ipv4.tcp_wmem': 32,
};
const SELINUX_TYPES = { '': 0, container_t: 0, container_init_t: 0, container_kvm_t: 0, container_engine_t: 31 };

/** Builds a control that allows only these values. Without any, the field must be absent. */
function control(
  name: string,
  place: PodSecurityControl['place'],
  path: string,
  ...allowed: readonly Json[]
): PodSecurityControl {
  return {
    name,
    place,
    path,
    allows: (value) => isIn(value, literal(allowed)),
    listsValue: (value, isListed) => isListed(stringOf(value)),
  };
}

/**
 * Builds the control that allows adding only these capabilities. One exclusion must list all the forbidden capabilities
 * of a container.
 */
function addedCapabilities(...allowed: readonly string[]): PodSecurityControl {
  const isAllowed = (capability: IrExpr): IrExpr => isIn(capability, literal(allowed));
  return {
    ...control('Capabilities', 'container', 'securityContext.capabilities.add'),
    allows: (list) => every(list, isAllowed),
    listsValue: (list, isListed) => every(list, (capability) => or(isAllowed(capability), isListed(capability))),
  };
}

export const SECCOMP = control('Seccomp', 'both', 'securityContext.seccompProfile.type', 'RuntimeDefault', 'Localhost');

/** Returns the controls of the level `baseline`, for a minor version of Kubernetes such as 30. */
export function baselineControls(minor: number): readonly PodSecurityControl[] {
  const since = (values: Readonly<Record<string, number>>): readonly string[] =>
    Object.keys(values).filter((key) => (values[key] ?? 0) <= minor);
  return [
    ...['hostNetwork', 'hostPID', 'hostIPC'].map((path) => control('Host Namespaces', 'pod', path, false)),
    {
      ...control('HostPath Volumes', 'pod', 'volumes[*].hostPath'),
      listsValue: (hostPath, isListed) => isListed(select(hostPath, 'path', PLAIN)),
    },
    control('Sysctls', 'pod', 'securityContext.sysctls[*].name', ...since(SYSCTLS)),
    control('Host Ports', 'container', 'ports[*].hostPort', 0),
    control('Privileged Containers', 'container', 'securityContext.privileged', false),
    addedCapabilities(...CAPABILITIES),
    control('/proc Mount Type', 'container', 'securityContext.procMount', 'Default'),
    control('HostProcess', 'both', 'securityContext.windowsOptions.hostProcess', false),
    control('AppArmor', 'both', 'securityContext.appArmorProfile.type', 'RuntimeDefault', 'Localhost'),
    control('SELinux', 'both', 'securityContext.seLinuxOptions.type', ...since(SELINUX_TYPES)),
    ...['user', 'role'].map((field) => control('SELinux', 'both', `securityContext.seLinuxOptions.${field}`, '')),
    ...HANDLERS.flatMap((handler) =>
      ['httpGet', 'tcpSocket'].map((action) => control('Host Probes', 'container', `${handler}.${action}.host`, '')),
    ),
    SECCOMP,
  ];
}

/** Returns the controls that the level `restricted` adds to those of `baseline`. */
export function restrictedControls(minor: number): readonly PodSecurityControl[] {
  const isLinuxOnly = minor >= 25;
  return [
    ...FORBIDDEN_VOLUMES.map((type) => ({
      ...control('Volume Types', 'pod', `volumes[*].${type}`),
      listsValue: () => TRUE,
    })),
    {
      ...control('Privilege Escalation', 'container', 'securityContext.allowPrivilegeEscalation', false),
      listsAbsence: (container, isListed) =>
        or(not(optionalFieldOf(container, 'securityContext').present), isListed(literal('nil'))),
      isRequired: true,
      isLinuxOnly,
    },
    {
      ...control('Running as Non-root', 'both', 'securityContext.runAsNonRoot', true),
      isRequired: true,
    },
    {
      ...control('Running as Non-root user', 'both', 'securityContext.runAsUser'),
      allows: (user) => buildComparison(user, '!=', 0),
    },
    { ...SECCOMP, allows: () => TRUE, isRequired: true, isLinuxOnly },
    { ...addedCapabilities('NET_BIND_SERVICE'), isLinuxOnly },
    {
      ...control('Capabilities', 'container', 'securityContext.capabilities.drop'),
      allows: (list) => isIn(literal('ALL'), list),
      listsValue: every,
      isRequired: true,
      isLinuxOnly,
    },
  ];
}

/** The check of the shipped Pod Security policies for each control, or for each of its fields. */
const CHECKS: Readonly<Record<string, string>> = {
  hostNetwork: 'host-network',
  hostPID: 'host-pid',
  hostIPC: 'host-ipc',
  'volumes[*].hostPath': 'host-paths',
  'securityContext.capabilities.drop': 'dropped-capabilities',
  Sysctls: 'sysctls',
  'Host Ports': 'host-ports',
  'Privileged Containers': 'privileged',
  Capabilities: 'added-capabilities',
  '/proc Mount Type': 'proc-mount',
  HostProcess: 'host-process',
  AppArmor: 'apparmor',
  SELinux: 'selinux',
  'Host Probes': 'host-probes',
  'Volume Types': 'volume-types',
  'Privilege Escalation': 'privilege-escalation',
  'Running as Non-root': 'run-as-non-root',
  'Running as Non-root user': 'run-as-user',
};

/** Returns the name of the check that a control belongs to, by which a postern Exception can name it. */
export function checkOfControl({ name, path, isRequired }: PodSecurityControl): string {
  if (name === SECCOMP.name) return isRequired ? 'seccomp-required' : 'seccomp';
  return CHECKS[path] ?? CHECKS[name] ?? name;
}
