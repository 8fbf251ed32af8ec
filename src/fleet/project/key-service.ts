/** What holds a signing key that is not on this machine. */
export interface KeyService {
  /** Names the key in messages, like "the signing key awskms:///alias/postern". */
  readonly name: string;
  /** Returns the Ed25519 signature of a short text. Rejects with `InputError`, or with `StoreError` `unavailable`. */
  sign(text: Uint8Array): Promise<Uint8Array>;
  /** Returns the key as `ed25519-sha256:…`, and rejects like `sign`. Absent if the service cannot be asked for it. */
  publicKey?(): Promise<string>;
}
