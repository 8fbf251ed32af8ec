/**
 * The built-in resources that a cluster can also serve in alpha or beta versions, if `--runtime-config` switches them
 * on. From the API reference of Kubernetes 1.30 to 1.37. Nothing in a request tells which of them are on.
 */

export interface Prerelease {
  readonly group: string;
  readonly resources: readonly string[];
  readonly versions: readonly string[];
  /** The first minor version of Kubernetes 1 that serves them in `v1`. */
  readonly stableSince?: number;
}

export const PRERELEASES: readonly Prerelease[] = [
  {
    group: 'certificates.k8s.io',
    resources: ['clustertrustbundles', 'podcertificaterequests'],
    versions: ['v1beta1', 'v1alpha1'],
    stableSince: 37,
  },
  { group: 'coordination.k8s.io', resources: ['leasecandidates'], versions: ['v1beta1', 'v1alpha2', 'v1alpha1'] },
  {
    group: 'flowcontrol.apiserver.k8s.io',
    resources: ['flowschemas', 'prioritylevelconfigurations'],
    versions: ['v1beta3'],
    stableSince: 29,
  },
  {
    group: 'networking.k8s.io',
    resources: ['ipaddresses', 'servicecidrs'],
    versions: ['v1beta1', 'v1alpha1'],
    stableSince: 33,
  },
  {
    group: 'resource.k8s.io',
    resources: ['deviceclasses', 'resourceclaims', 'resourceclaimtemplates', 'resourceslices'],
    versions: ['v1beta2', 'v1beta1', 'v1alpha3', 'v1alpha2'],
    stableSince: 34,
  },
  { group: 'resource.k8s.io', resources: ['devicetaintrules'], versions: ['v1beta2', 'v1alpha3'], stableSince: 37 },
  { group: 'scheduling.k8s.io', resources: ['podgroups', 'workloads'], versions: ['v1beta1', 'v1alpha3', 'v1alpha2'] },
  {
    group: 'storage.k8s.io',
    resources: ['volumeattributesclasses'],
    versions: ['v1beta1', 'v1alpha1'],
    stableSince: 34,
  },
  {
    group: 'storagemigration.k8s.io',
    resources: ['storageversionmigrations'],
    versions: ['v1beta1', 'v1alpha1'],
    stableSince: 37,
  },
];

const BY_RESOURCE: ReadonlyMap<string, Prerelease> = new Map(
  PRERELEASES.flatMap((row) => row.resources.map((resource) => [resource, row] as const)),
);

export function prereleaseOf(name: { readonly group: string; readonly resource: string }): Prerelease | undefined {
  const row = BY_RESOURCE.get(name.resource);
  return row?.group === name.group ? row : undefined;
}
