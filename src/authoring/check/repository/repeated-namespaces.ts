/** Notices a Namespace that replaces an earlier one, whose labels could have selected other policies. */
import { isDeepStrictEqual } from 'node:util';
import { typeOf } from '#authoring/simulate';
import { type JsonObject, objectAt, stringAt } from '#engine/values';
import { isSkipped, type ObjectToJudge, type SkippedInput } from '../results.ts';

/** Passes the documents on, and warns of each such Namespace. */
export function* warnOfRepeatedNamespaces(
  documents: Iterable<ObjectToJudge | SkippedInput>,
  warn: (text: string) => void,
): Generator<ObjectToJudge | SkippedInput> {
  const labelsByName = new Map<string, JsonObject>();

  for (const document of documents) {
    yield document;
    if (isSkipped(document) || document.role || typeOf(document.object) !== 'v1/Namespace') continue;

    const { object, place } = document;
    const name = stringAt(object, 'metadata', 'name');
    const labels = { ...objectAt(object, 'metadata', 'labels') };
    if (place && !isDeepStrictEqual(labelsByName.get(name) ?? labels, labels))
      warn(
        `${place.file}:${place.line}: warning: Namespace ${name} is defined again with other labels, and only the last counts`,
      );
    labelsByName.set(name, labels);
  }
}
