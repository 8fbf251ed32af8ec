import { manifestOf } from '#compiler/manifest';
import { firstImportSource } from '#importer/folder/source.ts';
import { policyDocumentsOf } from '#importer/native.ts';
import { stepPlanner, translateSource } from '#importer/plan-import.ts';

const manifestsOf = (objects) => objects.flatMap((object) => manifestOf(object).documents);

/** Returns the entries and the steps of a cluster's first import. `params` are among the project's policies. */
export function planImport(objects, { warn = false, params = [], ...target } = {}) {
  const source = firstImportSource({ cluster: '', context: 'prod', isCluster: true }, manifestsOf(objects));
  const translation = translateSource(source, warn, 0, { copies: params, hasParam: new Map() });
  const documents = translation.entries.flatMap(({ policies }) => policies.flatMap(policyDocumentsOf));
  const steps = stepPlanner(manifestsOf([...documents, ...params]), 0)(translation, [{ failClosed: true, ...target }]);
  return { entries: translation.entries, steps };
}
