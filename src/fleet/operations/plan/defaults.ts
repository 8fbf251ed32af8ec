/**
 * Chooses the defaults for the plan of one cluster. In an outage, a default changes no cluster: new webhooks that
 * refuse more would need a probe, and so would hold back an urgent exception.
 */
import { missingDefaults, storedWebhookSettings } from '#fleet/project';
import { connectionOf } from '../documents/connection.ts';
import { defaultsForConnect, defaultsForSync, type IncidentFlags, keptDefaults } from '../documents/defaults.ts';
import type { ChooseDefaults } from './input.ts';
import { routingOf } from './observation.ts';
import { isInOutage } from './outage.ts';

/** Chooses the defaults of a sync that has these `flags`. It probes the function only for a cluster that lacks one. */
export function chooseSyncDefaults(flags: IncidentFlags): ChooseDefaults {
  return async (fleet, input) => {
    const { name, settings } = input.request;
    const { before } = input.published.documents;
    const defaults = defaultsForSync(name, before, flags);
    if (!before) return defaults;

    // The document is written before the webhooks, so after a failed sync only their routing is right.
    const installed = input.given.lastRendered?.installed ?? input.observed.installed;
    const present = storedWebhookSettings((await routingOf(fleet, installed)) ?? connectionOf(name, before));
    if (missingDefaults(fleet.project, settings, present, defaults.values).length === 0) return defaults;

    return (await isInOutage(fleet, before, input)) ? { kind: 'postponed', values: present } : defaults;
  };
}

/** Chooses the defaults of `connect` and `rotate`. With `keepsDefaults`, they are what the cluster has. */
export function chooseConnectDefaults(keepsDefaults: boolean): ChooseDefaults {
  return async ({ project }, { request: { name }, published }) => {
    const { before } = published.documents;
    return keepsDefaults ? keptDefaults(name, before) : defaultsForConnect(project, name, before);
  };
}
