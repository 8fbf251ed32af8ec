/** Decides whether a plan whose probe has failed is delivered all the same, because the function is down. */

import type { CredentialsMode } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import { holdsScope } from '#runtime/facts';
import type { FleetRouting } from '../bundles/routings.ts';
import { providedScope } from '../facts/send.ts';
import type { Fleet } from '../fleet.ts';
import type { Installed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import { isInOutage } from '../plan/outage.ts';
import type { Plan } from '../plan/plan.ts';

/** What a sync can do for a cluster whose probe has failed. */
export interface OutageDelivery {
  readonly isPossible: boolean;
  /** Follows the sentence that says what was done. Empty unless one change holds back the others. */
  readonly advice: string;
}

const IMPOSSIBLE: OutageDelivery = { isPossible: false, advice: '' };

/**
 * Decides whether a plan can be delivered although its probe has failed, and what to advise if not. `token` is what the
 * new webhooks have in their URLs. Never rejects.
 */
export async function decideOnOutage(fleet: Fleet, plan: Plan, token: string): Promise<OutageDelivery> {
  const delivery = deliveryInOutage(plan, token);
  // A second probe, through the present webhooks, tells an outage from a fault of the new ones. It is skipped if its
  // result would change neither the delivery nor the message.
  if (delivery === IMPOSSIBLE || !plan.before) return IMPOSSIBLE;
  return (await isInOutage(fleet, plan.before, plan.input)) ? delivery : IMPOSSIBLE;
}

/**
 * New webhooks can replace the present ones while the function does not answer if they call the same address with the
 * same token, need no other facts, and refuse no more kinds of request. So an exception, a revert or a fix arrives in
 * an outage too.
 */
function deliveryInOutage(plan: Plan, token: string): OutageDelivery {
  const { before, present } = plan;
  // A local copy keeps deciding in an outage, but cannot learn of new webhooks.
  if (!before || !present.installed || !present.routing || plan.callsCopy) return IMPOSSIBLE;

  // New webhooks would end `postern suspend`. Any merge would then do that while the function is still down.
  if (isSuspended(present.installed))
    return { isPossible: false, advice: '. It stays suspended until a sync reaches the function' };

  const waiting = changesThatNeedProbe(plan, token, before, present.installed, present.routing);
  if (waiting.length === 0) return { isPossible: true, advice: '' };
  return {
    isPossible: false,
    advice: `. To deliver other changes now, first revert what needs a probe: ${waiting.join('; ')}`,
  };
}

const NEW_CREDENTIALS: Readonly<Record<CredentialsMode['kind'], string>> = {
  derived: 'the new token',
  joined: 'the new `credentials` of the cluster',
};

/** Describes each change of a plan that must not be delivered before a probe has passed. */
function changesThatNeedProbe(
  { request, changes, served, document, keepsWebhooks }: Plan,
  token: string,
  before: Cluster,
  installed: Installed,
  routing: FleetRouting,
): readonly string[] {
  const isSameToken =
    installed.tokens.every((inUse) => inUse === token) && before.tokens.includes(document.tokens.at(-1) ?? '');

  const newestPins = (document.routings ?? []).filter((pin) => pin.routing === served.routing);
  // With Secrets, as in `routing.facts`.
  const needed = providedScope(newestPins, true);

  return [
    ...(isSameToken ? [] : [NEW_CREDENTIALS[request.credentials.kind]]),
    ...(keepsWebhooks || holdsScope(routing.facts, needed) ? [] : ['the policies that need new facts']),
    ...changes.settings.filter(({ needsProbe }) => needsProbe).map(({ text }) => text),
  ];
}

/** Follows the reason why the probe failed. */
export const DELIVERED_IN_OUTAGE = 'its address and token are unchanged, so the changes were delivered without a probe';
