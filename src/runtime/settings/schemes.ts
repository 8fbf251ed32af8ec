/** The addresses of stores. A new kind of store is a module in `src/runtime/store` and a row here. */
import type { BundleStore } from '#runtime/bundle';

/** The parts of an address. Those that it does not have are empty. */
export interface StoreAddress {
  readonly scheme: string;
  /** The bucket or, on Azure, the container. */
  readonly bucket: string;
  /** The prefix of all keys, without a slash at either end. */
  readonly prefix: string;
  readonly account: string;
  readonly jurisdiction: string;
}

interface Scheme {
  /** For help and errors. */
  readonly form: string;
  /** Its named groups are the fields of `StoreAddress`. */
  readonly pattern: RegExp;
  /** Imports its client only when it is called. */
  open(address: StoreAddress, variables: object): Promise<BundleStore>;
}

const SCHEMES: readonly Scheme[] = [
  {
    form: 's3://<bucket>[/<prefix>]',
    pattern: /^(?<scheme>s3):\/\/(?<bucket>[^/]+)(?:\/(?<prefix>.+?))?\/?$/,
    open: async ({ bucket, prefix }, variables) => (await import('./bucket.ts')).bucketStore(bucket, prefix, variables),
  },
  {
    form: 'r2://<account>[.<jurisdiction>]/<bucket>',
    pattern: /^(?<scheme>r2):\/\/(?<account>[\w-]+)(?:\.(?<jurisdiction>[a-z-]+))?\/(?<bucket>[^/]+)\/?$/,
    open: async ({ account, jurisdiction, bucket }, variables) =>
      (await import('./bucket.ts')).r2BucketStore(
        jurisdiction ? `${account}.${jurisdiction}` : account,
        bucket,
        variables,
      ),
  },
  {
    form: 'gs://<bucket>[/<prefix>]',
    pattern: /^(?<scheme>gs):\/\/(?<bucket>[a-z\d][a-z\d._-]+)(?:\/(?<prefix>\w[\w.-]*(?:\/\w[\w.-]*)*))?\/?$/,
    open: async (address, variables) => (await import('./cloud-stores.ts')).openGcsStore(address, variables),
  },
  {
    form: 'azblob://<account>/<container>[/<prefix>]',
    pattern:
      /^(?<scheme>azblob):\/\/(?<account>[a-z\d]+)\/(?<bucket>[a-z\d-]+)(?:\/(?<prefix>\w[\w.-]*(?:\/\w[\w.-]*)*))?\/?$/,
    open: async (address, variables) => (await import('./cloud-stores.ts')).openAzureStore(address, variables),
  },
];

const FORMS = SCHEMES.map(({ form }) => form);

/** What can name a bucket, and what a store, for help and errors. */
export const BUCKET_FORMS: string = `${FORMS.slice(0, -1).join(', ')} or ${FORMS.at(-1)}`;
export const STORE_FORMS: string = `a folder, ${BUCKET_FORMS}`;

/** Reads an address; `undefined` for the path of a folder. Throws for anything else. */
export function parseStoreAddress(text: string): (StoreAddress & Pick<Scheme, 'open'>) | undefined {
  if (text === '') throw new Error(`no store is given: use ${STORE_FORMS}`);
  for (const { pattern, open } of SCHEMES) {
    const { scheme, bucket = '', prefix = '', account = '', jurisdiction = '' } = pattern.exec(text)?.groups ?? {};
    if (scheme !== undefined) return { scheme, bucket, prefix, account, jurisdiction, open };
  }
  if (/^["']|:\/\//.test(text)) throw new Error(`invalid store \`${text}\`: use ${STORE_FORMS}`);
  return undefined;
}
