/** Decides whether a signing key can be removed. It writes nothing: the lists of keys are in the project's files. */

import { InputError } from '#engine/diagnostics';
import { KEY_CHANGE_GUIDE } from '#fleet/project';
import { digestKeyOf } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { readsOtherStore } from '../publish/gate.ts';
import { type KeyReport, type KeyUse, needsText, readKeyReport } from './report.ts';

export interface KeyRemoval {
  /** What is given up with a leaked key. */
  readonly use: KeyUse;
  readonly report: KeyReport;
}

/**
 * Throws `InputError` if `key` is unknown, is the one that signs, or may still be needed. A key that `isLeaked` may go
 * although it is needed, because what it has signed may be an attacker's. Rejects with `StoreError`.
 */
export async function planKeyRemoval(fleet: Fleet, key: string, isLeaked: boolean): Promise<KeyRemoval> {
  const { publicKeys } = fleet.project;
  const refuse = (reason: string): InputError => new InputError(`nothing was changed: ${reason} (${KEY_CHANGE_GUIDE})`);

  if (publicKeys.every((trusted) => trusted === key))
    throw refuse('no other key would be left. First run `postern keys add`');
  if (fleet.signer?.publicKey === key)
    throw refuse(`this machine still signs with ${key}. First make another trusted key the signing key`);

  // A key that was imported into a service is trusted under two names, and has leaked under both.
  if (isLeaked && fleet.signer && digestKeyOf(fleet.signer.publicKey) === digestKeyOf(key))
    throw refuse(`the signing key ${fleet.signer.publicKey} is the same key. First sign with a new one`);

  const report = await readKeyReport(fleet, [key]);
  // INVARIANT: the report has each key that it was asked for
  const use = report.keys.find((listed) => listed.key === key) as KeyReport['keys'][number];
  const hasSigned = use.documents.length + use.revisions.length > 0;
  if (use.trustedBy.length === 0 && !(isLeaked && hasSigned))
    throw refuse(`${key} is not a trusted key. \`postern keys\` lists them`);

  if (!isLeaked && needsText(use) !== '')
    throw refuse(`${key} is needed for ${needsText(use)}. ${releaseAdvice(use)}. After a leak, add --leaked instead`);

  // The report is only about the project's store.
  if (!isLeaked && (await readsOtherStore(fleet)))
    throw refuse(
      `the function reads another store than ${fleet.project.store}, which may still need the key. Correct \`store\` or \`url\` in postern.yaml`,
    );
  return { use, report };
}

/** Says how to end the needs of a key. */
export function releaseAdvice({ documents, revisions, reserve }: KeyUse): string {
  const steps = [
    ...(documents.length + revisions.length > 0 ? ['run `postern keys resign` with the new key'] : []),
    ...(reserve ? ['make a new reserve (docs/operate/function.md#a-start-without-the-store)'] : []),
  ];
  return `Before you remove that key, ${steps.join(', and then ')}`;
}
