/** Compares the ConfigMaps among a project's policies with those that the old engine reads in the cluster. */

import { bundledParams } from '#engine/policy';
import { type JsonObject, stringAt } from '#engine/values';
import { canonicalJson } from '#runtime/bundle';
import { documentsOf, type ImportEntry, type ImportInventory } from '../entry.ts';
import { type Enforcement, findImportedCopies } from './enforced.ts';
import { originalOf } from './original.ts';

/** Says why a copy that an entry's policies read may not be the cluster's ConfigMap. `undefined` if all are equal. */
export function whyCopyDiffers(
  entry: ImportEntry,
  inventory: ImportInventory,
  enforcement: Enforcement,
): string | undefined {
  const configMaps = enforcement.view.params.filter((param) => param['kind'] === 'ConfigMap');
  const copies = findImportedCopies(originalOf(entry.source.manifest, entry.rule), enforcement).flatMap(
    ({ policy: { paramKind, bindings } }) =>
      bindings.flatMap(({ paramRef }) =>
        paramKind?.kind === 'ConfigMap' && paramRef ? bundledParams(paramKind, paramRef, configMaps) : [],
      ),
  );

  const read = documentsOf(inventory, 'v1/ConfigMap').map(({ manifest }) => manifest.object);
  for (const copy of copies) {
    const name = qualifiedName(copy);
    const found = read.filter((configMap) => qualifiedName(configMap) === name);
    if (found.length === 0)
      return `not checked whether your copy of the ConfigMap ${name} is up to date: the cluster's is missing, or was not read. \`postern doctor\` reads it`;
    if (found.some((configMap) => dataOf(configMap) !== dataOf(copy)))
      return `your copy of the ConfigMap ${name} differs from the cluster's: make them equal`;
  }
  return undefined;
}

function qualifiedName(object: JsonObject): string {
  return `${stringAt(object, 'metadata', 'namespace')}/${stringAt(object, 'metadata', 'name')}`;
}

function dataOf({ data, binaryData }: JsonObject): string {
  return canonicalJson([data ?? {}, binaryData ?? {}]);
}
