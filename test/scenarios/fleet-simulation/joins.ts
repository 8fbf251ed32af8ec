/** A cluster of an export makes its own credentials, and later new ones. */
import { joinCluster } from '#fleet/operations';
import { secretField } from '#fleet/operations/objects/token-secret.ts';
import { readSigningKey } from '#runtime/bundle';
import { URL } from './site.ts';

/** Runs `postern join`, with `--rotate` for a cluster that has joined. Returns the commit with its file. */
export async function joined(site, commit, name) {
  const { clusters, number } = commit;
  const request = { name, context: name, rotates: clusters[name].credentials !== undefined };
  const { fields } = await joinCluster({ clusters, url: URL, out: 'out' }, site.clusters[name].client, request);
  return {
    ...commit,
    number: number + 1,
    clusters: { ...clusters, [name]: { ...clusters[name], credentials: fields.credentials } },
  };
}

/** The fleet of a cluster's sender, with the newest of its keys that the function accepts. */
export async function withOwnKey(site, name, fleet) {
  const secret = site.clusters[name].objects.get('Secret postern/postern-facts-key');
  const pems = ['signing-key.pem', 'previous-key.pem'].map((field) => secretField(secret, field)).filter(Boolean);
  const { keys = [] } = await site.read(`clusters/${name}.json`);
  const signer = (await Promise.all(pems.map(readSigningKey))).find(({ publicKey }) => keys.includes(publicKey));
  return signer ? { ...fleet, signer } : fleet;
}

/** A backup with a token that a rotation replaces is void on purpose. */
export function hasNewestToken(site, name, objects) {
  const { data } = site.clusters[name].objects.get('Secret postern/postern-token') ?? {};
  return !data || JSON.stringify(objects).includes(atob(Object.values(data).at(-1)));
}
