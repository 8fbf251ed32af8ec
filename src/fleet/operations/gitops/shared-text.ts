/**
 * The webhooks of most clusters are the same 200 kB except for their address, and reading or writing so much YAML takes longer than the rest
 * of a cluster's plan. So the text is converted once, with placeholders for what differs.
 */
import { memo } from '#engine/values';

/**
 * The name, the token and the routing in the path of a webhook, and a certificate in base64 after its `-----BEGI`. Neither JSON nor YAML
 * escapes these characters, or quotes a string because of them.
 */
const OWN_PARTS = /(\/v1\/clusters\/|\/routing-|LS0tLS1CRUdJ)([\w+/=-]+)/g;
const PLACEHOLDER = 'posternOwnPart';
const PLACEHOLDERS = new RegExp(`${PLACEHOLDER}(\\d+)`, 'g');

/** Different texts in the cache. A fleet has one for each set of policies, settings and Kubernetes version. */
const MOST_TEXTS = 64;

/** `convert` makes YAML of JSON, or JSON of YAML. The result does the same, with a cache. */
export function sharedByClusters(convert: (text: string) => string): (text: string) => string {
  const converted = memo<string>(MOST_TEXTS);
  return (text) => {
    if (text.includes(PLACEHOLDER)) return convert(text);
    const parts: string[] = [];
    const common = text.replace(OWN_PARTS, (_, before, part) => `${before}${PLACEHOLDER}${parts.push(part) - 1}`);
    return converted(common, () => convert(common)).replace(PLACEHOLDERS, (whole, index) => parts[index] ?? whole);
  };
}
