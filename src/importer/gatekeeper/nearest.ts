/** Suggests a shipped policy for a constraint that cannot be translated. */

/** The kinds of gatekeeper-library that each shipped policy resembles, without `K8s`. */
export const NEAREST: Readonly<Record<string, readonly string[]>> = {
  'anonymous-access': ['DisallowAnonymous'],
  'default-service-account': ['PSPAutomountServiceAccountTokenPod'],
  'disruption-budgets': ['PodDisruptionBudget'],
  'external-ips': ['ExternalIPs'],
  'host-namespaces': ['PSPHostNamespace', 'PSPHostNetworkingPorts'],
  'image-digests': ['ImageDigests'],
  'image-registries': ['AllowedRepos', 'AllowedReposv2', 'DisallowedRepos'],
  'ingress-hosts': ['BlockWildcardIngress', 'UniqueIngressHost'],
  'ingress-tls': ['HttpsOnly'],
  'latest-tag': ['DisallowedTags'],
  'pod-security-baseline': [
    'PSPAppArmor',
    'PSPCapabilities',
    'PSPForbiddenSysctls',
    'PSPHostFilesystem',
    'PSPProcMount',
    'PSPSELinuxV2',
  ],
  'pod-security-restricted': [
    'PSPAllowedUsers',
    'PSPAllowPrivilegeEscalationContainer',
    'PSPFlexVolumes',
    'PSPSeccomp',
    'PSPVolumeTypes',
  ],
  'privileged-containers': ['PSPPrivilegedContainer'],
  probes: ['RequiredProbes'],
  'read-only-root': ['PSPReadOnlyRootFilesystem'],
  replicas: ['ReplicaLimits'],
  'required-labels': ['RequiredLabels', 'RequiredAnnotations'],
  'resource-limits': ['ContainerLimits', 'ContainerRatios', 'ContainerRequests', 'RequiredResources'],
  'service-types': ['BlockLoadBalancer', 'BlockNodePort'],
};

/**
 * Returns the text to append to the reason why a constraint of this kind is left out. It is empty if no shipped policy
 * is like it.
 */
export function nearestPolicy(kind: string): string {
  const [name] = Object.entries(NEAREST).find(([, kinds]) => kinds.includes(kind.replace(/^K8s/, ''))) ?? [];
  return name ? `; the nearest shipped policy is \`postern add ${name}\`` : '';
}
