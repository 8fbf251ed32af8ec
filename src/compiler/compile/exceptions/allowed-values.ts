/**
 * The field `allow` of an exception. The capabilities and host ports of named containers narrow which containers are excepted. All else is
 * about the whole Pod, and becomes a match condition. `allowedLists` of the engine recognises that condition by its text.
 */

import { literalText } from '#compiler/cel-text';
import { type CompiledException, imageRegex, isPattern, regexOfName } from '#engine/policy';
import { ALLOW_CONDITION, POD_SPEC } from '#engine/policy/matching/allowed-lists.ts';
import { type Group, groupsOf } from '#engine/values';
import type { ExpressionQuery } from '../expressions/queries.ts';

export interface AllowedHostPath {
  readonly path: string;
  /** Whether mounts may write. Otherwise each must be read-only. */
  readonly writable?: boolean;
  /** Names or patterns of the containers that may mount it. Absent: all that the exception names. */
  readonly containers?: readonly string[];
}

/** Each list is complete: it also has the values that the policy permits anyway. An absent list does not restrict. */
export interface Allowed {
  readonly capabilities?: readonly string[];
  readonly hostPaths?: readonly AllowedHostPath[];
  readonly hostPorts?: readonly number[];
  readonly sysctls?: readonly string[];
}

/** The fields that a check selects to get at the values of each list. */
const FIELDS: readonly (readonly [keyof Allowed, readonly string[]])[] = [
  ['capabilities', ['capabilities', 'add']],
  ['hostPaths', ['hostPath']],
  ['hostPorts', ['hostPort']],
  ['sysctls', ['sysctls']],
];

/** The lists whose values a check reads. */
export function listsReadBy(check: ExpressionQuery): readonly (keyof Allowed)[] {
  return FIELDS.filter(([, fields]) => fields.every((field) => check.selects(field))).map(([list]) => list);
}

type Named = Pick<CompiledException, 'containers' | 'images'>;

interface Narrowing {
  readonly fields: Named & Pick<CompiledException, 'containerValues'>;
  readonly conditions: readonly { readonly name: string; readonly expression: string }[];
}

/** `isOfPod`: containers or images are named, but the checks read no containers. Leaving those out could not make such a check pass. */
export function narrowingOf(allow: Allowed, named: Named, isOfPod: boolean): Narrowing {
  const conditionsFor = (lists: Allowed): Narrowing['conditions'] =>
    Object.keys(lists).length === 0
      ? []
      : [{ name: ALLOW_CONDITION, expression: conditionAllowing(lists, named, isOfPod) }];
  if (isOfPod || (!named.containers && !named.images)) return { fields: {}, conditions: conditionsFor(allow) };
  const { capabilities, hostPorts, ...ofPod } = allow;
  const containerValues = { ...(capabilities && { capabilities }), ...(hostPorts && { hostPorts }) };
  return {
    fields: capabilities || hostPorts ? { ...named, containerValues } : named,
    conditions: conditionsFor(ofPod),
  };
}

/** CEL terms for: the container in this variable has only the listed capabilities and host ports. */
export function valueTests(container: string, { capabilities, hostPorts }: Allowed = {}): readonly string[] {
  const [added, ports] = ['securityContext.?capabilities.?add', 'ports'].map(
    (path) => `${container}.?${path}.orValue([])`,
  );
  return [
    ...(capabilities ? [`${added}.all(name, name in ${literalText(capabilities)})`] : []),
    ...(hostPorts ? [`${ports}.all(port, port.?hostPort.orValue(0) in ${literalText([0, ...hostPorts])})`] : []),
  ];
}

const VOLUMES = 'spec.?volumes.orValue([])';
export const CONTAINERS_CEL =
  '(spec.containers + spec.?initContainers.orValue([]) + spec.?ephemeralContainers.orValue([]))';

/**
 * CEL that is true if a Pod has only allowed values, and false for an object without a Pod's spec.
 *
 * Usually the check itself still judges the containers that are not named. With `isOfPod` it reads no containers, and so cannot.
 * The condition then keeps the host paths and sysctls from them.
 */
export function conditionAllowing(allow: Allowed, named: Named, isOfPod: boolean): string {
  const { hostPaths, sysctls } = allow;
  const isNamed = containerTests(named).join(' && ');
  const ifNamed = (test: string): string => (isNamed === '' ? test : `!(${isNamed}) || ${test}`);
  const terms = ['has(spec.containers)'];
  // A sysctl takes effect in every container of the Pod.
  if (isOfPod) terms.push(`${CONTAINERS_CEL}.${sysctls?.length ? 'all' : 'exists'}(c, ${isNamed})`);
  terms.push(...valueTests('c', allow).map((test) => `${CONTAINERS_CEL}.all(c, ${ifNamed(test)})`));
  if (hostPaths) {
    const alike = groupsOf(hostPaths, ({ writable = false, containers }) => JSON.stringify([writable, containers]));
    const isListed = `(${alike.map(mountTest).join(' || ') || 'false'})`;
    const mayMount = isOfPod ? `${isNamed} && ${isListed}` : ifNamed(isListed);
    terms.push(
      `${VOLUMES}.all(v, !has(v.hostPath) || ${hasPathOf(hostPaths)})`,
      `${CONTAINERS_CEL}.all(c, c.?volumeMounts.orValue([]).all(m,\n    !(m.name in ${VOLUMES}.map(v, has(v.hostPath), v.name)) || ${mayMount}))`,
    );
  }
  if (sysctls) terms.push(`spec.?securityContext.?sysctls.orValue([]).all(s, s.name in ${literalText(sysctls)})`);
  return `[${POD_SPEC}].all(spec,\n  ${terms.join(' &&\n  ')})`;
}

/** CEL for: the volume `v` has the path of one of these entries. */
function hasPathOf(entries: readonly AllowedHostPath[]): string {
  return `v.hostPath.path in ${literalText([...new Set(entries.map(({ path }) => path))])}`;
}

/** CEL for: one of these entries, which differ only in their path, lets the container `c` have the mount `m`. */
function mountTest(entries: Group<AllowedHostPath>): string {
  const isReadOnly = entries[0].writable ? [] : ['m.?readOnly.orValue(false)'];
  // The prefilter computes a list that `in` searches only once, where a loop over the volumes would run for each mount.
  const hasVolume = `m.name in ${VOLUMES}.map(v, has(v.hostPath) && ${hasPathOf(entries)}, v.name)`;
  return [...containerTests(entries[0]), ...isReadOnly, hasVolume].join(' && ');
}

/** CEL terms that together say of the container `c` what `exceptsContainer` of the engine says. */
function containerTests({ containers, images }: Named): readonly string[] {
  const tests: string[] = [];
  if (containers?.some(isPattern))
    tests.push(`c.name.matches(${literalText(`^(?:${containers.map(regexOfName).join('|')})$`)})`);
  else if (containers) tests.push(`c.name in ${literalText(containers)}`);
  if (images) tests.push(`c.?image.orValue('').matches(${literalText(imageRegex(images))})`);
  return tests;
}
