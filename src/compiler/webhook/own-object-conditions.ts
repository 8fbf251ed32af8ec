/**
 * Gives finished webhooks the condition that skips harmless requests for postern's own objects
 * (../native/own-objects.ts). It takes only the room that the prefilters have left, so it costs no binding its filter.
 */
import { NOT_OWN_OBJECT, type OwnObjects, unlessOwnObject } from '#compiler/native';
import type { Diagnostic } from '#engine/diagnostics';
import type { MatchCondition } from '#engine/kubernetes';
import { MOST_CHECKS } from './access-variants.ts';
import { type AddressLimits, countConditionBytes, countSpareBytes } from './room.ts';
import { countWebhookCopies, type EntryShard, type RoutingEntry, scopedRules, webhooksOf } from './routing-entry.ts';

/** Whoever passes this check can switch all validations off. */
const MAY_EDIT_WEBHOOKS =
  "authorizer.group('admissionregistration.k8s.io').resource('validatingwebhookconfigurations').name('postern').check('patch').allowed()";

/** k8s: the most match conditions in one webhook. */
const MAX_CONDITIONS = 64;

/** A plain webhook, or one of the parts that replace it. */
type EntryWebhook = Pick<RoutingEntry['webhook'], 'rules' | 'matchConditions'> & Pick<EntryShard, 'isLate'>;

/** Adds the condition to each webhook of one phase that can match one of the objects, as long as there is room. */
export function addOwnObjectConditions(
  entries: readonly RoutingEntry[],
  ownObjects: readonly OwnObjects[],
  limits: AddressLimits,
): readonly RoutingEntry[] {
  if (!entries.some(({ webhook }) => buildOwnObjectCondition(webhook, ownObjects))) return entries;

  const spareBytes = { main: countSpareBytes(entries, false, limits), late: countSpareBytes(entries, true, limits) };

  function addTo<Webhook extends EntryWebhook>(webhook: Webhook, entry: RoutingEntry): Webhook {
    const condition = buildOwnObjectCondition({ ...entry.webhook, ...webhook }, ownObjects);
    if (!condition || !allowsAnotherCheck(webhook, entry)) return webhook;

    const configuration = webhook.isLate ? 'late' : 'main';
    const bytes = countWebhookCopies(entry) * countConditionBytes(condition);
    if (bytes > spareBytes[configuration]) return webhook;

    spareBytes[configuration] -= bytes;
    return { ...webhook, matchConditions: [condition, ...(webhook.matchConditions ?? [])] };
  }

  return entries.map((entry) =>
    entry.parts
      ? { ...entry, parts: entry.parts.map((part) => addTo(part, entry)) }
      : { ...entry, webhook: addTo(entry.webhook, entry) },
  );
}

/** Returns a warning if a webhook can match one of the objects, and had no room for the condition. */
export function warnOfUnsparedObjects(
  entries: readonly RoutingEntry[],
  ownObjects: readonly OwnObjects[],
): readonly Diagnostic[] {
  const lacksCondition = (webhook: EntryWebhook): boolean =>
    !webhook.matchConditions?.some(({ name }) => name === NOT_OWN_OBJECT) &&
    buildOwnObjectCondition(webhook, ownObjects) !== undefined;
  if (!entries.flatMap(webhooksOf).some(lacksCondition)) return [];

  return [
    {
      severity: 'warning',
      code: 'own-objects-not-skipped',
      message:
        "a webhook has no room for the condition that skips postern's own objects, so a policy or an outage can refuse them also when they are unchanged",
      help: 'Flux then applies nothing but a suspension: see docs/guides/gitops.md#policies-and-posterns-own-objects',
    },
  ];
}

function buildOwnObjectCondition(webhook: EntryWebhook, ownObjects: readonly OwnObjects[]): MatchCondition | undefined {
  const expression = unlessOwnObject(ownObjects, scopedRules(webhook), MAY_EDIT_WEBHOOKS);
  return expression === undefined ? undefined : { name: NOT_OWN_OBJECT, expression };
}

/**
 * Whether a webhook can have one more condition with an access check. One check too many could exceed its cost limit,
 * and a webhook that fails open is then skipped. generate.ts adds a condition for each carried check.
 */
function allowsAnotherCheck({ matchConditions = [] }: EntryWebhook, { checks, carried = [] }: RoutingEntry): boolean {
  return (
    checks.access.length + carried.length < MOST_CHECKS && matchConditions.length + carried.length < MAX_CONDITIONS
  );
}
