/** The texts that the actions of `postern keys` share. */

import { someOf } from '#authoring/output';
import { type KeyReport, syncCommand } from '#fleet/operations';
import { deliveryTo, PROJECT_FILE, type Project } from '#fleet/project';
import type { ChangedKeys } from '#fleet/scaffold';

export function numberedSteps(steps: readonly string[]): string {
  return `Next:\n${steps.map((step, index) => `  ${index + 1}. ${step}\n`).join('')}`;
}

/** Like "postern.yaml and wrangler.toml". */
export function changedFiles({ settings }: ChangedKeys): string {
  return [PROJECT_FILE, ...settings].join(' and ');
}

/** The step that gives the function its new list of keys. */
export function deployStep({ publicKeys, settings, commands }: ChangedKeys): string {
  if (settings.length === 0)
    return `restart \`postern serve\`, or deploy the function with POSTERN_PUBLIC_KEYS=${publicKeys.join(',')}`;

  const how = commands.length === 0 ? `with the new ${settings.join(' and ')}` : `with \`${commands.join(' && ')}\``;
  return `deploy the function ${how}, or merge the change if your workflow deploys it`;
}

export function uncheckedLines(readers: KeyReport['readers']): string {
  return readers.map(({ name, unchecked }) => (unchecked ? `not checked: ${name}: ${unchecked}\n` : '')).join('');
}

/** Names the clusters whose credentials outlive a signing key. Empty if there is none. */
export function derivedLine(project: Project, { derived }: KeyReport): string {
  if (derived.length === 0) return '';

  const rotation = syncCommand(project, deliveryTo(project.out), '--rotate');
  return `not joined: ${someOf(derived, 'clusters')}. A signing key can derive the token and the sender's key of such a cluster, even after its removal. After a leak, run ${rotation} if postern.yaml declares any of them, and \`postern rotate <cluster>\` for each other one\n`;
}
