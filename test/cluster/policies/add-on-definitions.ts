/**
 * The CustomResourceDefinitions of the add-ons that have shipped policies, for a test cluster. `POSTERN_ADD_ON_CRDS=<folder>`
 * takes the real ones from that folder. Without it they are stand-ins with the same names and no schema.
 */
import type { Cluster } from '../harness/cluster.ts';

/** The first version is the stored one. */
export const ADD_ON_RESOURCES = [
  { group: 'argoproj.io', kind: 'Application', versions: ['v1alpha1'] },
  { group: 'argoproj.io', kind: 'ApplicationSet', versions: ['v1alpha1'] },
  { group: 'cert-manager.io', kind: 'Certificate', versions: ['v1'] },
  { group: 'cert-manager.io', kind: 'CertificateRequest', versions: ['v1'] },
  { group: 'acme.cert-manager.io', kind: 'Order', versions: ['v1'] },
  { group: 'acme.cert-manager.io', kind: 'Challenge', versions: ['v1'] },
  { group: 'external-secrets.io', kind: 'ExternalSecret', versions: ['v1', 'v1beta1', 'v1alpha1'] },
  { group: 'external-secrets.io', kind: 'PushSecret', versions: ['v1alpha1'] },
  { group: 'kustomize.toolkit.fluxcd.io', kind: 'Kustomization', versions: ['v1'] },
  { group: 'helm.toolkit.fluxcd.io', kind: 'HelmRelease', versions: ['v2', 'v2beta2'] },
].map((row) => ({ ...row, resource: `${row.kind.toLowerCase()}s`, namespaced: true }));

const STAND_INS = ADD_ON_RESOURCES.map(({ group, kind, resource, versions }) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${resource}.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind, plural: resource },
    versions: versions.map((name, index) => ({
      name,
      served: true,
      storage: index === 0,
      ...(kind === 'PushSecret' && { subresources: { status: {} } }),
      schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
    })),
  },
}));

export async function installAddOns(cluster: Cluster): Promise<void> {
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: STAND_INS });
  await cluster.kubectl(['apply', '--server-side', '-f', process.env['POSTERN_ADD_ON_CRDS'] ?? '-'], list);
  await cluster.kubectl(['wait', '--for=condition=established', 'crd', '--all']);
}
