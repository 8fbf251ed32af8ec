/**
 * AKS Automatic refuses some mutating webhooks in a cluster with managed system node pools (the changelog of Azure/AKS,
 * release 2026-05-29). Nothing that a plan reads tells such a cluster from other AKS clusters, so this only warns.
 */
import type { CommentedDocument, WebhookConfiguration } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { minorOf, splitResource } from '#engine/kubernetes';

/** Before this minor version of Kubernetes, it refuses every mutating configuration. */
const MUTATES_SINCE = 36;

/** From then on, it refuses those for these resources, by their groups. */
const REFUSED: readonly (readonly [group: string, resource: string])[] = [
  ['', 'nodes'],
  ['', 'persistentvolumes'],
  ['certificates.k8s.io', 'certificatesigningrequests'],
  ['authentication.k8s.io', 'tokenreviews'],
];

const KEEP_AWAY = 'on AKS Automatic, keep those mutating bindings from this cluster with `postern/clusters`';

/**
 * Warns if AKS Automatic would refuse the mutating configurations. With `isByHand`, the cluster also gets a
 * configuration that has no webhooks. `kubernetes` is like `1.36`.
 */
export function aksAutomaticWarnings(
  configurations: readonly CommentedDocument[],
  kubernetes: string | undefined,
  isByHand: boolean,
): readonly Diagnostic[] {
  const mutating = configurations.map(({ object }) => object).filter(({ kind }) => kind.startsWith('Mutating'));
  const hasWebhooks = mutating.some(({ webhooks = [] }) => webhooks.length > 0);
  if (!hasWebhooks && !isByHand) return [];

  if (kubernetes === undefined || minorOf(kubernetes) < MUTATES_SINCE)
    return aksWarning(
      `AKS Automatic refuses every MutatingWebhookConfiguration before Kubernetes 1.${MUTATES_SINCE}`,
      hasWebhooks ? KEEP_AWAY : 'on AKS Automatic, delete it from the file: it has no webhooks',
    );

  const refused = REFUSED.filter((resource) =>
    mutating.some((configuration) => matchesResource(configuration, resource)),
  );
  const names = refused.map(([, resource]) => resource).join(', ');
  return refused.length === 0 ? [] : aksWarning(`AKS Automatic refuses mutating webhooks for ${names}`, KEEP_AWAY);
}

function matchesResource(
  { webhooks = [] }: WebhookConfiguration,
  [group, resource]: (typeof REFUSED)[number],
): boolean {
  return webhooks
    .flatMap(({ rules = [] }) => rules)
    .some(
      ({ apiGroups = [], resources = [] }) =>
        apiGroups.some((apiGroup) => apiGroup === '*' || apiGroup === group) &&
        resources.some((entry) => ['*', resource].includes(splitResource(entry).resource)),
    );
}

function aksWarning(message: string, help: string): readonly Diagnostic[] {
  return [{ severity: 'warning', code: 'aks-automatic', message, help }];
}
