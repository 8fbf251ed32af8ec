/** What a deployment needs of Cloudflare or AWS. */
import { InputError } from '#engine/diagnostics';

/** `existing` is the bucket of a finished deployment, whose records the user may count on. */
export type BucketAge = 'just-created' | 'first-deployment' | 'existing';

export interface Cloud {
  /** The address of the bucket, as in postern.yaml. */
  readonly store: string;
  /** The account, and the region if there is one, in words. */
  readonly target: string;
  /** What the checks have found, and does not stop the deployment. */
  readonly warnings: readonly string[];
  /** What the deployment needs, and could not ask for. */
  readonly unchecked: readonly string[];
  /** A warning that stands again after a successful deployment, because success does not disprove it. */
  readonly lastWarning?: string | undefined;
  /** Throws `InputError` if a function with our name exists, unless it is a postern with one of these keys or with none. */
  requireOwnFunction(publicKeys: readonly string[]): void;
  hasBucket(): boolean;
  createBucket(): Promise<void>;
  /** Makes the bucket delete old records, where `createBucket` does not. */
  expireRecords?(age: BucketAge): void;
  /** Waits until the bucket can be called, where that takes time. Throws `NotReady`. */
  awaitBucket?(): Promise<void>;
  /** Resolves to the function's URL, if the tool has named one. */
  deployFunction(publicKeys: readonly string[]): Promise<string | undefined>;
}

/** Each line names one thing that the user must supply, and where to get it. */
export interface Missing {
  readonly missing: readonly string[];
}

/** Whether a deployed value of POSTERN_PUBLIC_KEYS has one of the project's keys. */
export function trustsAny(deployedKeys: string, publicKeys: readonly string[]): boolean {
  return publicKeys.some((key) => deployedKeys.includes(key));
}

export function ofAnotherProject(what: string, fix: string): InputError {
  return new InputError(
    `${what} exists, and belongs to another project. Nothing was changed. Deploy from that project's folder, or ${fix}`,
  );
}
