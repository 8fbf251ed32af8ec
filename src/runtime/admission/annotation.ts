/**
 * Keys of audit annotations. The API server puts `<webhook>/` before each key that a webhook sends. It drops keys that
 * contain a slash or have more than 63 characters.
 */
import { fnv1a } from '#engine/values';

const IN_TREE = 'validation.policy.admission.k8s.io/';
const MAX_NAME = 63;

/**
 * The key to send. `validation.policy.admission.k8s.io/<key>` becomes `<key>`: when the webhook has that name, the API
 * server writes the same key as for its own policies. `<policy>/<key>` becomes `<policy>.<key>`. A long key is cut and
 * ends in a hash.
 */
export function annotationKey(key: string): string {
  const name = (key.startsWith(IN_TREE) ? key.slice(IN_TREE.length) : key).replaceAll('/', '.');
  return name.length <= MAX_NAME ? name : `${name.slice(0, MAX_NAME - 9)}.${fnv1a(name).toString(16).padStart(8, '0')}`;
}
