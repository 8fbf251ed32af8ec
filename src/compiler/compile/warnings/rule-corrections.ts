/** Explains a group or a resource of a rule that Kubernetes does not serve, and suggests the name that was meant. */
import { type FieldPath, type NamedRule, nearest, splitResource } from '#engine/kubernetes';
import { BUILTIN_GROUPS, includes } from '../kinds/matched-kinds.ts';
import type { ServedKind } from '../kinds/mutated-kinds.ts';

export interface RuleFault {
  readonly code: 'unknown-resource' | 'unknown-group' | 'never-matches';
  readonly message: string;
  readonly help?: string | undefined;
  /** The right text for the value at the place. */
  readonly fix?: string;
  /** The place within the rule. */
  readonly path: FieldPath;
}

export type EntryFault = Omit<RuleFault, 'path'>;

/** Resources that are not yet stable. */
const UNSTABLE: ReadonlySet<string> = new Set([
  'clustertrustbundles',
  'devicetaintrules',
  'leasecandidates',
  'podcertificaterequests',
  'podgroups',
  'resourcepoolstatusrequests',
  'storageversionmigrations',
  'storageversions',
  'workloads',
]);

/** Corrects a group that is not built in, if it is a version, a group with its version, or has no dot. */
export function groupCorrection(
  group: string,
  { apiGroups = [], apiVersions = [], resources = [] }: NamedRule,
  served: readonly ServedKind[],
): Pick<RuleFault, 'help' | 'fix'> | undefined {
  if (group === 'core' || /^v\d+((alpha|beta)\d+)?$/.test(group)) {
    return { help: 'the group of Pods, Services and the like is `""`', fix: '""' };
  }
  const [name = '', version] = group.split('/');
  if (version !== undefined && served.some((row) => row.group === name)) {
    const help = `write \`${name}\`, and the version in \`apiVersions\``;
    return includes(apiVersions, version) ? { help, fix: name } : { help };
  }

  // k8s: the group of a CustomResourceDefinition must have a dot.
  if (group.includes('.')) return undefined;

  const meant = suggestGroup(name, resources, served);
  if (meant === undefined) return { help: 'write the whole group, as `kubectl api-resources` prints it' };
  return {
    help: apiGroups.includes(meant) ? `remove it: the rule has \`"${meant}"\`` : `did you mean \`"${meant}"\`?`,
  };
}

/** Finds the group that was probably meant. One that serves a resource of the rule goes before a similar name. */
function suggestGroup(
  written: string,
  resources: readonly string[],
  served: readonly ServedKind[],
): string | undefined {
  const names = resources.map((entry) => splitResource(entry).resource);
  const serving = served.filter(({ resource }) => names.includes(resource));
  const groups = (serving.length > 0 ? serving : served).map(({ group }) => group);

  return groups.find((group) => group.startsWith(`${written}.`)) ?? nearest(written, groups) ?? serving[0]?.group;
}

/** Explains a resource that the rule's groups and versions lack. Returns nothing if it may be a custom one. */
export function unknownResource(
  { apiGroups = [], apiVersions = [] }: NamedRule,
  resource: string,
  served: readonly ServedKind[],
): EntryFault | undefined {
  if (UNSTABLE.has(resource)) return undefined;
  const byKind = served.find(({ kind }) => resource !== kind.toLowerCase() && resource === kind);
  if (byKind) {
    const fault = unknown(
      `rules name resources, not kinds: \`${resource}\` never matches`,
      `write \`${byKind.resource}\``,
    );
    return { ...fault, fix: byKind.resource };
  }
  const anyGroup = apiGroups.includes('*');
  if (!anyGroup && !apiGroups.every((group) => BUILTIN_GROUPS.has(group))) return undefined;
  const named = served.filter((row) => row.resource === resource);
  const inGroup = named.filter(({ group }) => includes(apiGroups, group));
  if (inGroup.length > 0) {
    const versions = inGroup.map(({ version }) => version).join(', ');
    return unknown(`Kubernetes does not serve \`${resource}\` as ${apiVersions.join(' or ')}`, `write ${versions}`);
  }
  const [elsewhere] = named;
  if (elsewhere) {
    return unknown(
      `\`${resource}\` is not in the API group ${apiGroups.map((group) => `\`"${group}"\``).join(', ')}`,
      `its group is \`"${elsewhere.group}"\``,
    );
  }
  const names = served.filter(({ group }) => includes(apiGroups, group)).map((row) => row.resource);
  const near = nearest(resource, names);
  // any group can have a resource of its own with a similar name
  if (anyGroup && (near === undefined || Math.abs(near.length - resource.length) > 1 || near[0] !== resource[0]))
    return undefined;
  return unknown(
    `no API has the resource \`${resource}\``,
    near === undefined ? undefined : `did you mean \`${near}\`?`,
  );
}

function unknown(message: string, help: string | undefined): EntryFault {
  return { code: 'unknown-resource', message, help };
}
