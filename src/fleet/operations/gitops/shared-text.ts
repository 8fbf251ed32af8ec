/**
 * The webhooks of most clusters are the same 200 kB except for their address, and reading or writing so much YAML takes longer than the rest
 * of a cluster's plan. So the text is converted once, with placeholders for what differs.
 */
import { createHash, randomBytes } from 'node:crypto';
import { memo } from '#engine/values';

/**
 * The name, the token and the routing in the path of a webhook, and a certificate in base64 after its `-----BEGI`. Neither JSON nor YAML
 * escapes these characters, or quotes a string because of them.
 */
export const ADDRESS_PARTS: RegExp = /(\/v1\/clusters\/|\/routing-|LS0tLS1CRUdJ)([\w.+/=-]+)/g;

/**
 * In the JSON of a sender's Deployment: the name of its cluster, and its digest. It matches only words that YAML never quotes. They are
 * longer than `false`, have a letter that no decimal number has, and do not begin like `0x1f`.
 */
export const SENDER_PARTS: RegExp =
  /("watch","|"postern\/digest":")(?!-|0[box])(?=[\de-]*[a-df-z])([a-z\d-]{6,})(?=")/g;

/** It is random, so that no policy has it. */
const PLACEHOLDER = `part${randomBytes(12).toString('hex')}x`;
const PLACEHOLDERS = new RegExp(`${PLACEHOLDER}(\\d+)`);

/** Different texts in the cache. A fleet has one for each set of policies, settings and Kubernetes version. */
const MOST_TEXTS = 64;
/** A text has a few dozen expressions, and as many pieces between its addresses. */
const digests = memo<string>(32 * MOST_TEXTS);

/** Stands for a long text in the key of a cache. Looking it up is much faster than copying it into that key. */
export function textDigest(text: string): string {
  return digests(text, () => createHash('sha256').update(text, 'utf16le').digest('hex'));
}

/** Makes YAML of JSON, or JSON of YAML. Equal texts must have equal results. */
type Convert = (text: string) => string;

/** A cache whose results are those of `convert`. `ownParts` has two groups: what comes before a part that differs, and that part. */
export function sharedByClusters(ownParts: RegExp): (text: string, convert: Convert) => string {
  const templates = memo<readonly string[]>(MOST_TEXTS);
  return (text, convert) => {
    // `split` keeps the groups, so each third piece is a part that differs.
    const pieces = text.split(ownParts);
    const common = pieces.map((piece, index) => (index % 3 === 2 ? `${PLACEHOLDER}${index}` : piece));
    const template = templates(common.map(textDigest).join(), () => convert(common.join('')).split(PLACEHOLDERS));
    return template.map((piece, index) => (index % 2 === 1 ? pieces[Number(piece)] : piece)).join('');
  };
}
