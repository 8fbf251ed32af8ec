/** Store format 6: says that another cluster has the Secrets of this one, as after a restore from a backup. */
import * as v from 'valibot';
import type { Read } from '#engine/schema';
import type { JsonObject } from '#engine/values';
import { DOCUMENT_FORMAT, fieldsOfDocument, readFields } from '#runtime/bundle';
import { SENDER_TIME, UID } from './fields.ts';

const COPY_NOTICE = v.object({
  /** When the other cluster was last and first heard of. */
  time: SENDER_TIME,
  since: SENDER_TIME,
  /** The uid of `kube-system` in the other cluster. */
  uid: UID,
});
export type CopyNotice = Read<typeof COPY_NOTICE>;

/** Reads a parsed document. Throws `BundleError`. */
export function copyNoticeIn(document: JsonObject): CopyNotice {
  return readFields(COPY_NOTICE, fieldsOfDocument(document, 'copy', DOCUMENT_FORMAT), 'copy');
}

/** Serializes a notice. The format and the time come first, where the store routes look for them. */
export function copyNoticeText({ time, ...rest }: CopyNotice): string {
  return JSON.stringify({ copy: 6, time, ...rest });
}
