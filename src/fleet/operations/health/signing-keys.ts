/** Reports what still needs each signing key, so that users remove a key neither too early nor too late. */

import { isLeakedKey, KEY_CHANGE_GUIDE } from '#fleet/project';
import type { Fleet } from '../fleet.ts';
import { readSignedDocuments } from '../keys/documents.ts';
import { functionReader } from '../keys/readers.ts';
import { releaseAdvice } from '../keys/remove.ts';
import { keyUses, needsText } from '../keys/report.ts';
import type { HealthFinding } from './checks.ts';

const CHECK = 'signing key';

/**
 * Returns one finding for each of the project's `publicKeys`, or none if it has only one. A finding is a warning if this
 * machine signs with another key. It reads no earlier revisions. A further finding says why a key's service does not
 * sign. Rejects with `StoreError`.
 */
export async function signingKeyFindings(fleet: Fleet): Promise<readonly HealthFinding[]> {
  const { project, signer, signerFault } = fleet;
  // This is no warning, because a role that only reads is meant to be denied.
  const ofSigner: readonly HealthFinding[] = signerFault
    ? [{ check: CHECK, result: 'ok', message: `this machine cannot sign: ${signerFault.message}` }]
    : [];
  if (project.publicKeys.length < 2) return ofSigner;

  const uses = await keyUses(fleet, project.publicKeys, await readSignedDocuments(fleet, false));

  const ofKeys = uses.map((use): HealthFinding => {
    const needs = needsText(use);
    if (needs === '') {
      const message = `nothing needs ${use.key}, unless an earlier revision does: \`postern keys\` checks those too`;
      return { check: CHECK, result: 'ok', message };
    }

    const message = `${use.key} is needed for ${needs}`;
    if (!signer || signer.publicKey === use.key) return { check: CHECK, result: 'ok', message };
    return { check: CHECK, result: 'ok', message: `${message}. ${releaseAdvice(use)}`, warning: true };
  });
  return [...ofSigner, ...ofKeys];
}

/** Returns a failure for each of `leakedKeys` that the function trusts, or a skip if it does not say. Never rejects. */
export async function leakedKeyFindings(fleet: Fleet): Promise<readonly HealthFinding[]> {
  const { project } = fleet;
  if (!project.leakedKeys?.length) return [];

  const { keys, unchecked } = await functionReader(fleet);
  if (!keys) {
    const message = `not checked whether the function trusts one of \`leakedKeys\`: ${unchecked}`;
    return [{ check: CHECK, result: 'skipped', message }];
  }

  return keys
    .filter((key) => isLeakedKey(project, key))
    .map((key) => ({
      check: CHECK,
      result: 'failed',
      message: `the function still trusts the leaked key ${key}. Once the documents are written anew, deploy it with POSTERN_PUBLIC_KEYS=${project.publicKeys.join(',')} (${KEY_CHANGE_GUIDE}#after-a-leak)`,
    }));
}
