/** Names the webhooks that share a configuration with postern's, because commands act on whole configurations. */
import { someOf } from '#authoring/output';
import { referenceOf, referenceText } from '#cluster-client';
import type { WebhookConfiguration } from '#compiler/webhook';
import { configurationAsJson } from './installed.ts';
import { REVIEW_PATH } from './objects.ts';

/**
 * Describes the webhooks in these configurations that do not call postern in the name of the cluster, like
 * "`scanner.example.com` in ValidatingWebhookConfiguration admission". `undefined` if there is none.
 */
export function describeOtherWebhooks(
  configurations: readonly WebhookConfiguration[],
  name: string,
): string | undefined {
  const others = configurations.flatMap((configuration) =>
    (configuration.webhooks ?? [])
      .filter(({ clientConfig: { url, service } }) => REVIEW_PATH.exec(url ?? service?.path ?? '')?.[1] !== name)
      .map((webhook) => `\`${webhook.name}\` in ${referenceText(referenceOf(configurationAsJson(configuration)))}`),
  );
  return others.length > 0 ? someOf(others, 'webhooks') : undefined;
}
