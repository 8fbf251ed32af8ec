/**
 * Finds out whether a cluster has a local copy, and reads its reserve. Both functions return `undefined` only if there
 * is no copy. A copy without a reserve gives an empty text. render/local-copy.ts relies on that difference, to keep a
 * copy for as long as webhooks call it.
 */
import { type ClusterReader, type ObjectReference, referenceOf, referenceText } from '#cluster-client';
import { type ClusterRecord, OWN_NAMESPACE } from '../documents/connection.ts';
import { type Exported, FACTS, sharedObjectsIn } from '../gitops/folder.ts';
import { type CopyReserve, reserveIn } from '../pods/copy-reserve.ts';
import { COPY_NAME } from '../pods/local-copy.ts';

const CONFIG_MAP: ObjectReference = { apiVersion: 'v1', kind: 'ConfigMap', namespace: OWN_NAMESPACE, name: COPY_NAME };

const isCopyConfigMap = (reference: ObjectReference): boolean => referenceText(reference) === referenceText(CONFIG_MAP);

/**
 * Reads the local copy's reserve from its ConfigMap. It asks only a cluster that has got a copy, because the roles for
 * another may lack the right. Throws `InputError`.
 */
export async function copyInCluster(
  client: ClusterReader,
  { rights = [] }: ClusterRecord,
): Promise<CopyReserve | undefined> {
  // `rights` lists all that postern has installed besides webhooks and native copies.
  const [found] = rights.some(isCopyConfigMap) ? await client.get([CONFIG_MAP]) : [];
  return found && reserveIn(found);
}

/**
 * Reads the local copy's reserve from the exported files. Parsing YAML is slow for a large fleet, so it parses only the
 * documents that can be the one.
 */
export function copyInFiles({ files }: Exported): CopyReserve | undefined {
  const found = (files[FACTS] ?? '')
    .split(/^---$/m)
    .filter((text) => text.includes(CONFIG_MAP.kind))
    .flatMap((text) => sharedObjectsIn(text))
    .find((object) => isCopyConfigMap(referenceOf(object)));
  return found && reserveIn(found);
}
