/** Finds a cluster's local copy by its ConfigMap. */
import { type ClusterReader, type ObjectReference, referenceOf, referenceText } from '#cluster-client';
import { type ClusterRecord, OWN_NAMESPACE } from '../documents/connection.ts';
import { type Exported, FACTS, sharedObjectsIn } from '../gitops/folder.ts';
import { type CopyReserve, reserveIn } from '../pods/copy-reserve.ts';
import { COPY_NAME } from '../pods/local-copy.ts';

const CONFIG_MAP: ObjectReference = { apiVersion: 'v1', kind: 'ConfigMap', namespace: OWN_NAMESPACE, name: COPY_NAME };

const isConfigMap = (reference: ObjectReference): boolean => referenceText(reference) === referenceText(CONFIG_MAP);

/**
 * Reads the local copy's reserve from its ConfigMap. It asks only a cluster that has got a copy, because the roles for
 * another may lack the right. Throws `InputError`.
 */
export async function copyInCluster(
  client: ClusterReader,
  { rights = [] }: ClusterRecord,
): Promise<CopyReserve | undefined> {
  const [found] = rights.some(isConfigMap) ? await client.get([CONFIG_MAP]) : [];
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
    .find((object) => isConfigMap(referenceOf(object)));
  return found && reserveIn(found);
}
