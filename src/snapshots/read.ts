/**
 * Reads the facts of a scope from a cluster without storing them, for a caller that uses them at once, such as an
 * audit.
 */

import type { Provider } from '#compiler/webhook';
import { type JsonObject, objectAt, parseJson } from '#engine/values';
import { type FactsScope, senderNoteEntry } from '#runtime/facts';
import { contentsOf } from './contents.ts';
import { layOutSections, SNAPSHOT_VERSION, toBuffer, wholeText } from './document.ts';
import { directReader, type Lister } from './listing.ts';
import { listsOf } from './lists.ts';
import { plainSecrets } from './secrets.ts';
import { gapIn, sourceStates } from './source-states.ts';

export interface ReadFacts {
  /** A snapshot (`#runtime/facts`) without its time. */
  readonly document: JsonObject;
  /** What could not be read, or not whole. The document says so too, so that the rest can still be used. */
  readonly failures: readonly Error[];
}

/**
 * Lists the facts of a scope once, and returns them as a snapshot document. Its Secrets are in plain text, so it must
 * not be stored. `maxBytes` limits the JSON of all objects.
 */
export async function readFacts(
  lister: Lister,
  scope: FactsScope,
  provider: Provider,
  maxBytes?: number,
): Promise<ReadFacts> {
  // The document has no time, so the clock is fixed at 0. No source then counts as old, only as failed or incomplete.
  const states = await directReader(lister, () => 0, maxBytes).read(listsOf(scope));
  const contents = await contentsOf(states, lister, new Map(), 0);

  // A managed cluster can also ask its provider's IAM, so a right that RBAC does not grant is unknown there.
  const otherAuthorizers = provider !== 'self-managed';
  const layout = layOutSections({ scope, contents, otherAuthorizers, named: new Map() });

  // Render it as a writer would, so that policies see the same facts as in a review. `wholeText` leaves Secrets out, so
  // they are added as a further entry of `params`.
  const sources = sourceStates(contents, 0);
  const secrets = plainSecrets(contents);
  const notes = {
    ...(secrets !== undefined && { 'v1/Secret': parseJson(secrets) }),
    ...(sources.length > 0 && senderNoteEntry({ sources: [...sources] })),
  };
  const text = wholeText(layout, { head: { facts: SNAPSHOT_VERSION }, notes });

  return {
    document: objectAt(parseJson(toBuffer(text).toString())) ?? {},
    failures: [...new Set(contents.flatMap((content) => content.error ?? gapIn(content) ?? []))],
  };
}
