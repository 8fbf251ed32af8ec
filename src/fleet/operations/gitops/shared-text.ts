/**
 * Converts a manifest between JSON and YAML once for many clusters, with placeholders for what differs. Most clusters'
 * manifests differ only in their address, and reading or writing YAML takes longer than the rest of a cluster's plan.
 */
import { randomBytes } from 'node:crypto';
import { memo } from '#engine/values';

/**
 * Matches what differs between clusters' webhooks, after one of three prefixes:
 *
 * - `/v1/clusters/`: the rest of the path, with the cluster's name and token.
 * - `/routing-`: the routing's digest, if the first match has ended before it, as at a variable for the token.
 * - `LS0tLS1CRUdJ`, which is `-----BEGI` in base64: the rest of a `caBundle`.
 *
 * A part is put back after the conversion, so it must be spelled alike in JSON and YAML. Neither escapes these
 * characters, or quotes a string because of them.
 */
export const ADDRESS_PARTS: RegExp = /(\/v1\/clusters\/|\/routing-|LS0tLS1CRUdJ)([\w.+/=-]+)/g;

/**
 * Matches what differs in the JSON of a sender's Deployment: the name of its cluster, and its digest. It matches only
 * words that YAML never quotes: they are longer than `false`, have a letter that no decimal number has, and do not
 * begin like `0x1f`.
 *
 * The name follows `"watch",` in the container's command (pods/sender.ts). `prod-eu` matches, while `prod` and `123e45`
 * do not. A word that does not match stays in the text, which only costs a conversion of its own.
 */
export const SENDER_PARTS: RegExp =
  /("watch","|"postern\/digest":")(?!-|0[box])(?=[\de-]*[a-df-z])([a-z\d-]{6,})(?=")/g;

/** The prefix of each placeholder, here and in webhooks-file.ts. It is random, so that no policy contains it. */
export const PLACEHOLDER: string = `part${randomBytes(12).toString('hex')}x`;
const PLACEHOLDERS = new RegExp(`${PLACEHOLDER}(\\d+)`);

/** Different texts in the cache. A fleet has one for each set of policies, settings and Kubernetes version. */
const MOST_TEXTS = 64;

/** Makes YAML of JSON, or JSON of YAML. Equal texts must have equal results. */
type Convert = (text: string) => string;

/**
 * Creates a function that returns what `convert(text)` would, but converts only once for texts that differ just in
 * `varyingParts`. That has two groups: the text before a part that differs, and the part itself.
 *
 * For example, `/v1/clusters/prod/` and `/v1/clusters/dev/` become the same text with a placeholder. That is converted
 * and cached, and each cluster's part is put back into the result. The cache goes by the text alone, so a created
 * function must always get the same `convert`.
 */
export function sharedByClusters(varyingParts: RegExp): (text: string, convert: Convert) => string {
  const templates = memo<readonly string[]>(MOST_TEXTS);
  return (text, convert) => {
    // `split` keeps the groups, so each third piece is a part that differs.
    const pieces = text.split(varyingParts);
    const common = pieces.map((piece, index) => (index % 3 === 2 ? `${PLACEHOLDER}${index}` : piece)).join('');
    const template = templates(common, () => convert(common).split(PLACEHOLDERS));
    // Each second piece of the template is a placeholder's number, which is an index into `pieces`.
    return template.map((piece, index) => (index % 2 === 1 ? pieces[Number(piece)] : piece)).join('');
  };
}
