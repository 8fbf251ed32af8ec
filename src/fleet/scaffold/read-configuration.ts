/** Reads the values of a workflow, a pipeline or another tool's configuration, with the reader of manifests. */
import { readYaml } from '#compiler/manifest';
import { isObject, type Json } from '#engine/values';

/** Returns `undefined` for a text that is empty or invalid. */
export function readConfiguration(text: string): Json | undefined {
  // GitLab allows a first document with the pipeline's inputs.
  const value = readYaml({ name: '', text }).documents.at(-1)?.value;
  if (!isObject(value)) return value;

  // In YAML 1.1, the key `on` of a GitHub workflow is a boolean.
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key === 'true' ? 'on' : key, member]));
}
