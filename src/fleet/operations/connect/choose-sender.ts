/** The key of a cluster's sender. */
import { type Cluster, readSigningKey } from '#runtime/bundle';
import type { Fleet } from '../fleet.ts';
import { type Connection, connectionOf, senderKeyOf } from '../stored/connection.ts';
import { derivedFactsKey } from '../tokens.ts';

type Before = Pick<Cluster, 'facts' | 'connection'> | undefined;

export interface SenderKey {
  /** The public key. */
  readonly key: string;
  /** Absent when only the cluster has the private key, because an earlier signing key derived it. */
  readonly derived?: { readonly salt: string; readonly pem: string };
}

/** A sender that runs keeps its key. Only a rotation ends one that an earlier signing key can derive. */
export async function chooseSenderKey(
  { signer }: Fleet,
  name: string,
  before: Before,
  { record: { factsSalt, salt: ofToken = '' } }: Connection,
  rotates: boolean,
): Promise<SenderKey> {
  const salt = factsSalt ?? connectionOf(name, before).record.salt ?? ofToken;
  const pem = await derivedFactsKey(signer, name, salt);
  const { publicKey } = await readSigningKey(pem);
  const isReplaced = rotates && signer !== undefined && factsSalt !== undefined;
  const key = (isReplaced ? undefined : senderKeyOf(name, before)) ?? publicKey;
  return { key, ...(key === publicKey && { derived: { salt, pem } }) };
}
