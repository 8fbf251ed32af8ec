/**
 * Brings the exception for one of postern's own objects into webhooks that cannot be replaced yet.
 *
 * New webhooks wait for their facts, and those need postern's new roles. But the old webhooks are answered by the old
 * revision, which lacks the exception for those roles. So they get a match condition that skips just this object with
 * just this content. It ends with those webhooks.
 */

import { referenceOf } from '#cluster-client';
import { singleQuoted } from '#compiler/cel-text';
import { scopedRules, type Webhook, type WebhookConfiguration } from '#compiler/webhook';
import { apiGroupOf, type MatchCondition } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';
import { resourceOf } from '../facts/rights.ts';
import { isMutatingConfiguration } from '../objects/installed.ts';
import { DIGEST_ANNOTATION } from '../objects/objects.ts';
import { canMatchWrite, type ObjectWrite } from './own-denials.ts';
import { writeContentCondition } from './own-exceptions.ts';

/** A write that the new policies admit, with the condition that lets it past the old ones. */
export interface EarlyException extends ObjectWrite {
  readonly condition: MatchCondition;
}

const NAME_PREFIX = 'postern/excepted-';

function nameCondition(object: JsonObject): string {
  // A Namespace has no digest.
  return `${NAME_PREFIX}${stringAt(object, 'metadata', 'annotations', DIGEST_ANNOTATION) || referenceOf(object).name}`;
}

/**
 * Builds the condition for a write. `content` is the object as validations see it. Without that, any content passes,
 * which is for a namespace that the new webhooks exclude.
 */
export function buildEarlyException(write: ObjectWrite, content: JsonObject | undefined): EarlyException {
  const { apiVersion, kind, name, namespace = '' } = referenceOf(write.object);
  const tests = [
    `request.?name.orValue('') == ${singleQuoted(name)}`,
    // k8s: the request for a Namespace can have its name as the namespace.
    ...(kind === 'Namespace' ? [] : [`request.?namespace.orValue('') == ${singleQuoted(namespace)}`]),
    `request.resource.group == ${singleQuoted(apiGroupOf(apiVersion))}`,
    `request.resource.resource == ${singleQuoted(resourceOf(kind))}`,
    ...(content ? [writeContentCondition(content)] : []),
  ];
  return { ...write, condition: { name: nameCondition(write.object), expression: `!(${tests.join(' && ')})` } };
}

/** Adds the conditions to each validating webhook that can match their writes, and does not have them yet. */
export function addEarlyExceptions(
  configuration: WebhookConfiguration,
  exceptions: readonly EarlyException[],
): WebhookConfiguration {
  if (isMutatingConfiguration(configuration)) return configuration;

  const addTo = (webhook: Webhook): Webhook => {
    const { matchConditions = [] } = webhook;
    const added = exceptions
      .filter((exception) => canMatchWrite(exception, scopedRules(webhook), []))
      .map(({ condition }) => condition)
      .filter(({ name }) => !matchConditions.some((present) => present.name === name));
    return added.length > 0 ? { ...webhook, matchConditions: [...matchConditions, ...added] } : webhook;
  };
  return { ...configuration, webhooks: (configuration.webhooks ?? []).map(addTo) };
}

/** Whether some webhook has the condition for this object, or without one for any object. */
export function hasEarlyException(configurations: readonly WebhookConfiguration[], object?: JsonObject): boolean {
  const conditions = configurations
    .flatMap(({ webhooks = [] }) => webhooks)
    .flatMap(({ matchConditions = [] }) => matchConditions);
  return conditions.some(({ name }) => name.startsWith(object ? nameCondition(object) : NAME_PREFIX));
}
