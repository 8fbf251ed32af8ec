/** Facts of a cluster from a file. */

import type { Io } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { isObject, type JsonObject } from '#engine/values';
import { answerFrom, FactError, type FactSource, readSnapshot } from '#runtime/facts';
import { readDocument } from './read-document.ts';
import { readText } from './read-text.ts';

/** Reads and checks a file of facts. Rejects with `InputError`. */
export async function readFactsFile(path: string, io: Io): Promise<JsonObject> {
  const document = readDocument(path, await readText(path, io));
  try {
    readSnapshot(document);
  } catch (error) {
    if (error instanceof FactError) throw new InputError(`\`${path}\`: ${error.message}`, { cause: error });
    throw error;
  }
  return isObject(document) ? document : {};
}

/** The source that answers from the facts of a document. */
export function factSourceOf(document: JsonObject): FactSource {
  const snapshot = readSnapshot(document);
  return { answer: async (needs) => answerFrom(snapshot, needs) };
}
