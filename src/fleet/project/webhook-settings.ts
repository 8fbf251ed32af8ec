/**
 * Resolves the three settings that decide what a cluster's webhooks do in an outage, and when its mutations run. Every
 * command reads them through `webhookSettingsOf`.
 *
 * A project is loaded without these defaults, because a few commands must tell a written value from an absent one.
 */

export const WEBHOOK_SETTING_NAMES = ['failClosed', 'prefilter', 'mutateFirst'] as const;

export type WebhookSettingName = (typeof WEBHOOK_SETTING_NAMES)[number];
export type WebhookSettings = Readonly<Record<WebhookSettingName, boolean>>;

/** A project, a cluster's entry in it, a stored connection or a routing. */
type SomeSettings = Readonly<Partial<Record<WebhookSettingName, boolean | undefined>>>;

/** For the clusters whose webhooks `sync` keeps in step with the policies. */
export const SYNC_DEFAULTS: WebhookSettings = { failClosed: true, prefilter: true, mutateFirst: true };

/** For `connect`. With a prefilter, a changed expression would need new webhooks, which `publish` does not deliver. */
export const CONNECT_DEFAULTS: WebhookSettings = { ...SYNC_DEFAULTS, prefilter: false };

/** Returns the settings of a cluster: its own value of each, or else the project's, or else that of `defaults`. */
export function webhookSettingsOf(
  project: SomeSettings | undefined,
  cluster: SomeSettings | undefined,
  defaults: WebhookSettings = SYNC_DEFAULTS,
): WebhookSettings {
  return {
    failClosed: cluster?.failClosed ?? defaults.failClosed,
    prefilter: cluster?.prefilter ?? project?.prefilter ?? defaults.prefilter,
    mutateFirst: cluster?.mutateFirst ?? project?.mutateFirst ?? defaults.mutateFirst,
  };
}

/** Reads the settings of a stored connection or a routing, which leave out what is off. */
export function storedWebhookSettings(stored: SomeSettings): WebhookSettings {
  return webhookSettingsOf(undefined, stored, { failClosed: false, prefilter: false, mutateFirst: false });
}

/** Lists the settings that are on only by default, and that a cluster with the `present` ones does not have yet. */
export function missingDefaults(
  project: SomeSettings,
  cluster: SomeSettings,
  present: WebhookSettings,
  defaults: WebhookSettings = SYNC_DEFAULTS,
): readonly WebhookSettingName[] {
  const wanted = webhookSettingsOf(project, cluster, defaults);
  const kept = webhookSettingsOf(project, cluster, present);
  return WEBHOOK_SETTING_NAMES.filter((name) => wanted[name] && !kept[name]);
}
