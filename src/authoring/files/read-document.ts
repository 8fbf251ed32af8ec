/** YAML or JSON documents that are not manifests, but can hold some: reviews, facts, tests. */

import { readYaml } from '#compiler/manifest';
import { InputError, renderDiagnostic } from '#engine/diagnostics';
import { type Json, parseJson } from '#engine/values';

const MAY_BE_JSON = /^\s*[{[]/;

/** Reads one document as manifests are read. Throws `InputError`. */
export function readDocument(name: string, text: string): Json {
  if (MAY_BE_JSON.test(text)) {
    try {
      return parseJson(text) as Json;
    } catch {
      // It may be YAML in flow style. The YAML reader says what is wrong.
    }
  }
  const { documents, diagnostics } = readYaml({ name, text });
  // The caller can show no warning, and its message about an unknown key would not show the character.
  const fault = [...diagnostics, ...documents.flatMap(({ remarks }) => remarks)].find(
    ({ severity, code }) => severity === 'error' || code === 'invisible-character',
  );
  if (fault) throw new InputError(renderDiagnostic(fault));
  const [first, second] = documents;
  if (second) throw new InputError(`\`${name}\` has more than one document`);
  return first?.value ?? null;
}

/** The same for a file of settings or tests, where a key that JSON repeats is an error too: the first value would be lost. */
export function readSettingsDocument(name: string, text: string): Json {
  const document = readDocument(name, text);
  if (!MAY_BE_JSON.test(text)) return document;
  const repeated = readYaml({ name, text })
    .documents.flatMap(({ remarks }) => remarks)
    .find(({ code }) => code === 'duplicate-key');
  if (repeated) throw new InputError(renderDiagnostic(repeated));
  return document;
}
