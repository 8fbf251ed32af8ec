/**
 * Writes the CEL that removes from a Pod what the `allow` of exceptions covers: added capabilities, host ports, host
 * paths and sysctls. without-parts.ts inserts it into a policy's expressions.
 * test/compiler/compile/exceptions/allowed-values.test.ts compares it with `withoutExceptedParts` of the engine.
 *
 * Other conditions of the exception ensure that a list has only allowed values, so all of its values can go.
 */
import { CONTAINERS_CEL } from '#compiler/compile/exceptions/allowed-values.ts';
import { type AllowedList, POD_SPEC } from '#engine/policy/matching/allowed-lists.ts';

/** Exceptions with the same `allow`. The conditions are CEL. */
export interface Allowance {
  readonly lists: readonly AllowedList[];
  /** True if the request has one of these exceptions. */
  readonly holds: string;
  /** True if the request has one that covers the container `c`. */
  readonly coversContainer: string;
  /** Whether one of them is limited to some containers, by name or by image. */
  readonly namesContainers: boolean;
}

// CEL cannot copy a map without one key, so a copy names each field of k8s.io/api/core/v1 in 1.38.
// test/compiler/native/without-values.test.ts fails when a new Kubernetes version adds one.
const CONTAINER_FIELDS = `name image command args workingDir ports envFrom env resources resizePolicy restartPolicy
  restartPolicyRules volumeMounts volumeDevices livenessProbe readinessProbe startupProbe lifecycle terminationMessagePath
  terminationMessagePolicy imagePullPolicy securityContext stdin stdinOnce tty targetContainerName
  hostCgroupNamespace`;
const CONTEXT_FIELDS = `capabilities privileged seLinuxOptions windowsOptions runAsUser runAsGroup runAsNonRoot
  readOnlyRootFilesystem allowPrivilegeEscalation procMount seccompProfile appArmorProfile cgroupOptions`;

/**
 * Writes the CEL for a copy of the map `holder` with only these `fields`, which are separated by white space. For
 * `port` and `name` that is `dyn({?'name': port.?name})`. `changes` has CEL for the new value of some fields, in which
 * the name of the field stands for its old value.
 */
function mapCopy(holder: string, fields: string, changes: Readonly<Record<string, string | undefined>> = {}): string {
  const entries = fields.split(/\s+/).map((field) => {
    const change = changes[field] ? `.optMap(${field}, dyn(${changes[field]}))` : '';
    return `?'${field}': ${holder}.?${field}${change}`;
  });
  return `dyn({${entries.join(', ')}})`;
}

/** Joins `test` of each allowance that has the list with `||`. Returns an empty string if none has it. */
function anyAllowanceFor(
  list: AllowedList,
  allowances: readonly Allowance[],
  test: (allowance: Allowance) => string,
): string {
  const tests = allowances.filter(({ lists }) => lists.includes(list)).map(test);
  return tests.length > 0 ? `(${tests.join(' || ')})` : '';
}

/**
 * Writes the `.map(c, …)` to append to a list of containers, which copies each one without its allowed values. Returns
 * an empty string if no container loses anything.
 */
export function containersWithoutValues(allowances: readonly Allowance[]): string {
  const covers = ({ coversContainer }: Allowance): string => coversContainer;
  const losesCapabilities = anyAllowanceFor('capabilities', allowances, covers);
  const losesPorts = anyAllowanceFor('hostPorts', allowances, covers);
  const losesMounts = anyAllowanceFor(
    'hostPaths',
    allowances.filter(({ namesContainers }) => namesContainers),
    covers,
  );
  if (!losesCapabilities && !losesPorts && !losesMounts) return '';

  // These copies lack `capabilities.add` and `hostPort`.
  const context = mapCopy('securityContext', CONTEXT_FIELDS, { capabilities: mapCopy('capabilities', 'drop') });
  const port = mapCopy('port', 'name containerPort protocol hostIP');
  const isOfHost = `${POD_SPEC}.?volumes.orValue([]).exists(v, v.name == m.name && has(v.hostPath))`;
  const copy = mapCopy('c', CONTAINER_FIELDS, {
    securityContext: losesCapabilities && `${losesCapabilities} ? ${context} : securityContext`,
    ports: losesPorts && `${losesPorts} ? ports.map(port, ${port}) : ports`,
    volumeMounts: losesMounts && `${losesMounts} ? volumeMounts.filter(m, !${isOfHost}) : volumeMounts`,
  });
  return `.map(c, ${copy})`;
}

/**
 * Writes the CEL that tests whether the host path of the volume `v`, or the list of sysctls, is to be removed. Returns
 * an empty string if it never is.
 *
 * These belong to the Pod. So an exception that names containers must cover each container that they affect: those that
 * mount the volume, or all for a sysctl.
 */
export function isLeftOutOfPod(list: 'hostPaths' | 'sysctls', allowances: readonly Allowance[]): string {
  const unlessUnaffected = list === 'hostPaths' ? '!c.?volumeMounts.orValue([]).exists(m, m.name == v.name) || ' : '';

  return anyAllowanceFor(list, allowances, ({ holds, coversContainer, namesContainers }) =>
    namesContainers
      ? `${holds} && [${POD_SPEC}].all(spec, ${CONTAINERS_CEL}.all(c, ${unlessUnaffected}${coversContainer}))`
      : holds,
  );
}
