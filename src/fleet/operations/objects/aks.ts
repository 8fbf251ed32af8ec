/**
 * Finds webhook configurations to which AKS has added its exemptions for some namespaces. postern turns those off with
 * the label `NO_AKS_EXEMPTIONS`.
 */
import { AKS_LABEL, type WebhookConfiguration } from '#compiler/webhook';

/**
 * Whether every webhook of a configuration leaves out namespaces by `AKS_LABEL`. The probe's webhook must do so too: no
 * policy gives that one a selector, so only AKS can have added it.
 */
export function hasAksExemptions({ webhooks = [] }: WebhookConfiguration): boolean {
  const isExempting = webhooks.map(({ namespaceSelector }) =>
    namespaceSelector?.matchExpressions?.some(({ key, operator }) => key === AKS_LABEL && operator === 'NotIn'),
  );
  return webhooks.length > 0 && isExempting.every(Boolean);
}
