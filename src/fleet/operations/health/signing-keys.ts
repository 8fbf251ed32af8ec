/** Reports what still needs each signing key, so that users do not remove a key too early. */

import type { Fleet } from '../fleet.ts';
import { readSignedDocuments } from '../keys/documents.ts';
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
