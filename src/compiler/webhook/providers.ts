/**
 * Lists how the managed clusters of the large providers restrict webhooks. generation-warnings.ts warns by these facts,
 * and the fleet's code uses them to handle the namespaces that a provider manages.
 */

export type Provider = 'eks' | 'gke' | 'aks' | 'self-managed';

export interface ProviderFacts {
  /** Whether the control plane can call a URL outside of the cluster. */
  readonly callsUrls: boolean;
  /** Some clusters refuse webhooks and native policies for these, also for their subresources and by a wildcard. */
  readonly refusedResources: readonly (readonly [group: string, resource: string])[];
  /**
   * Some clusters exclude namespaces with such names from mutating webhooks and native policies, when those are
   * written.
   */
  readonly managedNamespaces?: RegExp;
}

/** A provider without restrictions. */
const PLAIN: ProviderFacts = { callsUrls: true, refusedResources: [] };

export const PROVIDER_FACTS: Readonly<Record<Provider, ProviderFacts>> = {
  eks: PLAIN,
  // https://cloud.google.com/kubernetes-engine/docs/concepts/autopilot-security#built-in-security
  gke: {
    ...PLAIN,
    refusedResources: [
      ['', 'nodes'],
      ['', 'persistentvolumes'],
      ['certificates.k8s.io', 'certificatesigningrequests'],
      ['authentication.k8s.io', 'tokenreviews'],
    ],
    managedNamespaces: /^(kube-system|gke-.+)$/,
  },
  // Azure/AKS#1802
  // From Kubernetes 1.36, AKS Automatic keeps mutations out of its system namespaces (the changelog of Azure/AKS). It
  // publishes no list of them, so these are the namespaces of its add-ons and extensions (Azure/AKS#5645 and #5726).
  aks: {
    ...PLAIN,
    callsUrls: false,
    managedNamespaces: /^(aks-.+|(kube|app-routing|gatekeeper|flux|dapr)-system|azuresecuritylinuxagent)$/,
  },
  'self-managed': PLAIN,
};

/**
 * The label that turns off AKS's exemptions. Without it, AKS exempts each namespace with `control-plane=true` or
 * `AKS_LABEL` from a webhook, and whoever may create a namespace can set those (AKS FAQ, "Admissions Enforcer"). Every
 * configuration has it, since an export does not see its cluster.
 */
export const NO_AKS_EXEMPTIONS: Readonly<Record<string, string>> = { 'admissions.enforcer/disabled': 'true' };

/**
 * The label that keeps Gardener's remediator away. Without it, the remediator lets a webhook fail open, or takes
 * namespaces out of it, if its rules match what the cluster needs to start. That guards against webhooks which run in
 * the cluster itself, so only configurations that call a URL get the label.
 */
const NO_GARDENER_REMEDIATION = { 'remediation.webhook.shoot.gardener.cloud/exclude': 'true' };

/** Returns the labels of a configuration whose webhooks call this address. */
export function providerLabels(address: object | undefined): Readonly<Record<string, string>> {
  return address && 'url' in address ? { ...NO_AKS_EXEMPTIONS, ...NO_GARDENER_REMEDIATION } : NO_AKS_EXEMPTIONS;
}

/** The key of the label that AKS puts, with the value `aks`, on what it manages. */
export const AKS_LABEL = 'kubernetes.azure.com/managedby';
