/** The title and the description of a constraint or a mutator, as annotations of its policy. */

import { type JsonObject, stringAt } from '#engine/values';
import type { Input } from '../input.ts';
import { withoutEmptyFields } from '../native.ts';

/** The keys of Gatekeeper's library. */
const TITLE = 'metadata.gatekeeper.sh/title';
const DESCRIPTION = 'description';

/**
 * Builds the two annotations. Each takes its text from the first document that has it, or else from the `metadata` of
 * the Rego.
 */
export function describedBy(documents: readonly Input[], metadata: JsonObject = {}): JsonObject {
  const firstText = (annotation: string, field: string): string | undefined =>
    [
      ...documents.map(({ manifest }) => stringAt(manifest.object, 'metadata', 'annotations', annotation)),
      stringAt(metadata, field),
    ]
      .map((text) => text.trim())
      .find(Boolean);
  return withoutEmptyFields({
    [TITLE]: firstText(TITLE, 'title'),
    [DESCRIPTION]: firstText(DESCRIPTION, 'description'),
  });
}
