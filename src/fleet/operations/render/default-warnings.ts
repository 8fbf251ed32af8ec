/**
 * Tells the user when a cluster gets the default of `failClosed`, `prefilter` or `mutateFirst`, and what an outage admits
 * in a cluster without it.
 */
import type { Diagnostic } from '#engine/diagnostics';
import { missingDefaults, storedWebhookSettings, type WebhookSettingName } from '#fleet/project';
import { connectionOf } from '../documents/connection.ts';
import { connectCommand } from '../hints.ts';
import type { RenderInput } from './input.ts';

const GUIDE = 'docs/guides/fail-modes.md';

const EFFECTS: Readonly<Record<WebhookSettingName, string>> = {
  failClosed:
    'an outage of the function refuses each request that needs it for a mutation or a Deny binding with `failurePolicy: Fail`',
  prefilter: 'the API server itself tells violators from compliant requests, and in an outage refuses the violators',
  mutateFirst: 'mutations run before the webhooks of other tools',
};

/** Returns one warning for a connected cluster that lacks a default, and none for any other. */
export function defaultWarnings({ request, project, published, defaults }: RenderInput): readonly Diagnostic[] {
  const { name, settings } = request;
  const stored = connectionOf(name, published.documents.before);
  if (defaults.kind === 'postponed') return [postponedWarning(missingDefaults(project, settings, defaults.values))];
  if (!published.documents.before || stored.record.hasDefaults) return [];

  const gained = missingDefaults(project, settings, storedWebhookSettings(stored), defaults.values);
  if (gained.length === 0) return [];

  const keepsOpen = defaults.kind === 'connect' && gained.includes('failClosed');
  const lines = gained
    .filter((setting) => !keepsOpen || setting !== 'failClosed')
    .map((setting) => `${setting}: false`);
  const settingsText = defaults.kind === 'connect' ? lines.join(', ') : `clusterDefaults: {${lines.join(', ')}}`;
  const optOuts = [
    ...(lines.length > 0 ? [`write \`${settingsText}\` into postern.yaml`] : []),
    ...(keepsOpen ? [`run ${connectCommand(name, '--fail-open')}`] : []),
  ];
  return [
    {
      severity: 'warning',
      code: 'new-defaults',
      message: `it gets the default of ${namesOf(gained)}: from now on, ${gained.map((setting) => EFFECTS[setting]).join('; ')}`,
      help: `\`postern check --outage --context <name>\` lists the workloads that an outage would refuse. To keep the old behaviour, ${optOuts.join(', and ')} (${GUIDE})`,
    },
  ];
}

function postponedWarning(missing: readonly WebhookSettingName[]): Diagnostic {
  return {
    severity: 'warning',
    code: 'defaults-postponed',
    message: `the function does not answer, so the default of ${namesOf(missing)} is postponed, and the cluster keeps its fail mode`,
    help: 'the next plain sync that reaches the function delivers it',
  };
}

function namesOf(settings: readonly WebhookSettingName[]): string {
  return new Intl.ListFormat('en-GB').format(settings.map((setting) => `\`${setting}\``));
}

/**
 * Builds the warning for a cluster whose files fail open, because no probe has shown that its API server reaches the
 * function.
 */
export function waitsForProbeWarning({ prefilter, sender }: { prefilter?: boolean; sender?: boolean }): Diagnostic {
  const admitted = prefilter
    ? 'requests without their patches, and violators that the prefilter cannot tell'
    : 'everything';
  return {
    severity: 'warning',
    code: 'waits-for-probe',
    message: `an outage still admits ${admitted}, because no probe has shown that the API server reaches the function`,
    help: sender
      ? 'apply its files, and sync again once its sender has reported'
      : 'apply its files, and sync again from a machine that has its context. Or set `sender: true`, or `failClosedWithoutProof: true`',
  };
}

/** Builds the warning for a cluster that fails open, and gains a `Deny` binding. */
export function openDenialWarning(hasPrefilter: boolean): Diagnostic {
  const admitted = hasPrefilter ? 'those of its violators that the prefilter cannot tell' : 'its violators';
  return {
    severity: 'warning',
    code: 'open-denial',
    message: `it gains a Deny binding, but fails open: an outage of the function admits ${admitted}`,
  };
}
