/** Recognizes OpenShift, and names the namespaces in which it runs etcd, the API server and the network. */
import { type ClusterClient, type ClusterReader, KUBE_SYSTEM, referenceOf } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { minorOf } from '#engine/kubernetes';
import { type JsonObject, stringAt } from '#engine/values';
import { isExcluded } from '#engine/webhook';

/** OpenShift lets no user request a project with such a name. On another platform, a user could. */
export const OPENSHIFT_NAMESPACES: readonly string[] = ['openshift', 'openshift-*'];

/** The first minor version whose webhooks can exclude namespaces by a pattern. */
const PATTERNS_SINCE = 29;

/** How long a cluster that does not answer can delay `init`. */
const LOOK_TIMEOUT_MS = 3_000;

/** OpenShift gives every namespace a range of user ids. */
export function isOfOpenShift(namespace: JsonObject | undefined): boolean {
  return stringAt(namespace, 'metadata', 'annotations', 'openshift.io/sa.scc.uid-range') !== '';
}

/** Returns the `excludedNamespaces` for an OpenShift cluster. An old one gets today's names. Throws `InputError`. */
export async function openShiftExclusions(client: ClusterReader, kubernetes: string | undefined): Promise<string[]> {
  if (kubernetes === undefined || minorOf(kubernetes) >= PATTERNS_SINCE) return [...OPENSHIFT_NAMESPACES];

  const names = (await client.list({ resource: 'namespaces' })).map((namespace) => referenceOf(namespace).name);
  return [...new Set(['openshift', ...names.filter((name) => isExcluded(OPENSHIFT_NAMESPACES, name))])];
}

/** Like `openShiftExclusions`, for a cluster of any kind. `undefined` if it is not OpenShift, or cannot be read. */
export async function findOpenShiftExclusions(client: ClusterClient): Promise<string[] | undefined> {
  try {
    const { kubernetes } = await client.info(LOOK_TIMEOUT_MS);
    const [system] = await client.list(KUBE_SYSTEM);
    return isOfOpenShift(system) ? await openShiftExclusions(client, kubernetes) : undefined;
  } catch (error) {
    if (error instanceof InputError) return undefined;
    throw error;
  }
}
