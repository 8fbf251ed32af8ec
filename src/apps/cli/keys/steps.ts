/** The texts that the actions of `postern keys` share. */

import { someOf } from '#authoring/output';
import type { KeyReport } from '#fleet/operations';
import { KEY_CHANGE_GUIDE, PROJECT_FILE } from '#fleet/project';
import type { ChangedKeys } from '#fleet/scaffold';

/** How to deploy and to sync depends on the set-up, and a wrong sync can cut off a cluster. So the manual has those steps. */
export const GUIDES = {
  rotation: `${KEY_CHANGE_GUIDE}#rotate-the-key`,
  leak: `${KEY_CHANGE_GUIDE}#after-a-leak`,
  kms: `${KEY_CHANGE_GUIDE}#keep-the-key-in-aws-kms`,
  command: `${KEY_CHANGE_GUIDE}#sign-with-vault-an-hsm-or-another-kms`,
  removedTooEarly: `${KEY_CHANGE_GUIDE}#a-key-was-removed-too-early`,
} as const;

/** Like "postern.yaml and wrangler.toml". */
export function changedFiles({ settings }: ChangedKeys): string {
  return [PROJECT_FILE, ...settings].join(' and ');
}

/** Gives the function's new list of keys. The command cannot know whether a template of the user's own has it too. */
export function newListLines({ publicKeys }: ChangedKeys): string {
  return `wherever else you keep the function's settings, set:\n  POSTERN_PUBLIC_KEYS=${publicKeys.join(',')}\n`;
}

export function uncheckedLines(readers: KeyReport['readers']): string {
  return readers.map(({ name, unchecked }) => (unchecked ? `not checked: ${name}: ${unchecked}\n` : '')).join('');
}

/** Names the clusters whose credentials outlive a signing key. Empty if there is none. */
export function derivedLine({ derived }: KeyReport): string {
  if (derived.length === 0) return '';

  return `not joined: ${someOf(derived, 'clusters')}. A signing key can derive the token and the sender's key of such a cluster, even after its removal. After a leak, rotate them in step 7 of ${GUIDES.leak}\n`;
}
