/**
 * Encrypts ("seals") the Secrets of a draft, which is a snapshot that is about to be stored.
 *
 * This is the one place that reads their values, and it does so once for each draft. Tables give the code that writes
 * the document no Secret. So one that changes during an upload cannot get into it in plain text.
 */
import { createHash } from 'node:crypto';
import { seal } from '#runtime/bundle';
import type { Content } from './contents.ts';
import { type SnapshotDraft, sortedText, toBuffer } from './document.ts';
import { isOfSecrets } from './table.ts';

export interface SealedDraft extends SnapshotDraft {
  /** The fields to spread into the document: `secrets` is the encrypted list. Empty without Secrets or a key. */
  readonly sealed: { readonly secrets?: string };
}

export type SealDraft = (draft: SnapshotDraft, sealingKey: string | undefined) => Promise<SealedDraft>;

/**
 * Returns a function that adds the sealed Secrets to a draft. While a list of Secrets cannot be read, the draft has the
 * sealed text of the stored snapshot, which a sender cannot open. That text is then repeated for all Secrets.
 *
 * Sealing gives a different text each time, which would force a new base. So the function repeats its last text while
 * the Secrets and the key stay the same.
 */
export function draftSealer(): SealDraft {
  let lastSealing: { readonly digest: string; readonly sealed: SealedDraft['sealed'] } | undefined;

  return async (draft, sealingKey) => {
    const storedSealing = draft.contents.find(({ sealed }) => sealed)?.sealed;
    if (storedSealing) return { ...draft, sealed: { secrets: storedSealing.text } };

    const plain = plainSecrets(draft.contents);
    if (plain === undefined || sealingKey === undefined) return { ...draft, sealed: {} };

    const digest = createHash('sha256').update(sealingKey).update(plain).digest('hex');
    if (lastSealing?.digest !== digest)
      lastSealing = { digest, sealed: Object.freeze({ secrets: await seal(sealingKey, plain) }) };
    return { ...draft, sealed: lastSealing.sealed };
  };
}

/** Returns the Secrets as a plain JSON list, which must not leave this process. `undefined` if no policy reads any. */
export function plainSecrets(contents: readonly Content[]): string | undefined {
  const ofSecrets = contents.filter(({ part }) => isOfSecrets(part));
  if (ofSecrets.length === 0) return undefined;

  const entries = ofSecrets.flatMap(({ table }) => [...(table?.revealSecrets() ?? [])]);
  return toBuffer(sortedText(entries)).toString();
}
