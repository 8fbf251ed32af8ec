/** What differs between the REST APIs of object stores. An implementation does no I/O. */
import type { RestRequest, RestResponse } from './transfer.ts';

export interface ListingPage {
  readonly objects: readonly { readonly name: string; readonly etag: string }[];
  /** The cursor for the next page. Empty on the last. */
  readonly cursor: string;
}

/** What a failed response means. A conflict is a write whose condition does not hold. */
export type FailureKind = 'missing-object' | 'missing-bucket' | 'conflict' | 'other';

/** Names and prefixes are whole: they begin with the prefix of the store. */
export interface StoreProtocol {
  /** The words for errors: the service, the bucket, the roles that allow reads and writes, and how to sign in. */
  readonly service: string;
  readonly bucket: string;
  readonly roles: { readonly read: string; readonly write: string };
  readonly loginAdvice: string;

  /** Matches each etag that the service gives out, and no value that has a special meaning in a condition. */
  readonly etagPattern: RegExp;

  getRequest(name: string, ifNoneMatch: string | undefined): RestRequest;
  /** Builds a conditional write. Without an etag, the object must not exist yet. */
  putRequest(name: string, body: Uint8Array, ifMatch: string | undefined): RestRequest;
  listRequest(prefix: string, cursor: string): RestRequest;

  /** These three read successful responses. They may throw for one that did not come from the service. */
  etagOfGet(response: Pick<RestResponse, 'headers'>): string;
  etagOfPut(response: RestResponse): string;
  parseListing(response: RestResponse): ListingPage;

  parseFailure(response: RestResponse): { readonly kind: FailureKind; readonly message: string };
}
